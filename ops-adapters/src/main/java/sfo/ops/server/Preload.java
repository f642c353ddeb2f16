package sfo.ops.server;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.function.Predicate;
import java.util.stream.Stream;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.api.Io;
import sfo.ops.exec.Bundled;
import sfo.ops.exec.ProcFs;
import sfo.ops.exec.ReplacedCode;
import sfo.ops.server.GroupServers.Server;

/** The libraries that are preloaded into a group's servers (ADR 0010). Their sources are in {@code src/main/c}. */
public enum Preload {
    SYNC_CHANGES("sync-changes.so"),
    DRAIN_CLIENTS("drain-clients.so"),
    LINUX_HANDLES("linux-handles.so"),
    WHOLE_LISTINGS("whole-listings.so"),
    GUARD_SHARES("guard-shares.so"),
    KEEP_DELETED("keep-deleted.so"),
    SHOW_QUOTAS("show-quotas.so"),
    ABSENT_CONTROLLER("absent-controller.so"),
    BATCH_WRITE_SAME("batch-write-same.so"),
    GANESHA_RECOVERY("ganesha-recovery.so"),
    GANESHA_ACCESS("ganesha-access.so"),
    TRACE_FLUSHES("trace-flushes.so");

    /**
     * A server's file that is empty if its build has passed the self-test. The libraries read its size (see
     * {@code unproved.h}), and smb.conf includes it.
     */
    public static final String UNPROVED = "unproved";

    /** A server's file with the settings that stand in for {@link #GUARD_SHARES}. It is the last part of smb.conf. */
    public static final String UNGUARDED = "unguarded";

    public final String file;

    @FunctionalInterface
    public interface Source {
        byte[] read(String file) throws IOException;
    }

    /**
     * How a host loads the libraries.
     *
     * @param proved whether the installed build of this kind of server has passed the self-test
     * @param added further libraries for every server
     */
    public record Policy(Source source, Predicate<String> proved, List<Preload> added) {}

    Preload(String file) {
        this.file = file;
    }

    /** Unpacks the libraries for a server that is stopped or parked, and returns the arguments to put before its command. */
    public static List<String> prepare(GroupServers servers, Server server, List<Preload> libraries)
            throws HostException {
        Path script = servers.script("preload.sh", server);
        servers.script("gate.sh", server);
        Policy policy = servers.libraries;
        for (Preload library :
                Stream.concat(libraries.stream(), policy.added().stream()).toList()) {
            // The script of a parked server may be reading its copy.
            if (!Files.exists(server.file(library.file))) {
                unpack(policy.source(), server, library.file);
            }
        }
        boolean proved = libraries.isEmpty() || policy.proved().test(server.kind());
        RunFiles.write(server.file(UNPROVED), proved ? "" : "sync always = yes\n");
        return List.of("/bin/sh", script.toString());
    }

    /** Lets the running servers rely on their libraries, if they run exactly the code that has just passed the self-test. */
    public static synchronized void endCaution(GroupServers servers, String kind) throws HostException, IOException {
        for (Server server : servers.all(kind)) {
            boolean tested = Files.exists(server.file(UNPROVED))
                    && servers.processes(server).stream()
                            .allMatch(process -> ReplacedCode.of(process.pid()).isEmpty());
            for (Preload library : values()) {
                Path copy = server.file(library.file);
                tested &= !Files.exists(copy)
                        || Arrays.equals(
                                Files.readAllBytes(copy),
                                servers.libraries.source().read(library.file));
            }
            if (tested) {
                RunFiles.write(server.file(UNPROVED), "");
                if (isGuarded(server)) {
                    RunFiles.write(server.file(UNGUARDED), "");
                }
            }
        }
    }

    /** Makes the settings apply for as long as the server cannot rely on {@link #GUARD_SHARES}. */
    public static synchronized void substituteForGuard(Server server, String settings) throws HostException {
        RunFiles.write(server.file(UNGUARDED), isGuarded(server) ? "" : settings);
    }

    private static boolean isGuarded(Server server) throws HostException {
        return Files.exists(server.file(GUARD_SHARES.file))
                && RunFiles.read(server.file(UNPROVED)).isEmpty();
    }

    /** Copies a bundled library or program to the server's directory. */
    public static void unpack(Server server, String name) throws HostException {
        unpack(Bundled::read, server, name);
    }

    private static void unpack(Source source, Server server, String name) throws HostException {
        Path copy = server.file(name);
        Io.TERSE.run("cannot write " + copy, () -> Files.write(copy, source.read(name)));
    }

    /**
     * Stops a newly started server and throws if it did not load {@link #SYNC_CHANGES}. The server would otherwise run
     * without the library: the dynamic linker only warns if loading fails, and skips preloading if a security module
     * confines the server.
     */
    public static void requireSynced(GroupServers servers, Server server, Call call) throws HostException {
        if (!SYNC_CHANGES.isLoadedIn(servers, server)) {
            String log = ServerLogs.quote(server.folder());
            servers.stop(server, Duration.ZERO, call);
            throw new HostException("the " + server.kind() + " server of " + server.group() + " did not load /run/"
                    + SYNC_CHANGES.file
                    + ", so it would acknowledge changes before they are stored; allow that library in"
                    + " the server's AppArmor or SELinux policy; " + log);
        }
    }

    /** Whether any process of the server has loaded this library. */
    public boolean isLoadedIn(GroupServers servers, Server server) throws HostException {
        for (ProcessHandle process : servers.processes(server)) {
            try {
                if (RunFiles.read(Path.of("/proc/" + process.pid() + "/maps")).contains("/" + file)) {
                    return true;
                }
            } catch (HostException e) {
                if (ProcFs.runsProgram(Path.of("/proc/" + process.pid()))) {
                    throw e;
                }
            }
        }
        return false;
    }
}
