package sfo.agent.rules.saga;

import java.util.List;
import sfo.protocol.events.SagaEvent;
import sfo.protocol.plan.Step;

/** The effects that a saga performs, in order, after the events of the same decision are stored. */
public sealed interface SagaEffect {
    /** Inspect every step's resource; {@link SagaInput.CheckpointTaken} answers. */
    record TakeCheckpoint() implements SagaEffect {}

    /** Apply the step; {@link SagaInput.Applied} answers. */
    record Apply(Step step) implements SagaEffect {}

    /**
     * Recover an interrupted step: end its leftover processes and apply it if necessary; {@link SagaInput.Applied}
     * answers.
     */
    record Settle(Step step) implements SagaEffect {}

    /**
     * Revert the step; {@link SagaInput.Reverted} answers.
     *
     * @param failures the number of failed attempts, which determines the delay
     */
    record Revert(Step step, int failures) implements SagaEffect {}

    /** Check that the completed steps are still in effect; {@link SagaInput.Checked} answers. */
    record Check(List<Step> done) implements SagaEffect {}

    /**
     * Change the served resources to match the new plan that the saga has stored; {@link SagaInput.AdjustOver} answers.
     */
    record Adjust() implements SagaEffect {}

    /** Restore the previous plan; {@link SagaInput.AdjustOver} answers with {@code why}. */
    record AdjustBack(String why) implements SagaEffect {}

    // --- Notifications to the group's member

    record TellMoved() implements SagaEffect {}

    /** Everything is released: the group can be offered. */
    record TellReleased() implements SagaEffect {}

    record TellPermitStored(SagaEvent.Permitted permit) implements SagaEffect {}

    record TellAdjusted(AdjustResult result) implements SagaEffect {}

    record TellEnded() implements SagaEffect {}

    record TellNeverOpened() implements SagaEffect {}
}
