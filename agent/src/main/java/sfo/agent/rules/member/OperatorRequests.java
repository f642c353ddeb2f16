package sfo.agent.rules.member;

import java.util.Optional;
import java.util.function.BiConsumer;
import sfo.agent.rules.member.change.PlacementChange;
import sfo.agent.rules.member.core.Answers;
import sfo.agent.rules.member.core.DecisionContext;
import sfo.agent.rules.member.core.Dispatch;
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
    private static final BiConsumer<Submitted, OperatorRequest> REQUESTS = new Dispatch<OperatorRequest, Submitted>(
                    OperatorRequest.class)
            .on(OperatorRequest.Check.class, (s, check) -> s.m.preflight.check(s.id))
            .on(OperatorRequest.ShowPlan.class, OperatorRequests::showPlan)
            .on(OperatorRequest.Resolve.class, (s, resolve) -> Recovery.resolve(s.m, s.id, resolve))
            .on(
                    OperatorRequest.Create.class,
                    exclusive((m, create) -> m.change.lifecycle().create(create)))
            .on(
                    OperatorRequest.Destroy.class,
                    exclusive((m, destroy) -> m.change.lifecycle().destroy(destroy)))
            .on(OperatorRequest.Change.class, exclusive((m, change) -> m.change.begin(change)))
            .on(OperatorRequest.Failover.class, exclusive((m, failover) -> m.failover.begin()))
            .on(OperatorRequest.Undo.class, exclusive((m, undo) -> m.preparation.undo(undo)))
            .on(OperatorRequest.Planned.class, exclusive(OperatorRequests::planned))
            .on(OperatorRequest.Resume.class, exclusive((m, resume) -> m.resume.begin(resume)))
            .on(OperatorRequest.Restore.class, exclusive((m, restore) -> m.resume.restore(restore)))
            .complete();

    private record Submitted(Machines m, String id) {}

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
            REQUESTS.accept(new Submitted(m, input.requestId()), request);
        }
    }

    private static <R extends OperatorRequest> BiConsumer<Submitted, R> exclusive(BiConsumer<Machines, R> begin) {
        return (submitted, request) -> {
            Machines m = submitted.m;
            Optional<String> running = m.operation
                    .current()
                    .map(operation -> operation.request().word())
                    .or(m.context.journal()::openOperation);
            if (running.isPresent()) {
                m.context.reply(submitted.id, Answers.busy(m.context.group(), running.get()));
            } else {
                m.operation.start(submitted.id, request);
                begin.accept(m, request);
            }
        };
    }

    private static void showPlan(Submitted submitted, OperatorRequest.ShowPlan request) {
        if (request.undo()) {
            submitted.m.preparation.showPlan(submitted.id);
        } else {
            submitted.m.failover.showPlan(submitted.id);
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
