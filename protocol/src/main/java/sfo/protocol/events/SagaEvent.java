package sfo.protocol.events;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonSetter;
import com.fasterxml.jackson.annotation.JsonSubTypes;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import com.fasterxml.jackson.annotation.Nulls;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import sfo.protocol.control.Views.DossierView;
import sfo.protocol.model.Claim;
import sfo.protocol.model.Target;
import sfo.protocol.plan.Facts;
import sfo.protocol.plan.Plan;

/** What a saga did and is about to do. */
@JsonTypeInfo(use = JsonTypeInfo.Id.NAME, property = "event")
@JsonSubTypes({
    @JsonSubTypes.Type(value = SagaEvent.Opened.class, name = "saga-opened"),
    @JsonSubTypes.Type(value = SagaEvent.Checkpointed.class, name = "checkpointed"),
    @JsonSubTypes.Type(value = SagaEvent.StepIntended.class, name = "step-intended"),
    @JsonSubTypes.Type(value = SagaEvent.StepDone.class, name = "step-done"),
    @JsonSubTypes.Type(value = SagaEvent.StepFailed.class, name = "step-failed"),
    @JsonSubTypes.Type(value = SagaEvent.TurnedBack.class, name = "turned-back"),
    @JsonSubTypes.Type(value = SagaEvent.InverseIntended.class, name = "inverse-intended"),
    @JsonSubTypes.Type(value = SagaEvent.StepUndone.class, name = "step-undone"),
    @JsonSubTypes.Type(value = SagaEvent.InverseFailed.class, name = "inverse-failed"),
    @JsonSubTypes.Type(value = SagaEvent.UndoRequested.class, name = "undo-requested"),
    @JsonSubTypes.Type(value = SagaEvent.Permitted.class, name = "permitted"),
    @JsonSubTypes.Type(value = SagaEvent.HandOverEnded.class, name = "hand-over-ended"),
    @JsonSubTypes.Type(value = SagaEvent.UndoGivenUp.class, name = "undo-given-up"),
    @JsonSubTypes.Type(value = SagaEvent.AdjustIntended.class, name = "adjust-intended"),
    @JsonSubTypes.Type(value = SagaEvent.AdjustEnded.class, name = "adjust-ended"),
    @JsonSubTypes.Type(value = SagaEvent.Compacted.class, name = "saga-compacted"),
    @JsonSubTypes.Type(value = SagaEvent.Ended.class, name = "saga-ended")
})
public sealed interface SagaEvent extends StoredEvent {
    /** Why a plan is carried out. */
    enum Kind {
        /** the first start of a group on its home */
        START,
        FAILOVER,
        /** served again after a reboot of the holder, or after a hand-over that failed */
        RESUME,
        /** on the destination of an undo or a move, by the active appliance's permit */
        HAND_OVER
    }

    /**
     * @param boot the boot identity in which the plan began: another one means that the host forgot everything
     * @param user who commanded it (user name and uid), or the agent itself
     */
    record Opened(
            long ordinal,
            String saga,
            Kind kind,
            Plan plan,
            Claim claim,
            String boot,
            String user,
            String reason,
            Optional<DossierView> dossier,
            Instant at)
            implements SagaEvent {}

    /** By step id, what was true before anything was touched. */
    record Checkpointed(long ordinal, Map<String, Facts> before, Instant at) implements SagaEvent {}

    /** The step's resource will be applied; its inverse is: revert that resource to {@code before}. */
    record StepIntended(long ordinal, String step, Facts before, Instant at) implements SagaEvent {}

    record StepDone(long ordinal, String step, long millis, Instant at) implements SagaEvent {}

    record StepFailed(long ordinal, String step, String why, long millis, Instant at) implements SagaEvent {}

    /** From here on inverses are replayed, last first. */
    record TurnedBack(long ordinal, String why, Instant at) implements SagaEvent {}

    record InverseIntended(long ordinal, String step, Instant at) implements SagaEvent {}

    /** @param evicted the local processes and mounts that were ended because they held the step's volume */
    record StepUndone(
            long ordinal,
            String step,
            long millis,
            Instant at,

            @JsonInclude(JsonInclude.Include.NON_EMPTY) @JsonSetter(nulls = Nulls.AS_EMPTY)
            List<String> evicted)
            implements SagaEvent {
        public StepUndone(long ordinal, String step, long millis, Instant at) {
            this(ordinal, step, millis, at, List.of());
        }
    }

    record InverseFailed(
            long ordinal,
            String step,
            String why,
            int attempt,
            Instant at,

            @JsonInclude(JsonInclude.Include.NON_EMPTY) @JsonSetter(nulls = Nulls.AS_EMPTY)
            List<String> evicted)
            implements SagaEvent {
        public InverseFailed(long ordinal, String step, String why, int attempt, Instant at) {
            this(ordinal, step, why, attempt, at, List.of());
        }
    }

    /** @param move whether the operator asked for a move instead of an undo; only the wording differs */
    record UndoRequested(
            long ordinal,
            String to,
            String user,
            String reason,
            Instant at,
            @JsonInclude(JsonInclude.Include.NON_DEFAULT) boolean move,
            @JsonInclude(JsonInclude.Include.NON_DEFAULT) boolean force)
            implements SagaEvent {
        public UndoRequested(long ordinal, String to, String user, String reason, Instant at, boolean move) {
            this(ordinal, to, user, reason, at, move, false);
        }

        public UndoRequested(long ordinal, String to, String user, String reason, Instant at) {
            this(ordinal, to, user, reason, at, false);
        }
    }

    /** The permit that is about to be sent: from here on only its answer, or proof, tells who serves. */
    record Permitted(long ordinal, Claim claim, List<Target> targets, long validMillis, Instant at)
            implements SagaEvent {}

    record HandOverEnded(long ordinal, boolean opened, String why, Instant at) implements SagaEvent {}

    /** Some of it could not be taken down, and nobody was offered the group: from here on the plan is carried out again. */
    record UndoGivenUp(long ordinal, String why, Instant at) implements SagaEvent {}

    /**
     * What is served will be changed to {@code plan} (a share or volume came or went).
     *
     * @param before of the steps that the plan so far does not have
     */
    record AdjustIntended(long ordinal, Plan plan, Map<String, Facts> before, Instant at) implements SagaEvent {}

    /** The adjusted plan holds, or the one before it holds again. */
    record AdjustEnded(long ordinal, boolean done, String why, Instant at) implements SagaEvent {}

    /** Stands for the events from {@code first} to {@code ordinal}, which later ones made obsolete. */
    record Compacted(long ordinal, long first) implements SagaEvent {}

    record Ended(long ordinal, Outcome outcome, List<String> openItems, Instant at) implements SagaEvent {}

    enum Outcome {
        /** the plan holds: this appliance serves */
        DONE,
        /** the host equals the checkpoint */
        UNDONE,
        NEEDS_ATTENTION
    }
}
