package sfo.ops.server;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.exec.Bundled;
import sfo.ops.server.GroupServers.Server;

/** The libraries that are preloaded into a group's servers (ADR 0010). Their sources are in {@code src/main/c}. */
public enum Preload {
    SYNC_CHANGES("sync-changes.so"),
    DRAIN_CLIENTS("drain-clients.so"),
    LINUX_HANDLES("linux-handles.so"),
    BATCH_WRITE_SAME("batch-write-same.so"),
    GANESHA_RECOVERY("ganesha-recovery.so");

    /** A comment line for the configuration of a server that runs with {@link #SYNC_CHANGES}. */
    public static final String SYNCED = "# Every change is flushed by sync-changes.so.\n";

    private final String file;

    Preload(String file) {
        this.file = file;
    }

    /** Unpacks the libraries for a server that is stopped, and returns the arguments to put before its command. */
    public static List<String> prepare(GroupServers servers, Server server, List<Preload> libraries)
            throws HostException {
        Path script = servers.script("preload.sh", server);
        for (Preload library : libraries) {
            unpack(server, library.file);
        }
        return List.of("/bin/sh", script.toString());
    }

    /** Copies a bundled library or program to the server's directory. */
    public static void unpack(Server server, String name) throws HostException {
        Path copy = server.file(name);
        try {
            Files.write(copy, Bundled.read(name));
        } catch (IOException e) {
            throw new HostException("cannot write " + copy + ": " + e.getMessage(), e);
        }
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
                if (process.isAlive()) {
                    throw e;
                }
            }
        }
        return false;
    }
}
