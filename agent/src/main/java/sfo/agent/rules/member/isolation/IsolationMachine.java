package sfo.agent.rules.member.isolation;

import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import sfo.agent.rules.member.core.DecisionContext;
import sfo.agent.rules.member.core.Input;
import sfo.agent.rules.member.core.Isolation;
import sfo.agent.rules.member.core.MemberEffect;
import sfo.agent.rules.member.liveness.LivenessMachine;
import sfo.agent.rules.member.replication.LocalReplicas;
import sfo.protocol.events.GroupEvent;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.MirrorState;
import sfo.protocol.model.Terms;
import sfo.protocol.model.Timings;

/**
 * Stops an active appliance from acknowledging writes while it reaches neither a voter nor a ping target. To a standby
 * that still reaches a ping target, such an appliance looks dead, so an operator may fail over (I1, I4).
 */
public final class IsolationMachine {
    /**
     * The silence of all voters after which the active appliance probes. With the probe's 300 ms, it is less than the 2 s
     * after which managed DRBD may continue alone, and far less than {@link Timings#PRIMARY_TIMEOUT}.
     */
    private static final Duration OVERDUE = Duration.ofMillis(1_300);

    /** A little less than {@link #OVERDUE}, so that a timer that is early still starts the probe. */
    private static final Duration RECENT = OVERDUE.minusMillis(100);

    /** The interval of the probes until a ping target has answered. */
    private static final Duration SEARCH = Duration.ofSeconds(5);

    /** The probes in a row that must find nothing if no mirror is about to continue alone. One may just have been lost. */
    private static final int PROBES_TO_PAUSE = 2;

    /**
     * The probes in a row that end a pause without the other members' confirmation. They are a second apart, which leaves
     * the hellos time to find a higher claim.
     */
    private static final int PROBES_TO_CONTINUE = 4;

    /** A mirror that could not be inspected may be replicating. */
    private static final Set<MirrorState.Sync> MAY_CONTINUE_ALONE =
            Set.of(MirrorState.Sync.REPLICATING, MirrorState.Sync.BLOCKED, MirrorState.Sync.FAILED);

    private static final String CUT_OFF = "reaches neither another appliance of the group nor a ping target";

    private final DecisionContext context;
    private final LivenessMachine liveness;
    private final LocalReplicas replicas;
    private IsolationMemory memory;

    public IsolationMachine(
            DecisionContext context, IsolationMemory memory, LivenessMachine liveness, LocalReplicas replicas) {
        this.context = context;
        this.memory = memory;
        this.liveness = liveness;
        this.replicas = replicas;
    }

    public IsolationMemory memory() {
        return memory;
    }

    /**
     * Whether the group's active appliance pauses. With a lease and a third vote, the voters decide who serves, and an
     * appliance that has won the tie-breaker needs no ping target.
     */
    public static boolean appliesTo(GroupDefinition group) {
        return !(group.gated() && group.agreed().stream().allMatch(Terms::hasThirdVote));
    }

    private boolean applies() {
        return context.exists() && context.isActive() && appliesTo(context.definition());
    }

    public void onTick() {
        if (!context.exists()) {
            return;
        }
        // A pause is repeated, because a repair may have replaced an interface.
        if (!memory.isInEffect() || memory.state() == Isolation.PAUSED) {
            context.emit(new MemberEffect.SetIsolation(context.definition(), memory.state()));
        }
        switch (memory.state()) {
            case UNWATCHED -> search();
            case WATCHED -> onOverdue();
            case PAUSED -> probe();
        }
    }

    public void onHeartbeat() {
        if (memory.state() == Isolation.PAUSED && mayContinue() && isConfirmed()) {
            proceed("the other members have confirmed its claim");
        }
        // The owner may start to serve before the timer expires.
        if (memory.state() == Isolation.WATCHED && context.ownsClaim() && appliesTo(context.definition())) {
            memory = memory.withProbe(0, memory.lostAt(), false);
            context.emit(new MemberEffect.ExpectContact(OVERDUE.toMillis()));
        }
    }

    public void onProbed(Input.ContactProbed found) {
        if (!context.exists()) {
            return;
        }
        boolean contact = found.pingTarget() || found.voter() || recentContact().isPresent();
        switch (memory.state()) {
            case UNWATCHED -> {
                if (found.pingTarget()) {
                    enter(Isolation.WATCHED);
                }
            }
            case WATCHED -> pauseIfCutOff(contact);
            case PAUSED -> continueIfSafe(contact, found.failoverAddress());
        }
    }

    public void onSet(Input.IsolationSet result) {
        if (!result.error().isEmpty() && !result.error().equals(memory.error())) {
            context.warn("group " + context.group() + ": cannot "
                    + (result.state() == Isolation.PAUSED ? "pause" : "check or end a pause of")
                    + " the failover interfaces: " + result.error());
        }
        // After an error the state is unknown, except that a pause which could not be ended still counts as one.
        boolean ending = memory.state() != Isolation.PAUSED && isPaused();
        memory = memory.withOutcome(
                result.error().isEmpty()
                        ? Optional.of(result.state())
                        : memory.inEffect().filter(any -> ending),
                result.error());
    }

    /** Called at the end of every decision. */
    public void poll() {
        if (context.events().stream().anyMatch(GroupEvent.Overridden.class::isInstance)) {
            stopWatching();
        } else if (memory.state() == Isolation.PAUSED && context.servesNothing()) {
            enter(Isolation.WATCHED);
        }
    }

    private void enter(Isolation next) {
        memory = memory.in(next);
        context.journal().definition().ifPresent(group -> context.emit(new MemberEffect.SetIsolation(group, next)));
    }

