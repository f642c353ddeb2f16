package sfo.ops.snapshot;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.api.VolumeSnapshots;
import sfo.ops.exec.DaemonThreads;
import sfo.ops.exec.Durable;
import sfo.ops.exec.Exec;
import sfo.ops.exec.Streaming;
import sfo.ops.snapshot.files.Cancellation;
import sfo.ops.snapshot.files.Tree;
import sfo.ops.volume.SnapshotImages;
import sfo.ops.volume.SplitBrainCopy;
import sfo.protocol.peer.ImagePartRequest;

/**
 * Sends a snapshot image, or one path in it, to another appliance as a tar archive. The receiver asks for one part after
 * another, so no request lasts long. One object serves one volume.
 */
final class ImageParts {
    /** Larger parts would not fit into the young generation of the heap, and each would cause a full collection. */
    private static final int PART = 384 << 10;

    private static final Duration STEP = Duration.ofSeconds(10);
    private static final Executor AFTER_SILENCE =
            CompletableFuture.delayedExecutor(1, TimeUnit.MINUTES, DaemonThreads.pool("image-parts"));
    private static final List<String> TAR =
            List.of("tar", "--numeric-owner", "--xattrs", "--xattrs-include=*", "--no-unquote");

    private final Exec exec;
    private final Catalog catalog;
    private final Path point;
    private @Nullable Streaming tar;
    private String sending = "";
    private long offset;
    private long requests;

    /** @param point where to mount the image */
    ImageParts(Exec exec, Catalog catalog, Path point) {
        this.exec = exec;
        this.catalog = catalog;
        this.point = point;
    }

    synchronized byte[] read(ImagePartRequest request) throws IOException, HostException {
        long number = ++requests;
        try {
            if (request.offset() == 0) {
                start(request);
            }
            if (tar == null || request.offset() != offset || !sending.equals(request.id() + request.path())) {
                throw new HostException("the transfer of " + request.id() + " was interrupted");
            }
            byte[] part = new byte[PART];
            int length = 0;
            long due = System.nanoTime() + TimeUnit.SECONDS.toNanos(1);
            for (int count = 0; count >= 0 && length < PART && (length == 0 || System.nanoTime() - due < 0); ) {
                count = tar.output().read(part, length, PART - length);
                length += Math.max(0, count);
            }
            offset += length;
            if (length == 0) {
                tar.end(Call.within(STEP));
                close();
            } else {
                AFTER_SILENCE.execute(() -> closeAfter(number));
            }
            return length == PART ? part : Arrays.copyOf(part, length);
        } catch (IOException | HostException e) {
            close();
            throw e;
        }
    }

    private void start(ImagePartRequest request) throws IOException, HostException {
        close();
        Call call = Call.within(STEP);
        catalog.require(request.id(), call);
        Path image = catalog.images().file(request.id());
        List<String> argv = new ArrayList<>(TAR);
        argv.addAll(List.of("--create", "--file=-", "--sparse", "--format=posix", "--blocking-factor=128"));
        if (request.path().isEmpty()) {
            argv.addAll(List.of("--directory=" + image.getParent(), "./" + image.getFileName()));
        } else {
            catalog.access().mount(catalog.images(), point, request.id(), point, call);
            Tree tree = new Tree(point);
            Path path = Path.of(request.path());
            argv.addAll(List.of("--directory=" + point, "--no-recursion", "."));
            for (Path above : Tree.ancestors(path)) {
                if (tree.find(above).isDirectory()) {
                    argv.add("." + above);
                }
            }
            if (tree.find(path).exists()) {
                argv.addAll(List.of("--recursion", "." + path));
            }
        }
        tar = exec.stream(argv);
        sending = request.id() + request.path();
        offset = 0;
    }

    private synchronized void closeAfter(long request) {
        try {
            if (request == requests) {
                close();
            }
        } catch (IOException | HostException e) {
            LoggerFactory.getLogger(ImageParts.class).warn("Cannot unmount {}: {}", point, e.toString());
        }
    }

    /** Ends the transfer, and unmounts the image, even if an earlier agent has mounted it. */
    synchronized void close() throws IOException, HostException {
        if (tar != null) {
            tar.close();
            tar = null;
        }
        if (Files.exists(point)) {
            catalog.access().unmount(point, Call.within(STEP));
        }
    }

    /** Stores another appliance's snapshot image, which gets its name only when it is complete. */
    static void receive(
            Exec exec,
            VolumeSnapshots.RemoteParts parts,
            SnapshotImages images,
            String id,
            Cancellation cancellation,
            Call call)
            throws IOException, HostException {
        Path unfinished = images.file(id + SplitBrainCopy.UNFINISHED);
        Files.createDirectories(images.folder());
        Files.deleteIfExists(unfinished);
        images.needRoom();
        try {
            String name = String.valueOf(unfinished.getFileName()).replaceAll("[&\\\\]", "\\\\$0");
            unpack(exec, parts, images.folder(), List.of("--transform=s/.*/" + name + "/"), cancellation, call);
            Durable.sync(unfinished);
            Files.move(unfinished, images.file(id));
            Durable.sync(images.folder());
        } finally {
            Files.deleteIfExists(unfinished);
        }
    }

    /** The receiving side. */
    static void unpack(
            Exec exec,
            VolumeSnapshots.RemoteParts parts,
            Path directory,
            List<String> options,
            Cancellation cancellation,
            Call call)
            throws HostException {
        List<String> argv = new ArrayList<>(TAR);
        argv.addAll(List.of(
                "--extract",
                "--file=-",
                "--preserve-permissions",
                "--read-full-records",
                "--blocking-factor=128",
                "--warning=no-timestamp",
                "--directory=" + directory));
        argv.addAll(options);
        try (Streaming tar = exec.stream(argv)) {
            try {
                long received = 0;
                for (byte[] part = parts.read(0); part.length > 0; part = parts.read(received)) {
                    cancellation.check();
                    tar.input().write(part);
                    received += part.length;
                }
            } catch (IOException closed) {
                tar.end(call); // Throws tar's own error, if it has failed.
                throw new HostException("cannot unpack into " + directory + ": " + closed, closed);
            }
            tar.end(call);
        }
    }
}
