package sfo.agent.rules.member;

import java.time.Duration;
import java.util.List;
import java.util.Optional;
import sfo.agent.rules.saga.SagaInput;
import sfo.agent.rules.saga.SagaRequest;
import sfo.protocol.events.GroupEvent;

/** Periodically checks, on the active appliance, that the group's resources are still in place. */
final class ServiceMonitor {
    private static final Duration WELL = Duration.ofSeconds(60);
    static final Duration BROKEN = Duration.ofSeconds(5);

    private ServiceMonitor() {}

    static void tick(DecisionContext t) {
        if (!t.holds()) {
            t.broken = List.of();
        }
        boolean free = t.operation.isEmpty() && t.state().openOperation().isEmpty();
        if (free && t.holds() && t.isPast(t.lookAfter)) {
            t.lookAfter = t.in(WELL);
            t.saga(t.state().servingSaga().orElseThrow(), new SagaRequest.Look());
        }
    }

    /** Perhaps by itself: it looks as soon as nothing else is done. */
    static void serverEnded(DecisionContext t) {
        t.lookAfter = t.in(Duration.ZERO);
    }

    static void looked(DecisionContext t, Input.SagaLooked in) {
        if (!t.state().servingSaga().equals(Optional.of(in.saga()))) {
            return;
        }
        if (!in.broken().isEmpty()) {
            t.lookAfter = t.in(BROKEN);
        }
        if (!in.broken().equals(t.broken)) {
            t.act(new MemberEffect.Warn("group " + t.me.group() + ": "
                    + (in.broken().isEmpty() ? "all resources are online again" : String.join("; ", in.broken()))));
        }
        t.broken = in.broken();
    }

    // --- an operator has all of it taken down and served again

    static void takeDown(DecisionContext t) {
        String saga = t.state().servingSaga().orElseThrow();
        t.carriedOutBy(saga);
        t.stage(new Operation.Stage.TakingDown());
        t.store(n -> new GroupEvent.OperationReopened(n, saga, "resume", t.now.wall()));
        t.saga(saga, new SagaInput.Release("stopped for a restart"));
    }

    /** Whether that is so; then it is served again. */
    static boolean takenDown(DecisionContext t, String saga) {
        Optional<OperatorRequest.Resume> wish = t.operation
                .filter(o -> o.is(saga) && o.stage() instanceof Operation.Stage.TakingDown)
                .filter(o -> t.standsBy() && t.named())
                .map(Operation::what)
                .filter(OperatorRequest.Resume.class::isInstance)
                .map(OperatorRequest.Resume.class::cast);
        wish.ifPresent(resume -> {
            t.broken = List.of();
            t.skip(resume.skip());
            t.stage(new Operation.Stage.Begun());
            t.carriedOutBy(ResumeFlow.resumed(t, resume.by()));
        });
        return wish.isPresent();
    }
}
