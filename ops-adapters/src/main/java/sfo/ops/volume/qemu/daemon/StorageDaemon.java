package sfo.ops.volume.qemu.daemon;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.nio.MappedByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.api.Io;
import sfo.ops.exec.Exec;
import sfo.ops.exec.Native;
import sfo.ops.exec.PidFile;
import sfo.ops.exec.Poll;
import sfo.ops.exec.ProcFs;
import sfo.ops.exec.ReplacedCode;
import sfo.protocol.json.Json;

/**
 * One qemu-storage-daemon process. It runs in its own session, never as a child of the agent. It is found again through
 * its pid file or else by scanning all processes, and is identified by the pid file's path on its command line. Any
 * thread may query it; only one thread at a time may start or stop it.
 */
public sealed class StorageDaemon permits CoreDaemon {
    public static final String TOOL = "qemu-storage-daemon";
    private static final Logger LOG = LoggerFactory.getLogger(StorageDaemon.class);
    private static final Poll POLL = Poll.every(Duration.ofMillis(2));
    /** How long to wait before checking for a failed start. A healthy daemon answers within this time. */
    private static final Duration HEALTHY = Duration.ofMillis(500);
    /**
     * The time limit for a new daemon's first answer. During startup, two threads of QEMU 7.2 race to accept
     * connections, so on a busy machine it hangs or exits about once in a few thousand starts. Both threads may also
     * read from the first connection and garble its input, so the agent reconnects after the first answer.
     */
    private static final Duration FIRST_ANSWER = Duration.ofSeconds(3);

    /**
     * The daemons' executables and libraries, keyed by device and inode. They are locked in memory. Otherwise the
     * kernel would evict them under memory pressure, and could not read them back until a daemon had written out dirty
     * pages.
     */
    private static final Map<String, MappedByteBuffer> LOCKED_CODE = new ConcurrentHashMap<>();

    /**
     * The environment variables that make malloc reuse large buffers. By default, malloc maps and unmaps the buffer of
     * every large request, and each of its pages then faults.
     */
    private static final Map<String, String> MALLOC = Map.of(
            "MALLOC_MMAP_THRESHOLD_", String.valueOf(32 << 20), "MALLOC_TRIM_THRESHOLD_", String.valueOf(64 << 20));

    private final Exec exec;
    private final Path folder;
    private final String name;
    private final Consumer<JsonNode> events;
    private final Path socket;
    private final Path pidFile;
    private final Path log;
    private final PidFile identity;
    private final ReentrantLock connecting = new ReentrantLock();
    private volatile @Nullable Qmp connection;

    /** @param folder the directory for its socket, pid file and log */
    public StorageDaemon(Exec exec, Path folder, String name, Consumer<JsonNode> events) {
        this.exec = exec;
        this.folder = folder;
        this.name = name;
        this.events = events;
        this.socket = folder.resolve(name + ".qmp");
        this.pidFile = folder.resolve(name + ".pid");
        this.log = folder.resolve(name + ".log");
        this.identity = new PidFile(pidFile, this::isOurs);
    }

    public boolean running() {
        return pid().isPresent();
    }

    /** The process ID, if the daemon is running. */
    public OptionalLong pid() {
        return identity.pid();
    }

    /**
     * Whether a package update has replaced the daemon's executable or one of its libraries, and the updated executable
     * can be run.
     */
    public boolean hasWorkingUpdate(Call call) {
        if (pid().stream().allMatch(pid -> ReplacedCode.of(pid).isEmpty())) {
            return false;
        }
        try {
            exec.need(call.atMost(FIRST_ANSWER), TOOL, "--version");
            return true;
        } catch (HostException e) {
            LOG.warn("Keeping the {} daemon in {}, because its update fails: {}", name, folder, e.getMessage());
            return false;
        }
    }

    /** Starts the daemon unless it is running, and waits until its monitor answers. */
    public void start(List<String> arguments, Map<String, String> environment, Call call) throws HostException {
        while (!running()) {
            launch(arguments, environment, call);
            try {
                Call first = call.atMost(FIRST_ANSWER);
                monitor(first);
                disconnect();
                monitor(first);
            } catch (HostException e) {
                // Killing the daemon is safe, because nothing uses it yet.
                kill(call);
                String cause = e.getMessage() + "; its log: " + lastWords();
                if (call.left().isZero()) {
                    throw new HostException(cause, e);
                }
                call.progress().accept("restarting the " + name + " daemon: " + cause);
            }
        }
    }

