package sfo.agent.repair;

import java.time.Duration;
import java.time.Instant;
import java.util.BitSet;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Executor;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.exec.DaemonThreads;
import sfo.ops.volume.Comparison.Guard;
import sfo.ops.volume.Comparison.Range;
import sfo.ops.volume.Comparison.Screen;
import sfo.ops.volume.Mirror;
import sfo.ops.volume.ResyncGate;
import sfo.ops.volume.ResyncGate.Marks;
import sfo.ops.volume.repair.VolumeRepair;
import sfo.protocol.model.ResyncProgress;
import sfo.protocol.model.Volume;

/** Compares what a resync at a {@link ResyncGate} will overwrite, screens the pieces that differ, and opens the gate. */
public record WaitingResyncs(ReplicaRepairs repairs, ReplicaSums sums) {
    /** Runs the searches for the files whose blocks were saved, which no resync waits for. */
    public static final Executor REPORTS = DaemonThreads.pool("overwritten-blocks");

    private static final Duration LIMIT = Duration.ofMinutes(2);
    private static final int AT_ONCE = 64;

    /** Fetches another appliance's {@link Mirror#sums}. */
    @FunctionalInterface
    public interface ReplicaSums {
        List<Long> of(String appliance, String group, Volume volume, long first, int count) throws HostException;
    }

    /** Returns at once if no resync waits. */
    public void screen(String group, Volume volume, String other) throws HostException {
        Optional<ResyncGate> gate = repairs.mirror().get().resyncGate(group, volume);
        Optional<Instant> since = gate.isEmpty() ? Optional.empty() : gate.get().waitingSince();
        Optional<VolumeRepair> repair = since.isEmpty() ? Optional.empty() : repairs.of(group, volume, other);
        if (gate.isEmpty() || repair.isEmpty()) {
            return;
        }
        Guard guard = () -> {
            if (gate.get().waitingSince().isEmpty()) {
                throw new HostException("the resync was interrupted");
            }
        };
        BitSet marked = gate.get()
                .marks()
                .unexplained(repairs.marks(group, volume, other).orElse(Marks.NONE));
        long total = (long) marked.cardinality() * Mirror.PIECE;
        long done = 0;
        Screen screen = repair.get().screen(since, REPORTS);
        try {
            for (int first = marked.nextSetBit(0); first >= 0; ) {
                guard.check();
                gate.get().report(ResyncProgress.comparing(done, total));
                int count = Math.min(AT_ONCE, marked.nextClearBit(first) - first);
                List<Long> here = repair.get().copy().backing().sums(first, count, Call.within(LIMIT));
                List<Long> there = sums.of(other, group, volume, first, count);
                for (int i = 0; i < here.size(); i++) {
                    long at = (long) (first + i) * Mirror.PIECE;
                    if (i >= there.size() || !here.get(i).equals(there.get(i))) {
                        screen.beforeOverwrite(new Range(at, Math.min(Mirror.PIECE, volume.bytes() - at)), guard);
                    }
                }
                done += (long) count * Mirror.PIECE;
                first = marked.nextSetBit(first + count);
            }
            screen.finish(guard);
            gate.get().open();
        } finally {
            screen.close();
        }
    }
}
