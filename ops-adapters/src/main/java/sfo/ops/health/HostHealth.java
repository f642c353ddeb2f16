package sfo.ops.health;

import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiFunction;
import sfo.ops.api.Call;
import sfo.ops.api.HealthProbes;
import sfo.ops.api.HostException;
import sfo.ops.exec.Exec;
import sfo.ops.network.LinkProbes;
import sfo.ops.server.GroupServers;
import sfo.ops.volume.CountedProgress;
import sfo.ops.volume.VolumeHealth;
import sfo.ops.volume.VolumeHealth.Symptom;
import sfo.ops.volume.fs.FileSystemCheck;
import sfo.protocol.model.Fault;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.Share;
import sfo.protocol.model.Volume;
import sfo.protocol.model.VolumeProgress;

/** The health probes of all groups on a Linux host. */
public final class HostHealth implements HealthProbes {
    private static final Duration WRITE_INTERVAL = Duration.ofMillis(2_900);
    /** How long a health check waits for a probe that it has started. */
    private static final Duration PROMPT = Duration.ofMillis(700);
    /** How long a storage daemon or disk may hang after a step has failed or missed its deadline. */
    private static final Duration HANG_LIMIT = Duration.ofSeconds(20);

    /**
     * The probes' dependencies on the host.
     *
     * @param disks returns the device or file of a primary volume, given the group's name and the volume
     * @param backings returns the local disk below a mirrored volume
     * @param offline the shares and LUNs that were left out when a group's servers were started
     */
    public record Parts(
            Exec exec,
            GroupServers servers,
            LinkProbes links,
            FileSystemCheck checker,
            BiFunction<String, Volume, VolumeHealth> backEnds,
            BiFunction<String, Volume, Path> disks,
            Backings backings,
            CountedProgress snapshots,
            BiFunction<String, String, Path> mountPoints,
            Offline offline) {}

    public interface Backings {
        Path of(String group, Volume volume, Call call) throws HostException;
    }

    public interface Offline {
        Set<String> of(String group) throws HostException;
    }

    private record Watched(
            GroupDefinition group, Optional<String> term, Map<String, VolumeWatch> volumes, ServerProbes servers) {}

    private final Parts parts;
    private final Map<String, Watched> groups = new ConcurrentHashMap<>();

    public HostHealth(Parts parts) {
        this.parts = parts;
    }

    @Override
    public List<Fault> check(GroupDefinition group, Optional<String> term, boolean now, Call call)
            throws HostException {
        Watched watched = groups.compute(
                group.name(),
                (name, last) -> last != null && last.group.equals(group) && last.term.equals(term)
                        ? last
                        : watch(group, term, Optional.ofNullable(last)));
        List<Fault> found = term.isPresent() ? served(watched, now, call) : unused(watched, call);
        found.addAll(parts.links.faults(group, term.isPresent(), call));
        return List.copyOf(found);
    }

    @Override
    public Map<String, VolumeProgress> progress(String group, String term) {
        Map<String, VolumeProgress> found = new LinkedHashMap<>();
        Optional.ofNullable(groups.get(group))
                .filter(watched -> watched.term.equals(Optional.of(term)))
                .ifPresent(watched -> watched.group
                        .volumes()
                        .forEach(volume -> progress(watched, volume).ifPresent(it -> found.put(volume.name(), it))));
        return found;
    }

    private Optional<VolumeProgress> progress(Watched watched, Volume volume) {
        return volume.bySnapshots()
                ? parts.snapshots.replicated(watched.group.name(), volume.name())
                : Optional.ofNullable(watched.volumes.get(volume.name()))
                        .flatMap(watch -> watch.probe().progress());
    }

    @Override
    public VolumeProgress readProgress(String group, Volume volume, long offset, Call call) throws HostException {
        if (volume.bySnapshots()) {
            return parts.snapshots.readProgress(group, volume, call);
        }
        return new DiskProgress(volume.fileSystem(), parts.backings.of(group, volume, call))
                .read(parts.exec, offset, call);
    }

    private Watched watch(GroupDefinition group, Optional<String> term, Optional<Watched> last) {
        Map<String, VolumeWatch> volumes = new LinkedHashMap<>();
        for (Volume volume : group.volumes()) {
            volumes.put(volume.name(), watch(group.name(), volume, group.shares(), term.isPresent()));
        }
        volumes.forEach((name, volume) -> {
            // A restarted agent does not know when the disks were last used, so it assumes that they have spun down.
            if (last.isEmpty()
                    || last.map(it -> it.volumes.get(name))
                            .filter(it -> it.probe().mayBeAsleep())
                            .isPresent()) {
                volume.probe().assumeAsleep();
            }
        });
        return new Watched(group, term, volumes, new ServerProbes(group, parts.servers));
    }

    private VolumeWatch watch(String group, Volume volume, List<Share> shares, boolean served) {
        return new VolumeWatch(
                parts.exec,
                volume,
                parts.mountPoints.apply(group, volume.name()),
                shares,
                parts.backEnds.apply(group, volume),
                Optional.of(volume)
                        .filter(it -> served && it.kind().mirrorsBlocks())
                        .map(it -> new DiskProgress(it.fileSystem(), parts.disks.apply(group, it))));
    }

