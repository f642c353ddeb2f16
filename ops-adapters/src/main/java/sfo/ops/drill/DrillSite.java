package sfo.ops.drill;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.BiFunction;
import java.util.stream.Stream;
import sfo.ops.api.Adapter;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.api.Io;
import sfo.ops.exec.Durable;
import sfo.ops.exec.Exec;
import sfo.ops.network.Namespace;
import sfo.ops.server.GroupServers;
import sfo.ops.server.RunFiles;
import sfo.ops.volume.PointInTimeCopy;
import sfo.ops.volume.SplitBrainCopy;
import sfo.ops.volume.fs.FileSystemMount;
import sfo.ops.volume.fs.Mounts;
import sfo.protocol.json.Json;
import sfo.protocol.model.Cidr;
import sfo.protocol.model.Volume;
import sfo.protocol.plan.Facts;
import sfo.protocol.plan.Resource;
import sfo.protocol.plan.Step;

/** The host resources of one drill. They can be found by name, so a restarted agent can remove them. */
final class DrillSite {
    private static final int REPORTED_CHARACTERS = 400;
    private static final Duration STEP = Duration.ofSeconds(30);

    final String group;
    final String name;
    final List<Volume> volumes;
    private final Exec exec;
    private final Path scratch;
    private final Path run;
    private final BiFunction<String, String, Path> mountPoints;
    private final GroupServers servers;
    private final Map<String, PointInTimeCopy> copies = new LinkedHashMap<>();
    private final Map<Class<?>, Adapter<?>> adapters = new HashMap<>();

    DrillSite(ReplicaDrills.Parts parts, String group, String name, List<Volume> volumes) {
        this.group = group;
        this.name = name;
        this.volumes = volumes;
        exec = parts.exec();
        scratch = parts.data().resolve(group);
        run = parts.run().resolve(group);
        mountPoints = parts.mountPoints();
        servers = parts.servers();
        volumes.forEach(volume -> copies.put(
                volume.name(),
                parts.copies().copy(group, volume, scratch.resolve(volume.name()), run.resolve(volume.name()))));
        Stream.concat(
                        parts.adapters().stream(),
                        Stream.of(FileSystemMount.ofCopies(
                                exec, (of, volume) -> copy(volume).disk())))
                .forEach(adapter -> adapters.put(adapter.kind(), adapter));
    }

    /** The volumes of a drill that was not cleaned up are listed in this file of its scratch directory. */
    static Path marker(Path scratch) {
        return scratch.resolve("volumes.json");
    }

    void mark() throws HostException {
        RunFiles.folder(scratch, "rwx------");
        RunFiles.folder(run, "rwx------");
        long free = scratch.toFile().getUsableSpace();
        if (free < 2 * SplitBrainCopy.ROOM_LEFT) {
            throw new HostException("only " + (free >> 20) + " MiB are free in " + scratch + "; expected "
                    + ((2 * SplitBrainCopy.ROOM_LEFT) >> 20) + " MiB");
        }
        Io.TERSE.run("cannot write " + marker(scratch), () -> Durable.write(marker(scratch), Json.bytes(volumes)));
    }

    PointInTimeCopy copy(Volume volume) {
        return Objects.requireNonNull(copies.get(volume.name()));
    }

    /** See {@link PointInTimeCopy#source}. */
    List<String> sources() throws HostException {
        List<String> sources = new ArrayList<>();
        for (PointInTimeCopy copy : copies.values()) {
            sources.add(copy.source());
        }
        return sources;
    }

    StockInitiator initiator() {
        return new StockInitiator(exec, mountPoints);
    }

    boolean isShortOfSpace() {
        return Files.isDirectory(scratch) && scratch.toFile().getUsableSpace() < SplitBrainCopy.ROOM_LEFT;
    }

    @SuppressWarnings("unchecked") // Each adapter is stored under its own resource class.
    private Adapter<Resource> adapter(Resource resource) {
        return (Adapter<Resource>) Objects.requireNonNull(adapters.get(resource.getClass()), resource.title());
    }

