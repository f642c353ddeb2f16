package sfo.ops.server;

import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.api.Io;
import sfo.ops.exec.Exec;
import sfo.ops.exec.Poll;
import sfo.ops.exec.ProcFs;
import sfo.ops.exec.Systemd;
import sfo.ops.network.Namespace;
import sfo.protocol.model.Names;

/**
 * Runs a group's servers in the group's network namespace. Each server has its own mount namespace with a private
 * {@code /run}, and is never a child of the agent.
 *
 * <p>This class stores nothing. It identifies a server's processes by a marker in their mount namespace, so a
 * restarted agent finds them again and is not misled by a stale or reused process id.
 */
public final class GroupServers {
    private static final Logger LOG = LoggerFactory.getLogger(GroupServers.class);
    private static final Path RUN = Path.of("/run");
    /** The time limit for a server's command to start. */
    private static final Duration START = Duration.ofSeconds(10);

    private static final Duration EXTENSION = Duration.ofSeconds(30);
    private static final Duration LONGEST_START = Duration.ofMinutes(15);

    /** At a fixed short interval, the polls would take much of a slow host's processor time from the starting server. */
    private static final Poll STARTING = new Poll(Duration.ofMillis(4), Duration.ofMillis(60));

    private static final Duration CONNECT = Duration.ofMillis(100);
    /** The file that holds the ID of the server's main process; see {@code private-view.sh}. */
    private static final String BEGUN = "begun";

    /** The file that marks one of the {@link ParkedServers}. */
    static final String GATE = "gate";

    /**
     * One server of one group.
     *
     * @param folder its runtime directory, which is removed when it stops
     * @param mark the marker that identifies the server on this host; it is the mount source of the private
     *     {@code /run}
     */
    public record Server(String group, String kind, Path folder, String mark) {
        String unit() {
            return "sfo-" + group + "-" + kind;
        }

        public Path file(String name) {
            return folder.resolve(name);
        }
    }

    /** A process in a mount namespace. The handle includes the start time, so a reused ID does not match. */
    private record Resident(ProcessHandle process, Path view) {}

    private static final Map<Resident, String> MARKS = new ConcurrentHashMap<>();
    private static final int MOST_MARKS = 4096;

    final Preload.Policy libraries;

    private final Exec exec;
    private final Path runDir;
    /** The processes whose exit is reported to the listeners. */
    private final Set<ProcessHandle> watched = ConcurrentHashMap.newKeySet();

    private final List<Consumer<String>> listeners = new CopyOnWriteArrayList<>();

    /** @param runDir the agent's run directory; each server uses {@code servers/GROUP/KIND} below it */
    public GroupServers(Exec exec, Path runDir, Preload.Policy libraries) {
        this.libraries = libraries;
        this.exec = exec;
        this.runDir = runDir.toAbsolutePath().normalize();
    }

    /** @param kind such as {@code smb}, {@code nfs} or {@code iscsi}; a group has at most one server of each kind */
    public Server server(String group, String kind) {
        Names.name("group", group);
        Path folder = runDir.resolve("servers").resolve(group).resolve(kind);
        String where = Integer.toHexString(folder.toString().hashCode());
        return new Server(group, kind, folder, "sfo-" + group + "-" + kind + "-" + where);
    }

    static boolean isGated(Server server) {
        return Files.exists(server.file(GATE));
    }

    /** The servers of this kind that have a runtime directory, and are not parked. */
    public List<Server> all(String kind) throws HostException {
        return RunFiles.list(runDir.resolve("servers")).stream()
                .filter(group -> Files.isDirectory(group.resolve(kind)))
                .map(group -> server(String.valueOf(group.getFileName()), kind))
                .filter(server -> !isGated(server))
                .toList();
    }

    /** The path of the group's network namespace, as {@code ip netns} creates it. */
    public static Path namespace(String group) {
        return Path.of("/run/netns", "sfo-" + group);
    }

    /** Wraps a client command to run in the group's network namespace, with the host's mounts. */
    public static List<String> inside(String group, List<String> command) {
        List<String> argv = new ArrayList<>(List.of("nsenter", "--net=" + namespace(group)));
        argv.addAll(command);
        return argv;
    }

    /**
     * Waits until the port is free and starts the server, without waiting for it to listen. A server that was just
     * stopped can still hold the port, because the kernel closes an exiting process's sockets only after the process
     * has left its mount namespace.
     */
    public void start(Server server, int port, List<String> command, List<Path> keep, Call call) throws HostException {
        requireNamespace(server);
        Namespace.of(server.group())
                .call(
                        () -> {
                            Poll.QUICKLY.until(
                                    call,
                                    "waiting for port " + port + " of group " + server.group() + " to become free",
                                    () -> !connects(port));
                            return port;
                        },
                        call);
        start(server, command, keep, call);
    }

