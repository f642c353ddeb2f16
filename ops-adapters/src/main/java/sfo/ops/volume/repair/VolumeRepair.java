package sfo.ops.volume.repair;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import sfo.ops.api.HostException;
import sfo.ops.exec.Exec;
import sfo.ops.volume.Comparison.Guard;
import sfo.ops.volume.Comparison.LocalCopy;
import sfo.ops.volume.Comparison.Range;
import sfo.ops.volume.Comparison.Screen;
import sfo.ops.volume.Mirror;
import sfo.ops.volume.fs.Zfs;
import sfo.ops.volume.repair.RepairLog.Damage;
import sfo.protocol.model.Volume;

/** The repairs of a volume that is served on the appliance {@code self}. Its methods block, and may run concurrently. */
public record VolumeRepair(String self, LocalCopy copy, Replica replica, Zfs zfs) {
    private static final Logger LOG = LoggerFactory.getLogger(VolumeRepair.class);
    private static final long SWEEP_STEP = 256L << 20;
    /** A file's data can reach the disk some time after its change time was set. */
    private static final Duration WRITEBACK = Duration.ofMinutes(5);

    public VolumeRepair(String self, LocalCopy copy, Replica replica) {
        this(self, copy, replica, new Zfs(new Exec(), List.of()));
    }

    RepairLog log() {
        return new RepairLog(copy);
    }

    /** Empty unless the volume is mounted as btrfs, and has checksums that the agent can verify. */
    Optional<BtrfsLayout> btrfs() throws HostException {
        Optional<Btrfs> fs = Btrfs.on(copy.disk());
        return fs.isPresent() && fs.get().isVerifiable() ? fs.map(BtrfsLayout::new) : Optional.empty();
    }

    Optional<Healer> healer() throws HostException {
        return btrfs().map(layout -> new Healer(this, layout));
    }

    /** Empty unless the volume is a ZFS pool that is imported here. */
    Optional<PoolRepair> pool() throws HostException {
        return PoolRepair.of(this);
    }

    String diskOf(String appliance) {
        Volume volume = copy.backing().volume();
        String disk = appliance.equals(self)
                ? copy.backing().path().toString()
                : volume.managedDrbd()
                        .map(it -> it.devices())
                        .orElse(volume.backing())
                        .getOrDefault(appliance, "");
        return (disk.isEmpty() ? "the backing file" : disk) + " of " + appliance;
    }

    /**
     * Checks and repairs all that btrfs stores on the local disk, or the files that ZFS lists as damaged. Returns false if the
     * agent cannot verify the volume.
     */
    public boolean sweep(Guard guard) throws HostException {
        Optional<PoolRepair> pool = pool();
        if (pool.isPresent()) {
            pool.get().healFiles(pool.get().errors().files(), guard);
            return true;
        }
        Optional<Healer> healer = healer();
        if (healer.isPresent()) {
            for (long at = 0; at < copy.backing().volume().bytes(); at += SWEEP_STEP) {
                healer.get().heal(new Range(at, SWEEP_STEP), false, guard);
            }
        }
        return healer.isPresent();
    }

    /** @throws HostException naming the files, if the last checks have left damage */
    public void requireUndamaged() throws HostException {
        RepairLog.Stored stored = log().read();
        if (!stored.damage().isEmpty()) {
            throw new HostException(log().describeDamage(stored, self));
        }
    }

    /** The number of blocks that were repaired recently. */
    public long repairedBlocks() throws HostException {
        return log().read().events().stream()
                .filter(RepairLog.Event::repair)
                .mapToLong(RepairLog.Event::blocks)
                .sum();
    }

