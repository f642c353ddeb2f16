package sfo.agent.rules.member;

import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import sfo.agent.rules.group.GroupRules;
import sfo.agent.rules.member.Operation.Stage;
import sfo.agent.rules.readiness.MoveRules;
import sfo.agent.rules.readiness.SpareRules;
import sfo.agent.rules.readiness.UndoRules;
import sfo.protocol.control.Answer;
import sfo.protocol.control.ExitCode;
import sfo.protocol.control.Requests;
import sfo.protocol.model.MirrorState;
import sfo.protocol.model.MirrorState.Role;
import sfo.protocol.model.MirrorState.Sync;
import sfo.protocol.model.Reason;
import sfo.protocol.peer.GroupMessage.Beat;

/**
 * Changes the member to which the active appliance mirrors.
 *
 * <p>No standby may treat an outdated replica as current (I4). So the new standby is first told
 * that the primary is standalone. The old mirror then runs until a majority has stored the change: from then on the old
 * standby gets no votes, because a voter votes only under its own version of the definition.
 */
final class StandbyChange {
    private static final Duration LIMIT = Duration.ofSeconds(15);

    private StandbyChange() {}

    /** Whether the replicas must move before {@code to} can receive the group. */
    static boolean isNeeded(DecisionContext t, String to) {
        return !t.definition().replicas().isEmpty()
                && !t.definition().standbyOf(t.me.self()).equals(Optional.of(to));
    }

    /** {@code sfo group set --replica}. */
    static void requested(DecisionContext t, String to) {
        List<Reason> against = UndoRules.refusing(
                MoveRules.mayHoldReplicas(t.definition(), to, Optional.ofNullable(t.beats.get(to))),
                Optional.empty(),
                overwrites(t));
        if (t.definition().mirroredVolumes().isEmpty()) {
            refuse(t, "the group has no mirrored volume", List.of());
        } else if (to.equals(t.me.self())) {
            refuse(
                    t,
                    to + " is the active appliance; expected one of " + String.join(", ", t.otherMembers()),
                    List.of());
        } else if (!against.isEmpty()) {
            refuse(t, to + " cannot receive them", against);
        } else if (isNeeded(t, to)) {
            begin(t, to);
        } else {
            changed(t, to);
        }
    }

    static void begin(DecisionContext t, String to) {
        if (t.state().abstains() || t.definition().former().isPresent()) {
            refuse(
                    t,
                    "its quorum settings are being changed, or " + t.me.self()
                            + " must first hear from all other members",
                    List.of());
            return;
        }
        t.operation = t.operation.map(o -> o.anew(t.now, new Stage.Announcing(to)));
        t.show("standby", "Move the replicas to " + to, "running", 0, "");
        PeerMessageRules.beats(t).forEach(t::act);
    }

    /** Whether the heartbeats report the mirrors as standalone, although they may still run. */
    static boolean isUnderWay(DecisionContext t) {
        return t.operation
                .map(Operation::stage)
                .filter(stage -> stage instanceof Stage.Announcing || stage instanceof Stage.Switching)
                .isPresent();
    }

    /** Continues the change that is in progress, if there is one. */
    static void proceed(DecisionContext t) {
        if (!isUnderWay(t)) {
            return;
        }
        Operation operation = t.operation.orElseThrow();
        if (!t.holds()) {
            t.finish(DefinitionChange.heldElsewhere(t));
        } else if (operation.stage() instanceof Stage.Announcing s) {
            announcing(t, s.to(), operation.asks());
        } else if (operation.stage() instanceof Stage.Switching s) {
            switching(t, s, operation.asks());
        }
    }

    private static void announcing(DecisionContext t, String to, long since) {
        Set<String> heard = voters(t, beat -> PeerMessageRules.heardSince(t, beat, since));
        if (heard.contains(to) && GroupRules.isMajority(t.definition(), heard) && !t.mirrors.isEmpty()) {
            define(t, List.of(t.me.self(), to));
            t.stage(new Stage.Switching(to, running(t).map(MirrorState::link).toList()));
        } else if (t.isPast(since + MemberRules.MEMBERS_ANSWER.toNanos())) {
            refuse(t, to + " and a majority of the voters must respond", List.of());
        }
    }

