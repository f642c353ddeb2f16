package sfo.ops.volume.repair;

import java.time.Duration;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.volume.Comparison.Guard;
import sfo.ops.volume.Comparison.Range;
import sfo.ops.volume.Mirror;
import sfo.ops.volume.fs.Zfs;
import sfo.ops.volume.repair.RepairLog.Damage;
import sfo.protocol.model.Volume;

/** The repairs of a volume that is an imported ZFS pool. */
record PoolRepair(VolumeRepair volume, String pool) {
    private static final Logger LOG = LoggerFactory.getLogger(PoolRepair.class);
    private static final Duration LIMIT = Duration.ofSeconds(30);

    /** @param counters the pool's line of error counts, which changes when a listed file fails again */
    record Errors(List<String> files, List<String> counters) {}

    static Optional<PoolRepair> of(VolumeRepair volume) throws HostException {
        Volume definition = volume.copy().backing().volume();
        if (!definition.hasPool()) {
            return Optional.empty();
        }
        String pool = definition.pool(volume.copy().record().group);
        return volume.zfs().pools(Call.within(LIMIT)).stream()
                .filter(it -> it.name().equals(pool))
                .findFirst()
                .map(any -> new PoolRepair(volume, pool));
    }

    Errors errors() throws HostException {
        String status = volume.zfs().need(Call.within(LIMIT), "zpool", "status", "-v", pool);
        return new Errors(
                Zfs.damagedFiles(status),
                status.lines()
                        .filter(line -> line.startsWith("\t" + pool + " "))
                        .toList());
    }

    void cleanUp() throws HostException {
        ZfsLayout.removeSnapshot(volume.zfs(), pool);
    }

    /** Checks these files, and those that earlier checks have left damaged. */
    void healFiles(List<String> listed, Guard guard) throws HostException {
        List<Damage> earlier = volume.log().read().damage();
        Set<String> files = new LinkedHashSet<>(listed);
        earlier.forEach(damage -> files.addAll(damage.files()));
        ZfsLayout.with(volume.zfs(), pool, volume.copy(), guard, layout -> {
            for (String file : files) {
                layout.searchFile(file, layout::isDamaged);
            }
            return heal(layout, earlier.stream().map(Damage::at).toList(), false, guard);
        });
    }

    /** Checks the present files' blocks in these pieces, and returns the damage that remains. */
    List<Damage> healPieces(BitSet pieces, boolean replicaToo, Guard guard) throws HostException {
        return ZfsLayout.with(volume.zfs(), pool, volume.copy(), guard, layout -> {
            layout.searchAll(block -> (pieces.get((int) (block.at() / Mirror.PIECE))
                            || pieces.get((int) ((block.end() - 1) / Mirror.PIECE)))
                    && (replicaToo || layout.isDamaged(block)));
            return heal(layout, List.of(), replicaToo, guard);
        });
    }

    /**
     * Like {@link #healPieces}, for a resync. A pool that is full, or that zdb cannot read, is reported instead of staying
     * without a replica.
     */
    List<Damage> healOrSkip(BitSet pieces, Guard guard) throws HostException {
        try {
            return healPieces(pieces, false, guard);
        } catch (HostException e) {
            guard.check();
            LOG.warn("Cannot check pool {} before its resync: {}", pool, e.getMessage());
            volume.log().addUnchecked("its checksums could not be read: " + e.getMessage(), List.of());
            return List.of();
        }
    }

    private List<Damage> heal(ZfsLayout layout, Collection<Long> more, boolean replicaToo, Guard guard)
            throws HostException {
        Set<Long> pieces = new TreeSet<>(more);
        layout.offsets().forEach(at -> pieces.add(at / Mirror.PIECE * Mirror.PIECE));
        Healer healer = new Healer(volume, layout);
        List<Damage> damage = new ArrayList<>();
        for (long at : pieces) {
            damage.addAll(healer.heal(new Range(at, Mirror.PIECE), replicaToo, guard));
        }
        return damage;
    }
}
