package sfo.agent.rules.saga;

import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import sfo.protocol.control.Requests.Operator;
import sfo.protocol.control.Views.DossierView;
import sfo.protocol.events.SagaEvent;
import sfo.protocol.model.Claim;
import sfo.protocol.model.Fault;
import sfo.protocol.plan.Plan;
import sfo.protocol.plan.Step;

/**
 * A request from a group's member to a saga. A {@link SagaInput} is passed directly to the saga's rules. The saga's
 * actor handles the other requests.
 */
public sealed interface SagaRequest
        permits SagaInput,
                SagaRequest.Open,
                SagaRequest.MayOpen,
                SagaRequest.Prepare,
                SagaRequest.Adjust,
                SagaRequest.Look,
                SagaRequest.Reapply,
                SagaRequest.Repair,
                SagaRequest.Wake {
    /**
     * Starts the plan.
     *
     * @param openUntil for a hand-over, the monotonic time at which the permit to open the interface expires
     */
    record Open(
            SagaEvent.Kind kind,
            Plan plan,
            Claim claim,
            Operator by,
            Optional<DossierView> dossier,
            OptionalLong openUntil)
            implements SagaRequest {}

    /** Extends the permit to this monotonic time. */
    record MayOpen(long until) implements SagaRequest {}

    /**
     * Inspects what the plan would change, in advance of {@link Open}.
     *
     * @param afterMillis the delay before the inspection, so that it does not disturb the liveness probes
     */
    record Prepare(Plan plan, long afterMillis) implements SagaRequest {}

    /** Changes the served resources to match a new plan, under the same claim. */
    record Adjust(String id, Plan plan) implements SagaRequest {}

    /** Reports the served resources that are not in place. */
    record Look() implements SagaRequest {}

    /** Applies these steps again. A busy saga ignores this, and a later {@link Look} finds what is still missing. */
    record Reapply(List<Step> steps) implements SagaRequest {}

    /**
     * Repairs what a health probe has found.
     *
     * @param attempt 1 for the first recent repair of that resource
     */
    record Repair(Fault fault, int attempt) implements SagaRequest {}

    /** Starts the actor, which then reverts a change that was interrupted when the agent stopped. */
    record Wake() implements SagaRequest {}
}
