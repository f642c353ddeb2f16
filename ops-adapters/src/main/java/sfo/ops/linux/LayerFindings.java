package sfo.ops.linux;

import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.exec.Exec;
import sfo.ops.exec.Probe;
import sfo.ops.volume.Backing;
import sfo.ops.volume.Comparison;
import sfo.ops.volume.disk.StorageLayers;
import sfo.ops.volume.fs.Zfs;
import sfo.ops.volume.repair.RepairLog;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.Reason;
import sfo.protocol.model.ReasonCode;
import sfo.protocol.model.Volume;
import sfo.protocol.model.VolumeKind;

/**
 * Reports degraded RAID, damaged blocks and ignored flushes below a group's volumes on this appliance. None is a fault of the health
 * probes, so none starts a handover. Also closes the backing files that it finds to local accounts.
 */
final class LayerFindings {
    private static final Duration REFRESH = Duration.ofSeconds(10);
    private static final Duration LIMIT = Duration.ofSeconds(30);

    private record Key(String group, Volume volume, boolean served) {}

    private final Exec exec;
    private final Zfs zfs;
    private final VolumeBackEnds backEnds;
    private final String self;
    private final Map<Key, Probe<List<Reason>>> probes = new ConcurrentHashMap<>();

    LayerFindings(Exec exec, VolumeBackEnds backEnds, String self) {
        this.exec = exec;
        this.zfs = new Zfs(exec, List.of());
        this.backEnds = backEnds;
        this.self = self;
    }

    /** Waits for a new inspection within the call's limit, and otherwise returns the previous one. */
    List<Reason> of(GroupDefinition group, boolean served, Call call) throws HostException {
        List<Key> keys = group.volumes().stream()
                .filter(volume -> served
                        || (volume.kind().hasReplica() && group.replicaHolders().contains(self)))
                .map(volume -> new Key(group.name(), volume, served))
                .toList();
        probes.keySet().removeIf(key -> key.group.equals(group.name()) && !keys.contains(key));
        List<Reason> found = new ArrayList<>();
        for (Key key : keys) {
            Probe<List<Reason>> probe = probes.computeIfAbsent(key, unknown -> new Probe<>(List.of()));
            probe.start(REFRESH, () -> inspect(key));
            probe.await(call.left());
            found.addAll(probe.result());
            damage(key).forEach(reason -> found.add(reason.about("volume:" + key.volume.name())));
        }
        return found;
    }

    /** Reads only a small file, so it is always current. */
    private List<Reason> damage(Key key) {
        try {
            Optional<Comparison.LocalCopy> copy = backEnds.localCopy(key.group, key.volume);
            return copy.isEmpty() ? List.of() : new RepairLog(copy.get()).findings(self, key.served, Instant.now());
        } catch (HostException e) {
            return List.of(ReasonCode.VOLUME_UNCHECKED.warns(
                    "the repairs of volume " + key.group + "/" + key.volume.name() + " on " + self + " are unknown",
                    String.valueOf(e.getMessage())));
        }
    }

    private List<Reason> inspect(Key key) {
        Volume volume = key.volume;
        String subject = "volume " + key.group + "/" + volume.name() + " on " + self;
        StorageLayers layers = new StorageLayers(exec, zfs, Call.within(LIMIT));
        List<Reason> found = new ArrayList<>();
        try {
            if (volume.kind() instanceof VolumeKind.Dataset kind) {
                layers.visitDataset(kind.name(), true);
            } else if (volume.kind() instanceof VolumeKind.Subvolume kind) {
                layers.visit(Path.of(kind.path()).resolveSibling(""));
            } else {
                for (Path disk : backEnds.localDisks(key.group, volume, self)) {
                    layers.visit(disk);
                    new Backing(disk, volume).closeToOthers();
                }
                if (key.served && volume.hasPool()) {
                    layers.visitDatasets(volume.pool(key.group));
                }
            }
        } catch (HostException e) {
            found.add(ReasonCode.VOLUME_UNCHECKED.warns(
                    "cannot inspect the storage below " + subject + ": " + e.getMessage(),
                    "on " + self + ", run: lsblk"));
        }
        layers.degraded()
                .forEach(flaw -> found.add(ReasonCode.RAID_DEGRADED.warns(
                        "below " + subject + ", " + flaw.text(),
                        (flaw.passing() ? "wait for it; to see the progress" : "replace the disk; to find it") + ", on "
                                + self + ", run: " + flaw.command())));
        layers.unflushed()
                .forEach(flaw -> found.add(ReasonCode.FLUSHES_DISABLED.warns(
                        "a power cut can lose acknowledged writes to " + subject + ", because " + flaw.text(),
                        "on " + self + ", run: " + flaw.command())));
        return found.stream()
                .map(reason -> reason.about("volume:" + volume.name()))
                .toList();
    }
}
