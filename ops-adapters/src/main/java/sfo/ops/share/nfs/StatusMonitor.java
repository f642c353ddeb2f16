package sfo.ops.share.nfs;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import sfo.ops.api.HostException;
import sfo.ops.api.Io;
import sfo.ops.api.Lack;
import sfo.ops.exec.Durable;
import sfo.ops.exec.Tools;
import sfo.ops.server.GroupServers;
import sfo.ops.server.GroupServers.Server;
import sfo.ops.server.RunFiles;
import sfo.protocol.model.Reason;
import sfo.protocol.model.ReasonCode;

/**
 * The status monitor (rpc.statd) of a group's NFS server. It records which clients hold NFSv3 locks, so that the next server can
 * ask them to reclaim. {@code status-monitor.sh} runs it and sends those notifications.
 *
 * <p>Its directory is on the group's first volume. {@code current} is the monitor's own state, and {@code previous} holds the
 * records of clients that the running server has yet to notify.
 */
final class StatusMonitor {
    static final String PROGRAM = "rpc.statd";

    private static final String DIRECTORY = "statd";
    private static final String PREVIOUS = "previous";
    private static final String FAILURE = "no-monitor";

    private StatusMonitor() {}

    static List<Lack> lacks() {
        return Tools.lacks(Map.of(PROGRAM, "nfs-common", "sm-notify", "nfs-common", "rpcinfo", "rpcbind"));
    }

    /** Whether rpc.statd has exited. Applies only to a server with NFSv3 locks enabled. */
    static boolean isLost(Server server, Map<String, Long> programs) {
        return !programs.containsKey(PROGRAM) && !Files.exists(server.file(FAILURE));
    }

    /**
     * Prepares a start of the server, and returns the monitor's directory. If the result is empty, the exports are
     * served without locks.
     */
    static Optional<Path> prepare(Server server, Path state) throws HostException {
        Path directory = state.resolve(DIRECTORY);
        try {
            List<Lack> lacks = lacks();
            if (!lacks.isEmpty()) {
                throw new HostException("this appliance lacks " + lacks.get(0).what());
            }
            beginRecovery(directory);
            return Optional.of(directory);
        } catch (HostException e) {
            RunFiles.write(server.file(FAILURE), String.valueOf(e.getMessage()));
            return Optional.empty();
        }
    }

    /** A warning if {@link #prepare} returned no directory, or the monitor did not start. */
    static Optional<Reason> failure(Server server) throws HostException {
        return Optional.of(RunFiles.read(server.file(FAILURE)))
                .filter(cause -> !cause.isEmpty())
                .map(cause -> ReasonCode.NFS_LOCKS_REFUSED.warns(
                        "The NFS server started without NFSv3 locks: " + cause,
                        "correct that, then restart the server with a move: sfo move " + server.group()));
    }

    /** Moves the recorded clients to {@code previous}, and raises the state number by which they recognize a restart. */
    static void beginRecovery(Path directory) throws HostException {
        RunFiles.folder(directory, "rwx------");
        Path current = directory.resolve("current");
        Path monitored = current.resolve("sm");
        Path previous = directory.resolve(PREVIOUS);
        Io.TYPED.run("cannot prepare the NFSv3 lock records in " + directory, () -> {
            for (Path needed : List.of(monitored, current.resolve("sm.bak"), previous)) {
                Files.createDirectories(needed);
            }
            try (Stream<Path> records = Files.list(monitored)) {
                for (Path record : records.toList()) {
                    if (record.toString().endsWith(".new")) {
                        Files.delete(record); // An incomplete record means that no lock was granted.
                    } else {
                        Files.move(record, previous.resolve(record.getFileName()), StandardCopyOption.ATOMIC_MOVE);
                    }
                }
            }
            raiseState(current.resolve("state"));
            for (Path changed : List.of(previous, current, directory, directory.resolveSibling(""))) {
                Durable.sync(changed);
            }
        });
    }

    /** Overwrites the number in place, because a new file could not be created on a full volume. */
    private static void raiseState(Path file) throws IOException {
        byte[] stored = Files.exists(file) ? Files.readAllBytes(file) : new byte[0];
        if (stored.length == Integer.BYTES) {
            Files.write(file, next(stored), StandardOpenOption.WRITE, StandardOpenOption.SYNC);
        } else {
            Durable.write(file, next(stored));
        }
    }

    /** The next state number. It is an integer in native byte order, and is odd while the server is up. */
    private static byte[] next(byte[] stored) {
        int last = stored.length == Integer.BYTES
                ? ByteBuffer.wrap(stored).order(ByteOrder.nativeOrder()).getInt()
                : 1;
        return ByteBuffer.allocate(Integer.BYTES)
                .order(ByteOrder.nativeOrder())
                .putInt((last | 1) + 2)
                .array();
    }

    /**
     * Kills the monitor. Call this before stopping NFS-Ganesha, whose shutdown would tell the monitor to forget its
     * clients.
     */
    static void kill(GroupServers servers, Server server) throws HostException {
        servers.process(server, PROGRAM).ifPresent(ProcessHandle::destroyForcibly);
    }
}
