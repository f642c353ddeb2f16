package sfo.agent.rules.member;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import sfo.agent.rules.definition.ProtectionRules;
import sfo.agent.rules.group.GroupRules;
import sfo.agent.rules.group.GroupState;
import sfo.agent.rules.group.LeaseRules;
import sfo.agent.rules.readiness.MaintenanceRules;
import sfo.agent.rules.readiness.ReadinessRules;
import sfo.protocol.control.Answer;
import sfo.protocol.control.ExitCode;
import sfo.protocol.control.Requests;
import sfo.protocol.events.GroupEvent;
import sfo.protocol.events.SagaEvent;
import sfo.protocol.model.AutoFailover;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.MirrorState.Sync;
import sfo.protocol.model.Reason;
import sfo.protocol.model.Reason.Weight;
import sfo.protocol.model.Volume;

/**
 * Starts a failover without an operator. It is the request of {@code sfo failover} with no options, so it needs the same
 * proof, lease, fencing and votes.
 */
public final class AutoFailoverFlow {
    /** The operator in the history. No Unix user has this name. */
    public static final String OPERATOR = "automatic failover";

    public static final String STOPPED = "AUTO-FAILOVER-STOPPED";

    /** Longer than the heartbeat interval. */
    private static final Duration SILENCE = Duration.ofMillis(1_500);
    /** Each member that could take over waits this much longer than the one before it. */
    private static final Duration TURN = Duration.ofSeconds(4);
    /** A second automatic failover within this time is the last. */
    private static final Duration REPEATED = Duration.ofHours(1);

    private static final Duration HOLD = Duration.ofSeconds(AutoFailover.HOLD_SECONDS);

    private static final long POLL_MILLIS = 100;
    /** Refusals that mean that the active appliance may be running. They are not failed attempts. */
    private static final Set<String> DOUBTS = Set.of("PEER-ALIVE", "ADDRESS-ANSWERS", "DEATH-UNPROVED", "NO-MAJORITY");

    private AutoFailoverFlow() {}

    static void consider(DecisionContext t) {
        if (!t.exists() || !permits(t.definition(), t.state().claim().appliance(), t.me.self())) {
            return;
        }
        String active = t.state().claim().appliance();
        if (FailoverFlow.death(t, active).isEmpty() || !mayAct(t, active)) {
            return;
        }
        int turn = successors(t, active).indexOf(t.me.self());
        Optional<Long> alive = t.lastNews(active);
        if (turn < 0 || alive.isEmpty()) {
            return;
        }
        long silentFrom = alive.get() + SILENCE.plus(TURN.multipliedBy(turn)).toNanos();
        // A heartbeat reports the last one that its sender received, so each of these has heard nothing newer.
        Set<String> agreeing = new TreeSet<>(Set.of(t.me.self()));
        t.others().stream()
                .filter(voter -> !voter.equals(active) && PeerMessageRules.mayVote(t, voter))
                .filter(voter -> Optional.ofNullable(t.lastSigns.get(voter))
                        .filter(sign -> sign.isAfter(silentFrom))
                        .isPresent())
                .forEach(agreeing::add);
        if (GroupRules.isMajority(t.definition(), agreeing)) {
            start(
                    t,
                    active + " failed its liveness probes, and " + String.join(", ", agreeing)
                            + " received no heartbeat from it for " + t.millisSince(alive.get()) + " ms");
        }
    }

    private static boolean permits(GroupDefinition group, String active, String successor) {
        return group.autoFailover().filter(auto -> !auto.suspended()).isPresent()
                && !group.maintenance().contains(active)
                && !group.maintenance().contains(successor);
    }

    /** Whether maintenance began, or automatic failover was turned off, since this attempt started. */
    static boolean isCalledOff(DecisionContext t, Assessment a) {
        return isRunning(t) && !permits(a.group(), a.from(), t.me.self());
    }

    /** How long this group's primary acknowledges no write after replication stops. */
    static Duration hold(DecisionContext t) {
        return t.definition().autoFailover().isPresent()
                        && !t.definition().mirroredVolumes().isEmpty()
                ? HOLD
                : Duration.ZERO;
    }

    /** A resume opens the volumes without their replicas, so it must wait for the hold as a running primary does. */
    static boolean delaysResume(DecisionContext t) {
        return !hold(t).isZero() && !t.isPast(t.idleSince + HOLD.toNanos());
    }

    private static void start(DecisionContext t, String evidence) {
        t.act(new MemberEffect.Warn("automatic failover of group " + t.me.group() + ": " + evidence));
        Requests.Failover plain = new Requests.Failover(
                t.me.group(), Optional.empty(), Optional.empty(), Optional.empty(), Optional.empty(), false, false);
        MemberRules.wanted(
                t, t.freshId(), new OperatorRequest.Failover(plain, new Requests.Operator(0, OPERATOR, evidence)));
        wakeSoon(t);
    }

    private static List<String> successors(DecisionContext t, String active) {
        return MaintenanceRules.destinations(t.definition(), active).stream()
                .filter(member ->
                        !t.definition().isSpare(member) && (member.equals(t.me.self()) || t.beats.containsKey(member)))
                .toList();
    }

    private static boolean mayAct(DecisionContext t, String active) {
        GroupDefinition group = t.definition();
        return t.operation.isEmpty()
                && t.standsBy()
                && t.now.storable()
                && t.otherMembers().contains(active)
                && t.state().autoStopped().isEmpty()
                && t.state().conflict().isEmpty()
                && !t.state().abstains()
                && group.former().isEmpty()
                && ProtectionRules.againstAutoFailover(group).isEmpty()
                && (LeaseRules.binds(group) || FencingFlow.device(t, active).isPresent());
    }

