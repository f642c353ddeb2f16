package sfo.ops.offsite.view;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.BiFunction;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.exec.Exec;
import sfo.ops.exec.LoopDevice;
import sfo.ops.offsite.SyncViews;
import sfo.ops.server.RunFiles;
import sfo.ops.volume.PointInTimeCopy;
import sfo.ops.volume.ScratchSpace;
import sfo.ops.volume.fs.Mounts;
import sfo.ops.volume.fs.Zfs;
import sfo.protocol.json.Json;
import sfo.protocol.model.AutoService;
import sfo.protocol.model.Volume;

/**
 * Mounts a copy-on-write view of a served volume. The view takes space only for the blocks that clients overwrite while
 * it exists.
 */
public final class MountedViews implements SyncViews {
    private static final Logger LOG = LoggerFactory.getLogger(MountedViews.class);

    private final Exec exec;
    private final BiFunction<String, String, Path> mountPoints;

    private final PointInTimeCopy.Factory copies;
    private final Path data;
    private final Path run;
    private final Map<String, CountDownLatch> watched = new ConcurrentHashMap<>();
    private final Map<String, Object> locks = new ConcurrentHashMap<>();
    private final Set<String> outOfSpace = ConcurrentHashMap.newKeySet();

    /**
     * Deletes the saved blocks of any views that a power cut left behind.
     *
     * @param data the directory for saved blocks
     * @param run a directory that is cleared at boot
     */
    public MountedViews(
            Exec exec,
            BiFunction<String, String, Path> mountPoints,
            PointInTimeCopy.Factory copies,
            Path data,
            Path run) {
        this.exec = exec;
        this.mountPoints = mountPoints;

        this.copies = copies;
        this.data = data;
        this.run = run;
        try {
            for (Path scratch : RunFiles.list(data)) {
                if (Files.notExists(run.resolve(scratch.getFileName()))) {
                    RunFiles.delete(scratch);
                }
            }
        } catch (HostException e) {
            LOG.warn("Cannot remove what an interrupted sync left in {}: {}", data, e.getMessage());
        }
    }

    /** The ID of the service's view. It is short because it is part of a socket's path. */
    private static String key(String group, AutoService service) {
        return UUID.nameUUIDFromBytes((group + "/" + service.name()).getBytes(StandardCharsets.UTF_8))
                .toString()
                .substring(0, 13);
    }

    private Path marker(String key) {
        return run.resolve(key).resolve("volume.json");
    }

    private BlockStore store(String key) {
        return new BlockStore(exec, data, key, run.resolve(key).resolve("store"));
    }

    private Path point(String key) {
        return run.resolve(key).resolve("root");
    }

    @Override
    public Optional<Path> open(String group, Volume volume, AutoService service, Call call) throws HostException {
        boolean zfs = volume.fileSystem() == Volume.FileSystem.ZFS;
        if (!zfs && !volume.hasManagedMirror()) {
            return Optional.empty();
        }
        close(group, service, call);
        String key = key(group, service);
        RunFiles.folder(run.resolve(key), "rwx------");
        RunFiles.write(marker(key), Json.text(volume));
        if (zfs) {
            return Optional.of(datasetView(group, service).open(call));
        }
        mountBlocks(group, volume, key, call);
        return Optional.of(point(key));
    }

    private DatasetView datasetView(String group, AutoService service) {
        return new DatasetView(
                exec, new Zfs(exec, List.of()), mountPoints.apply(group, service.volume()), ".sync-" + service.name());
    }

    private void mountBlocks(String group, Volume volume, String key, Call call) throws HostException {
        if (!new ScratchSpace(data).isAmple()) {
            throw new HostException("the disk of " + data + " is nearly full");
        }
        RunFiles.folder(data.resolve(key), "rwx------");
        RunFiles.folder(point(key), "rwx------");
        store(key).create(volume.bytes(), call);
        PointInTimeCopy copy = copies.copy(group, volume, store(key).point(), run.resolve(key));
        copy.take(call);
        watchSpace(key, call.tag());
        if (!Files.isRegularFile(copy.disk())) {
            mount(copy.disk(), volume, key, call);
            return;
        }
        try (LoopDevice loop = LoopDevice.over(copy.disk())) {
            mount(loop.path(), volume, key, call);
        } catch (IOException e) {
            throw new HostException(String.valueOf(e.getMessage()), e);
        }
    }

    /**
     * Mounts the view read-only. The device is writable, so the kernel can replay the journal if the freeze ended
     * before the view was taken.
     */
    private void mount(Path device, Volume volume, String key, Call call) throws HostException {
        boolean xfs = volume.fileSystem() == Volume.FileSystem.XFS;
        exec.need(
                call,
                "mount",
                "--no-canonicalize",
                "-t",
                xfs ? "xfs" : "ext4",
                "-o",
                xfs ? "ro,nouuid" : "ro",
                Mounts.real(device).toString(),
                point(key).toString());
    }

    /**
     * Watches the free space, and ends the sync's commands before the saved blocks fill their store or the underlying
     * disk. That disk also holds the agent's journal.
     */
    private void watchSpace(String key, String tag) {
        CountDownLatch closed = new CountDownLatch(1);
        watched.put(key, closed);
        Thread.ofPlatform().daemon().name("sync-space").start(() -> {
            try {
                while (!closed.await(250, TimeUnit.MILLISECONDS)) {
                    if (new ScratchSpace(data).isExhausted() || store(key).isFull()) {
                        outOfSpace.add(key);
                        exec.endOrphans(tag, Call.within(Duration.ofSeconds(30)));
                    }
                }
            } catch (HostException | InterruptedException e) {
                LOG.warn("Cannot stop the sync that is filling {}: {}", data, e.toString());
            }
        });
    }

    @Override
    public void requireIntact(String group, AutoService service) throws HostException {
        String key = key(group, service);
        if (outOfSpace.contains(key) || store(key).isFull()) {
            throw new HostException(
                    "the sync was stopped because the disk of " + data
                            + " has too little free space. It needs twice the size of the blocks that clients overwrite during a run");
        }
    }

    @Override
    public void close(String group, AutoService service, Call call) throws HostException {
        String key = key(group, service);
        synchronized (locks.computeIfAbsent(key, any -> new Object())) {
            Optional.ofNullable(watched.remove(key)).ifPresent(CountDownLatch::countDown);
            outOfSpace.remove(key);
            String stored = RunFiles.read(marker(key));
            if (stored.isEmpty()) {
                return;
            }
            Volume volume = Json.read(stored, Volume.class);
            if (volume.fileSystem() == Volume.FileSystem.ZFS) {
                datasetView(group, service).close(call);
            } else {
                Mounts.clearDead(exec, point(key), call);
                // Removing the mount point also detaches the view in the namespaces of servers that started meanwhile.
                RunFiles.delete(point(key));
                copies.copy(group, volume, store(key).point(), run.resolve(key)).drop(call);
                store(key).unmount(call);
            }
            RunFiles.delete(data.resolve(key));
            RunFiles.delete(run.resolve(key));
        }
    }
}
