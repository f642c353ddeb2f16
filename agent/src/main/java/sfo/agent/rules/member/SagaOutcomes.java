package sfo.agent.rules.member;

import java.util.Optional;
import sfo.agent.rules.member.core.DecisionContext;
import sfo.agent.rules.member.core.MemberEffect;
import sfo.agent.rules.member.core.OperatorRequest;
import sfo.agent.rules.member.core.Stage;
import sfo.agent.rules.saga.SagaState;
import sfo.agent.rules.saga.SagaViews;
import sfo.protocol.events.GroupEvent;
import sfo.protocol.events.SagaEvent;
import sfo.protocol.events.SagaEvent.Outcome;

/** Records the end of a saga in the member's journal, notifies the state machines, and answers the operator. */
final class SagaOutcomes {
    private SagaOutcomes() {}

    static void onEnded(Machines m, String id, SagaState saga) {
        DecisionContext context = m.context;
        Outcome outcome = saga.ended().orElseThrow().outcome();
        if (outcome != Outcome.DONE) {
            m.resume.onStoppedServing();
        }
        if (!context.journal().openOperation().equals(Optional.of(id))) {
            if (outcome == Outcome.UNDONE && context.journal().servingSaga().equals(Optional.of(id))) {
                // A higher claim arrived just as the saga completed, so the saga was rolled back.
                context.store((n, at) -> new GroupEvent.Released(n, saga.why(), at));
            }
            return;
        }
        boolean wasServing = context.journal().servingSaga().isPresent();
        switch (outcome) {
            case DONE -> recordServing(m, id, saga);
            case UNDONE -> recordReleased(m, id, saga);
            case NEEDS_ATTENTION -> {} // The saga stays open until an operator resolves it (I2).
        }
        m.giver.onSagaEnded(saga);
        m.receiver.onSagaEnded(saga, wasServing);
        Optional<SagaEvent.HandOverEnded> failedHandover = saga.handOver().filter(ended -> !ended.opened());
        if (failedHandover.isPresent()) {
            m.resume.onHandoverFailed(saga, failedHandover.get().why());
        } else if (!m.resume.restartAfter(id) && !m.cession.continueAfter(id)) {
            if (saga.opened().orElseThrow().kind() == SagaEvent.Kind.RESUME
                    && saga.undo().isEmpty()) {
                m.resume.onResumeEnded(outcome == Outcome.DONE, saga.why());
            }
            answer(m, id, saga, outcome);
        }
    }

    private static void recordServing(Machines m, String id, SagaState saga) {
        DecisionContext context = m.context;
        SagaEvent.Opened opened = saga.opened().orElseThrow();
        // A serving saga reports DONE again when an undo fails to start. Do not treat that as a new takeover, because
        // the other appliance is running again.
        boolean arrived = !context.journal().servingSaga().equals(Optional.of(id));
        // Store the boot in which the saga began, not the current one. Otherwise a report repeated after a reboot would
        // mark the group as served.
        context.store((n, at) -> new GroupEvent.Serving(n, id, opened.boot(), at));
        if (arrived && opened.kind() == SagaEvent.Kind.FAILOVER) {
            context.emit(new MemberEffect.Down(saga.plan().from()));
            m.standby.onTookOver();
            m.automatic.onTookOver(opened);
        } else if (arrived && opened.kind() == SagaEvent.Kind.HAND_OVER) {
            m.automatic.onReceived(opened);
        }
        context.store((n, at) -> new GroupEvent.OperationEnded(n, id, Outcome.DONE.name(), at));
    }

    private static void recordReleased(Machines m, String id, SagaState saga) {
        DecisionContext context = m.context;
        boolean wasServing = context.journal().servingSaga().isPresent();
        if (wasServing) {
            context.store((n, at) -> new GroupEvent.Released(n, saga.why(), at));
        }
        // Roll the claim back, unless clients may have made writes that only this appliance has (I4).
        if (!saga.lostWhileOpen(context.me().boot())) {
            m.claims.rollBack("rollback: " + saga.why());
        }
        saga.handOver().ifPresent(ended -> m.giver.storeOutcome(saga, ended.opened()));
        context.store((n, at) -> new GroupEvent.OperationEnded(n, id, Outcome.UNDONE.name(), at));
        if (saga.opened().orElseThrow().kind() == SagaEvent.Kind.START && !wasServing) {
            context.store(GroupEvent.Destroyed::new); // A group whose first start failed must not be resumed.
        }
    }

    private static void answer(Machines m, String id, SagaState saga, Outcome outcome) {
        // The active appliance normally answers a forwarded move. Answer here only if the local saga is stuck, because
        // the active appliance then cannot learn the outcome.
        boolean answeredElsewhere = m.operation.isIn(Stage.Forwarded.class) && outcome != Outcome.NEEDS_ATTENTION;
        if (m.operation.isEmpty() || !m.operation.get().runs(id) || answeredElsewhere) {
            return;
        }
        OperatorRequest request = m.operation.get().request();
        if (request instanceof OperatorRequest.Destroy) {
            m.change.lifecycle().completeDestroy();
            return;
        }
        boolean handsOver = request instanceof OperatorRequest.Undo || request instanceof OperatorRequest.Planned;
        m.operation.finish(SagaViews.answer(
                saga, handsOver && saga.undo().isEmpty(), m.operation.elapsedMillis(), request.word()));
    }
}
