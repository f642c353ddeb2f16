package sfo.agent.rules.member.lease;

import java.time.Duration;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Consumer;
import java.util.stream.Stream;
import sfo.agent.rules.group.LeaseRules;
import sfo.agent.rules.group.TiebreakerRules;
import sfo.agent.rules.member.core.DecisionContext;
import sfo.agent.rules.member.core.MemberEffect;
import sfo.agent.rules.member.core.Stage;
import sfo.agent.rules.member.liveness.LivenessMachine;
import sfo.agent.rules.readiness.VoteRules;
import sfo.protocol.events.GroupEvent;
import sfo.protocol.model.Claim;
import sfo.protocol.model.Lease;
import sfo.protocol.model.Reason;
import sfo.protocol.model.ReasonCode;
import sfo.protocol.model.Timings;

/**
 * Implements the lease for both the active appliance and the voters. An appliance is called bound when it needs a
 * majority of the voters to renew its lease. The appliance stores that state before announcing it, and no other
 * appliance relies on the lease until it has received the announcement (I1).
 */
public final class LeaseMachine {
    /**
     * A renewal is skipped unless it extends the lease by more than this much. Several voters confirm each heartbeat,
     * and each confirmation could otherwise cause a renewal.
     */
    private static final Duration LEAST_EXTENSION = Duration.ofMillis(400);

    private final DecisionContext context;
    private final LivenessMachine liveness;
    private final Extensions extensions;
    private LeaseMemory memory;

    public LeaseMachine(DecisionContext context, LeaseMemory memory, LivenessMachine liveness, Extensions extensions) {
        this.extensions = extensions;
        this.context = context;
        this.memory = memory;
        this.liveness = liveness;
    }

    public LeaseMemory memory() {
        return memory;
    }

    public Extensions extensions() {
        return extensions;
    }

    // --- Runs on the owner of the claim

    public LeaseState state() {
        if (!context.exists() || !hasLease() || !context.ownsClaim() || context.servesNothing()) {
            return LeaseState.NONE;
        }
        if (!LeaseRules.isBound(context.journal())) {
            return LeaseState.UNBOUND;
        }
        if (!context.isPast(memory.permitUntil())) {
            return LeaseState.PERMITTED;
        }
        return memory.isExpired(context.now().nanos()) ? LeaseState.EXPIRED : LeaseState.BOUND;
    }

    public void renew() {
        switch (state()) {
            case NONE -> passUntil(context.now().nanos());
            case UNBOUND, PERMITTED -> renew(true);
            case BOUND, EXPIRED -> renew(false);
        }
    }

    private void renew(boolean alone) {
        if (context.journal().conflict().isPresent()
                || isStillReleasing()
                || context.operation().isIn(Stage.Isolated.class)) {
            return;
        }
        OptionalLong confirmedAt = confirmedAt();
        if (confirmedAt.isPresent() && !staysUnbound(confirmedAt.getAsLong())) {
            if (!extensions.mayBeInEffect()) {
                // Bind only when no extension can be in effect, because an unbound appliance extends its lease without
                // the voters' consent.
                bind();
            }
            permitUntil(context.now().nanos());
            extendFrom(confirmedAt.getAsLong());
        } else if (alone) {
            extendFrom(context.now().nanos());
        }
        extensions.grantedUntil(state() == LeaseState.UNBOUND).ifPresent(this::extendTo);
    }

    /**
     * With a tie-breaker, an unbound owner does not depend on its peer again until that answers promptly and offers a
     * ticket. Until they have a new token, the loss of the peer would stop the clients.
     */
    private boolean staysUnbound(long confirmedAt) {
        return TiebreakerRules.letsActiveDecide(context.journal())
                && (context.isPast(confirmedAt
                                + LeaseRules.patience(context.definition()).toNanos() / 2)
                        || liveness.heartbeats().stream()
                                .anyMatch(beat -> beat.shuttingDown()
                                        || beat.ticket()
                                                .filter(ticket ->
                                                        ticket.offered().isEmpty())
                                                .isPresent()));
    }

    /**
     * Asks for a lease that outlasts a restart of the agent. Does nothing during an operation or a change of the
     * voters.
     */
    public void requestExtension() {
        if ((state() == LeaseState.BOUND || state() == LeaseState.UNBOUND)
                && context.isActive()
                && context.journal().openOperation().isEmpty()
                && context.journal().conflict().isEmpty()
                && context.definition().former().isEmpty()
                && expiryWait().compareTo(Timings.EXTENDED_LEASE) < 0) {
            extensions.request();
        }
    }

