package sfo.agent.group;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.locks.LockSupport;
import sfo.agent.rules.readiness.ComparisonRules;
import sfo.agent.rules.readiness.ComparisonRules.Look;
import sfo.agent.rules.readiness.ComparisonRules.Verdict;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.api.ProgressWatch;
import sfo.ops.volume.Comparison;
import sfo.ops.volume.Mirror;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.MirrorState;
import sfo.protocol.model.Timings;
import sfo.protocol.model.Volume;

/** Compares a primary with its replica while clients write. Each appliance reads its own disk and sends only checksums. */
final class ReplicaComparer {
    /** Pieces per request: enough to amortise the round trip, and few enough not to monopolise the disk. */
    static final int AT_ONCE = 16;

    /** How many mismatching pieces are collected before they are read again. */
    private static final int UNEQUAL = 256;

    private static final Duration LIMIT = Timings.SPIN_UP.plusSeconds(30);
    /** A repair times out if it copies nothing for this long. */
    private static final Duration REPAIR_LIMIT = Duration.ofHours(1);

    private static final Duration PAUSE = Duration.ofMillis(500);

    /** {@link Mirror#state}. */
    @FunctionalInterface
    interface State {
        MirrorState of(String group, Volume volume, Call call) throws HostException;
    }

    /** {@link Mirror#sums}. */
    @FunctionalInterface
    interface Sums {
        List<Long> of(String group, Volume volume, long first, int count, Call call) throws HostException;
    }

    /** {@link Mirror#verification}. */
    @FunctionalInterface
    interface Verifications {
        Optional<Comparison.OnlineVerification> of(String group, Volume volume) throws HostException;
    }

    /** Throws if the auto-service is no longer allowed to run. */
    @FunctionalInterface
    interface GoOn {
        void check() throws HostException;
    }

    private final String self;
    private final State state;
    private final Sums sums;
    private final PeerSums peer;
    private final Verifications verifications;

    ReplicaComparer(String self, State state, Sums sums, PeerSums peer) {
        this(self, state, sums, peer, (group, volume) -> Optional.empty());
    }

    ReplicaComparer(String self, State state, Sums sums, PeerSums peer, Verifications verifications) {
        this.verifications = verifications;
        this.self = self;
        this.state = state;
        this.sums = sums;
        this.peer = peer;
    }

    boolean comparable(String group, Volume volume) throws HostException {
        return volume.kind().mirrorsBlocks() && ComparisonRules.comparable(state(group, volume));
    }

    private MirrorState state(String group, Volume volume) throws HostException {
        return state.of(group, volume, Call.within(LIMIT));
    }

    /** @throws HostException if the replicas differ or cannot be compared */
    String compare(GroupDefinition group, Volume volume, GoOn goOn) throws HostException {
        String other = group.peersOf(self, volume).stream()
                .findFirst()
                .orElseThrow(() -> new HostException("volume " + volume.name() + " has no replica on another member"));
        Optional<Comparison.OnlineVerification> own = verifications.of(group.name(), volume);
        if (own.isPresent()) {
            return verify(own.get(), group.name(), volume, other, goOn);
        }
        String link = state(group.name(), volume).link();
        Map<Long, List<Look>> unequal = new TreeMap<>();
        List<Long> different = new ArrayList<>();
        long restless = 0;
        long first = 0;
        boolean more = true;
        while (more && different.size() < ComparisonRules.ENOUGH) {
            goOn.check();
            long begun = System.nanoTime();
            List<Look> readings = readChecksums(other, group, volume, first, AT_ONCE);
            for (int i = 0; i < readings.size(); i++) {
                if (ComparisonRules.verdict(volume.mode(), readings.subList(i, i + 1)) != Verdict.EQUAL) {
                    unequal.put(first + i, new ArrayList<>(readings.subList(i, i + 1)));
                }
            }
            first += readings.size();
            more = readings.size() == AT_ONCE;
            if (unequal.size() >= UNEQUAL || !more) {
                restless += settle(other, group, volume, unequal, different, goOn);
            }
            // Pause for as long as the batch took, so that clients get half of the disks' time.
            LockSupport.parkNanos(System.nanoTime() - begun);
        }
        MirrorState now = state(group.name(), volume);
        if (!ComparisonRules.comparable(now) || !now.link().equals(link)) {
            throw new HostException("the mirror of volume " + volume.name()
                    + " was interrupted while the replicas were being compared; see: sfo cdp show " + volume.name());
        }
        if (!different.isEmpty()) {
            throw new HostException(ComparisonRules.damage(volume.name(), self, other, different));
        }
        return "identical on " + self + " and " + other + " (checksums of " + first + " chunks compared)"
                + (restless == 0 ? "" : ", except for " + restless + " that kept changing");
    }

    /** Uses the engine's own verification. The engine repairs any differences by reconnecting. */
    private String verify(
            Comparison.OnlineVerification verification, String group, Volume volume, String other, GoOn goOn)
            throws HostException {
        long differing = verification.run(goOn::check);
        if (differing == 0) {
            return "identical on " + self + " and " + other + " (verified by DRBD)";
        }
        ProgressWatch patience = Call.within(REPAIR_LIMIT).watch();
        long behind = differing;
        MirrorState now;
        do {
            goOn.check();
            patience.check("copying the blocks that differ to " + other);
            LockSupport.parkNanos(PAUSE.toNanos());
            now = state(group, volume);
            if (now.bytesBehind() < behind) {
                patience.onProgress();
            }
            behind = now.bytesBehind();
        } while (now.sync() != MirrorState.Sync.REPLICATING || now.bytesBehind() > 0);
        return (differing >> 10) + " KiB differed between " + self + " and " + other + ", and were copied from " + self
                + "; check both disks";
    }

    /**
     * Rereads each mismatching piece until the result is conclusive, and then removes it from the list. Returns the
     * number of pieces that never stopped changing.
     */
    private long settle(
            String other,
            GroupDefinition group,
            Volume volume,
            Map<Long, List<Look>> unequal,
            List<Long> different,
            GoOn goOn)
            throws HostException {
        long restless = 0;
        while (!unequal.isEmpty()) {
            LockSupport.parkNanos(PAUSE.toNanos());
            for (Long piece : List.copyOf(unequal.keySet())) {
                goOn.check();
                List<Look> readings = Objects.requireNonNull(unequal.get(piece));
                readings.addAll(readChecksums(other, group, volume, piece, 1));
                Verdict verdict = ComparisonRules.verdict(volume.mode(), readings);
                if (verdict == Verdict.DIFFERENT) {
                    different.add(piece * Mirror.PIECE);
                }
                restless += verdict == Verdict.RESTLESS ? 1 : 0;
                if (verdict != Verdict.LOOK_AGAIN) {
                    unequal.remove(piece);
                }
            }
        }
        return restless;
    }

    private List<Look> readChecksums(String other, GroupDefinition group, Volume volume, long first, int count)
            throws HostException {
        List<Long> here = sums.of(group.name(), volume, first, count, Call.within(LIMIT));
        List<Long> there = peer.need(other, group.name(), volume, first, count);
        if (here.size() != there.size()) {
            throw new HostException("the replicas of volume " + volume.name() + " differ in size");
        }
        List<Look> readings = new ArrayList<>();
        for (int i = 0; i < here.size(); i++) {
            readings.add(new Look(here.get(i), there.get(i)));
        }
        return readings;
    }
}