    private void probe() {
        context.emit(new MemberEffect.ProbeContact(
                context.definition(), memory.state() == Isolation.PAUSED && memory.isInEffect()));
    }

    /** When a voter that hears this appliance too was last heard, if that has just happened. */
    private OptionalLong recentContact() {
        return context.otherVoters().stream()
                .filter(voter ->
                        liveness.heartbeat(voter).filter(liveness::isFresh).isPresent())
                .flatMap(voter -> liveness.lastMessage(voter).stream())
                .mapToLong(last -> last.nanos())
                .filter(last -> !context.isPast(last + RECENT.toNanos()))
                .max();
    }

    // --- Handlers for the UNWATCHED state

    private void search() {
        if (applies() && context.isPast(memory.probeAt())) {
            memory = memory.withProbeAt(context.deadline(SEARCH));
            probe();
        }
    }

    /** Serves without contact, at an operator's request, until a ping target has answered again. */
    public void stopWatching() {
        if (memory.state() != Isolation.UNWATCHED) {
            enter(Isolation.UNWATCHED);
        }
    }

    // --- Handlers for the WATCHED state

    public void onOverdue() {
        if (memory.state() == Isolation.WATCHED && applies()) {
            // Only a heartbeat starts the timer, and another message may have followed the last one.
            recentContact().ifPresentOrElse(this::expectContactAfter, this::probe);
        }
    }

    private void expectContactAfter(long last) {
        context.emit(new MemberEffect.ExpectContact(
                OVERDUE.minusNanos(context.now().nanos() - last).toMillis()));
    }

    private void pauseIfCutOff(boolean contact) {
        int misses = contact || !applies() ? 0 : memory.streak() + 1;
        memory = memory.withProbe(misses, context.now().nanos(), false);
        boolean mirrors = replicas.replicated().anyMatch(this::continuesAlone);
        if (misses >= (mirrors ? 1 : PROBES_TO_PAUSE)) {
            enter(Isolation.PAUSED);
            context.warn("group " + context.group() + " is paused: " + context.self() + " " + CUT_OFF);
        }
    }

    /** Whether the mirror is about to continue alone, or has just begun to, perhaps while the probe ran. */
    private boolean continuesAlone(MirrorState mirror) {
        Instant recently = context.now().wall().minus(Timings.PRIMARY_TIMEOUT);
        return MAY_CONTINUE_ALONE.contains(mirror.sync())
                || (mirror.sync() == MirrorState.Sync.SOLO
                        && mirror.since().filter(recently::isBefore).isPresent());
    }

    // --- Handlers for the PAUSED state

    private void continueIfSafe(boolean contact, boolean addressTaken) {
        int answers = contact && !addressTaken && mayContinue() ? memory.streak() + 1 : 0;
        memory = memory.withProbe(
                answers, contact ? memory.lostAt() : context.now().nanos(), addressTaken);
        if (answers >= PROBES_TO_CONTINUE) {
            proceed("the network is back, and no other appliance is known to have taken over");
        } else if (contact) {
            context.emit(new MemberEffect.SayHello());
        }
    }

    private boolean mayContinue() {
        return context.isActive()
                && context.journal().openOperation().isEmpty()
                && context.journal().conflict().isEmpty();
    }

    /** Whether every other member has heard this appliance since the loss of contact, and knows the same claim. */
    private boolean isConfirmed() {
        return liveness.selfAnd(
                        beat -> beat.claim().equals(context.claim()) && liveness.acknowledges(beat, memory.lostAt()))
                .containsAll(context.otherMembers());
    }

    private void proceed(String why) {
        enter(Isolation.WATCHED);
        context.warn("group " + context.group() + " continues on " + context.self() + ": " + why);
    }

    /** Records the operator's assurance that no other appliance serves the group, which ends a pause. */
    public void override(String reason) {
        if (memory.state() == Isolation.PAUSED) {
            if (context.events().stream().noneMatch(GroupEvent.Overridden.class::isInstance)) {
                context.store((n, at) -> new GroupEvent.Overridden(n, reason, at));
            }
            stopWatching();
        }
    }

    // --- Queries

    /** Whether clients wait. That includes the moment until the host has confirmed the end of a pause. */
    public boolean isPaused() {
        return context.isActive()
                && (memory.state() == Isolation.PAUSED || memory.inEffect().equals(Optional.of(Isolation.PAUSED)));
    }

    public String cause() {
        return memory.addressTaken()
                ? context.self() + " was cut off, and another host now answers on a failover address"
                : context.self() + " " + CUT_OFF;
    }

    public String remedy() {
        return (memory.addressTaken() ? "start the agent on that host" : "repair the network")
                + "; or, if you have verified that no other appliance serves the group, run: sfo resume "
                + context.group() + " --override \"REASON\"";
    }

    /** The state for {@code sfo status}; empty unless clients wait, or should. */
    public Optional<String> describe() {
        if (!isPaused() || context.journal().openOperation().isPresent()) {
            return Optional.empty();
        }
        if (memory.state() != Isolation.PAUSED) {
            return Optional.of(memory.error())
                    .filter(error -> !error.isEmpty())
                    .map(error -> "paused: the agent keeps trying to end the pause: " + error);
        }
        if (!memory.error().isEmpty()) {
            return Optional.of("for an operator: " + cause() + ", but cannot pause its clients: " + memory.error()
                    + "; before a failover, power " + context.self() + " off");
        }
        return Optional.of(
                "paused: " + cause() + ". Clients wait, because the group may have been taken over; " + remedy());
    }
}
