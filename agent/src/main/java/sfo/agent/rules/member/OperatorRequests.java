package sfo.agent.rules.member;

import java.util.Optional;
import sfo.agent.rules.member.change.PlacementChange;
import sfo.agent.rules.member.core.Answers;
import sfo.agent.rules.member.core.DecisionContext;
import sfo.agent.rules.member.core.Input;
import sfo.agent.rules.member.core.OperatorRequest;
import sfo.agent.rules.readiness.MoveRules;
import sfo.protocol.control.Answer;
import sfo.protocol.control.ExitCode;

/**
 * Admits an operator's request and passes it to the state machine that handles it. Requests that change the group run
 * one at a time.
 */
final class OperatorRequests {

    private OperatorRequests() {}

    static void submit(Machines m, Input.Request input) {
        DecisionContext context = m.context;
        OperatorRequest request = input.request();
        boolean creates = request instanceof OperatorRequest.Create || request instanceof OperatorRequest.Restore;
        if (!context.exists() && !creates) {
            context.reply(
                    input.requestId(),
                    Answer.of(ExitCode.USAGE, "group \"" + context.group() + "\" does not exist on " + context.self()));
        } else if (context.exists() && context.isWitness() && !(request instanceof OperatorRequest.Resolve)) {
            context.reply(input.requestId(), Answers.witness(context, request.word()));
        } else {
            route(m, input);
        }
    }

    private static void route(Machines m, Input.Request in) {
        switch (in.request()) {
            case OperatorRequest.Check _ -> m.preflight.check(in.requestId());
            case OperatorRequest.ShowPlan plan when plan.undo() -> m.preparation.showPlan(in.requestId());
            case OperatorRequest.ShowPlan _ -> m.failover.showPlan(in.requestId());
            case OperatorRequest.Resolve resolve -> Recovery.resolve(m, in.requestId(), resolve);
            case OperatorRequest.Create create ->
                exclusive(m, in, () -> m.change.lifecycle().create(create));
            case OperatorRequest.Destroy destroy ->
                exclusive(m, in, () -> m.change.lifecycle().destroy(destroy));
            case OperatorRequest.Change change -> exclusive(m, in, () -> m.change.begin(change));
            case OperatorRequest.Failover _ -> exclusive(m, in, m.failover::begin);
            case OperatorRequest.Undo undo -> exclusive(m, in, () -> m.preparation.undo(undo));
            case OperatorRequest.Planned planned -> exclusive(m, in, () -> planned(m, planned));
            case OperatorRequest.Resume resume -> exclusive(m, in, () -> m.resume.begin(resume));
            case OperatorRequest.Restore restore -> exclusive(m, in, () -> m.resume.restore(restore));
        }
    }

    private static void exclusive(Machines m, Input.Request in, Runnable begin) {
        Optional<String> running = m.operation
                .current()
                .map(operation -> operation.request().word())
                .or(m.context.journal()::openOperation);
        if (running.isPresent()) {
            m.context.reply(in.requestId(), Answers.busy(m.context.group(), running.get()));
        } else {
            m.operation.start(in.requestId(), in.request());
            begin.run();
        }
    }

    private static void planned(Machines m, OperatorRequest.Planned planned) {
        String appliance = planned.request().appliance();
        if (!m.context.definition().members().contains(appliance)) {
            m.operation.finish(MoveRules.notAMember(m.context.definition(), appliance));
        } else if (planned.isMove() && m.cession.isNeeded()) {
            m.preparation.move(appliance);
        } else if (!m.context.isActive()) {
            m.forwarding.begin(planned);
        } else if (planned.isMove()) {
            m.preparation.move(appliance);
        } else if (planned.movesReplicas()) {
            m.standby.onRequest(appliance);
        } else {
            new PlacementChange(m.context, planned, m.replication).make();
        }
    }

    static void onAssessed(Machines m, Input.Assessed result) {
        if (result.request() instanceof OperatorRequest.Check) {
            m.preflight.onChecked(result);
        } else {
            m.failover.onAssessed(result);
        }
    }

    static void onSagaRead(Machines m, Input.SagaRead read) {
        if (read.request() instanceof OperatorRequest.Resolve resolve) {
            Recovery.closeSaga(m, read, resolve);
        } else {
            m.preparation.onSagaRead(read);
        }
    }
}