    /**
     * Applies a step. The drill's namespace has only a loopback interface, so the IPv4 address at which the plan
     * verifies the servers is added to loopback.
     */
    void apply(Step step, Cidr address, Call call) throws HostException {
        adapter(step.resource()).apply(step.resource(), call);
        if (step.resource() instanceof Resource.GroupHost && !address.isV6()) {
            exec.need(
                    call,
                    GroupServers.inside(name, List.of("ip", "addr", "replace", address.host() + "/32", "dev", "lo")),
                    "");
        }
    }

    /**
     * Checks the copy's file system. Mounting has replayed its journal, so a consistent file system needs no repair.
     */
    void checkFileSystem(Volume volume, Call call) throws HostException {
        stopServers(call);
        unmount(volume, call);
        String disk = copy(volume).disk().toString();
        Exec.Output result = switch (volume.fileSystem()) {
            case EXT4 -> exec.run(call, "e2fsck", "-f", "-n", disk);
            case XFS -> exec.run(call, "xfs_repair", "-n", "-f", disk);
            case BTRFS -> exec.run(call, "btrfs", "check", "--readonly", disk);
            case ZFS -> throw new IllegalArgumentException("ZFS has no offline check");
        };
        if (!result.ok()) {
            String report = (result.out() + result.err()).strip().replaceAll("\\s+", " ");
            throw new HostException("the replica is damaged: "
                    + report.substring(0, Math.min(report.length(), REPORTED_CHARACTERS))
                    + "; to copy it again, on the active appliance run: sfo volume resync " + group + "/"
                    + volume.name());
        }
    }

    /**
     * Unmounts the copy, and makes the kernel forget a btrfs device. An older kernel would otherwise refuse the replica
     * as an outdated device of the same file system.
     */
    private void unmount(Volume volume, Call call) throws HostException {
        Path point = mountPoints.apply(name, volume.name());
        Optional<Mounts.Mount> btrfs =
                Mounts.at(point).filter(mount -> mount.type().equals("btrfs"));
        Mounts.unmount(exec, point, call);
        if (btrfs.isPresent()) {
            String device = btrfs.get().source();
            Exec.Output forgotten = exec.run(call, "btrfs", "device", "scan", "--forget", device);
            if (!forgotten.ok() && !forgotten.err().contains("No such file")) {
                throw new HostException("the kernel still knows the copy on " + device + ": "
                        + forgotten.err().strip());
            }
        }
    }

    private void stopServers(Call call) throws HostException {
        for (String kind : List.of("smb", "nfs", "iscsi")) {
            servers.stop(servers.server(name, kind), Duration.ZERO, call);
        }
    }

    /** Makes a running step fail soon. */
    void abort() throws HostException {
        exec.endOrphans(name, Call.within(STEP));
        if (Files.exists(GroupServers.namespace(name))) {
            Namespace.of(name).processes().forEach(ProcessHandle::destroyForcibly);
        }
    }

    void remove() throws HostException {
        Call call = Call.within(STEP);
        exec.endOrphans(name, call);
        stopServers(call);
        RunFiles.delete(servers.server(name, "smb").folder().resolveSibling(""));
        Resource namespace = new Resource.GroupHost(name);
        adapter(namespace).revert(namespace, Facts.NOTHING, call);
        for (Volume volume : volumes) {
            Path point = mountPoints.apply(name, volume.name());
            unmount(volume, call);
            copy(volume).drop(call);
            removeEmpty(point);
        }
        removeEmpty(mountPoints.apply(name, volumes.get(0).name()).resolveSibling(""));

        RunFiles.delete(run);
        RunFiles.delete(scratch);
    }

    private static void removeEmpty(Path directory) throws HostException {
        Io.TYPED.run("cannot remove " + directory, () -> Files.deleteIfExists(directory));
    }
}