    /**
     * Repairs whichever copy of the pieces fails its checksums. Returns false if the agent cannot verify the volume.
     *
     * @throws HostException if the replica may still have the only good copy of a block
     */
    public boolean repairBothCopies(List<Range> pieces, Guard guard) throws HostException {
        Optional<PoolRepair> pool = pieces.isEmpty() ? Optional.empty() : pool();
        if (pool.isPresent()) {
            BitSet all = new BitSet();
            pieces.forEach(piece -> mark(all, piece));
            requireNoneWaiting(pool.get().healPieces(all, true, guard));
        }
        Optional<Healer> healer = healer();
        for (Range piece : healer.isPresent() ? pieces : List.<Range>of()) {
            requireNoneWaiting(healer.get().heal(piece, true, guard));
        }
        return pool.isPresent() || healer.isPresent();
    }

    private static void mark(BitSet pieces, Range range) {
        pieces.set((int) (range.at() / Mirror.PIECE), (int) ((range.end() + Mirror.PIECE - 1) / Mirror.PIECE));
    }

    /** For a message: the files with a block that differs between the copies of these pieces. Empty if there are none. */
    public String differingFiles(List<Range> pieces) {
        try {
            SavedBlocks blocks = new SavedBlocks(this, Optional.empty());
            List<Long> offsets = new ArrayList<>();
            for (Range piece : pieces) {
                offsets.addAll(blocks.differing(piece).keySet());
            }
            return FileNames.listed(FileNames.names(new FileNames(copy).of(offsets)));
        } catch (HostException e) {
            LOG.info("The files that differ on volume {} are unknown: {}", copy.name(), e.getMessage());
            return "";
        }
    }

    /**
     * Returns the screen for one comparison.
     *
     * @param behindSince since when the replica has missed writes; empty if it receives every write
     * @param reporter runs the search for the files whose blocks were saved
     */
    public Screen screen(Optional<Instant> behindSince, Executor reporter) {
        SavedBlocks saved = new SavedBlocks(this, behindSince.map(since -> since.minus(WRITEBACK)));
        BitSet differing = new BitSet();
        return new Screen() {
            @Override
            public void repair(Range range, Guard guard) throws HostException {
                Optional<Healer> healer = healer();
                for (long at = range.at(); healer.isPresent() && at < range.end(); at += SWEEP_STEP) {
                    requireNoneWaiting(healer.get()
                            .heal(new Range(at, Math.min(SWEEP_STEP, range.end() - at)), false, guard));
                }
            }

            @Override
            public void beforeOverwrite(Range range, Guard guard) throws HostException {
                repair(range, guard);
                Optional<BtrfsLayout> layout = btrfs();
                synchronized (saved) {
                    mark(differing, range);
                    for (long at = range.at(); at < range.end() && !saved.hasEnded(); at += Mirror.PIECE) {
                        guard.check();
                        Range piece = new Range(at, Math.min(Mirror.PIECE, range.end() - at));
                        saved.save(piece, layout.isPresent() ? verified(layout.get(), piece) : Set.of());
                    }
                }
            }

            // ZFS cannot tell what it stores at an offset, so the whole pool is searched, and only once.
            @Override
            public void finish(Guard guard) throws HostException {
                Optional<PoolRepair> pool = differing.isEmpty() ? Optional.empty() : pool();
                if (pool.isPresent()) {
                    requireNoneWaiting(pool.get().healOrSkip(differing, guard));
                }
            }

            @Override
            public void close() {
                reporter.execute(() -> {
                    synchronized (saved) {
                        try {
                            saved.report();
                        } catch (HostException e) {
                            LOG.warn("Cannot report the overwritten blocks of {}: {}", copy.name(), e.getMessage());
                        }
                    }
                });
            }
        };
    }

    private void requireNoneWaiting(List<Damage> damage) throws HostException {
        for (Damage piece : damage) {
            if (!piece.lost()) {
                throw new HostException("the replica on " + replica.appliance() + " may have the only good copy of"
                        + " damaged blocks, so it is not overwritten; " + piece.why());
            }
        }
    }

    private static Set<Long> verified(Layout layout, Range piece) throws HostException {
        return layout.blocks(piece).stream()
                .flatMap(block -> LongStream.iterate(block.at(), at -> at < block.end(), at -> at + SavedBlocks.BLOCK)
                        .boxed())
                .collect(Collectors.toSet());
    }
}
