package sfo.ops.snapshot;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.atomic.AtomicBoolean;
import org.slf4j.LoggerFactory;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.api.VolumeSnapshots;
import sfo.ops.exec.DaemonThreads;
import sfo.ops.exec.Exec;
import sfo.ops.exec.Poll;
import sfo.ops.snapshot.files.Cancellation;
import sfo.ops.snapshot.files.Tree;
import sfo.protocol.model.ReasonCode;

/** Downloads the files of a restore from another host into a private directory of the volume. */
record FetchedFiles(Path directory, Cancellation cancellation, Call call) implements VolumeSnapshots.Download {
    /** A download stops when only this part of the volume is free, so that clients can still write. */
    private static final int RESERVED_PART = 50;

    private static final ExecutorService WATCHERS = DaemonThreads.pool("fetch-space");

    static void download(
            Exec exec, Catalog catalog, String id, VolumeSnapshots.Fetch fetch, Cancellation cancellation, Call call)
            throws IOException, HostException {
        Path directory = catalog.savedFiles(id).root();
        Tree.createPrivateDirectory(directory);
        AtomicBoolean full = new AtomicBoolean();
        AtomicBoolean ended = new AtomicBoolean();
        Cancellation orFull = () -> {
            cancellation.check();
            if (full.get()) {
                throw new VolumeSnapshots.Refused(ReasonCode.RESTORE_NO_ROOM.blocks(
                        "volume " + catalog.volume() + " has no room for the fetched files beside the present ones",
                        "restore one directory at a time with --path, or enlarge the volume"));
            }
        };
        var watcher = CompletableFuture.runAsync(() -> watch(exec, directory, full, ended, call), WATCHERS);
        try {
            fetch.run(new FetchedFiles(directory, orFull, call));
        } catch (HostException e) {
            orFull.check();
            throw e;
        } finally {
            ended.set(true);
            watcher.join();
        }
    }

    private static void watch(Exec exec, Path directory, AtomicBoolean full, AtomicBoolean ended, Call call) {
        try {
            while (!ended.get()) {
                if (directory.toFile().getUsableSpace() < directory.toFile().getTotalSpace() / RESERVED_PART) {
                    full.set(true);
                    exec.endOrphans(call.tag(), call);
                }
                Poll.every(Duration.ofMillis(20)).pause();
            }
        } catch (HostException e) {
            LoggerFactory.getLogger(FetchedFiles.class)
                    .warn("Cannot stop the download that is filling {}: {}", directory, e.getMessage());
        }
    }

    @Override
    public void check() throws HostException {
        cancellation.check();
    }
}
