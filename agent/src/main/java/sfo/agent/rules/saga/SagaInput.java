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
     * The saga's journal has been replayed. {@code again} is true after a journal failure, and false after a start.
     *
     * @param sameBoot whether the host has not rebooted since the saga began
     * @param repaired the time of a journal repair that may have lost events
     * @param asked the plan of a pending change, which may have been stored although the journal reported a failure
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

    /**
     * The result of inspecting the completed steps after a restart. {@code missing} names a lost resource, or is empty.
     */
    record Checked(String missing) implements SagaInput {}

    /**
     * Reverts the steps, and then hands the group over.
     *
     * @param failing whether a fault keeps this appliance from serving its clients
     */
    record Undo(String to, String user, String reason, boolean move, boolean force, boolean failing)
            implements SagaInput {}

    /** Reverts the steps, because another appliance owns the group. */
    record Release(String why) implements SagaInput {}

    record StorePermit(Claim claim, List<Target> targets, long validMillis) implements SagaInput {}

    record HandedOver(boolean opened, String why) implements SagaInput {}

    /**
     * Changes the served resources to {@code plan}. {@code before} is the prior state of the resources that the plan
     * adds.
     */
    record AdjustPrepared(Plan plan, Map<String, Facts> before, String error) implements SagaInput {}

    record AdjustOver(AdjustResult result) implements SagaInput {}

    /** Repeats the last notification: ended, never opened, or released. */
    record Report() implements SagaInput {}
}