    /** Starts a daemon that exports one node as a writable FUSE file. */
    public void startFuse(Map<String, Object> node, Path file, Call call) throws HostException {
        String export =
                "type=fuse,id=file,node-name=" + node.get("node-name") + ",writable=on,growable=off,mountpoint=";
        start(List.of("--blockdev", Json.text(node), "--export", export + escaped(file)), Map.of(), call);
    }

    private void launch(List<String> arguments, Map<String, String> environment, Call call) throws HostException {
        if (!all().isEmpty()) {
            end(call); // An agent that died while starting a daemon may have left it without a pid file.
        }
        Io.TERSE.run("cannot prepare " + folder, () -> {
            Files.createDirectories(folder);
            for (Path left : List.of(pidFile, socket, log)) {
                Files.deleteIfExists(left);
            }
        });
        List<String> argv = new ArrayList<>(List.of(TOOL));
        argv.addAll(arguments);
        argv.addAll(List.of("--chardev", "socket,id=monitor,server=on,wait=off,path=" + escaped(socket)));
        argv.addAll(List.of("--monitor", "chardev=monitor", "--pidfile", pidFile.toString()));
        long begun = System.nanoTime();
        startAsIoFlusher(argv, environment);
        while (!Files.exists(socket) || !running()) {
            call.check("starting " + TOOL + ", the " + name + " daemon in " + folder);
            if (System.nanoTime() - begun > HEALTHY.toNanos() && all().isEmpty()) {
                throw new HostException(
                        TOOL + ", the " + name + " daemon of " + folder + ", exited immediately: " + lastWords());
            }
            POLL.pause();
        }
    }

    /**
     * Starts the daemon as an I/O flusher, see prctl(2). Otherwise, under memory pressure, it could wait for its own
     * writeback.
     */
    private void startAsIoFlusher(List<String> argv, Map<String, String> environment) throws HostException {
        Map<String, String> variables = new HashMap<>(MALLOC);
        variables.putAll(environment);
        Io.TERSE.run("cannot start the " + name + " daemon in " + folder, () -> {
            if (!Native.startsDisks(true)) {
                LOG.info("{} may hang when memory runs out: the agent does not have CAP_SYS_RESOURCE", folder);
            }
            try {
                exec.daemon(argv, variables, log);
            } finally {
                Native.startsDisks(false);
            }
        });
    }