    /**
     * Starts the server's command, and returns as soon as {@link #stop} could find its processes. The server might not
     * be ready yet.
     *
     * @param keep the directories that the server must see. Other mounts are hidden, so that it cannot keep another
     *     group's volume busy
     */
    public void start(Server server, List<String> command, List<Path> keep, Call call) throws HostException {
        spawn(server, inView(server, command, keep), call);
    }

    void spawn(Server server, List<String> argv, Call call) throws HostException {
        Path log = server.file("output.log");
        RunFiles.delete(log);
        if (Systemd.isRunning()) {
            exec.need(call, asUnit(server, argv, log), "");
        } else {
            exec.daemon(argv, Map.of(), log);
        }
        // The shell creates the file before it writes the ID.
        STARTING.within(Call.within(START), () -> main(server).isPresent());
    }

    /** Wraps a command to run in the group's network namespace and a private mount namespace; see {@link #start}. */
    public List<String> inView(Server server, List<String> command, List<Path> keep) throws HostException {
        requireNamespace(server);
        return inView(server, namespace(server.group()), OwnName.replacements(server.group()), command, keep);
    }

    /** @param ownFiles the files that the server sees instead of the host's, with their contents */
    List<String> inView(Server server, Path network, Map<Path, String> ownFiles, List<String> command, List<Path> keep)
            throws HostException {
        Io.TERSE.run("cannot create " + server.file("run"), () -> {
            Files.createDirectories(server.file("run"));
            Files.deleteIfExists(server.file(BEGUN));
        });
        List<String> argv = new ArrayList<>(List.of("nsenter", "--net=" + network));
        argv.addAll(List.of("unshare", "--mount", "--propagation", "slave", "/bin/sh"));
        List<Path> keeps = visibleDirectories(server, keep);
        RunFiles.write(server.file("mounts"), mounts(server, keeps, ownFiles));
        argv.addAll(List.of(
                script("private-view.sh", server).toString(),
                server.file("mounts").toString()));
        keeps.forEach(path -> argv.add(path.toString()));
        argv.add("--");
        argv.addAll(command);
        return argv;
    }

    private static void requireNamespace(Server server) throws HostException {
        if (!Files.exists(namespace(server.group()))) {
            throw new HostException("the network namespace of group " + server.group() + " does not exist at "
                    + namespace(server.group()) + "; run: sfo resume " + server.group());
        }
    }

    /**
     * The server's fstab: a private {@code /run}, with bind mounts for the host's {@code /run} paths in {@code keeps},
     * and the files of {@link OwnName}.
     */
    private static String mounts(Server server, List<Path> keeps, Map<Path, String> ownFiles) throws HostException {
        Path run = server.file("run");
        StringBuilder lines = new StringBuilder();
        lines.append(line(server.mark(), run, "tmpfs", "mode=0755,nosuid,nodev"));
        for (Path path : keeps) {
            if (path.startsWith(RUN)) {
                lines.append(line(path.toString(), run.resolve(RUN.relativize(path)), "none", "rbind,X-mount.mkdir"));
            }
        }
        for (var file : ownFiles.entrySet()) {
            Path copy = server.file(String.valueOf(file.getKey().getFileName()));
            RunFiles.write(copy, file.getValue());
            lines.append(line(copy.toString(), file.getKey(), "none", "bind"));
        }
        return lines.append(line(run.toString(), RUN, "none", "rbind")).toString();
    }

    private static String line(String source, Path target, String type, String options) {
        return MountTable.escape(source) + " " + MountTable.escape(target.toString()) + " " + type + " " + options
                + " 0 0\n";
    }

    /** Wraps the command in a transient systemd unit, so that stopping the agent's unit does not stop the server. */
    static List<String> asUnit(Server server, List<String> argv, Path log) {
        List<String> unit = new ArrayList<>(List.of("systemd-run", "--quiet", "--collect", "--unit=" + server.unit()));
        unit.addAll(List.of("--property=StandardOutput=append:" + log, "--property=StandardError=append:" + log));
        // The default limit is a few thousand tasks, and tgtd needs eight for each LUN.
        unit.add("--property=TasksMax=infinity");
        // Keep running if the OOM killer ends one client's process. By default, systemd would stop the whole server.
        unit.add("--property=OOMPolicy=continue");
        // Units stop in reverse order. So at a system shutdown, the agent takes the failover address down before the
        // server stops.
        unit.add("--property=Before=sfo-agent.service");
        // Keep needrestart from restarting the unit. Only the agent can start a server with its targets and its
        // clients' state.
        unit.add("--property=RefuseManualStop=yes");
        // Kill the server early. tgtd ignores SIGTERM, and would delay a shutdown by 90 s if no agent stops it.
        unit.add("--property=TimeoutStopSec=2s");
        unit.addAll(List.of("--setenv=LC_ALL=C", "--"));
        unit.addAll(argv);
        return unit;
    }

