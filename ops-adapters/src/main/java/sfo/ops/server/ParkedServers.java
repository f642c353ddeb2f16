package sfo.ops.server;

import com.sun.jna.LastErrorException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.api.Io;
import sfo.ops.exec.ProcFs;
import sfo.ops.libc.Libc;
import sfo.ops.network.prepared.PreparedNamespace;
import sfo.ops.server.GroupServers.Server;

/**
 * Runs a server's start scripts on a standby, up to the point at which they need a volume. They wait there for a lock on
 * the server's gate file (see {@code gate.sh}), and end if the agent does. The volumes reach them by mount propagation.
 *
 * <p>{@link GroupServers} reports such a server as not running. It is used only if a new start would do the same.
 */
public final class ParkedServers {
    /** The package manager replaces this file whenever it installs a library. */
    private static final Path LIBRARY_CACHE = Path.of("/etc/ld.so.cache");

    /**
     * All that the scripts depend on before the gate.
     *
     * @param settings the values that decide the command and the libraries
     * @param keep see {@link GroupServers#start}
     * @param installed the programs and directories that the scripts read or copy
     * @param helpers the daemons that the scripts start before the gate
     */
    public record Recipe(List<?> settings, List<Path> keep, List<Path> installed, List<String> helpers) {
        public Recipe(List<?> settings, List<Path> keep, List<Path> installed) {
            this(settings, keep, installed, List.of());
        }
    }

    /** Writes the files that the scripts need before the gate, and returns the command. */
    @FunctionalInterface
    public interface Installer {
        List<String> install() throws HostException;
    }

    private record Inputs(Recipe recipe, Map<Path, String> ownFiles, Map<Path, Object> changeTimes) {}

    /** @param lock the descriptor that holds the lock on the gate */
    private record Parked(Inputs inputs, Path namespace, int lock) {}

    private final GroupServers servers;
    private final Map<Server, Parked> parked = new ConcurrentHashMap<>();

    public ParkedServers(GroupServers servers) {
        this.servers = servers;
    }

    /** Parks the server in the group's {@link PreparedNamespace}, unless it runs, or is parked and up to date. */
    public void park(Server server, Recipe recipe, Installer installer, Call call) throws HostException {
        Optional<Path> namespace = PreparedNamespace.path(server.group());
        if (namespace.isEmpty()) {
            return;
        }
        // The namespace has no address yet. A group without an IPv4 address may therefore need a new start.
        Inputs inputs = inputs(recipe, OwnName.replacements(true));
        if (isParked(server, inputs, namespace.get())
                || !servers.processes(server).isEmpty()) {
            return;
        }
        // A rollback ends the scripts with their namespace, which is no failure.
        if (Optional.ofNullable(parked.get(server)).map(Parked::namespace).equals(namespace)
                && GroupServers.hasExited(server)) {
            String log = ServerLogs.quote(server.folder());
            discard(server, call);
            throw new HostException("the start script of " + server.unit() + " has exited: " + log);
        }
        discard(server, call);
        RunFiles.delete(server.folder());
        RunFiles.write(server.file(GroupServers.GATE), server.mark() + "\n");
        parked.put(server, new Parked(inputs, namespace.get(), lock(server.file(GroupServers.GATE))));
        List<String> command = installer.install();
        servers.spawn(server, servers.inView(server, namespace.get(), inputs.ownFiles(), command, recipe.keep()), call);
    }

    /** Stops the server before a start, unless it is parked and can be used. */
    public void clear(Server server, Recipe recipe, Call call, GroupServers.Wait stop) throws HostException {
        Path namespace = GroupServers.namespace(server.group());
        if (!parked.containsKey(server)
                || !Files.exists(namespace)
                || !isParked(server, inputs(recipe, OwnName.replacements(server.group())), namespace)
                || !GroupServers.hiddenFrom(GroupServers.main(server), recipe.keep())
                        .isEmpty()) {
            discard(server, call);
            stop.run(call);
        }
    }

    /** Like {@link GroupServers#start}, but only opens the gate if {@link #clear} has left the server parked. */
    public void start(Server server, int port, List<String> command, Recipe recipe, Call call) throws HostException {
        if (parked.containsKey(server)) {
            RunFiles.delete(server.file(GroupServers.GATE));
            unlock(server);
            call.progress().accept("using the prepared start of " + server.unit());
        } else {
            servers.start(server, port, command, recipe.keep(), call);
        }
    }

    /** Also removes what an earlier agent process has parked. Leaves a running server alone. */
    public void discard(Server server, Call call) throws HostException {
        try {
            if (GroupServers.isGated(server)) {
                servers.stop(server, Duration.ZERO, call);
            }
        } finally {
            unlock(server);
        }
    }

    private boolean isParked(Server server, Inputs inputs, Path namespace) throws HostException {
        Parked now = parked.get(server);
        return now != null
                && now.inputs().equals(inputs)
                && GroupServers.isGated(server)
                && !GroupServers.hasExited(server)
                && GroupServers.main(server)
                        .filter(process -> isSame(process.resolve("ns/net"), namespace))
                        .isPresent()
                && runsAll(server, inputs.recipe().helpers());
    }

    private static boolean runsAll(Server server, List<String> programs) throws HostException {
        return programs.isEmpty()
                || GroupServers.found(server).stream()
                        .flatMap(process -> ProcFs.attribute(Path.of("/proc/" + process.pid() + "/comm")).stream())
                        .toList()
                        .containsAll(programs);
    }

    private static boolean isSame(Path one, Path other) {
        try {
            return Files.isSameFile(one, other);
        } catch (IOException ended) {
            return false;
        }
    }

    private static Inputs inputs(Recipe recipe, Map<Path, String> ownFiles) throws HostException {
        Map<Path, Object> changeTimes = new HashMap<>();
        for (Path path : Stream.concat(Stream.of(LIBRARY_CACHE), recipe.installed().stream())
                .filter(Files::exists)
                .toList()) {
            changeTimes.put(path, Io.TYPED.get("cannot inspect " + path, () -> Files.getAttribute(path, "unix:ctime")));
        }
        return new Inputs(recipe, ownFiles, changeTimes);
    }

    private static int lock(Path gate) throws HostException {
        int descriptor = -1;
        try {
            descriptor = Libc.open(gate.toString(), Libc.O_RDONLY_CLOEXEC);
            Libc.flock(descriptor, Libc.LOCK_EXCLUSIVE_NOW);
            return descriptor;
        } catch (LastErrorException e) {
            Libc.close(descriptor);
            throw new HostException("cannot lock " + gate + ": " + Libc.words(e), e);
        }
    }

    private void unlock(Server server) {
        Optional.ofNullable(parked.remove(server)).ifPresent(was -> Libc.close(was.lock()));
    }
}
