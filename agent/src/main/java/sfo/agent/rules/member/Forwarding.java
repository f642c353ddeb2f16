package sfo.agent.rules.member;

import java.time.Duration;
import java.util.List;
import java.util.Optional;
import sfo.agent.rules.member.Operation.Stage;
import sfo.agent.rules.readiness.MoveRules;
import sfo.protocol.control.Answer;
import sfo.protocol.control.ExitCode;
import sfo.protocol.control.Progress;
import sfo.protocol.control.Views;
import sfo.protocol.peer.GroupMessage;

/**
 * Forwards a planned request from a standby to the active appliance, and its progress and answer back.
 *
 * <p>The active appliance runs the request as if it had been typed there, so safety does not depend on these messages. It
 * drops a request that is more than a few seconds old. The standby waits longer than that, so a request never starts
 * after its operator was told that no answer came.
 */
final class Forwarding {
    /** How long a standby waits for the next report on its request. */
    static final Duration PATIENCE = Duration.ofSeconds(10);

    private Forwarding() {}

    /** The sender of a forwarded request. On the active appliance it is encoded in the request's id. */
    private record Origin(String appliance, String id) {
        private static final String PREFIX = "forwarded/";

        static Optional<Origin> of(String wish) {
            if (!wish.startsWith(PREFIX)) {
                return Optional.empty();
            }
            int slash = wish.indexOf('/', PREFIX.length());
            return Optional.of(new Origin(wish.substring(PREFIX.length(), slash), wish.substring(slash + 1)));
        }

        String wish() {
            return PREFIX + appliance + "/" + id;
        }

        MemberEffect progress(Member me, Optional<Progress> step) {
            return new MemberEffect.Send(appliance, new GroupMessage.ForwardProgress(me.self(), me.group(), id, step));
        }

        MemberEffect result(Member me, Answer answer) {
            return new MemberEffect.Send(
                    appliance,
                    new GroupMessage.ForwardResult(
                            me.self(),
                            me.group(),
                            id,
                            answer.exit(),
                            answer.text(),
                            answer.reasons(),
                            answer.body()
                                    .filter(Views.PlanView.class::isInstance)
                                    .map(Views.PlanView.class::cast),
                            answer.body()
                                    .filter(Views.SagaView.class::isInstance)
                                    .map(Views.SagaView.class::cast)));
        }
    }

    // --- the standby

    static void begin(DecisionContext t, String wish, OperatorRequest.Planned p) {
        String active = t.state().claim().appliance();
        GroupMessage.Beat beat = t.beats.get(active);
        if (t.named() || Origin.of(wish).isPresent()) {
            t.finish(notServing(t));
        } else if (beat == null) {
            t.finish(MoveRules.activeSilent(p.word(), t.me.group(), active));
        } else {
            t.stage(new Stage.Forwarded(active, t.now.nanos()));
            t.send(
                    active,
                    new GroupMessage.Forward(
                            t.me.self(), t.me.group(), wish, t.state().claim(), beat.mark(), p.request(), p.by()));
        }
    }

    private static Answer notServing(DecisionContext t) {
        return Answer.refused(
                t.me.self() + " is not serving group " + t.me.group() + ". No changes were made. For details, on "
                        + t.me.self() + ", run: sfo status " + t.me.group(),
                List.of());
    }

    /** The operator who moves a group to this appliance sees the steps that start it here. */
    static void follow(DecisionContext t, String saga) {
        if (t.operation.filter(o -> o.stage() instanceof Stage.Forwarded).isPresent()) {
            t.carriedOutBy(saga);
        }
    }

    static void progress(DecisionContext t, GroupMessage.ForwardProgress m) {
        if (awaits(t, m.from(), m.id())) {
            t.stage(new Stage.Forwarded(m.from(), t.now.nanos()));
            m.step().ifPresent(step -> t.act(new MemberEffect.Show(m.id(), step)));
        }
    }

    static void result(DecisionContext t, GroupMessage.ForwardResult m) {
        if (awaits(t, m.from(), m.id())) {
            Optional<Object> body = m.plan().map(Object.class::cast).or(m::saga);
            t.finish(new Answer(m.exit(), m.text(), m.reasons(), body));
        }
    }

    private static boolean awaits(DecisionContext t, String from, String id) {
        return t.operation
                .filter(o -> o.wish().equals(id) && o.stage() instanceof Stage.Forwarded s && s.to().equals(from))
                .isPresent();
    }

    static void tick(DecisionContext t) {
        t.operation.ifPresent(o -> {
            Origin.of(o.wish()).ifPresent(origin -> t.act(origin.progress(t.me, Optional.empty())));
            if (o.stage() instanceof Stage.Forwarded s
                    && t.isPast(s.heardAt() + PATIENCE.toNanos())
                    && t.state().openOperation().isEmpty()) {
                t.finish(unanswered(t, o, s.to()));
            }
        });
    }

    private static Answer unanswered(DecisionContext t, Operation o, String active) {
        boolean arrived = o.what() instanceof OperatorRequest.Planned p
                && p.isMove()
                && !p.request().dryRun()
                && p.request().appliance().equals(t.me.self())
                && t.holds();
        return arrived
                ? Answer.done(t.me.self() + " serves group " + t.me.group() + "; " + active
                        + " has not confirmed the end of the move")
                : Answer.of(
                        ExitCode.NEEDS_ATTENTION,
                        active + " has not reported on the request for " + PATIENCE.toSeconds()
                                + " s, so its result is unknown; to check, run: sfo status " + t.me.group());
    }

    // --- the active appliance

    static void received(DecisionContext t, GroupMessage.Forward m) {
        String wish = new Origin(m.from(), m.id()).wish();
        if (!t.exists()
                || !t.otherMembers().contains(m.from())
                || t.operation.filter(o -> o.wish().equals(wish)).isPresent()) {
            return;
        }
        if (!PeerMessageRules.isFresh(t, Optional.of(m.heard()))
                || !m.claim().equals(t.state().claim())) {
            t.reply(
                    wish,
                    Answer.of(
                            ExitCode.BUSY,
                            "the request was out of date when it reached " + t.me.self()
                                    + ". No changes were made. Run the command again."));
        } else if (!t.now.storable()) {
            t.reply(wish, Answer.refused("on " + t.me.self() + ", " + MemberRules.NOT_WRITTEN, List.of()));
        } else {
            MemberRules.wanted(t, wish, new OperatorRequest.Planned(m.request(), m.by()));
        }
    }

    /** The effect that delivers an answer, to the local operator or to the standby that forwarded the request. */
    static MemberEffect reply(Member me, String wish, Answer answer) {
        return Origin.of(wish)
                .map(origin -> origin.result(me, answer))
                .orElseGet(() -> new MemberEffect.Reply(wish, answer));
    }

    /** The same for progress. */
    static MemberEffect show(Member me, String wish, Progress step) {
        return Origin.of(wish)
                .map(origin -> origin.progress(me, Optional.of(step)))
                .orElseGet(() -> new MemberEffect.Show(wish, step));
    }
}
