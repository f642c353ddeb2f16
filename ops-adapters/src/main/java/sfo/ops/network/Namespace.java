package sfo.ops.network;

import com.sun.jna.LastErrorException;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.Stream;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.api.Io;
import sfo.ops.exec.DaemonThreads;
import sfo.ops.exec.ProcFs;
import sfo.ops.libc.Libc;

/**
 * A network namespace: the agent's own, or a named one.
 *
 * @param name empty for the agent's own
 */
public record Namespace(Optional<String> name) {
    /** The agent's own namespace. */
    public static final Namespace OWN = new Namespace(Optional.empty());

    static final Path FOLDER = Path.of("/var/run/netns");
    static final String PREFIX = "sfo-";

    private static final Path CURRENT = Path.of("/proc/thread-self/ns/net");
    private static final Path DEVICES = Path.of("/proc/thread-self/net/dev");
    private static final Path OWN_ID = ProcFs.target(OWN.path());

    /**
     * The threads that run work in a namespace. They are pooled because each group needs one several times a second,
     * and starting a thread costs more than the work.
     */
    private static final ExecutorService THREADS = DaemonThreads.pool("netns");

    public static Namespace named(String name) {
        return new Namespace(Optional.of(name));
    }

    public static Namespace of(String group) {
        return named(PREFIX + group);
    }

    /** The namespaces of all groups on this host. */
    static List<Namespace> groupHosts() throws HostException {
        if (!Files.isDirectory(FOLDER)) {
            return List.of();
        }
        try (Stream<Path> files = Files.list(FOLDER)) {
            return files.map(file -> file.getFileName().toString())
                    .filter(name -> name.startsWith(PREFIX))
                    .sorted()
                    .map(Namespace::named)
                    .filter(Namespace::isSound)
                    .toList();
        } catch (IOException e) {
            throw new HostException("cannot list " + FOLDER + ": " + e.getMessage(), e);
        }
    }

    /** Whether the namespace's file exists, even if it is broken. */
    boolean isThere() {
        return name.isEmpty() || Files.exists(path(), LinkOption.NOFOLLOW_LINKS);
    }

    /** Whether the namespace can be entered. An interrupted creation leaves only a plain file. */
    boolean isSound() {
        try {
            Object kind = Files.getAttribute(Path.of("/proc/self/ns/net"), "unix:dev");
            return kind.equals(Files.getAttribute(path(), "unix:dev"));
        } catch (IOException notThere) {
            return false;
        }
    }

    /** @throws HostException if the namespace is missing or broken */
    Namespace needed() throws HostException {
        if (isSound()) {
            return this;
        }
        throw new HostException("the group's network namespace " + this + (isThere() ? " is broken" : " does not exist")
                + "; the group-host step must create it first");
    }

    Path path() {
        return name.map(FOLDER::resolve).orElse(Path.of("/proc/self/ns/net"));
    }

    /** The argument for {@code ip link set DEVICE netns}. */
    String argument() {
        return name.orElseGet(() -> Long.toString(ProcessHandle.current().pid()));
    }

    /** The processes in this namespace, except the agent. */
    public List<ProcessHandle> processes() throws HostException {
        String link =
                Io.TERSE.get("cannot read " + path(), () -> "net:[" + Files.getAttribute(path(), "unix:ino") + "]");
        return ProcFs.processes(process ->
                        ProcFs.target(process.resolve("ns/net")).toString().equals(link))
                .stream()
                .filter(process -> !process.equals(ProcessHandle.current()))
                .toList();
    }

    /**
     * Whether the namespace has a network device of this name. Starts no process, whereas if_nametoindex(3) makes the
     * kernel run modprobe twice for a missing device.
     */
    boolean has(String device, Call call) throws HostException {
        return devices(call).contains(device);
    }

    List<String> devices(Call call) throws HostException {
        return call(() -> Files.readString(DEVICES, StandardCharsets.ISO_8859_1), call)
                .lines()
                .filter(line -> line.contains(":"))
                .map(line -> line.substring(0, line.indexOf(':')).strip())
                .toList();
    }

    /** Runs {@code work} on another thread in this namespace. Sockets that it opens stay in the namespace. */
    public <T> T call(Callable<T> work, Call call) throws HostException {
        return await(submit(work), call);
    }

    /** Like {@link #call}, with a thread for each piece of work. */
    public <T> List<T> callAll(List<Callable<T>> work, Call call) throws HostException {
        List<T> results = new ArrayList<>();
        for (Future<T> task : work.stream().map(this::submit).toList()) {
            results.add(await(task, call));
        }
        return results;
    }

    private <T> Future<T> submit(Callable<T> work) {
        return THREADS.submit(() -> {
            enter();
            try {
                return work.call();
            } finally {
                OWN.enter();
            }
        });
    }

    private <T> T await(Future<T> task, Call call) throws HostException {
        try {
            // The margin lets the work report its own, more specific timeout.
            return task.get(call.left().toMillis() + 200, TimeUnit.MILLISECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new HostException("interrupted in network namespace " + this, e);
        } catch (TimeoutException e) {
            throw new HostException("timed out in network namespace " + this, e);
        } catch (ExecutionException e) {
            if (e.getCause() instanceof HostException known) {
                throw known;
            }
            throw new HostException("in network namespace " + this + ": " + e.getCause(), e);
        }
    }

    /**
     * Moves the current thread into this namespace. Skips the system call if this is the agent's own namespace and the
     * thread is already in it, so that this case needs no privilege. A thread must leave a group's namespace before it
     * goes idle, or it would keep that namespace alive.
     */
    private void enter() throws HostException {
        if (name.isEmpty() && ProcFs.target(CURRENT).equals(OWN_ID)) {
            return;
        }
        try {
            int fd = Libc.open(path().toString(), Libc.O_RDONLY_CLOEXEC);
            try {
                Libc.setns(fd, Libc.CLONE_NEWNET);
            } finally {
                Libc.close(fd);
            }
        } catch (LastErrorException e) {
            throw new HostException("cannot enter network namespace " + this + ": " + Libc.words(e), e);
        }
    }

    @Override
    public String toString() {
        return name.orElse("of the agent");
    }
}
