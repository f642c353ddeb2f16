package sfo.agent.rules.member;

import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import sfo.agent.rules.group.LeaseRules;
import sfo.protocol.events.GroupEvent;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.Lease;
import sfo.protocol.model.Reason;
import sfo.protocol.model.Reason.Weight;

/**
 * Renews the isolation lease, and waits for another appliance's lease to expire.
 *
 * <p>An appliance that makes its own claim passes traffic without confirmation until the claim is first confirmed, so a
 * lone survivor can serve after a failover. From then on it passes traffic only while the claim is confirmed. It stores
 * that fact before announcing it, and no other appliance claims the group before receiving the announcement.
 */
final class LeaseRenewal {
    /** What a renewal has to add at least to be worth a process. */
    private static final Duration WORTH = Duration.ofMillis(400);

    private LeaseRenewal() {}

    /** By which the holder passes frames. */
    static Optional<Lease> lease(DecisionContext t) {
        return t.state().definition().flatMap(LeaseRules::shortest);
    }

    /** From here on the holder of the claim is known to pass frames only while it is confirmed. */
    static void bound(DecisionContext t) {
        boolean binds = t.state().definition().filter(LeaseRules::binds).isPresent();
        if (binds && !LeaseRules.isBound(t.state())) {
            t.store(n -> new GroupEvent.Leased(n, t.state().claim(), t.now.wall()));
        }
    }

    /**
     * Under a permit it is bound from the beginning. For as long as that lasts it passes by its own word, so that its giver can
     * learn of it and confirm it; no longer, and not after a restart: its giver may take the permit back.
     */
    static void permitted(DecisionContext t, long until) {
        bound(t);
        t.handOver = t.handOver.passing(until);
    }

    /** Whoever was told that it passes only while it is confirmed counts on that. */
    static void longer(DecisionContext t, long until) {
        if (!t.isPast(t.handOver.passesUntil())) {
            t.handOver = t.handOver.passing(until);
        }
    }

    /** Whether whoever waits for a lease knows that the holder passes only while it is confirmed. */
    static boolean binds(DecisionContext t) {
        return lease(t).isPresent() && LeaseRules.isBound(t.state());
    }

    /** Whether a holder tells that it passes only while it is confirmed. */
    static boolean tellsBound(DecisionContext t) {
        return LeaseRules.isBound(t.state()) && t.isPast(t.handOver.passesUntil());
    }

    /** On the holder, whenever it may have been confirmed. */
    static void renew(DecisionContext t) {
        boolean makesOrServes =
                t.state().servingSaga().isPresent() || t.state().openOperation().isPresent();
        if (!t.exists() || lease(t).isEmpty() || !t.named() || !makesOrServes) {
            t.passUntil = t.now.nanos();
            return;
        }
        if (t.state().conflict().isPresent()) {
            return;
        }
        OptionalLong confirmed = LeaseRules.confirmed(
                t.definition(), t.me.self(), t.state().claim(), t.me.incarnation(), t.beats.values());
        if (confirmed.isPresent()) {
            bound(t);
            t.handOver = t.handOver.passing(t.now.nanos());
        }
        if (confirmed.isPresent() || !tellsBound(t)) {
            long until = confirmed.orElse(t.now.nanos())
                    + LeaseRules.lasts(lease(t).get()).toNanos();
            if (until - t.passUntil > WORTH.toNanos() && !t.isPast(until)) {
                t.passUntil = until;
                t.act(new MemberEffect.PassUntil(t.definition(), until));
            }
        }
    }

    /** Whether nothing passes here, though it is held here: for want of a confirmation. */
    static boolean isPaused(boolean holds, Memory memory, Optional<GroupDefinition> group, long nanos) {
        return holds && group.filter(GroupDefinition::gated).isPresent() && nanos - memory.passUntil() >= 0;
    }

    // --- those who would claim

    /** As long as anybody waits for a lease. */
    static Duration longest(DecisionContext t) {
        return waitedFor(t).map(LeaseRules::waits).orElse(Duration.ZERO);
    }

    /** How long whoever votes waits after the last word of a holder: it may be that only the claimant is cut off from that. */
    static Duration votersWait(DecisionContext t) {
        Duration lease = longest(t);
        return lease.isZero() ? MemberRules.SILENT : lease;
    }

    /** Whether a vote for {@code claimant} takes no other's place. For a holder that is not known only its lease counts. */
    static boolean mayVote(DecisionContext t, String claimant) {
        return t.holdersHeard.entrySet().stream()
                .filter(e -> !e.getKey().equals(claimant))
                .allMatch(e ->
                        t.now.nanos() - e.getValue() >= (e.getKey().isEmpty() ? longest(t) : votersWait(t)).toNanos());
    }

    static Duration left(DecisionContext t) {
        return t.holdersHeard.values().stream()
                .map(heard -> left(t, heard))
                .max(Comparator.naturalOrder())
                .orElse(Duration.ZERO);
    }

    private static Duration left(DecisionContext t, long heard) {
        return LeaseRules.left(waitedFor(t), heard, t.now.nanos());
    }

    /**
     * Whether its heartbeats may confirm the holder that it knows: not while anything of the group is open here, nor while
     * another one may still pass because it was confirmed from here.
     */
    static boolean confirms(DecisionContext t) {
        String holder = t.state().claim().appliance();
        return holder.equals(t.me.self())
                || waitedFor(t).isEmpty()
                || (t.standsBy()
                        && t.holdersHeard.entrySet().stream()
                                .filter(e ->
                                        !e.getKey().isEmpty() && !e.getKey().equals(holder))
                                .allMatch(e -> left(t, e.getValue()).isZero()));
    }

    private static Optional<Lease> waitedFor(DecisionContext t) {
        return t.state().definition().flatMap(LeaseRules::longest);
    }

    /** Why nobody may claim here without a word of the operator. */
    static List<Reason> against(DecisionContext t) {
        return !LeaseRules.binds(t.definition()) || LeaseRules.isBound(t.state())
                ? List.of()
                : List.of(new Reason(
                        "LEASE-UNKNOWN",
                        Weight.BLOCKS,
                        t.state().claim().appliance() + " never confirmed that it enforces the lease for claim "
                                + t.state().claim().tag() + ", so it may still be serving the group",
                        "if you have verified that " + t.state().claim().appliance()
                                + " is powered off, run: sfo failover " + t.me.group() + " --override \"REASON\""));
    }
}
