package sfo.agent.control;

import java.io.IOException;
import java.net.ConnectException;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.ClosedSelectorException;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.BasicFileAttributes;
import java.nio.file.attribute.PosixFilePermissions;
import java.nio.file.attribute.UserPrincipal;
import java.time.Duration;
import java.util.Comparator;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Supplier;
import jdk.net.ExtendedSocketOptions;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import sfo.agent.cli.CommandRunner;
import sfo.agent.operations.Operations;
import sfo.protocol.control.ExitCode;
import sfo.protocol.control.Frame;

/**
 * The control socket server. It lives as long as the JVM, so clients get a response while the actor system restarts.
 * One selector thread does non-blocking I/O, and each command runs on its own thread. Only root and the agent's user
 * may connect, regardless of the socket's file mode.
 */
public final class ControlServer implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(ControlServer.class);
    private static final int LONGEST_PATH = 100;

    /**
     * Limits on the resources that clients can use.
     *
     * @param connections the maximum number of connections. At the limit, a new client replaces a client that has not
     *     sent a request; if all have, the new client is refused
     * @param lineBytes the maximum length of an incoming line
     * @param outBytes how much output is buffered before the command blocks
     * @param request the timeout for receiving the request
     * @param stall how long a client may leave its output unread before it is disconnected
     * @param answer the timeout for answering a prompt
     */
    public record Limits(
            int connections, int lineBytes, int outBytes, Duration request, Duration stall, Duration answer) {
        public static final Limits DEFAULT = new Limits(
                64, 64 << 10, 256 << 10, Duration.ofSeconds(10), Duration.ofSeconds(30), Duration.ofMinutes(10));
    }

    private final Path path;
    private final Supplier<Operations> operations;
    private final Limits limits;
    private final Selector selector;
    private final ServerSocketChannel server;
    private final Object inode;
    private final UserPrincipal self;
    private final int selfUid;
    private final UserPrincipal root;
    private final Set<Connection> connections = ConcurrentHashMap.newKeySet();
    private final ExecutorService commands = Executors.newCachedThreadPool(
            Thread.ofPlatform().daemon().name("sfo-command").factory());
    private final Thread mover;

    /**
     * Opens the socket and serves until closed.
     *
     * @param operations called once per command; while the agent is not ready, it throws IllegalStateException with a
     *     message for the operator
     * @throws IOException if another agent is listening, the path is not a socket, or its directory is not writable
     */
    public static ControlServer start(Path socket, Supplier<Operations> operations) throws IOException {
        return start(socket, operations, Limits.DEFAULT);
    }

    static ControlServer start(Path socket, Supplier<Operations> operations, Limits limits) throws IOException {
        ControlServer control = new ControlServer(socket, operations, limits);
        control.mover.start();
        // Load the command classes now, so that the first command in an outage is fast.
        control.commands.execute(CommandRunner::warmUp);
        return control;
    }

    private ControlServer(Path socket, Supplier<Operations> operations, Limits limits) throws IOException {
        this.path = socket.toAbsolutePath();
        this.operations = operations;
        this.limits = limits;
        this.server = bind(path);
        this.selector = Selector.open();
        server.configureBlocking(false);
        server.register(selector, SelectionKey.OP_ACCEPT);
        this.inode = Files.getAttribute(path, "unix:ino", LinkOption.NOFOLLOW_LINKS);
        this.self = Files.getOwner(path, LinkOption.NOFOLLOW_LINKS);
        this.selfUid = (Integer) Files.getAttribute(path, "unix:uid", LinkOption.NOFOLLOW_LINKS);
        this.root = path.getFileSystem().getUserPrincipalLookupService().lookupPrincipalByName("0");
        this.mover = Thread.ofPlatform().daemon().name("sfo-control").unstarted(this::move);
    }

    /** Binds under a temporary name and renames, so that the path is never missing and never has the wrong mode. */
    private static ServerSocketChannel bind(Path path) throws IOException {
        if (path.toString().getBytes(StandardCharsets.UTF_8).length > LONGEST_PATH) {
            throw new IOException("control socket " + path + ": expected a path of at most " + LONGEST_PATH
                    + " bytes (a kernel limit); set sfo.socket to a shorter path");
        }
        refuseIfTaken(path);
        Path folder = Optional.ofNullable(path.getParent()).orElse(path);
        Files.createDirectories(folder);
        Path fresh = path.resolveSibling(path.getFileName() + "~");
        Files.deleteIfExists(fresh);
        ServerSocketChannel server = ServerSocketChannel.open(StandardProtocolFamily.UNIX);
        try {
            server.bind(UnixDomainSocketAddress.of(fresh), 128);
            Files.setPosixFilePermissions(fresh, PosixFilePermissions.fromString("rw-------"));
            Files.move(fresh, path, StandardCopyOption.ATOMIC_MOVE, StandardCopyOption.REPLACE_EXISTING);
            return server;
        } catch (IOException e) {
            server.close();
            Files.deleteIfExists(fresh);
            throw new IOException("control socket " + path + ": " + e.getMessage(), e);
        }
    }

    private static void refuseIfTaken(Path path) throws IOException {
        if (!Files.exists(path, LinkOption.NOFOLLOW_LINKS)) {
            return;
        }
        if (!Files.readAttributes(path, BasicFileAttributes.class, LinkOption.NOFOLLOW_LINKS)
                .isOther()) {
            throw new IOException("control socket " + path
                    + ": the path exists and is not a socket; move the file away or set sfo.socket to another path");
        }
        try (SocketChannel other = SocketChannel.open(UnixDomainSocketAddress.of(path))) {
            throw new IOException("control socket " + path + ": another agent is already listening (" + other
                    + "); see sfo --socket " + path + " status");
        } catch (ConnectException e) {
            LOG.info("replacing stale control socket {} ({})", path, e.getMessage());
        }
    }

    private void move() {
        long sweep = Math.max(
                10, Math.min(limits.request().toMillis(), limits.stall().toMillis()) / 4);
        while (server.isOpen()) {
            try {
                selector.select(this::ready, sweep);
                long now = System.nanoTime();
                connections.forEach(connection -> connection.sweep(now));
                connections.removeIf(Connection::isOver);
            } catch (IOException e) {
                LOG.error("control socket {}: {}", path, e.getMessage(), e);
            } catch (ClosedSelectorException e) {
                return;
            }
        }
    }

    private void ready(SelectionKey key) {
        if (key.attachment() instanceof Connection connection) {
            connection.ready();
        } else {
            accept();
        }
    }

    private void accept() {
        try {
            SocketChannel channel = server.accept();
            if (channel == null) {
                return;
            }
            channel.configureBlocking(false);
            connections.removeIf(Connection::isOver);
            if (connections.size() >= limits.connections() && !makeRoom()) {
                refuse(
                        channel,
                        ExitCode.BUSY,
                        "the agent has reached its limit of " + limits.connections()
                                + " client connections; try again later");
                return;
            }
            UserPrincipal peer =
                    channel.getOption(ExtendedSocketOptions.SO_PEERCRED).user();
            if (!peer.equals(self) && !peer.equals(root)) {
                refuse(
                        channel,
                        ExitCode.REFUSED,
                        "user " + peer.getName()
                                + " is not allowed to use the control socket; run the command as root or "
                                + self.getName());
                return;
            }
            int uid = peer.equals(self) ? selfUid : 0;
            connections.add(new Connection(channel, selector, limits, uid, peer.getName(), this::begin));
        } catch (IOException e) {
            LOG.warn("control socket {}: failed to accept a connection: {}", path, e.getMessage());
        }
    }

    /** Closes the oldest connection that has sent no request, so that idle connections cannot lock operators out. */
    private boolean makeRoom() {
        Optional<Connection> silent = connections.stream()
                .filter(Connection::isSilent)
                .min(Comparator.comparingLong(Connection::acceptedNanos));
        silent.ifPresent(connection -> {
            connection.giveWay();
            connections.remove(connection);
        });
        return silent.isPresent();
    }

    /**
     * Sends a refusal and closes the connection. It writes only once, because the message normally fits in the empty
     * socket buffer.
     */
    private static void refuse(SocketChannel channel, ExitCode exit, String why) throws IOException {
        try (channel) {
            String frames = new Frame().with(Frame.ERR, "sfo: " + why + "\n").line() + "\n"
                    + new Frame().with(Frame.EXIT, exit.code()).line() + "\n";
            channel.write(ByteBuffer.wrap(frames.getBytes(StandardCharsets.UTF_8)));
        }
    }

    private void begin(Connection connection, Frame request) {
        try {
            commands.execute(() -> connection.carryOut(request, operations));
        } catch (RejectedExecutionException e) {
            connection.neverBegun("the agent is shutting down");
        }
    }

    public Path socket() {
        return path;
    }

    /** The number of open client connections. */
    int connections() {
        connections.removeIf(Connection::isOver);
        return connections.size();
    }

    /**
     * Closes all connections and removes the socket, unless another agent has replaced it. Running operations continue.
     */
    @Override
    public void close() throws IOException {
        server.close();
        connections.forEach(Connection::close);
        commands.shutdownNow();
        selector.close();
        if (Files.exists(path, LinkOption.NOFOLLOW_LINKS)
                && inode.equals(Files.getAttribute(path, "unix:ino", LinkOption.NOFOLLOW_LINKS))) {
            Files.deleteIfExists(path);
        }
    }
}
