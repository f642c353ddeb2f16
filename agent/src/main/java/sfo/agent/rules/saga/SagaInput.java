package sfo.agent.rules.saga;

import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import sfo.protocol.events.SagaEvent;
import sfo.protocol.model.Claim;
import sfo.protocol.model.Target;
import sfo.protocol.plan.Facts;
import sfo.protocol.plan.Plan;

/** An input to a saga. An {@code error} is empty on success. */
public sealed interface SagaInput extends SagaRequest {
    /** Begin; the event's ordinal is 1. */
    record Open(SagaEvent.Opened event) implements SagaInput {}

    /**
     * The journal was read: after a start, or {@code again} because it failed.
     *
     * @param sameBoot the host forgot nothing
     * @param repaired when the journal was repaired, if it may lack events since
     * @param asked what somebody waits for to be served: the journal may have it though it said that it failed
     */
    record JournalRead(boolean again, boolean sameBoot, Optional<Instant> repaired, Optional<Plan> asked)
            implements SagaInput {}

    record CheckpointTaken(Map<String, Facts> before, String error) implements SagaInput {}

    record Applied(String step, String error, long millis) implements SagaInput {}

    record Reverted(String step, String error, long millis, List<String> evicted) implements SagaInput {
        public Reverted(String step, String error, long millis) {
            this(step, error, millis, List.of());
        }
    }

    /** After a restart: all that was done is still there, but for {@code missing}, if that is not empty. */
    record Checked(String missing) implements SagaInput {}

    /** Replay the inverses, then hand over. */
    record Undo(String to, String user, String reason, boolean move, boolean force) implements SagaInput {
        public Undo(String to, String user, String reason) {
            this(to, user, reason, false, false);
        }
    }

    /** Replay the inverses: another appliance holds the group. */
    record Release(String why) implements SagaInput {}

    record StorePermit(Claim claim, List<Target> targets, long validMillis) implements SagaInput {}

    record HandedOver(boolean opened, String why) implements SagaInput {}

    /** What is served is to change to {@code plan}; {@code before} of the steps that it adds. */
    record AdjustPrepared(Plan plan, Map<String, Facts> before, String error) implements SagaInput {}

    record AdjustOver(AdjustResult result) implements SagaInput {}

    /** Say again how it ended, that it never began, or that everything is released. */
    record Report() implements SagaInput {}
}