    /** A script that is shipped with the agent, as a file that the server can run. */
    public Path script(String name, Server server) throws HostException {
        Path file = server.file(name);
        try (InputStream in = GroupServers.class.getResourceAsStream(name)) {
            if (in == null) {
                throw new HostException("the bundled script " + name + " is missing; reinstall the agent package");
            }
            RunFiles.write(file, new String(in.readAllBytes(), StandardCharsets.UTF_8));
        } catch (IOException e) {
            throw new HostException("cannot write " + file + ": " + e.getMessage(), e);
        }
        return file;
    }

    /** The directories to keep visible, including the server's own, without duplicates or nested ones. */
    private static List<Path> visibleDirectories(Server server, List<Path> keep) {
        List<Path> all = Stream.concat(Stream.of(server.folder()), keep.stream())
                .map(path -> path.toAbsolutePath().normalize())
                .distinct()
                .sorted()
                .toList();
        return all.stream()
                .filter(path -> all.stream().noneMatch(other -> !other.equals(path) && path.startsWith(other)))
                .toList();
    }

    /**
     * Calls {@code listener} with the group's name, on a separate thread, within seconds after a known server exits.
     * The exit of a per-client child process is not reported.
     */
    public void whenEnded(Consumer<String> listener) {
        listeners.add(listener);
    }

    private void watch(Server server, List<ProcessHandle> processes) {
        for (ProcessHandle process : processes) {
            boolean child = process.parent().filter(processes::contains).isPresent();
            if (!child && watched.add(process)) {
                var _ = process.onExit().thenAccept(ended -> {
                    watched.remove(ended);
                    listeners.forEach(listener -> listener.accept(server.group()));
                });
            }
        }
    }

    /** The server's current processes, in no order; none while it is parked. Also starts to watch for the server's exit. */
    public List<ProcessHandle> processes(Server server) throws HostException {
        if (isGated(server)) {
            return List.of();
        }
        List<ProcessHandle> found = found(server);
        if (isGated(server)) {
            return List.of(); // It was parked during the search.
        }
        watch(server, found);
        return found;
    }

    /** The server's process IDs, by program name. The oldest process stands for its name, because workers come and go. */
    public Map<String, Long> programs(Server server) throws HostException {
        Map<String, Long> programs = new HashMap<>();
        for (ProcessHandle process : processes(server)) {
            ProcFs.attribute(Path.of("/proc/" + process.pid() + "/comm"))
                    .ifPresent(name -> programs.merge(
                            name, process.pid(), (one, other) -> startOf(other).isBefore(startOf(one)) ? other : one));
        }
        return programs;
    }

    /** The server's oldest process of this name. */
    public Optional<ProcessHandle> process(Server server, String program) throws HostException {
        return Optional.ofNullable(programs(server).get(program)).flatMap(ProcessHandle::of);
    }

    private static Instant startOf(long pid) {
        return ProcessHandle.of(pid)
                .flatMap(process -> process.info().startInstant())
                .orElse(Instant.MAX);
    }

    static List<ProcessHandle> found(Server server) throws HostException {
        Map<Path, Boolean> views = new HashMap<>();
        views.put(ProcFs.target(Path.of("/proc/self/ns/mnt")), false);
        return ProcFs.processes(process -> isOf(server, process, views));
    }

    /** The known processes that are still running. Zombies do not count. */
    private static List<ProcessHandle> stillRunning(Server server, List<ProcessHandle> known) {
        Map<Path, Boolean> views = new HashMap<>();
        return known.stream()
                .filter(process -> process.isAlive() && isOf(server, Path.of("/proc/" + process.pid()), views))
                .toList();
    }

    /**
     * Whether any thread of the process belongs to the server. The main thread may exit while others still hold files
     * open.
     */
    private static boolean isOf(Server server, Path process, Map<Path, Boolean> views) {
        try {
            return isInView(server, process, views);
        } catch (IOException mainThreadEnded) {
            return hasThreadInView(server, process, views);
        }
    }

