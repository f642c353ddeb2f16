package sfo.ops.volume.qemu.daemon;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.nio.MappedByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.exec.Exec;
import sfo.ops.exec.Native;
import sfo.ops.exec.ProcFs;

/**
 * One qemu-storage-daemon process. It runs in its own session, never as a child of the agent. It is found again through
 * its pid file or else by scanning all processes, and is identified by the pid file's path on its command line. Any
 * thread may query it; only one at a time starts or stops it.
 */
public final class StorageDaemon {
    public static final String TOOL = "qemu-storage-daemon";
    private static final Logger LOG = LoggerFactory.getLogger(StorageDaemon.class);
    private static final Duration POLL = Duration.ofMillis(2);
    /** A start that failed is looked for only after this: a healthy one has answered by then. */
    private static final Duration HEALTHY = Duration.ofMillis(500);
    /**
     * For the first answer of a new one. While it starts, two of its threads take connections, and now and then one of
     * them waits for the next client for ever, or both take the same one and the daemon ends (seen with QEMU 7.2 on a busy
     * machine, once in some thousand starts). Or both read what the first client says, and mix up its letters, for as long as
     * it stays: so it leaves after the first answer.
     */
    private static final Duration FIRST_ANSWER = Duration.ofSeconds(3);

    /**
     * Programs and libraries of all such daemons, by device and inode. When memory runs out the kernel would drop them first, and could not read them again:
     * there is no room until a daemon has written what waits for it.
     */
    private static final Map<String, MappedByteBuffer> KEPT = new ConcurrentHashMap<>();

    /** By default, malloc maps and unmaps the buffer of every large request, and each of its pages then faults. */
    private static final Map<String, String> MALLOC = Map.of(
            "MALLOC_MMAP_THRESHOLD_", String.valueOf(32 << 20), "MALLOC_TRIM_THRESHOLD_", String.valueOf(64 << 20));

    private final Exec exec;
    private final Path folder;
    private final String name;
    private final Consumer<JsonNode> events;
    private final ReentrantLock connecting = new ReentrantLock();
    private volatile @Nullable Qmp connection;

    /** @param folder where its socket, pid file and log lie: {@code name.qmp}, {@code name.pid}, {@code name.log} */
    public StorageDaemon(Exec exec, Path folder, String name, Consumer<JsonNode> events) {
        this.exec = exec;
        this.folder = folder;
        this.name = name;
        this.events = events;
    }

    public boolean running() {
        return pid().isPresent();
    }

    /** Its process, if it runs. */
    public OptionalLong pid() {
        try {
            long pid = Long.parseLong(Files.readString(pidFile()).strip());
            if (isOurs(pid)) {
                return OptionalLong.of(pid);
            }
        } catch (IOException | NumberFormatException none) {
            // no pid file, or one that was cut off: it does not run, or is just starting
        }
        return OptionalLong.empty();
    }

    /** Starts it with these arguments and waits until its monitor answers; nothing if it runs. */
    public void start(List<String> arguments, Call call) throws HostException {
        while (!running()) {
            launch(arguments, call);
            try {
                Call first = call.atMost(FIRST_ANSWER);
                monitor(first);
                disconnect();
                monitor(first);
            } catch (HostException e) {
                kill(call); // nobody uses it yet
                String cause = e.getMessage() + "; its log: " + lastWords();
                if (call.left().isZero()) {
                    throw new HostException(cause, e);
                }
                call.progress().accept("restarting the " + name + " daemon: " + cause);
            }
        }
    }

    private void launch(List<String> arguments, Call call) throws HostException {
        endUnlisted(call);
        try {
            Files.createDirectories(folder);
            for (Path left : List.of(pidFile(), monitor(), log())) {
                Files.deleteIfExists(left);
            }
        } catch (IOException e) {
            throw new HostException("cannot prepare " + folder + ": " + e.getMessage(), e);
        }
        List<String> argv = new ArrayList<>(List.of(TOOL));
        argv.addAll(arguments);
        argv.addAll(List.of(
                "--chardev",
                "socket,id=monitor,server=on,wait=off,path=" + escaped(monitor()),
                "--monitor",
                "chardev=monitor",
                "--pidfile",
                pidFile().toString()));
        long begun = System.nanoTime();
        startAsDisk(argv);
        while (!Files.exists(monitor()) || !running()) {
            call.check("starting " + TOOL + ", the " + name + " daemon in " + folder);
            if (System.nanoTime() - begun > HEALTHY.toNanos() && all().isEmpty()) {
                throw new HostException(
                        TOOL + ", the " + name + " daemon of " + folder + ", exited immediately: " + lastWords());
            }
            LockSupport.parkNanos(POLL.toNanos());
        }
    }

