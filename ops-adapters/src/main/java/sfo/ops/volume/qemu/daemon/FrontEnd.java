package sfo.ops.volume.qemu.daemon;

import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.api.Io;
import sfo.ops.exec.Exec;
import sfo.ops.exec.Poll;
import sfo.ops.volume.fs.Mounts;
import sfo.ops.volume.nbd.NbdDevices;
import sfo.protocol.model.Volume;

/**
 * Presents a primary volume to its host: as a device of the kernel's NBD client or, if that is unavailable, as a file
 * that a second storage daemon exports through FUSE. Both send their requests to the core daemon's socket. While that
 * daemon restarts, requests wait indefinitely, because the restart may wait for the replica vote. Only {@link #abort}
 * fails the waiting requests. A volume keeps the method it started with.
 *
 * @param folder the directory for the socket and the FUSE file
 * @param kernel whether the kernel's NBD client may be used
 * @param daemon the FUSE daemon
 */
public record FrontEnd(Exec exec, Path folder, boolean kernel, StorageDaemon daemon) {
    private static final Logger LOG = LoggerFactory.getLogger(FrontEnd.class);

    private static final NbdDevices DEVICES = NbdDevices.HOST;
    private static final int ENOSYS = 38;
    private static final int ENOTSUP = 95;

    /** The core daemon's NBD socket. */
    public Path socket() {
        return CoreDaemon.socket(folder);
    }

    /** The device or file that exposes the volume. */
    public Path disk() {
        return DEVICES.of(socket()).orElse(file());
    }

    private Path file() {
        return folder.resolve("disk");
    }

    /** Whether the front end is forwarding requests. */
    public boolean running() throws HostException {
        return daemon.running() || DEVICES.isConnected(socket());
    }

    /** Whether the host has the volume as a device or file, even if its requests are waiting for the core daemon. */
    public boolean isPresent() {
        return daemon.running() || DEVICES.of(socket()).isPresent();
    }

    /**
     * Makes the FUSE file adopt the volume's new size after a restart of the core daemon. The kernel's NBD client was
     * already resized when it reconnected.
     */
    public void resize(long bytes, Call call) throws HostException {
        if (!daemon.running()) {
            return;
        }
        Io.TERSE.run("cannot read " + file(), () -> {
            try (InputStream volume = Files.newInputStream(file())) {
                // Read one byte, because QEMU reconnects and learns the new size only when it has a request.
                volume.readNBytes(1);
            }
            daemon.execute(call, "block_resize", Map.of("node-name", "volume", "size", bytes));
            while (Files.size(file()) < bytes) { // FUSE caches the size for a second.
                call.check("waiting for " + file() + " to grow");
                Poll.every(Duration.ofMillis(20)).pause();
            }
        });
    }

    /** Starts the front end. The core daemon's export must already be open. */
    public void start(Volume volume, Call call) throws HostException {
        if (daemon.running()) {
            daemon.monitor(call);
            return;
        }
        Mounts.clearDead(exec, file(), call);
        if (DEVICES.of(socket()).isPresent()) {
            DEVICES.connect(socket(), CoreDaemon.NODE, call);
            return;
        }
        if (wantsDevice(volume) && isDevice(call)) {
            return;
        }
        Io.TERSE.run("cannot create " + file(), () -> {
            if (!Files.exists(file())) {
                Files.createFile(file());
            }
        });
        Map<String, Object> server = Map.of("type", "unix", "path", socket().toString());
        long wait = CoreDaemon.FOREVER_SECONDS;
        Map<String, Object> client =
                Map.of("driver", "nbd", "server", server, "export", CoreDaemon.NODE, "reconnect-delay", wait);
        daemon.startFuse(refusingHoles(client), file(), call);
    }

    /**
     * Whether to use an NBD device. ZFS volumes use a file instead: OpenZFS would partition a device, and a pool that
     * was created on a file has no partitions.
     */
    private boolean wantsDevice(Volume volume) {
        return kernel && volume.fileSystem() != Volume.FileSystem.ZFS;
    }

    /** Tries the kernel's NBD client. Returns false after any error, so that the volume is served through FUSE. */
    private boolean isDevice(Call call) throws HostException {
        try {
            if (!NbdDevices.usable(exec, call)) {
                return false;
            }
            DEVICES.connect(socket(), CoreDaemon.NODE, call);
            return true;
        } catch (HostException e) {
            LOG.warn("{} is served through FUSE, which is slower: {}", folder, e.getMessage());
            forget(call);
            return false;
        }
    }

    /**
     * Wraps the client node so that requests to punch holes are refused. A loop device punches a hole both to discard
     * and to write zeros. QEMU 7.2 turns a hole into a discard, and its mirror drops discards, so the old data would
     * stay. After ENOSYS, FUSE reports that holes are not supported, and the kernel writes the zeros itself.
     *
     * <p>Later QEMU versions turn a hole into a "fast zero" request, which a backing may reject. If the primary's
     * backing accepts the request and the replica's does not, the mirror job fails. ENOTSUP refuses such a request, and
     * makes QEMU carry out any other request for zeros as an ordinary write.
     */
    private static Map<String, Object> refusingHoles(Map<String, Object> client) {
        List<Map<String, Object>> refusals = List.of(
                Map.of("event", "none", "iotype", "discard", "errno", ENOSYS),
                Map.of("event", "none", "iotype", "write-zeroes", "errno", ENOTSUP));
        return Map.of(
                "driver", "blkdebug",
                "node-name", "volume",
                "discard", "unmap",
                "inject-error", refusals,
                "image", client);
    }

    /** Removes the device or file, and any remains of a dead front end. Refused while it is in use. */
    public void end(Call call) throws HostException {
        forget(call);
        daemon.end(call);
        Mounts.clearDead(exec, file(), call);
        Io.TERSE.run("cannot remove " + file(), () -> Files.deleteIfExists(file()));
    }

    /** Fails all pending and future requests, although the volume may still be mounted. */
    public void abort(Call call) throws HostException {
        Optional<Path> device = DEVICES.of(socket());
        if (device.isPresent()) {
            NbdDevices.fail(device.get());
        }
        daemon.kill(call);
        Mounts.clearDead(exec, file(), call);
    }

    /** Disconnects the device to drop the kernel's cache, because another primary may have changed the data. */
    public void forget(Call call) throws HostException {
        DEVICES.disconnect(socket(), call);
    }
}
