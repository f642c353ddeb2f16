package sfo.agent.group;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.locks.LockSupport;
import sfo.agent.repair.ReplicaRepairs;
import sfo.agent.rules.readiness.ComparisonRules;
import sfo.agent.rules.readiness.ComparisonRules.Look;
import sfo.agent.rules.readiness.ComparisonRules.Verdict;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.api.ProgressWatch;
import sfo.ops.volume.Comparison;
import sfo.ops.volume.Comparison.Guard;
import sfo.ops.volume.Comparison.Range;
import sfo.ops.volume.Mirror;
import sfo.ops.volume.repair.VolumeRepair;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.MirrorState;
import sfo.protocol.model.Timings;
import sfo.protocol.model.Volume;

/** Compares a primary with its replica while clients write. Each appliance reads its own disk and sends only checksums. */
record ReplicaComparer(String self, State state, Comparison mirror, PeerSums peer, Repairs repairs) {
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

    /** {@link ReplicaRepairs#of}. */
    @FunctionalInterface
    interface Repairs {
        Optional<VolumeRepair> of(String group, Volume volume, String other) throws HostException;
    }

    @FunctionalInterface
    interface Scrub {
        String run() throws HostException;
    }

    /** Receives a piece that differs or keeps changing, and returns whether to go on. */
    private interface Found {
        boolean accept(Range piece, Verdict verdict) throws HostException;
    }

    /** A scrub and the timer may both find the same marks. These locks make the second wait for the first. */
    private static final Map<String, Object> SCREENING = new ConcurrentHashMap<>();

    static ReplicaComparer of(String self, Mirror mirror, PeerSums peer, ReplicaRepairs repairs) {
        return new ReplicaComparer(self, mirror::state, mirror, peer, repairs::of);
    }

    boolean comparable(String group, Volume volume) throws HostException {
        return volume.kind().mirrorsBlocks() && ComparisonRules.comparable(state(group, volume));
    }

    private MirrorState state(String group, Volume volume) throws HostException {
        return state.of(group, volume, Call.within(LIMIT));
    }

    private String other(GroupDefinition group, Volume volume) throws HostException {
        return group.peersOf(self, volume).stream()
                .findFirst()
                .orElseThrow(() -> new HostException("volume " + volume.name() + " has no replica on another member"));
    }

    /**
     * Runs the file system's own scrub. If that fails, repairs the local disk from the replica and runs it again, so the
     * file system confirms the repair.
     */
    String scrub(GroupDefinition group, Volume volume, Scrub scrub, Guard goOn) throws HostException {
        Optional<String> other = group.peersOf(self, volume).stream().findFirst();
        Optional<VolumeRepair> repair =
                other.isEmpty() ? Optional.empty() : repairs.of(group.name(), volume, other.get());
        if (repair.isEmpty()) {
            return scrub.run();
        }
        long before = repair.get().repairedBlocks();
        try {
            return scrub.run();
        } catch (HostException e) {
            goOn.check();
            if (!repair.get().sweep(goOn)) {
                throw e;
            }
        }
        repair.get().requireUndamaged();
        return scrub.run() + repaired(repair, before);
    }

    private static String repaired(Optional<VolumeRepair> repair, long before) throws HostException {
        long blocks = repair.isEmpty() ? 0 : repair.get().repairedBlocks() - before;
        return blocks <= 0
                ? ""
                : ", after repairing " + blocks + (blocks == 1 ? " block" : " blocks") + " from the other copy";
    }

    /** @throws HostException if the replicas differ where no checksum decides, or cannot be compared */
    String compare(GroupDefinition group, Volume volume, Guard goOn) throws HostException {
        String other = other(group, volume);
        Optional<Comparison.OnlineVerification> own = mirror.verification(group.name(), volume);
        if (own.isPresent()) {
            return verify(own.get(), group, volume, other, goOn);
        }
        Optional<VolumeRepair> repair = repairs.of(group.name(), volume, other);
        long before = repair.isEmpty() ? 0 : repair.get().repairedBlocks();
        List<Range> different = new ArrayList<>();
        List<Range> suspects = new ArrayList<>();
        Guard resolve = () -> {
            boolean verified = repair.isPresent() && repair.get().repairBothCopies(suspects, goOn);
            for (Range piece : suspects) {
                if (!verified || stillDiffers(other, group, volume, piece, goOn)) {
                    different.add(piece);
                }
            }
            suspects.clear();
        };
        long[] restless = {0};
        long pieces = walk(other, group, volume, goOn, (piece, verdict) -> {
            if (verdict == Verdict.RESTLESS) {
                restless[0]++;
            } else {
                suspects.add(piece);
            }
            if (different.size() + suspects.size() >= ComparisonRules.ENOUGH) {
                resolve.check();
            }
            return different.size() < ComparisonRules.ENOUGH;
        });
        resolve.check();
        if (!different.isEmpty()) {
            throw new HostException(ComparisonRules.damage(
                    volume.name(),
                    self,
                    other,
                    different.stream().map(Range::at).toList(),
                    repair.map(it -> it.differingFiles(different)).orElse("")));
        }
        return "identical on " + self + " and " + other + " (checksums of " + pieces + " chunks compared)"
                + (restless[0] == 0 ? "" : ", except for " + restless[0] + " that kept changing")
                + repaired(repair, before);
    }

    private boolean stillDiffers(String other, GroupDefinition group, Volume volume, Range piece, Guard goOn)
            throws HostException {
        Map<Long, List<Look>> unequal = new TreeMap<>(Map.of(piece.at() / Mirror.PIECE, new ArrayList<>()));
        return !settle(other, group, volume, unequal, goOn, (same, verdict) -> verdict != Verdict.DIFFERENT);
    }

