package sfo.agent.rules.member.core;

/** The state of the operation in progress. The state machine that runs the operation defines its own states. */
public interface Stage {
    /** Lasts only for the decision that accepts the request. */
    record Starting() implements Stage {}

    /** The operation waits for its saga to end. */
    record Running() implements Stage {}

    /** The owner renews no lease, so that it stops serving without releasing its resources. */
    interface Isolated extends Stage {}

    /**
     * A standby has forwarded the request, and waits for the active appliance's answer.
     *
     * @param reportedAt when the active appliance last reported on the request, by the monotonic clock
     */
    record Forwarded(String to, long reportedAt) implements Stage {}
}
