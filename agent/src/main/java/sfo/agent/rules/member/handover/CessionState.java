package sfo.agent.rules.member.handover;

import sfo.agent.rules.member.core.Stage;

/** The states of a move or undo from an appliance whose storage has failed. */
public sealed interface CessionState extends Stage {
    /** The saga releases the resources. */
    record Releasing(String to) implements CessionState {}

    /** The resources cannot be released, so the lease must expire instead. */
    record Isolating(String to) implements CessionState, Stage.Isolated {}

    /**
     * Nothing is served. The volumes must show that the standby has every write, and a majority must confirm the claim.
     */
    record Confirming(String to) implements CessionState {}

    /** The standby owns the claim, and is starting the group. */
    record Ceded(String to) implements CessionState {}
}
