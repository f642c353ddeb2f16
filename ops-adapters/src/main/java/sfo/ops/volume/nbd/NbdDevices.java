package sfo.ops.volume.nbd;

import java.io.File;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import java.util.OptionalInt;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.api.Io;
import sfo.ops.exec.DeviceRelease;
import sfo.ops.exec.Exec;
import sfo.ops.exec.Native;
import sfo.ops.exec.Poll;
import sfo.ops.exec.ProcFs;
import sfo.ops.volume.nbd.GenericNetlink.Attributes;

/**
 * The kernel's NBD client: /dev/nbdN devices that send their requests directly to a Unix socket, with no process in
 * between. It is controlled through netlink, because nbd-client cannot let the kernel choose a free device, name a
 * device's backend, or give a waiting device a new connection. See linux/nbd-netlink.h and, for the handshake, NBD's
 * doc/proto.md.
 */
public final class NbdDevices {
    /**
     * How long requests wait for a new core daemon. The limit is practically infinite, because the daemon's start may
     * wait for the replica vote. {@link #fail} ends the wait.
     */
    private static final Duration RECONNECT = Duration.ofDays(365);
    /** The timeout after which requests that were in flight to a dead daemon are sent again. */
    private static final Duration RESEND = Duration.ofSeconds(10);
    /**
     * The block size of our NBD devices, which matches that of a loop device. XFS refuses a device whose blocks are
     * larger than those of the device on which the file system was created.
     */
    private static final long BLOCK = 512;
    /**
     * The maximum request size. It is raised from the 128 KiB default of Linux 6.1, because the replica flushes after
     * each request. A still higher limit would cost memory, because the daemon buffers 16 requests.
     */
    private static final int REQUEST_KIBIBYTES = 1024;

    private static final int CONNECT = 1;
    private static final int DISCONNECT = 2;
    private static final int RECONFIGURE = 3;
    private static final int INDEX = 1;
    private static final int SIZE_BYTES = 2;
    private static final int BLOCK_SIZE_BYTES = 3;
    private static final int SERVER_FLAGS = 5;
    private static final int SOCKETS = 7;
    private static final int DEAD_CONNECTION_TIMEOUT = 8;
    private static final int BACKEND_IDENTIFIER = 10;
    private static final int ITEM = 1;

    private static final String DEVICE = "nbd";
    /**
     * The prefix of the backend identifier that marks a device as ours. Other netlink clients set that identifier too.
     */
    private static final String OURS = "sfo:";

    private static final String CONNECTED = "03";

    public static final NbdDevices HOST = new NbdDevices(Path.of("/sys/block"), Path.of("/proc/thread-self/net/unix"));

    private final Path blocks;
    private final Path sockets;

    /**
     * @param blocks the sysfs directory of block devices
     * @param sockets the kernel's list of Unix sockets
     */
    public NbdDevices(Path blocks, Path sockets) {
        this.blocks = blocks;
        this.sockets = sockets;
    }

    /** An export's size and flags, which say whether it supports flushes and FUA. */
    public record Export(long bytes, int flags) {}

    /** Whether the NBD client is available in this thread's network namespace. Loads its module if necessary. */
    public static boolean usable(Exec exec, Call call) throws HostException {
        if (family().isEmpty() && Exec.find("modprobe").isPresent()) {
            exec.run(call, "modprobe", "--quiet", "nbd");
        }
        return family().isPresent();
    }

    private static OptionalInt family() throws HostException {
        return Io.TERSE.get("cannot query the kernel for NBD support", () -> GenericNetlink.family("nbd"));
    }

    /** The device that is configured for the socket, whether or not a server is listening. */
    public Optional<Path> of(Path socket) {
        File[] devices = blocks.toFile().listFiles((folder, name) -> name.startsWith(DEVICE));
        if (devices != null) {
            for (File device : devices) {
                if (socketOf(device.getName()).equals(Optional.of(socket))) {
                    return Optional.of(Path.of("/dev", device.getName()));
                }
            }
        }
        return Optional.empty();
    }

    private Optional<Path> socketOf(String device) {
        return ProcFs.attribute(blocks.resolve(device).resolve("backend"))
                .filter(backend -> backend.startsWith(OURS))
                .map(backend -> Path.of(backend.substring(OURS.length())));
    }

    /** Whether the socket's device has a live connection, so that its requests are not merely queued. */
    public boolean isConnected(Path socket) throws HostException {
        if (of(socket).isEmpty()) {
            return false;
        }
        // Decode leniently, because any process can bind a name that is not valid UTF-8.
        return Io.TERSE.get(
                "cannot read " + sockets,
                () -> new String(Files.readAllBytes(sockets), StandardCharsets.UTF_8)
                        .lines()
                        .map(line -> line.strip().split(" +", 8))
                        .anyMatch(f -> f.length == 8 && f[5].equals(CONNECTED) && f[7].equals(socket.toString())));
    }