    /**
     * The QMP connection, which is reopened if necessary. Only one thread connects, because QEMU does not greet a
     * second client.
     */
    public Qmp monitor(Call call) throws HostException {
        String waiting = "waiting for the monitor of the " + name + " daemon in " + folder;
        try {
            while (!connecting.tryLock() && !connecting.tryLock(call.left().toNanos(), TimeUnit.NANOSECONDS)) {
                call.check(waiting);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new HostException("interrupted while " + waiting, e);
        }
        try {
            Qmp current = connection;
            if (current == null || !current.isOpen()) {
                current = Qmp.connect(socket, call, events);
                connection = current;
                pid().ifPresent(StorageDaemon::protectFromMemoryPressure);
            }
            return current;
        } finally {
            connecting.unlock();
        }
    }

    /** Exempts the daemon from the OOM killer, and locks its code in memory. */
    private static void protectFromMemoryPressure(long pid) {
        Path process = Path.of("/proc", String.valueOf(pid));
        try {
            Files.writeString(process.resolve("oom_score_adj"), "-1000");
        } catch (IOException e) {
            LOG.info("{} may be killed when memory runs out: {}", TOOL, e.getMessage());
        }
        try {
            for (String line : Files.readAllLines(process.resolve("maps"), StandardCharsets.ISO_8859_1)) {
                String[] map = line.split(" +", 6); // addresses, rights, offset, device, inode, name
                String file = map[3] + " " + map[4];
                if (map[1].equals("r-xp") && !map[4].equals("0") && !LOCKED_CODE.containsKey(file)) {
                    // Open the file through map_files, because an upgrade may have replaced the file at its original
                    // path.
                    LOCKED_CODE.put(
                            file, Native.lock(process.resolve("map_files").resolve(map[0])));
                }
            }
        } catch (IOException e) {
            LOG.info("{} may hang when memory runs out: {}", TOOL, e.getMessage());
        }
    }

    /** Whether the daemon's main loop responds in time. */
    public boolean answers(Call call) {
        try {
            execute(call, "query-jobs", Map.of());
            return true;
        } catch (HostException e) {
            LOG.debug("the {} daemon in {} does not respond: {}", name, folder, e.getMessage());
            return false;
        }
    }

    /** Whether a thread of the daemon is in uninterruptible sleep, for example while it waits for a disk. */
    public boolean isBlockedInKernel() {
        OptionalLong pid = pid();
        return pid.isPresent() && ProcFs.hasBlockedThread(pid.getAsLong());
    }

    /** Whether the QMP connection is open, so that events arrive. */
    public boolean isMonitored() {
        Qmp current = connection;
        return current != null && current.isOpen();
    }

    public JsonNode execute(Call call, String command, Map<String, ?> arguments) throws HostException {
        return monitor(call).execute(call, command, arguments);
    }

    static Map<String, Object> with(Map<String, ?> options, Map<String, ?> more) {
        Map<String, Object> all = new LinkedHashMap<>(options);
        all.putAll(more);
        return all;
    }

    /** The objects of a reply that have this field, by its value and in their order. */
    static Map<String, JsonNode> by(String field, JsonNode objects) {
        Map<String, JsonNode> found = new LinkedHashMap<>();
        objects.valueStream()
                .filter(it -> it.has(field))
                .forEach(it -> found.put(it.path(field).asText(), it));
        return found;
    }

    /** Stops the daemon cleanly, which flushes its writes, or kills it after a timeout. Waits for its exit. */
    public void end(Call call) throws HostException {
        disconnect();
        for (ProcessHandle process : all()) {
            process.destroy();
            long patience = System.nanoTime()
                    + Math.min(call.left().toNanos() / 2, Duration.ofSeconds(5).toNanos());
            boolean forced = false;
            while (isOurs(process.pid())) {
                if (!forced && System.nanoTime() > patience) {
                    process.destroyForcibly();
                    forced = true;
                }
                call.check("stopping the " + name + " daemon, process " + process.pid());
                POLL.pause();
            }
        }
        Io.TERSE.run("cannot clear " + folder, () -> {
            Files.deleteIfExists(pidFile);
            identity.forget();
            Files.deleteIfExists(socket);
        });
    }

    /** Kills the daemon and waits for its exit. Completed writes are not lost. */
    public void kill(Call call) throws HostException {
        all().forEach(ProcessHandle::destroyForcibly);
        end(call);
    }

    /** Closes the QMP connection. The daemon keeps running. */
    public void disconnect() {
        if (connection != null) {
            connection.close();
            connection = null;
        }
    }

    public String lastWords() {
        try {
            String text = new String(Files.readAllBytes(log), StandardCharsets.UTF_8).strip();
            return text.isEmpty() ? "no output" : text.substring(Math.max(0, text.length() - 500));
        } catch (IOException e) {
            return "no log at " + log;
        }
    }

    /** Escapes commas for a key=value argument of QEMU. */
    static String escaped(Path path) {
        return path.toString().replace(",", ",,");
    }

    private List<ProcessHandle> all() {
        try (Stream<ProcessHandle> processes = ProcessHandle.allProcesses()) {
            return processes.filter(p -> isOurs(p.pid())).toList();
        }
    }

    private boolean isOurs(long pid) {
        try {
            String line = Files.readString(Path.of("/proc/" + pid + "/cmdline"), StandardCharsets.ISO_8859_1);
            if (!line.startsWith(TOOL + "\0") || !line.contains("\0--pidfile\0" + pidFile + "\0")) {
                return false;
            }
            String stat = Files.readString(Path.of("/proc/" + pid + "/stat"), StandardCharsets.ISO_8859_1);
            return stat.charAt(stat.lastIndexOf(')') + 2) != 'X';
        } catch (IOException gone) {
            return false;
        }
    }
}