    private static boolean hasThreadInView(Server server, Path process, Map<Path, Boolean> views) {
        for (Path thread : ProcFs.list(process.resolve("task"))) {
            try {
                if (isInView(server, thread, views)) {
                    return true;
                }
            } catch (IOException ended) {
                // Another thread may still be running.
            }
        }
        return false;
    }

    private static boolean isInView(Server server, Path task, Map<Path, Boolean> views) throws IOException {
        Path view = Files.readSymbolicLink(task.resolve("ns/mnt"));
        // Cache only negative results. Namespace IDs are reused, so a stale positive result could get the wrong
        // process killed.
        boolean marked = views.getOrDefault(view, true) && hasMark(server, task, view);
        views.putIfAbsent(view, marked);
        return marked;
    }

    /**
     * Whether the thread's mount namespace has the server's marker. Markers are cached, because each scan would
     * otherwise read the mounts of every other group's servers.
     */
    private static boolean hasMark(Server server, Path task, Path view) throws IOException {
        Optional<Resident> resident = ProcessHandle.of(
                        Long.parseLong(task.getFileName().toString()))
                .map(process -> new Resident(process, view));
        if (resident.map(MARKS::get).filter(mark -> !mark.equals(server.mark())).isPresent()) {
            return false;
        }
        boolean marked = ProcFs.mountInfo(task).contains(" - tmpfs " + server.mark() + " ");
        if (marked && resident.isPresent()) {
            if (MARKS.size() >= MOST_MARKS) {
                MARKS.clear();
            }
            MARKS.put(resident.get(), server.mark());
        }
        return marked;
    }

    /** Whether the server listens on a TCP port in the group's network namespace. */
    public boolean listens(Server server, int port) throws HostException {
        return listens(processes(server), port);
    }

    /** Whether anything listens on the port in these processes' network namespace; false if they have exited. */
    private static boolean listens(List<ProcessHandle> server, int port) {
        // Check only one process, because reading the kernel's socket tables takes a millisecond.
        return server.stream()
                .filter(ProcessHandle::isAlive)
                .findFirst()
                .filter(process -> listens(Path.of("/proc/" + process.pid() + "/net"), port))
                .isPresent();
    }

    /** Whether anything, including the kernel, listens on the port in the group's network namespace. */
    public boolean listens(String group, int port, Call call) throws HostException {
        return Namespace.of(group).call(() -> listens(Path.of("/proc/thread-self/net"), port), call);
    }

    private static boolean listens(Path net, int port) {
        String local = String.format(":%04X ", port);
        for (String table : List.of("tcp", "tcp6")) {
            try (Stream<String> lines = Files.lines(net.resolve(table))) {
                if (lines.anyMatch(line -> line.contains(local) && line.contains(":0000 0A "))) {
                    return true;
                }
            } catch (IOException | java.io.UncheckedIOException ended) {
                return false;
            }
        }
        return false;
    }

    /**
     * Waits until the server accepts a loopback connection.
     *
     * @throws HostException quoting its logs, if it exits or the time runs out
     */
    public void awaitListening(Server server, int port, Call call) throws HostException {
        Namespace.of(server.group())
                .call(
                        () -> {
                            await(server, () -> "listen on port " + port, () -> connects(port), call);
                            return port;
                        },
                        call);
        // Start watching from outside the network namespace, because a watcher thread inside would keep the namespace
        // alive.
        watch(server, found(server));
    }

    /** A wait for a server, which can be repeated after its time has run out. */
    @FunctionalInterface
    public interface Wait {
        void run(Call call) throws HostException;
    }

    /**
     * Runs the wait, and extends its deadline while the server's main process is still busy, as on an overloaded host.
     * Returns the call to use afterwards, which may have a later deadline.
     */
    public Call whileBusy(Server server, Call call, Wait wait) throws HostException {
        long giveUpAt = System.nanoTime() + LONGEST_START.toNanos();
        for (Call current = call; ; current = extended(call)) {
            try {
                wait.run(current);
                return current.equals(call) && !call.left().isZero() ? call : extended(call);
            } catch (HostException e) {
                if (!current.left().isZero() || System.nanoTime() - giveUpAt > 0 || !isBusy(server)) {
                    throw e;
                }
                LOG.info("{} is still working; waiting longer", server.unit());
            }
        }
    }

    private static Call extended(Call call) {
        return new Call(call.tag(), System.nanoTime() + EXTENSION.toNanos(), call.progress());
    }