    private static boolean isRunning(DecisionContext t) {
        return t.operation
                .filter(o -> o.what() instanceof OperatorRequest.Failover f
                        && f.by().user().equals(OPERATOR))
                .isPresent();
    }

    /** Polls for the lease expiry and the votes, because the one-second tick would delay the failover. */
    static void wakeSoon(DecisionContext t) {
        if (isRunning(t) && t.operation.orElseThrow().saga().isEmpty()) {
            t.act(new MemberEffect.WakeIn(POLL_MILLIS));
        }
    }

    /**
     * An appliance that is cut off from all voters may still serve clients, until it is fenced or its lease expires. The
     * replica has every acknowledged write only if that happened while the primary was still holding writes back.
     */
    static Optional<Reason> tooLate(DecisionContext t, Assessment a) {
        if (!isRunning(t)) {
            return Optional.empty();
        }
        Operation operation = t.operation.orElseThrow();
        Instant stoppedAt = FencingFlow.foundOff(a) ? operation.beganAt() : t.now.wall();
        long stopped = FencingFlow.foundOff(a) ? operation.asks() : t.now.nanos();
        // The age of a response that an earlier agent received is unknown.
        Duration silent = t.lastWord(a.from())
                .filter(word -> word.isAfter(t.idleSince))
                .map(word -> word.age(stopped))
                .orElse(HOLD);
        boolean datable = !t.replicationEnds.isClockSetBack(t.now);
        for (Volume volume : a.group().mirroredVolumes()) {
            Duration unmirrored = t.mirrors.stream()
                    .filter(state -> state.volume().equals(volume.name()) && state.sync() != Sync.REPLICATING)
                    .flatMap(state -> state.since().stream())
                    .map(since -> Duration.between(since, stoppedAt))
                    .findFirst()
                    .orElse(silent.plus(ReadinessRules.STALLS));
            if (!datable || unmirrored.compareTo(HOLD) >= 0 || silent.compareTo(HOLD) >= 0) {
                return Optional.of(new Reason(
                        "MIRROR-BEHIND",
                        Weight.LOSSY,
                        a.from() + " is not known to have stopped within " + HOLD.toSeconds()
                                + " s after replication of volume " + volume.name() + " did",
                        "if you have verified that " + a.from() + " was down all that time, run: sfo failover "
                                + t.me.group()));
            }
        }
        return Optional.empty();
    }

    /** Stored with the claim, so that an attempt which a crash interrupts is not repeated. */
    static void claiming(DecisionContext t) {
        if (isRunning(t)) {
            stop(t, "an automatic failover did not complete");
        }
    }

    /** Called with the answer of every operation, before the operation ends. */
    static void finishing(DecisionContext t, Answer answer) {
        if (!isRunning(t) || answer.exit() == ExitCode.DONE) {
            return;
        }
        Operation operation = t.operation.orElseThrow();
        String why = answer.text()
                + answer.reasons().stream()
                        .map(reason -> " " + reason.code() + ": " + reason.text() + ".")
                        .collect(Collectors.joining());
        boolean doubt = answer.reasons().isEmpty()
                || answer.reasons().stream().anyMatch(reason -> DOUBTS.contains(reason.code()));
        boolean withdrawn = answer.exit() == ExitCode.BUSY
                || (answer.exit() == ExitCode.REFUSED
                        && doubt
                        && !(operation.stage() instanceof Operation.Stage.Fenced));
        t.act(new MemberEffect.Warn(
                "automatic failover of group " + t.me.group() + (withdrawn ? " was withdrawn: " : " failed: ") + why));
        if (!withdrawn) {
            stop(t, why);
        }
    }

    /** After any failover to this appliance has succeeded. */
    static void tookOver(DecisionContext t, SagaEvent.Opened failover) {
        Optional<AutoFailover> setting = t.definition().autoFailover();
        if (!failover.user().equals(OPERATOR) || setting.isEmpty() || !t.holds()) {
            return;
        }
        boolean repeated = setting.get()
                .last()
                .filter(last -> last.plus(REPEATED).isAfter(t.now.wall()))
                .isPresent();
        stop(t, "");
        t.define(t.definition()
                .withAutoFailover(
                        Optional.of(new AutoFailover(setting.get().since(), Optional.of(t.now.wall()), repeated))));
    }

    private static void stop(DecisionContext t, String why) {
        t.definition()
                .autoFailover()
                .ifPresent(setting ->
                        t.store(n -> new GroupEvent.AutoFailoverStopped(n, why, setting.since(), t.now.wall())));
    }

    /** Why this appliance starts no automatic failover; empty while an attempt is running, or if it does start them. */
    static String stopped(GroupState state) {
        return state.openOperation().isPresent() ? "" : state.autoStopped();
    }

    /** What keeps automatic failover from running although it is turned on, on this appliance and on those that respond. */
    public static List<Reason> notes(Member me, GroupState state, Memory memory) {
        Optional<AutoFailover> setting = state.definition().flatMap(GroupDefinition::autoFailover);
        if (setting.isEmpty()) {
            return List.of();
        }
        Map<String, String> stops = new TreeMap<>(Map.of(me.self(), stopped(state)));
        memory.beats().forEach((member, beat) -> stops.put(member, beat.autoStopped()));
        return Stream.concat(
                        Stream.of("automatic failover has stopped after two failovers within an hour")
                                .filter(text -> setting.get().suspended()),
                        stops.entrySet().stream()
                                .filter(stop -> !stop.getValue().isEmpty())
                                .map(stop ->
                                        "automatic failover has stopped on " + stop.getKey() + ": " + stop.getValue()))
                .map(text -> new Reason(
                        STOPPED,
                        Weight.WARNS,
                        text,
                        "after fixing the cause, on the active appliance run: sfo group set " + me.group()
                                + " --auto-failover on"))
                .toList();
    }
}
