package sfo.agent.rules.member;

import java.util.List;
import java.util.Optional;
import sfo.agent.rules.member.core.Answers;
import sfo.agent.rules.member.core.CurrentOperation;
import sfo.agent.rules.member.core.DecisionContext;
import sfo.agent.rules.member.core.Input;
import sfo.agent.rules.member.core.MemberEffect;
import sfo.agent.rules.member.core.OperatorRequest;
import sfo.agent.rules.member.core.RequestOrigin;
import sfo.agent.rules.member.core.Stage;
import sfo.agent.rules.member.core.Stage.Forwarded;
import sfo.agent.rules.member.liveness.LivenessMachine;
import sfo.agent.rules.readiness.MoveRules;
import sfo.protocol.control.Answer;
import sfo.protocol.control.ExitCode;
import sfo.protocol.model.Timings;
import sfo.protocol.peer.GroupMessage;
import sfo.protocol.peer.GroupMessage.Beat;

/**
 * Forwards a planned request from a standby to the active appliance, and relays the progress and the answer back.
 *
 * <p>The active appliance runs the request as if it had been typed there, so safety does not depend on these messages.
 * It drops a request that is more than a few seconds old. The standby waits longer than that, so a request never starts
 * after its operator was told that no answer came.
 */
final class Forwarding {
    private final DecisionContext context;
    private final CurrentOperation operation;
    private final LivenessMachine liveness;

    Forwarding(DecisionContext context, LivenessMachine liveness) {
        this.context = context;
        this.operation = context.operation();
        this.liveness = liveness;
    }

    // --- Runs on the standby

    void begin(OperatorRequest.Planned planned) {
        String id = operation.get().requestId();
        String active = context.claim().appliance();
        Optional<Beat> beat = liveness.heartbeat(active);
        if (context.ownsClaim() || RequestOrigin.of(id).isPresent()) {
            operation.refuse(context.self() + " is not serving group " + context.group()
                    + ". No changes were made. For details, on " + context.self() + ", run: sfo status "
                    + context.group());
        } else if (beat.isEmpty()) {
            operation.finish(MoveRules.activeSilent(planned.word(), context.group(), active));
        } else {
            operation.enter(new Forwarded(active, context.now().nanos()));
            context.send(
                    active,
                    new GroupMessage.Forward(
                            context.self(),
                            context.group(),
                            id,
                            context.claim(),
                            beat.get().mark(),
                            planned.request(),
                            planned.by()));
        }
    }

    /**
     * If this appliance forwarded a move and is now receiving the group, shows the local saga's steps to the operator.
     */
    void follow(String saga) {
        operation.stage(Forwarded.class).ifPresent(state -> operation.enter(state, saga));
    }

    void onProgress(GroupMessage.ForwardProgress message) {
        if (awaits(message.from(), message.id())) {
            operation.enter(new Forwarded(message.from(), context.now().nanos()));
            message.step().ifPresent(step -> context.emit(new MemberEffect.Show(message.id(), step)));
        }
    }

    void onResult(GroupMessage.ForwardResult message) {
        if (awaits(message.from(), message.id())) {
            Optional<Object> body = message.plan().map(Object.class::cast).or(message::saga);
            operation.finish(new Answer(message.exit(), message.text(), message.reasons(), body));
        }
    }

    private boolean awaits(String from, String id) {
        return operation
                        .stage(Forwarded.class)
                        .filter(state -> state.to().equals(from))
                        .isPresent()
                && operation.get().requestId().equals(id);
    }

    void onTick() {
        operation
                .current()
                .flatMap(current -> RequestOrigin.of(current.requestId()))
                .ifPresent(origin -> context.emit(origin.progress(context.me(), Optional.empty())));
        operation
                .stage(Forwarded.class)
                .filter(state -> context.isPast(state.reportedAt() + Timings.FORWARD_TIMEOUT.toNanos())
                        && context.journal().openOperation().isEmpty())
                .ifPresent(state -> operation.finish(unanswered(state.to())));
    }

    private Answer unanswered(String active) {
        boolean arrived = operation.get().request() instanceof OperatorRequest.Planned planned
                && planned.isMove()
                && !planned.request().dryRun()
                && planned.request().appliance().equals(context.self())
                && context.isActive();
        return arrived
                ? Answer.done(context.self() + " serves group " + context.group() + "; " + active
                        + " has not confirmed the end of the move")
                : Answer.of(
                        ExitCode.NEEDS_ATTENTION,
                        active + " has not reported on the request for " + Timings.FORWARD_TIMEOUT.toSeconds()
                                + " s, so its result is unknown; to check, run: sfo status " + context.group());
    }

    // --- Runs on the active appliance

    /** The request to run, unless it is a duplicate or is refused here. */
    Optional<Input.Request> accept(GroupMessage.Forward message) {
        String id = new RequestOrigin(message.from(), message.id()).requestId();
        if (!context.exists()
                || !context.otherMembers().contains(message.from())
                || operation.awaits(id, Stage.class)) {
            return Optional.empty();
        }
        if (!liveness.isFresh(message.heard()) || !message.claim().equals(context.claim())) {
            context.reply(
                    id,
                    Answer.of(
                            ExitCode.BUSY,
                            "the request was out of date when it reached " + context.self()
                                    + ". No changes were made. Run the command again."));
            return Optional.empty();
        }
        if (!context.now().storable()) {
            context.reply(id, Answer.refused("on " + context.self() + ", " + Answers.NOT_WRITTEN, List.of()));
            return Optional.empty();
        }
        return Optional.of(new Input.Request(id, new OperatorRequest.Planned(message.request(), message.by())));
    }
}