    /** Connects a free device to the socket, or reconnects the device that has lost its server. */
    public void connect(Path socket, String export, Call call) throws HostException {
        call.check("connecting to the storage daemon at " + socket);
        try (KernelSocket client = KernelSocket.unix(socket)) {
            client.patience(call.left());
            Export offered = hello(client, export);
            client.patience(Duration.ZERO);
            if (!reconnect(socket, client, offered, call)) {
                Attributes told = to(socket, client)
                        .number(SIZE_BYTES, offered.bytes())
                        .number(BLOCK_SIZE_BYTES, BLOCK)
                        .number(SERVER_FLAGS, (long) offered.flags())
                        .number(DEAD_CONNECTION_TIMEOUT, RECONNECT.toSeconds());
                begun(ask(CONNECT, told), socket);
            }
        } catch (IOException e) {
            throw new HostException("the kernel's NBD client cannot use " + socket + ": " + e.getMessage(), e);
        }
    }

    private static Attributes to(Path socket, KernelSocket client) {
        return new Attributes()
                .text(BACKEND_IDENTIFIER, OURS + socket)
                .nested(SOCKETS, new Attributes().nested(ITEM, new Attributes().number(ITEM, client.fd)));
    }

    private boolean reconnect(Path socket, KernelSocket client, Export offered, Call call)
            throws IOException, HostException {
        Optional<Path> device = of(socket);
        if (device.isEmpty()) {
            return false;
        }
        try {
            ask(RECONFIGURE, to(socket, client).number(INDEX, number(device.get())));
        } catch (GenericNetlink.Refused givenUp) {
            // Disconnect the device, because the kernel refuses to reconnect it. This can happen after an unmount that
            // did not finish.
            disconnect(socket, call);
            return false;
        }
        // Resize in a separate request: in Linux 6.12, a resize waits for the queued requests, which need the new
        // socket.
        ask(
                RECONFIGURE,
                new Attributes()
                        .text(BACKEND_IDENTIFIER, OURS + socket)
                        .number(INDEX, number(device.get()))
                        .number(SIZE_BYTES, offered.bytes()));
        return true;
    }

    private void begun(OptionalInt number, Path socket) throws IOException, HostException {
        try {
            Path device = of(socket)
                    .orElseThrow(
                            () -> new IOException(
                                    "the kernel does not report the backend of an NBD device; Linux 5.14 or later is required"));
            Native.isUsed(device); // Test that the device can be opened, which may fail in a container.
            Path queue = blocks.resolve(String.valueOf(device.getFileName())).resolve("queue");
            Files.writeString(queue.resolve("io_timeout"), String.valueOf(RESEND.toMillis()));
            Files.writeString(queue.resolve("max_sectors_kb"), String.valueOf(REQUEST_KIBIBYTES));
        } catch (IOException e) {
            ask(DISCONNECT, new Attributes().number(INDEX, number.orElseThrow()));
            throw e;
        }
    }

    private static OptionalInt ask(int command, Attributes told) throws IOException, HostException {
        OptionalInt family = family();
        if (family.isEmpty()) {
            throw new IOException("the nbd kernel module is not loaded");
        }
        return GenericNetlink.command(family.getAsInt(), command, told, INDEX);
    }

    private static int number(Path device) {
        return Integer.parseInt(String.valueOf(device.getFileName()).substring(DEVICE.length()));
    }

    /** Performs the NBD handshake, up to the transmission phase. */
    public static Export hello(KernelSocket server, String export) throws IOException {
        ByteBuffer greeting = server.receive(18);
        if (greeting.getLong() != 0x4e42444d41474943L || greeting.getLong() != 0x49484156454f5054L) {
            throw new IOException("the peer is not an NBD server");
        }
        byte[] name = export.getBytes(StandardCharsets.UTF_8);
        ByteBuffer answer = ByteBuffer.allocate(20 + name.length);
        // Client flags (fixed newstyle, no zeroes), then NBD_OPT_EXPORT_NAME.
        answer.putInt(3)
                .putLong(0x49484156454f5054L)
                .putInt(1)
                .putInt(name.length)
                .put(name);
        server.send(answer.array());
        ByteBuffer offered = server.receive(10);
        return new Export(offered.getLong(), Short.toUnsignedInt(offered.getShort()));
    }

    /** Disconnects the socket's device and waits until it is free. Refused while the host uses it. */
    public void disconnect(Path socket, Call call) throws HostException {
        Optional<Path> device = of(socket);
        if (device.isPresent()) {
            await(device.get(), () -> !isConnected(socket) || !isUsed(device.get()), call);
            fail(device.get());
            await(device.get(), () -> of(socket).isEmpty(), call);
        }
    }

    private static boolean isUsed(Path device) throws HostException {
        return Io.TERSE.get("cannot determine what is using " + device, () -> Native.isUsed(device));
    }

    private static void await(Path device, Poll.Condition free, Call call) throws HostException {
        if (!DeviceRelease.await(device, free, call)) {
            throw new HostException(device + " is still in use"
                    + ProcFs.mountedElsewhere(device.toString()).orElse("; see: lsblk " + device));
        }
    }

    /** Fails all requests to the device, which becomes free when its last user closes it. */
    public static void fail(Path device) throws HostException {
        Io.TERSE.run(
                "cannot disconnect " + device, () -> ask(DISCONNECT, new Attributes().number(INDEX, number(device))));
    }

    /**
     * Whether one of our devices is queuing requests for a dead server.
     *
     * @param source a mount's source
     */
    public boolean isDead(String source) throws HostException {
        Optional<Path> socket =
                source.startsWith("/dev/" + DEVICE) ? socketOf(source.substring("/dev/".length())) : Optional.empty();
        return socket.isPresent() && !isConnected(socket.get());
    }
}
