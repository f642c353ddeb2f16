package sfo.ops.linux;

import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.Pattern;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.exec.Exec;
import sfo.ops.exec.Probe;
import sfo.ops.volume.disk.FlushSpeed;
import sfo.protocol.model.Durability;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.Reason;
import sfo.protocol.model.ReasonCode;
import sfo.protocol.model.Share;
import sfo.protocol.model.Volume;
import sfo.protocol.model.VolumeKind;

/** Warns if a volume has strict durability and its disk on this appliance is slow to flush. */
final class SlowFlushes {
    private static final Logger LOG = LoggerFactory.getLogger(SlowFlushes.class);
    private static final Duration REFRESH = Duration.ofMinutes(10);
    private static final Duration RETRY = Duration.ofSeconds(30);

    /**
     * How long to wait for a volume's first measurement; later ones are not awaited. It is short so that a hung disk
     * cannot make the check time out.
     */
    private static final Duration FIRST_WAIT = Duration.ofMillis(1_200);

    private static final Pattern DEVICE = Pattern.compile("(?m)^[\\[ \\t]+(/dev/[^]\\s]+)");

    private record Key(String group, Volume volume) {}

    private record Result(Optional<String> slowness, Duration validFor) {}

    private final Exec exec;
    private final VolumeBackEnds backEnds;
    private final String self;
    private final Map<Key, Probe<Result>> probes = new ConcurrentHashMap<>();

    SlowFlushes(Exec exec, VolumeBackEnds backEnds, String self) {
        this.exec = exec;
        this.backEnds = backEnds;
        this.self = self;
    }

    List<Reason> of(GroupDefinition group, boolean served) throws HostException {
        probes.keySet()
                .removeIf(key ->
                        key.group.equals(group.name()) && !group.volumes().contains(key.volume));
        // On a standby, measure only local replicas, because a shared disk rejects a standby's flushes.
        List<Key> keys = group.volumes().stream()
                .filter(volume -> served
                        || (volume.kind().hasReplica() && group.replicaHolders().contains(self)))
                .filter(volume -> isStrict(group, volume))
                .map(volume -> new Key(group.name(), volume))
                .toList();
        for (Key key : keys) {
            Result last = probe(key).result();
            probe(key).start(last.validFor, () -> measure(key, last));
        }
        List<Reason> found = new ArrayList<>();
        for (Key key : keys) {
            if (probe(key).result().validFor.isZero()) {
                probe(key).await(FIRST_WAIT);
            }
            probe(key).result().slowness.ifPresent(slowness -> found.add(warning(group, key.volume, slowness)));
        }
        return found;
    }

    private Probe<Result> probe(Key key) {
        return probes.computeIfAbsent(key, unknown -> new Probe<>(new Result(Optional.empty(), Duration.ZERO)));
    }

    /**
     * Whether the volume has a share with strict durability. Also true if it has no shares and no LUNs, and the group's
     * default durability is strict.
     */
    private static boolean isStrict(GroupDefinition group, Volume volume) {
        List<Share> shares = group.shares().stream()
                .filter(share -> share.volume().equals(volume.name()))
                .toList();
        if (shares.isEmpty()) {
            return group.serverSettings().durability() == Durability.STRICT
                    && group.targets().stream()
                            .flatMap(target -> target.luns().stream())
                            .noneMatch(lun -> lun.volume().equals(volume.name()));
        }
        return shares.stream()
                .anyMatch(share ->
                        share.allowsChanges() && Durability.of(share, group.serverSettings()) == Durability.STRICT);
    }

    private Reason warning(GroupDefinition group, Volume volume, String slowness) {
        String remedy = "use SSDs with power-loss protection";
        return ReasonCode.SLOW_FLUSHES.warns(
                "On " + self + ", " + slowness + ". With strict durability, each change to volume " + group.name() + "/"
                        + volume.name() + " waits for several flushes, so work on small files is slow.",
                group.serverSettings().durability() == Durability.STRICT
                        ? remedy + "; or, if a power cut may lose what clients have not flushed, run: sfo group set "
                                + group.name() + " --durability client"
                        : remedy + " for the shares that must stay strict");
    }

    private Result measure(Key key, Result last) {
        Call call = Call.within(REFRESH);
        try {
            for (Path disk : disks(key.group, key.volume, call)) {
                Optional<String> slowness = FlushSpeed.slowness(exec, disk, call);
                if (slowness.isPresent()) {
                    return new Result(slowness, REFRESH);
                }
            }
            return new Result(Optional.empty(), REFRESH);
        } catch (HostException e) {
            // Only log the error, because the health probes report a missing or failed disk.
            LOG.debug("Cannot time the flushes of volume {}: {}", key.volume.name(), e.getMessage());
            return new Result(last.slowness, RETRY);
        }
    }

    private List<Path> disks(String group, Volume volume, Call call) throws HostException {
        if (volume.kind() instanceof VolumeKind.Subvolume kind) {
            return poolDisks(exec.need(
                    call,
                    "btrfs",
                    "device",
                    "stats",
                    Path.of(kind.path()).resolveSibling("").toString()));
        }
        if (volume.kind() instanceof VolumeKind.Dataset kind) {
            return poolDisks(
                    exec.need(call, "zpool", "status", "-P", kind.name().split("/", 2)[0]));
        }
        return backEnds.localDisks(group, volume, self);
    }

    /**
     * Parses a btrfs or ZFS device listing, and returns the disks that a flush waits for. These are the log devices if
     * the pool has any, and otherwise the data disks.
     */
    static List<Path> poolDisks(String report) {
        String used = report.split("(?m)^\\t(cache|spares)\\s*$", 2)[0];
        String[] parts = used.split("(?m)^\\tlogs\\s*$", 2);
        return DEVICE.matcher(parts[parts.length - 1])
                .results()
                .map(match -> Path.of(match.group(1)))
                .distinct()
                .toList();
    }
}