    private static List<Fault> unused(Watched watched, Call call) throws HostException {
        List<Fault> found = new ArrayList<>();
        for (VolumeWatch volume : watched.volumes.values()) {
            volume.below.diagnose(Symptom.UNUSED, call).ifPresent(found::add);
        }
        return found;
    }

    private List<Fault> served(Watched watched, boolean now, Call call) throws HostException {
        for (VolumeWatch volume : watched.volumes.values()) {
            // Probe even an idle volume if its disk shows a fault.
            volume.probe()
                    .start(
                            WRITE_INTERVAL,
                            now || volume.below.diagnose(Symptom.UNUSED, call).isPresent());
        }
        watched.servers.start();
        List<Fault> found = new ArrayList<>();
        boolean slow = false;
        boolean held = false;
        for (VolumeWatch volume : watched.volumes.values()) {
            volume.probe().hangs(); // Called only to sample the volume's progress before the wait.
            if (!volume.below.holdsError()) {
                volume.probe().await(now ? WriteProbe.HANG.plus(PROMPT) : PROMPT);
            }
            found.addAll(volume.faults(call));
            slow |= volume.probe().isSlow();
            held |= volume.below.waitsForReplica();
        }
        Set<String> offline = parts.offline.of(watched.group.name());
        // Do not blame a server for timeouts while it is waiting for its storage.
        if (slow || held) {
            watched.servers.onStorageWait();
        }
        if (!slow && found.stream().noneMatch(Fault::isOutage)) {
            found.addAll(serverFaults(watched, now));
        }
        if (!offline.isEmpty()) {
            found.add(Fault.Kind.OTHER.fails("offline", "some shares or LUNs are offline"));
        }
        return found;
    }

    /**
     * The servers' faults. A server may be waiting for a disk to spin up, so a hang is reported only after a write has
     * woken each volume.
     */
    private List<Fault> serverFaults(Watched watched, boolean now) throws HostException {
        List<Fault> found = watched.servers.faults(now ? Duration.ZERO : PROMPT, parts.offline);
        List<WriteProbe> asleep = watched.volumes.values().stream()
                .map(VolumeWatch::probe)
                .filter(WriteProbe::mayBeAsleep)
                .toList();
        if (asleep.isEmpty() || found.stream().noneMatch(Fault::hangs)) {
            return found.stream().map(watched.servers::failedIfIdle).toList();
        }
        asleep.forEach(probe -> probe.start(WRITE_INTERVAL, true));
        return found.stream().filter(fault -> !fault.hangs()).toList();
    }

    @Override
    public void killHung(String group, String volume, Call call) throws HostException {
        watch(group, volume).below.killHung(call);
    }

    @Override
    public void freeHungVolumes(String group, Call call) throws HostException {
        freeHungVolumes(group, List.of(), call);
    }

    @Override
    public void freeHungVolumes(String group, List<Volume> volumes, Call call) throws HostException {
        Watched watched = groups.get(group);
        Collection<VolumeWatch> watches = watched != null
                ? watched.volumes.values()
                : volumes.stream()
                        .map(volume -> watch(group, volume, List.of(), false))
                        .toList();
        long deadline = System.nanoTime() + HANG_LIMIT.toNanos();
        Duration limit = call.left();
        for (VolumeWatch volume : watches) {
            volume.freeIfHungUntil(deadline, Call.of(call.tag(), limit));
        }
    }

    @Override
    public void killHungServer(String group, String server) throws HostException {
        watched(group).servers.killIfHung(server);
    }

    @Override
    public void evictUsers(String group, String volume) throws HostException {
        watch(group, volume).evictUsers();
    }

    @Override
    public void checkFileSystem(String group, String name, Call call) throws HostException {
        Volume volume = watched(group).group.volume(name).orElseThrow();
        watch(group, name).check(parts.checker, group, parts.disks.apply(group, volume), call);
    }

    private Watched watched(String group) throws HostException {
        return Optional.ofNullable(groups.get(group))
                .orElseThrow(() -> new HostException("group " + group + " has not been probed"));
    }

    private VolumeWatch watch(String group, String volume) throws HostException {
        return Optional.ofNullable(watched(group).volumes.get(volume))
                .orElseThrow(() -> new HostException("group " + group + " has no volume " + volume));
    }

    @Override
    public void onRepaired(String group) {
        groups.computeIfPresent(group, (name, last) -> {
            last.volumes.values().forEach(VolumeWatch::onRepaired);
            return new Watched(last.group, last.term, last.volumes, new ServerProbes(last.group, parts.servers));
        });
    }

    @Override
    public void cutOffFailed(String group, String term, Call call) throws HostException {
        Watched watched = groups.get(group);
        if (watched != null && watched.term.equals(Optional.of(term))) {
            // Give each volume the full time limit, because a single volume may wait minutes for its disk.
            Duration limit = call.left();
            for (VolumeWatch volume : watched.volumes.values()) {
                volume.cutOffIfFailed(Call.of(call.tag(), limit));
            }
        }
    }
}
