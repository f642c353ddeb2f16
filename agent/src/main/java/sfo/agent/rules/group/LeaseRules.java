package sfo.agent.rules.group;

import java.time.Duration;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.stream.Stream;
import sfo.protocol.model.Claim;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.Lease;
import sfo.protocol.model.Timings;
import sfo.protocol.peer.GroupMessage.Beat;

/**
 * The isolation lease: how long the active appliance may send and receive client traffic, and how long the others wait
 * before they claim the group. Both periods start at the same heartbeat: the active appliance counts from when it sent
 * the heartbeat, and a voter from the later moment when it received it. Each uses its own monotonic clock, so neither
 * network delay nor a clock change can narrow the gap between them.
 */
public final class LeaseRules {
    private LeaseRules() {}

    /**
     * When the active appliance sent the last heartbeat that a majority has acknowledged under its claim, by the
     * monotonic clock. While the voters change, that takes a majority of both the old and the new voters.
     *
     * @param incarnation identifies this run of the active appliance's agent; acknowledgments of an earlier run's
     *     heartbeats are ignored
     * @param beats the other voters' last heartbeats
     */
    public static OptionalLong confirmed(
            GroupDefinition group, String self, Claim claim, String incarnation, Collection<Beat> beats) {
        OptionalLong all = OptionalLong.empty();
        for (Set<String> voters : group.electorates()) {
            OptionalLong these = confirmed(voters, self, claim, incarnation, beats);
            if (these.isEmpty()) {
                return these;
            }
            all = OptionalLong.of(Math.min(these.getAsLong(), all.orElse(these.getAsLong())));
        }
        return all;
    }

    private static OptionalLong confirmed(
            Set<String> voters, String self, Claim claim, String incarnation, Collection<Beat> beats) {
        int others = voters.size() / 2;
        List<Long> sent = beats.stream()
                .filter(beat -> voters.contains(beat.from()) && !beat.from().equals(self))
                .filter(beat -> beat.claim().equals(claim) && !beat.abstains())
                .flatMap(beat -> Stream.ofNullable(beat.heard().get(self)))
                .filter(mark -> mark.startsWith(incarnation))
                .map(mark -> Long.parseLong(mark.substring(incarnation.length())))
                .sorted(Comparator.reverseOrder())
                .toList();
        return sent.size() < others ? OptionalLong.empty() : OptionalLong.of(sent.get(others - 1));
    }

    /**
     * The lease that the active appliance uses. While the lease is being changed, it is the shorter of the old and the
     * new one.
     */
    public static Optional<Lease> shortest(GroupDefinition group) {
        return leases(group).min(Comparator.comparingInt(Lease::seconds));
    }

    /** The lease that the voters wait for. While the settings change, it is the longer one. */
    public static Optional<Lease> longest(GroupDefinition group) {
        return leases(group).max(Comparator.comparingInt(Lease::seconds));
    }

    private static Stream<Lease> leases(GroupDefinition group) {
        return group.agreed().stream().flatMap(terms -> terms.lease().stream());
    }

    /**
     * Whether both the old and the new quorum settings have a lease, so that an active appliance stops without
     * confirmations.
     */
    public static boolean binds(GroupDefinition group) {
        return group.agreed().stream().allMatch(terms -> terms.lease().isPresent());
    }

    /** How long client traffic may pass after a heartbeat that a majority has confirmed. */
    public static Duration lasts(Lease lease) {
        return Duration.ofSeconds(lease.seconds());
    }

    /**
     * How long an owner leaves a heartbeat unanswered before it turns to the tie-breaker. It is longer than an answer can
     * normally take, and leaves time to win before the lease expires.
     */
    public static Duration patience(GroupDefinition group) {
        return Duration.ofMillis(
                Math.min(2_500, 600L * shortest(group).orElseThrow().seconds()));
    }

    /** How long a voter waits after the active appliance's last heartbeat. */
    public static Duration waits(Lease lease) {
        return Timings.leaseWait(lasts(lease));
    }

    /**
     * How long a voter must still wait before it may claim or vote; zero without a lease.
     *
     * @param silentSince when the active appliance was last heard, or when this agent started
     */
    public static Duration left(Optional<Lease> lease, long silentSince, long nanos) {
        return lease.map(LeaseRules::waits)
                .map(all -> all.minusNanos(nanos - silentSince))
                .filter(left -> !left.isNegative())
                .orElse(Duration.ZERO);
    }

    /** Whether the claim's owner is known to be bound by the lease, so that it stops serving without confirmations. */
    public static boolean isBound(GroupState state) {
        return state.leased().equals(state.claim());
    }
}