    /** As prctl(2) demands of whoever serves a disk: else, short of memory, it may wait for what it alone can write. */
    private void startAsDisk(List<String> argv) throws HostException {
        try {
            if (!Native.startsDisks(true)) {
                LOG.info("{} may hang when memory runs out: the agent does not have CAP_SYS_RESOURCE", folder);
            }
            try {
                exec.daemon(argv, MALLOC, log());
            } finally {
                Native.startsDisks(false);
            }
        } catch (IOException e) {
            throw new HostException("cannot start the " + name + " daemon in " + folder + ": " + e.getMessage(), e);
        }
    }

    /** The connection to its monitor, made anew if it is gone; by one thread, since a second client is never greeted. */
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
                current = Qmp.connect(monitor(), call, events);
                connection = current;
                pid().ifPresent(StorageDaemon::keep);
            }
            return current;
        } finally {
            connecting.unlock();
        }
    }

    /** When memory runs out, others are ended before what serves a disk, and its program stays in memory. */
    private static void keep(long pid) {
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
                if (map[1].equals("r-xp") && !map[4].equals("0") && !KEPT.containsKey(file)) {
                    // not by its name: an upgrade may have put another file there
                    KEPT.put(file, Native.lock(process.resolve("map_files").resolve(map[0])));
                }
            }
        } catch (IOException e) {
            LOG.info("{} may hang when memory runs out: {}", TOOL, e.getMessage());
        }
    }

    /** Whether its main loop responds in time. */
    public boolean answers(Call call) {
        try {
            execute(call, "query-jobs", Map.of());
            return true;
        } catch (HostException e) {
            LOG.debug("the {} daemon in {} does not respond: {}", name, folder, e.getMessage());
            return false;
        }
    }

    /** Whether one of its threads is in an uninterruptible wait, as for a disk. */
    public boolean isBlockedInKernel() {
        OptionalLong pid = pid();
        return pid.isPresent() && ProcFs.hasBlockedThread(pid.getAsLong());
    }

    /** Whether it can tell what happens. */
    public boolean isMonitored() {
        Qmp current = connection;
        return current != null && current.isOpen();
    }

    public JsonNode execute(Call call, String command, Map<String, ?> arguments) throws HostException {
        return monitor(call).execute(call, command, arguments);
    }

    /** Ends it in order (everything written is flushed), by force if that takes too long, and waits until it is gone. */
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
                LockSupport.parkNanos(POLL.toNanos());
            }
        }
        try {
            Files.deleteIfExists(pidFile());
            Files.deleteIfExists(monitor());
        } catch (IOException e) {
            throw new HostException("cannot clear " + folder + ": " + e.getMessage(), e);
        }
    }

    /** Ends it at once, whatever it does, and waits until it is gone; what it wrote to its files is there. */
    public void kill(Call call) throws HostException {
        all().forEach(ProcessHandle::destroyForcibly);
        end(call);
    }

    /** Lets go of the monitor; the daemon goes on. */
    public void disconnect() {
        if (connection != null) {
            connection.close();
            connection = null;
        }
    }

    public String lastWords() {
        try {
            String text = new String(Files.readAllBytes(log()), StandardCharsets.UTF_8).strip();
            return text.isEmpty() ? "no output" : text.substring(Math.max(0, text.length() - 500));
        } catch (IOException e) {
            return "no log at " + log();
        }
    }

    /** For a key=value argument of QEMU, in which a comma separates. */
    public static String escaped(Path path) {
        return path.toString().replace(",", ",,");
    }

    private Path monitor() {
        return folder.resolve(name + ".qmp");
    }

    private Path pidFile() {
        return folder.resolve(name + ".pid");
    }

    private Path log() {
        return folder.resolve(name + ".log");
    }

    /** A daemon that was started by an agent that ended before the pid file was there. */
    private void endUnlisted(Call call) throws HostException {
        if (!all().isEmpty()) {
            end(call);
        }
    }

    private List<ProcessHandle> all() {
        try (Stream<ProcessHandle> processes = ProcessHandle.allProcesses()) {
            return processes.filter(p -> isOurs(p.pid())).toList();
        }
    }

    private boolean isOurs(long pid) {
        try {
            String line = Files.readString(Path.of("/proc/" + pid + "/cmdline"), StandardCharsets.ISO_8859_1);
            if (!line.startsWith(TOOL + "\0") || !line.contains("\0--pidfile\0" + pidFile() + "\0")) {
                return false;
            }
            String stat = Files.readString(Path.of("/proc/" + pid + "/stat"), StandardCharsets.ISO_8859_1);
            return stat.charAt(stat.lastIndexOf(')') + 2) != 'X';
        } catch (IOException gone) {
            return false;
        }
    }
}