    public boolean awaitsExtension() {
        return extensions.isPending(state() == LeaseState.UNBOUND);
    }

    /** Whether this appliance owns the claim but is cut off from clients, because its lease has expired. */
    public boolean isIsolated() {
        return state() == LeaseState.EXPIRED && !extensions.mayBeInEffect();
    }

    /**
     * Whether this appliance has got its claim back but is still releasing the resources. Clients must not reach those
     * resources again, because the mirrors may have stopped holding writes while another appliance had the claim (I4).
     */
    private boolean isStillReleasing() {
        return context.claim().isGivenBack()
                && context.journal().openOperation().isPresent()
                && context.journal().openOperation().equals(context.journal().servingSaga());
    }

    private void extendFrom(long start) {
        extendTo(start
                + LeaseRules.lasts(LeaseRules.shortest(context.definition()).orElseThrow())
                        .toNanos());
    }

    private void extendTo(long until) {
        if (until - memory.passUntil() > LEAST_EXTENSION.toNanos() && !context.isPast(until)) {
            passUntil(until);
            context.emit(new MemberEffect.PassUntil(context.definition(), until));
        }
    }

    /** Records that the current claim has a lease: its owner may serve only while a majority renews it. */
    public void bind() {
        if (context.journal().definition().filter(LeaseRules::binds).isPresent()
                && !LeaseRules.isBound(context.journal())) {
            context.store((n, at) -> new GroupEvent.Leased(n, context.claim(), at));
        }
    }

    /**
     * Records the operator's assurance that no other appliance will take the group over. This appliance then renews the
     * lease alone until a majority confirms it again. Has no effect while a majority's last confirmations are still in
     * memory.
     */
    public void override(String reason) {
        if (isBound() && confirmedAt().isEmpty()) {
            unbind();
            context.store((n, at) -> new GroupEvent.Overridden(n, reason, at));
        }
    }

    /** Lets this appliance renew the lease alone. Call only if no other appliance can take the group over. */
    public void unbind() {
        if (isBound()) {
            context.store((n, at) -> new GroupEvent.Leased(n, Claim.NONE, at));
        }
    }

    /** Whether the lease needs a majority, and no majority has confirmed a heartbeat sent since {@code nanos}. */
    public boolean lacksMajoritySince(long nanos) {
        return isBound() && confirmedAt().stream().noneMatch(at -> at - nanos >= 0);
    }

    /** Whether the failover interfaces of the active appliance pass no traffic. */
    public boolean isBlocking() {
        return context.definition().gated() && memory.isExpired(context.now().nanos());
    }

    private OptionalLong confirmedAt() {
        return LeaseRules.confirmed(
                context.definition(),
                context.self(),
                context.claim(),
                context.me().incarnation(),
                liveness.heartbeats());
    }

    /** Binds the receiver of a handover permit to the lease at once, because the giver may revoke an expired permit. */
    public void onPermit(long until) {
        bind();
        permitUntil(until);
    }

    /**
     * Extends only an unexpired permit. After it expires, the appliance announces that it is bound and must not renew
     * alone.
     */
    public void onPermitExtended(long until) {
        if (!context.isPast(memory.permitUntil())) {
            permitUntil(until);
        }
    }

    /**
     * Whether the lease is short. The owner then sends an extra heartbeat between ticks, and the voters answer each at
     * once.
     */
    public boolean isShort() {
        return context.journal()
                .definition()
                .flatMap(LeaseRules::shortest)
                .filter(Lease::isShort)
                .isPresent();
    }

    public boolean hasLease() {
        return context.journal().definition().flatMap(LeaseRules::shortest).isPresent();
    }

    /** Whether the voters may rely on the lease of the known claim. */
    public boolean isBound() {
        return hasLease() && LeaseRules.isBound(context.journal());
    }

    /** Whether the active appliance's heartbeats report that it is bound by the lease. */
    public boolean announcesBound() {
        return LeaseRules.isBound(context.journal()) && context.isPast(memory.permitUntil());
    }

    private void passUntil(long until) {
        memory = new LeaseMemory(memory.activeHeardAt(), until, memory.permitUntil());
    }

    private void permitUntil(long until) {
        memory = new LeaseMemory(memory.activeHeardAt(), memory.passUntil(), until);
    }

