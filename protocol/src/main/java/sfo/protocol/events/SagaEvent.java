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

/** The write-ahead log of a saga: its intents and their outcomes. */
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
        /** The first start of a group on its home. */
        START,
        FAILOVER,
        /** A restart after the active appliance has rebooted, or after a failed handover. */
        RESUME,
        /** A start on the destination of an undo or move, under a permit from the active appliance. */
        HAND_OVER
    }

    /**
     * @param boot the boot identity when the plan began; a different identity means that the host has rebooted, and
     *     lost the effects of the applied steps
     * @param user the operator's name and uid, or the agent itself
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

    /** The state of each resource before any change, by step id. */
    record Checkpointed(long ordinal, Map<String, Facts> before, Instant at) implements SagaEvent {}

    /** The step is about to be applied. A rollback reverts its resource to {@code before}. */
    record StepIntended(long ordinal, String step, Facts before, Instant at) implements SagaEvent {}

    record StepDone(long ordinal, String step, long millis, Instant at) implements SagaEvent {}

    record StepFailed(long ordinal, String step, String why, long millis, Instant at) implements SagaEvent {}

    /** The saga begins to revert its steps, last first. */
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
            implements SagaEvent {}

    record InverseFailed(
            long ordinal,
            String step,
            String why,
            int attempt,
            Instant at,

            @JsonInclude(JsonInclude.Include.NON_EMPTY) @JsonSetter(nulls = Nulls.AS_EMPTY)
            List<String> evicted)
            implements SagaEvent {}

    /** @param move whether the operator asked for a move instead of an undo; only the wording differs */
    record UndoRequested(
            long ordinal,
            String to,
            String user,
            String reason,
            Instant at,
            @JsonInclude(JsonInclude.Include.NON_DEFAULT) boolean move,
            @JsonInclude(JsonInclude.Include.NON_DEFAULT) boolean force)
            implements SagaEvent {}

    /**
     * A handover permit is about to be sent. From now on, assume that the receiver is serving, until it reports
     * otherwise or is proved down.
     */
    record Permitted(long ordinal, Claim claim, List<Target> targets, long validMillis, Instant at)
            implements SagaEvent {}

    record HandOverEnded(long ordinal, boolean opened, String why, Instant at) implements SagaEvent {}

    /**
     * The undo was abandoned before a handover permit was offered, because a resource could not be stopped. The saga
     * applies its plan again.
     */
    record UndoGivenUp(long ordinal, String why, Instant at) implements SagaEvent {}

    /**
     * The served resources are about to change to {@code plan}, for example because a share was added.
     *
     * @param before the prior state of the resources that the previous plan did not have
     */
    record AdjustIntended(long ordinal, Plan plan, Map<String, Facts> before, Instant at) implements SagaEvent {}

    /** The adjusted plan is in effect if {@code done}; otherwise the previous plan has been restored. */
    record AdjustEnded(long ordinal, boolean done, String why, Instant at) implements SagaEvent {}

    /** A placeholder for the obsolete events from {@code first} to {@code ordinal}. */
    record Compacted(long ordinal, long first) implements SagaEvent {}

    record Ended(long ordinal, Outcome outcome, List<String> openItems, Instant at) implements SagaEvent {}

    enum Outcome {
        /** The plan is applied, and this appliance serves the group. */
        DONE,
        /** The host has been restored to the checkpoint. */
        UNDONE,
        NEEDS_ATTENTION
    }
}