    /** Compares the pieces in order, and returns their number. */
    private long walk(String other, GroupDefinition group, Volume volume, Guard wanted, Found found)
            throws HostException {
        String link = state(group.name(), volume).link();
        // End as soon as the link does, because a DRBD resync waits for this work.
        Guard goOn = () -> {
            wanted.check();
            if (!state(group.name(), volume).link().equals(link)) {
                throw interrupted(volume);
            }
        };
        Map<Long, List<Look>> unequal = new TreeMap<>();
        long first = 0;
        boolean more = true;
        while (more) {
            goOn.check();
            long begun = System.nanoTime();
            List<Look> readings = readChecksums(other, group, volume, first, AT_ONCE);
            long took = System.nanoTime() - begun;
            for (int i = 0; i < readings.size(); i++) {
                if (ComparisonRules.verdict(volume.mode(), readings.subList(i, i + 1)) != Verdict.EQUAL) {
                    unequal.put(first + i, new ArrayList<>(readings.subList(i, i + 1)));
                }
            }
            first += readings.size();
            more = readings.size() == AT_ONCE;
            if (unequal.size() >= UNEQUAL || !more) {
                more &= settle(other, group, volume, unequal, goOn, found);
            }
            // Pause for as long as the batch took, so that clients get half of the disks' time.
            LockSupport.parkNanos(took);
        }
        MirrorState now = state(group.name(), volume);
        if (!ComparisonRules.comparable(now) || !now.link().equals(link)) {
            throw interrupted(volume);
        }
        return first;
    }

    private static HostException interrupted(Volume volume) {
        return new HostException("the mirror of volume " + volume.name()
                + " was interrupted while the replicas were being compared; see: sfo volume show " + volume.name());
    }

    /**
     * Screens the blocks that the engine's own verification has marked, if any, and then lets the engine copy them. The
     * engine does not tell which blocks they are, so both disks are read again.
     */
    void screenHeld(GroupDefinition group, Volume volume, Guard goOn) throws HostException {
        Optional<Comparison.OnlineVerification> own = mirror.verification(group.name(), volume);
        synchronized (SCREENING.computeIfAbsent(self + "/" + group.name() + "/" + volume.name(), any -> new Object())) {
            long held = own.map(Comparison.OnlineVerification::held).orElse(0L);
            if (held == 0) {
                return;
            }
            String other = other(group, volume);
            VolumeRepair repair = repairs.of(group.name(), volume, other)
                    .orElseThrow(() -> new HostException("volume " + volume.name() + " has no usable disk on " + self));
            Comparison.Screen screen = repair.screen(Optional.empty(), Runnable::run);
            try {
                List<Range> pieces = new ArrayList<>();
                walk(other, group, volume, goOn, (piece, verdict) -> pieces.add(piece));
                // This also reports the replica's damaged blocks, which the copy would repair silently.
                repair.repairBothCopies(pieces, goOn);
                for (Range piece : pieces) {
                    screen.beforeOverwrite(piece, goOn);
                }
                own.orElseThrow().release(held);
            } finally {
                screen.close();
            }
        }
    }

    /** Uses the engine's own verification. The engine repairs any differences by reconnecting. */
    private String verify(
            Comparison.OnlineVerification verification, GroupDefinition group, Volume volume, String other, Guard goOn)
            throws HostException {
        long differing = verification.run(goOn);
        if (differing == 0) {
            return "identical on " + self + " and " + other + " (verified by DRBD)";
        }
        screenHeld(group, volume, goOn);
        ProgressWatch patience = Call.within(REPAIR_LIMIT).watch();
        long behind = differing;
        MirrorState now;
        do {
            goOn.check();
            patience.check("copying the blocks that differ to " + other);
            LockSupport.parkNanos(PAUSE.toNanos());
            now = state(group.name(), volume);
            if (now.bytesBehind() < behind) {
                patience.onProgress();
            }
            behind = now.bytesBehind();
        } while (now.sync() != MirrorState.Sync.REPLICATING || now.bytesBehind() > 0);
        return (differing >> 10) + " KiB differed between " + self + " and " + other
                + ", and are now identical; for the disk and the files, see: sfo status " + group.name();
    }

    /**
     * Rereads each mismatching piece until the result is conclusive, and then removes it from the list. Returns false if
     * {@code found} has ended the comparison.
     */
    private boolean settle(
            String other, GroupDefinition group, Volume volume, Map<Long, List<Look>> unequal, Guard goOn, Found found)
            throws HostException {
        while (!unequal.isEmpty()) {
            LockSupport.parkNanos(PAUSE.toNanos());
            for (Long piece : List.copyOf(unequal.keySet())) {
                goOn.check();
                List<Look> readings = Objects.requireNonNull(unequal.get(piece));
                readings.addAll(readChecksums(other, group, volume, piece, 1));
                Verdict verdict = ComparisonRules.verdict(volume.mode(), readings);
                if (verdict != Verdict.LOOK_AGAIN) {
                    unequal.remove(piece);
                    long at = piece * Mirror.PIECE;
                    if (verdict != Verdict.EQUAL
                            && !found.accept(new Range(at, Math.min(Mirror.PIECE, volume.bytes() - at)), verdict)) {
                        return false;
                    }
                }
            }
        }
        return true;
    }

    private List<Look> readChecksums(String other, GroupDefinition group, Volume volume, long first, int count)
            throws HostException {
        List<Long> here = mirror.sums(group.name(), volume, first, count, Call.within(LIMIT));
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
