package sfo.agent.rules.saga;

import java.util.List;
import sfo.protocol.events.SagaEvent;
import sfo.protocol.plan.Step;

/** The effects that a saga performs, in order, after the events of the same decision are stored. */
public sealed interface SagaEffect {
    /** Inspect every step's resource; {@link SagaInput.CheckpointTaken} answers. */
    record TakeCheckpoint() implements SagaEffect {}

    /** {@link SagaInput.Applied} answers. */
    record Apply(Step step) implements SagaEffect {}

    /** After a restart: end what is left of its commands, ask the host, apply if it does not hold; the same answers. */
    record Settle(Step step) implements SagaEffect {}

    /**
     * {@link SagaInput.Reverted} answers.
     *
     * @param failures how often that failed before: to be waited for
     */
    record Revert(Step step, int failures) implements SagaEffect {}

    /** Ask the host whether all of them still hold; {@link SagaInput.Checked} answers. */
    record Check(List<Step> done) implements SagaEffect {}

    /** Change what is served to the plan whose intent is stored; {@link SagaInput.AdjustOver} answers. */
    record Adjust() implements SagaEffect {}

    /** Make the plan from before hold again; {@link SagaInput.AdjustOver} answers with {@code why}. */
    record AdjustBack(String why) implements SagaEffect {}

    // --- what its group's member is told

    record TellMoved() implements SagaEffect {}

    /** Everything is released: the group can be offered. */
    record TellReleased() implements SagaEffect {}

    record TellPermitStored(SagaEvent.Permitted permit) implements SagaEffect {}

    record TellAdjusted(AdjustResult result) implements SagaEffect {}

    record TellEnded() implements SagaEffect {}

    record TellNeverOpened() implements SagaEffect {}
}