    // --- Runs on the voters

    /** Restarts the wait for the given appliance's lease to expire, because our next heartbeat may renew that lease. */
    public void onActiveHeard(String appliance) {
        changeHeard(heard -> heard.put(appliance, context.now().nanos()));
    }

    public void onBecameVoter() {
        onActiveHeard(LeaseMemory.UNKNOWN);
    }

    /** Stops waiting for the lease of an appliance that has released the group. */
    public void onReleased(String appliance) {
        changeHeard(heard -> heard.remove(appliance));
    }

    private void changeHeard(Consumer<Map<String, Long>> change) {
        Map<String, Long> heard = new HashMap<>(memory.activeHeardAt());
        change.accept(heard);
        memory = new LeaseMemory(Map.copyOf(heard), memory.passUntil(), memory.permitUntil());
    }

    /** The full time to wait for a lease to expire; zero if the group has no lease. */
    public Duration expiryWait() {
        return longest().map(LeaseRules::waits).orElse(Duration.ZERO);
    }

    /** How long a voter withholds its vote after a heartbeat from the active appliance. */
    public Duration voteDelay() {
        return longest().map(LeaseRules::waits).orElse(Timings.SILENT);
    }

    /** Whether the vote must wait, because an appliance other than the candidate recently reported being active. */
    public boolean delaysVote(String candidate) {
        return memory.activeHeardAt().entrySet().stream()
                .filter(heard -> !heard.getKey().equals(candidate))
                .anyMatch(heard -> !context.isPast(heard.getValue()
                        + (heard.getKey().equals(LeaseMemory.UNKNOWN) ? expiryWait() : voteDelay()).toNanos()));
    }

    /** The time until every lease that this appliance may have renewed has expired. */
    public Duration remaining() {
        return Stream.concat(
                        memory.activeHeardAt().values().stream().map(this::remaining),
                        Stream.of(extensions.delay(context.self())))
                .max(Comparator.naturalOrder())
                .orElse(Duration.ZERO);
    }

    private Duration remaining(long heardAt) {
        return LeaseRules.left(longest(), heardAt, context.now().nanos());
    }

    /**
     * Whether our heartbeats may renew the owner's lease. They must not while this voter still has the group's
     * resources and may serve them, or while another appliance's lease may still be valid.
     */
    public boolean mayConfirm() {
        String active = context.claim().appliance();
        return context.ownsClaim()
                || longest().isEmpty()
                || ((context.servesNothing()
                                || TiebreakerRules.hasCeded(context.journal(), context.self(), context.claim()))
                        && extensions.delay(active).isZero()
                        && memory.activeHeardAt().entrySet().stream()
                                .filter(heard ->
                                        !List.of(LeaseMemory.UNKNOWN, active).contains(heard.getKey()))
                                .allMatch(heard -> remaining(heard.getValue()).isZero()));
    }

    private Optional<Lease> longest() {
        return context.journal().definition().flatMap(LeaseRules::longest);
    }

    /**
     * Whether the owner's lease expired at least {@code longer} ago, as far as this appliance can tell. The voters
     * confirm that when they grant a claim. Always false if a DRBD primary does not hold writes back, because a
     * failover then requires that primary to be down.
     */
    public boolean hasExpired(Duration longer) {
        String owner = context.claim().appliance();
        long wait = expiryWait().plus(longer).toNanos();
        return LeaseRules.binds(context.definition())
                && LeaseRules.isBound(context.journal())
                && extensions.delay(context.self()).isZero()
                && VoteRules.restrainsDrbd(
                        context.definition(), context.journal().replicas())
                && memory.activeHeardAt().values().stream().allMatch(heard -> context.isPast(heard + wait))
                && liveness.lastInGroup(owner).stream().allMatch(last -> context.isPast(last.nanos() + wait));
    }

    /** Why waiting for the lease would not stop the active appliance. */
    public Optional<Reason> unreliable() {
        if (!LeaseRules.binds(context.definition()) || LeaseRules.isBound(context.journal())) {
            return Optional.empty();
        }
        String active = context.claim().appliance();
        return Optional.of(ReasonCode.LEASE_UNKNOWN.blocks(
                active + " never confirmed that it enforces the lease for claim "
                        + context.claim().tag() + ", so it may still be serving the group",
                "if you have verified that " + active + " is powered off, run: sfo failover " + context.group()
                        + " --override \"REASON\""));
    }
}