    private static void switching(DecisionContext t, Stage.Switching s, long since) {
        if (running(t).noneMatch(state -> s.links().contains(state.link()))) {
            t.show("standby", "Move the replicas to " + s.to(), "done", t.millisSince(since), "");
            changed(t, s.to());
        } else if (t.isPast(since + LIMIT.toNanos())) {
            t.finish(Answer.of(
                    ExitCode.NEEDS_ATTENTION,
                    s.to() + " is now the standby of group " + t.me.group()
                            + ", but the mirrors to the former standby are still running. They stop when a majority of the voters has stored the change. To check, run: sfo status "
                            + t.me.group()));
        } else {
            drop(t, s.links());
        }
    }

    private static void changed(DecisionContext t, String to) {
        if (t.operation.orElseThrow().what() instanceof OperatorRequest.Planned p && !p.isMove()) {
            if (overwrites(t)) {
                t.act(new MemberEffect.AcceptLoss(true));
            }
            t.finish(Answer.done(to + " is the standby of group " + t.me.group()));
        } else {
            UndoFlow.resync(t, to);
        }
    }

    private static boolean overwrites(DecisionContext t) {
        return t.operation.orElseThrow().what() instanceof OperatorRequest.Planned p
                && p.request().kind() == Requests.Planned.Kind.REPLICA_OVERWRITE;
    }

    /** After a failover in a group with spares, the failed appliance is no longer the standby. */
    static void afterFailover(DecisionContext t) {
        if (t.definition().members().size() > 2 && !t.definition().replicas().isEmpty() && mayDefine(t)) {
            t.define(t.definition().withReplicas(List.of(t.me.self())));
        }
    }

    /** Chooses a standby if there is none, and ends a mirror to a former one that an interrupted change left running. */
    static void tick(DecisionContext t) {
        if (!t.holds()
                || t.operation.isPresent()
                || t.state().openOperation().isPresent()
                || t.definition().replicas().isEmpty()) {
            return;
        }
        Optional<String> standby = t.definition().standbyOf(t.me.self());
        drop(
                t,
                t.beats.values().stream()
                        .filter(beat -> t.definition().isSpare(beat.from()))
                        .flatMap(beat -> beat.mirrors().stream())
                        .filter(state -> state.role() == Role.SECONDARY)
                        .map(MirrorState::link)
                        .toList());
        if (standby.isEmpty()
                && mayDefine(t)
                && !t.mirrors.isEmpty()
                && running(t).findAny().isEmpty()) {
            SpareRules.choice(t.definition(), t.me.self(), t.beats)
                    .ifPresent(chosen -> define(t, List.of(t.me.self(), chosen)));
        }
    }

    private static boolean mayDefine(DecisionContext t) {
        return t.holds()
                && t.now.storable()
                && !t.state().abstains()
                && t.definition().former().isEmpty();
    }

    private static void define(DecisionContext t, List<String> holders) {
        t.define(t.definition().withReplicas(holders));
        t.others().forEach(other -> DefinitionChange.tell(t, other));
        t.act(new MemberEffect.Warn("group " + t.me.group() + ": the standby is now " + holders.get(1)));
    }

    private static void drop(DecisionContext t, List<String> links) {
        if (!links.isEmpty()
                && GroupRules.isMajority(
                        t.definition(),
                        voters(t, beat -> beat.definitionVersion() == t.state().version()))) {
            running(t)
                    .filter(state -> links.contains(state.link()))
                    .forEach(state -> t.act(new MemberEffect.DropMirror(
                            t.definition().volume(state.volume()).orElseThrow(), state.link())));
        }
    }

    private static Stream<MirrorState> running(DecisionContext t) {
        return t.mirrors.stream()
                .filter(state -> state.role() == Role.PRIMARY
                        && state.sync() != Sync.SOLO
                        && t.definition()
                                .volume(state.volume())
                                .filter(volume -> volume.kind().hasReplica())
                                .isPresent());
    }

    /** This appliance, and the voters that know its claim and meet the condition. */
    private static Set<String> voters(DecisionContext t, Predicate<Beat> condition) {
        return Stream.concat(
                        Stream.of(t.me.self()),
                        t.beats.values().stream()
                                .filter(beat -> beat.claim().equals(t.state().claim()) && condition.test(beat))
                                .map(Beat::from))
                .collect(Collectors.toSet());
    }

    private static void refuse(DecisionContext t, String why, List<Reason> reasons) {
        t.finish(Answer.refused(
                "cannot move the replicas of group " + t.me.group() + ": " + why + ". No changes were made.", reasons));
    }
}
