package sfo.agent.rules.member;

import java.util.List;
import java.util.Optional;
import sfo.agent.rules.group.GroupState;
import sfo.agent.rules.member.change.ChangeState;
import sfo.agent.rules.member.core.Answers;
import sfo.agent.rules.member.core.DecisionContext;
import sfo.agent.rules.member.core.Input;
import sfo.agent.rules.member.core.MemberEffect;
import sfo.agent.rules.member.core.Operation;
import sfo.agent.rules.member.core.OperatorRequest;
import sfo.agent.rules.member.core.Stage;
import sfo.agent.rules.saga.SagaInput;
import sfo.agent.rules.saga.SagaRequest;
import sfo.protocol.control.Answer;
import sfo.protocol.control.ExitCode;
import sfo.protocol.events.GroupEvent;
import sfo.protocol.events.SagaEvent.Outcome;

/** Continues after an agent's restart or a failed journal write, and carries out {@code sfo resolve}. */
final class Recovery {
    private Recovery() {}

    static void onJournalRead(Machines m) {
        DecisionContext context = m.context;
        abortUnstoredOperation(m);
        if (!context.exists()) {
            return;
        }
        m.liveness.onJournalRead();
        m.progress.onJournalRead();
        m.tiebreaker.renewTicket();
        m.tiebreaker.watch();
        context.emit(new MemberEffect.PublishStanding());
        context.journal().servingSaga().ifPresent(saga -> context.tellSaga(saga, new SagaRequest.Wake()));
        context.journal().openOperation().ifPresent(saga -> context.tellSaga(saga, new SagaInput.Report()));
        context.me()
                .repaired()
                .filter(at -> !context.journal().abstained().equals(Optional.of(at)))
                .ifPresent(at -> m.election.abstain("this appliance's journal was repaired", at));
        Heartbeats.send(m);
        String active = context.claim().appliance();
        if (!context.ownsClaim() && !context.claim().isNone()) {
            // Restart the wait for the active appliance's lease, which this agent may have renewed just before it
            // restarted.
            m.lease.onActiveHeard(active);
        }
        // Start the timer now, in case the active appliance fails before its first heartbeat.
        m.liveness.expectHeartbeat(active);
    }

    /** Aborts the current operation, unless its saga is recorded in the journal or it runs on another appliance. */
    private static void abortUnstoredOperation(Machines m) {
        Optional<String> saga = m.operation.current().flatMap(Operation::saga);
        if (m.operation.isIn(Stage.Forwarded.class)
                || (saga.isPresent() && saga.equals(m.context.journal().openOperation()))) {
            return;
        }
        m.operation.finish(
                m.operation.isIn(ChangeState.Adjusting.class)
                                || m.operation.isIn(ChangeState.Settling.class)
                                || m.operation.isIn(ChangeState.Replicating.class)
                        ? Answer.of(
                                ExitCode.NEEDS_ATTENTION,
                                "the journal could not be written, and the change may already be partly in effect; run the command again")
                        : Answer.of(ExitCode.ROLLED_BACK, Answers.NOT_WRITTEN));
    }

    /**
     * Handles a saga that has no events, because the agent stopped right after the member recorded the saga's start.
     * The saga changed nothing, so the claim is rolled back.
     */
    static void onSagaNeverOpened(Machines m, String saga) {
        DecisionContext context = m.context;
        if (!context.journal().openOperation().equals(Optional.of(saga))) {
            return;
        }
        if (context.me().repaired().isPresent()) {
            context.warn("the repaired journal has no record of operation " + saga);
            return;
        }
        m.claims.rollBack("rollback: the operation never started");
        context.store((n, at) -> new GroupEvent.OperationEnded(n, saga, "never started", at));
        if (m.operation.current().filter(operation -> operation.runs(saga)).isPresent()) {
            m.operation.finish(Answer.of(ExitCode.ROLLED_BACK, Answers.NOT_WRITTEN));
        }
    }

    /**
     * Answers the operator when the actor system stops. A stored saga continues in the next actor system, but cannot
     * reply from there.
     */
    static void onStopped(Machines m) {
        m.operation.finish(Answer.of(
                ExitCode.NEEDS_ATTENTION,
                "the agent restarted internally during the operation; to check the result, run: sfo status "
                        + m.context.group()));
    }

    static void onEffectFailed(Machines m, String error) {
        if (m.operation.current().flatMap(Operation::saga).isEmpty()
                && !m.operation.isIn(ChangeState.Replicating.class)) {
            m.operation.finish(
                    Answer.of(ExitCode.ROLLED_BACK, "the operation failed and no changes were made: " + error));
        }
    }

    /** Resolves the most urgent condition that waits for an operator. */
    static void resolve(Machines m, String requestId, OperatorRequest.Resolve request) {
        DecisionContext context = m.context;
        GroupState journal = context.journal();
        String why = "resolved by " + request.by().user();
        if (m.giver.memory().undecided().isPresent()) {
            m.giver.abort(why);
            context.reply(
                    requestId,
                    Answer.done(context.self() + " is resuming group " + context.group()
                            + "; to follow progress, run: sfo status"));
        } else if (journal.conflict().isPresent() && context.isWitness()) {
            context.reply(requestId, Answers.witness(context, "resolve"));
        } else if (journal.conflict().isPresent()) {
            m.claims.store(m.claims.next(), why);
            // Store the definition under a new version, because the other claim's owner may have used the current
            // version number.
            context.define(context.definition());
            context.reply(requestId, Answer.done(context.self() + " now holds the claim for group " + context.group()));
        } else if (journal.openOperation().isPresent() && m.operation.isEmpty()) {
            context.emit(new MemberEffect.ReadSaga(
                    requestId, request, journal.openOperation().get()));
        } else if (journal.abstains()) {
            m.election.endAbstention(why);
            context.reply(requestId, Answer.done(context.self() + " votes in group " + context.group() + " again"));
        } else if (journal.overridden().isPresent()) {
            context.store((n, at) -> new GroupEvent.OverrideSeen(n, why, at));
            context.reply(requestId, Answer.done("the override of group " + context.group() + " is acknowledged"));
        } else if (!journal.overruled().isEmpty()) {
            context.store((n, at) -> new GroupEvent.Overruled(n, List.of(), at));
            context.reply(
                    requestId, Answer.done("the overruled changes of group " + context.group() + " are acknowledged"));
        } else {
            context.reply(
                    requestId, Answer.refused("there is nothing to resolve in group " + context.group(), List.of()));
        }
    }

    /** Closes a stuck saga as if it had been rolled back. The operator must clean up whatever the saga left behind. */
    static void closeSaga(Machines m, Input.SagaRead read, OperatorRequest.Resolve request) {
        DecisionContext context = m.context;
        String saga = read.saga();
        boolean stuck = read.state()
                .ended()
                .filter(end -> end.outcome() == Outcome.NEEDS_ATTENTION)
                .isPresent();
        if (read.state().opened().isPresent() && !stuck) {
            context.reply(read.requestId(), Answer.of(ExitCode.BUSY, saga + " is still in progress"));
            return;
        }
        String why = "resolved by " + request.by().user();
        if (context.journal().servingSaga().equals(Optional.of(saga))) {
            context.store((n, at) -> new GroupEvent.Released(n, why, at));
        }
        m.claims.rollBack(why);
        context.store((n, at) -> new GroupEvent.OperationEnded(n, saga, why, at));
        context.reply(read.requestId(), Answer.done(saga + " is closed; clean up any remaining items manually"));
    }
}