    private static boolean isBusy(Server server) throws HostException {
        String pid = RunFiles.read(server.file(BEGUN)).strip();
        if (!pid.matches("\\d+")) {
            return false;
        }
        long main = Long.parseLong(pid);
        long before = ProcFs.processorTicks(main);
        Poll.every(Duration.ofSeconds(1)).pause();
        // Also check the thread states. On an overloaded host, a server that has work to do may get no processor time
        // for a whole second.
        return ProcFs.processorTicks(main) - before >= 2
                || ProcFs.hasRunnableThread(main)
                || ProcFs.hasBlockedThread(main);
    }

    /**
     * Waits for a server that is starting or reloading.
     *
     * @param goal the text that follows "waiting for the server to" in error messages
     * @throws HostException quoting the server's logs, as soon as its main process exits or when the time runs out
     */
    public void await(Server server, Supplier<String> goal, Poll.Condition condition, Call call) throws HostException {
        long began = System.nanoTime();
        boolean reached = STARTING.within(call, () -> {
            if (condition.holds()) {
                return true;
            }
            // Also treat the server as exited if it still has no process after the start timeout. hasExited() needs the
            // main process ID, which is not recorded if the command has not begun.
            if (hasExited(server)
                    || (System.nanoTime() - began > START.toNanos()
                            && found(server).isEmpty())) {
                throw new HostException(server.unit() + " exited before it could " + goal.get() + ": "
                        + ServerLogs.quote(server.folder()));
            }
            return false;
        });
        if (!reached) {
            throw new HostException("timed out while waiting for " + server.unit() + " to " + goal.get() + ": "
                    + ServerLogs.quote(server.folder()));
        }
    }

    /** Whether the server's main process has exited. Helpers such as rpcbind may outlive it, and do not count. */
    static boolean hasExited(Server server) throws HostException {
        return main(server)
                .filter(process -> !isOf(server, process, new HashMap<>()))
                .isPresent();
    }

    /** The directory in /proc of the server's main process, once its view is complete. The process may have exited. */
    static Optional<Path> main(Server server) throws HostException {
        return Optional.of(RunFiles.read(server.file(BEGUN)))
                .filter(pid -> pid.matches("\\d+\n"))
                .map(pid -> Path.of("/proc", pid.strip()));
    }

    /** Whether a loopback connection succeeds in this thread's namespace. A closed port refuses it at once. */
    private static boolean connects(int port) {
        try (Socket socket = new Socket()) {
            socket.connect(new InetSocketAddress(InetAddress.getLoopbackAddress(), port), (int) CONNECT.toMillis());
            return true;
        } catch (IOException refused) {
            return false;
        }
    }

    /**
     * The directories whose current mounts the running server cannot see, because they were mounted after it started
     * and the host does not propagate mounts.
     */
    public List<Path> hiddenFrom(Server server, List<Path> folders) throws HostException {
        return hiddenFrom(
                processes(server).stream().findFirst().map(process -> Path.of("/proc/" + process.pid())), folders);
    }

    static List<Path> hiddenFrom(Optional<Path> process, List<Path> folders) {
        try {
            String here = ProcFs.mountInfo(Path.of("/proc/self"));
            String there = process.isEmpty() ? "" : ProcFs.mountInfo(process.get());
            return folders.stream()
                    .filter(folder -> !MountTable.at(here, folder).equals(MountTable.at(there, folder)))
                    .toList();
        } catch (IOException e) {
            return folders;
        }
    }

    /**
     * Ends every process of the server, waits until none is left, and removes its directory.
     *
     * @param grace how long they may take to end by themselves before they are killed
     */
    public void stop(Server server, Duration grace, Call call) throws HostException {
        // Warn only if there is an output log. A one-off command, such as a domain join, has none and is expected to
        // exit.
        if (hasExited(server) && Files.exists(server.file("output.log")) && !isGated(server)) {
            LOG.warn("{} had exited: {}", server.unit(), ServerLogs.quote(server.folder()));
        }
        List<ProcessHandle> left = evenIfParked(server);
        left.forEach(ProcessHandle::destroy);
        long killAt = System.nanoTime() + grace.toNanos();
        while (!left.isEmpty()) {
            call.check("stopping " + server.unit() + " (process " + left.get(0).pid() + " is still running)");
            if (System.nanoTime() > killAt) {
                left.forEach(ProcessHandle::destroyForcibly);
            }
            Poll.QUICKLY.pause();
            left = stillRunning(server, left);
            if (left.isEmpty()) {
                left = evenIfParked(server);
            }
        }
        RunFiles.delete(server.folder());
    }

    private List<ProcessHandle> evenIfParked(Server server) throws HostException {
        return isGated(server) ? found(server) : processes(server);
    }
}
