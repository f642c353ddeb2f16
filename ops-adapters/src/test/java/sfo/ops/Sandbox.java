package sfo.ops;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentLinkedDeque;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Assertions;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import sfo.ops.api.Adapter;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.exec.Exec;
import sfo.ops.network.Namespace;
import sfo.ops.volume.fs.FileSystems;
import sfo.protocol.plan.Resource;
import sfo.testing.KernelSupport;
import sfo.testing.SimulatedDisk;

/**
 * The base of tests that change this machine. Each test has a directory and network namespaces of its own, so tests run
 * concurrently. The processes, mounts and loop devices that use them are removed afterwards. A test must be
 * {@code @Isolated} if it keeps a mount namespace alive, because that holds copies of other tests' mounts. The same
 * applies if the test would fail while another test's mount namespace briefly holds its mounts.
 */
@Timeout(value = 180, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
@Execution(ExecutionMode.CONCURRENT)
public abstract class Sandbox {
    public static final Exec EXEC = new Exec();

    public final Path dir = unchecked(Leftovers::newDirectory);

    /** Unique on this machine. */
    public final String id = dir.getFileName().toString();

    private final Deque<Executable> cleanUps = new ConcurrentLinkedDeque<>(List.of(() -> Leftovers.remove(dir)));

    /** Clean-ups run in reverse order, even if one of them fails. */
    public final void atEnd(Executable cleanUp) {
        cleanUps.push(cleanUp);
    }

    @AfterEach
    protected final void removeSandbox() {
        Assertions.assertAll("clean-up", cleanUps);
    }

    /** Skips the test unless it runs as root and these programs are installed. */
    public static void require(String... programs) {
        assumeTrue("root".equals(System.getProperty("user.name")), "needs root");
        for (String program : programs) {
            assumeTrue(Exec.find(program).isPresent(), "needs " + program);
        }
        Assertions.assertDoesNotThrow(Leftovers::removeOfKilledRuns);
    }

    public static void requireBtrfs() throws IOException {
        require("mkfs.btrfs");
        KernelSupport.assume(Files.readString(Path.of("/proc/filesystems")).contains("btrfs"), "btrfs");
    }

    public static Call call() {
        return call(60);
    }

    public static Call call(int seconds) {
        return Call.within(Duration.ofSeconds(seconds));
    }

    public static <R extends Resource> boolean holds(Adapter<R> adapter, R resource) throws HostException {
        return adapter.holds(resource, adapter.inspect(resource, call()));
    }

    @SuppressWarnings("unchecked")
    public static <R extends Resource> Adapter<R> adapterFor(R resource, List<Adapter<? extends Resource>> adapters) {
        return (Adapter<R>) adapters.stream()
                .filter(adapter -> adapter.kind().isInstance(resource))
                .findFirst()
                .orElseThrow();
    }

    public static void until(Callable<Boolean> condition) {
        until("a condition", condition);
    }

    /** An exception or a failed assertion in the condition ends the wait at once. */
    public static void until(String description, Callable<Boolean> condition) {
        Awaitility.await(description)
                .pollInterval((count, previous) -> Duration.ofMillis(Math.min(10L * count, 200)))
                .atMost(Duration.ofMinutes(1))
                .until(condition);
    }

    /** Runs a program that must succeed, and returns its output. A list argument is expanded into its elements. */
    public static String run(Object... argv) {
        return unchecked(() -> EXEC.need(call(300), arguments(argv), ""));
    }

    /** Runs a program, whatever its exit code. */
    public static Exec.Output attempt(Object... argv) {
        return unchecked(() -> EXEC.run(call(300), arguments(argv), ""));
    }

    /**
     * Runs a script in {@link #dir}, and returns its stripped output. The first argument is {@code $0} in the script.
     */
    public final String sh(String script, Object... arguments) {
        return run("env", "-C", dir, "sh", "-ec", script, List.of(arguments)).strip();
    }

    /** Starts a program that runs until the test ends. Its standard error is merged into its standard output. */
    public final Process spawn(Object... argv) throws IOException {
        Process process = new ProcessBuilder(arguments(argv))
                .directory(dir.toFile())
                .redirectErrorStream(true)
                .start();
        atEnd(() -> process.destroyForcibly().waitFor());
        return process;
    }

    private static List<String> arguments(Object... argv) {
        return Stream.of(argv)
                .flatMap(each -> each instanceof List<?> list ? list.stream() : Stream.of(each))
                .map(Object::toString)
                .toList();
    }

    /** @param name must contain {@link #id} */
    public static Namespace addNamespace(String name) {
        require("ip", "nsenter");
        run("ip", "netns", "add", name);
        ip(Namespace.named(name), "link set lo up");
        return Namespace.named(name);
    }

    /** The prefix that runs a program in a network namespace. */
    public static List<String> in(Namespace namespace) {
        return List.of("nsenter", "--net=/run/netns/" + namespace);
    }

    public static void ip(Namespace namespace, String... commands) {
        unchecked(() ->
                EXEC.need(call(), arguments(in(namespace), "ip", "-batch", "-"), String.join("\n", commands) + "\n"));
    }

    /** @param type the type of file system, optionally followed by options for mkfs */
    public static void mkfs(String type, Object... devices) {
        List<String> argv = arguments(List.of(("mkfs." + type + " -q").split(" ")), List.of(devices));
        Assertions.assertDoesNotThrow(() -> FileSystems.runMkfs(EXEC, argv, call(300)));
    }

    /** Creates a file that contains a new file system. */
    public final Path newImage(String name, String type, int mebibytes) {
        sh("mkdir -p $(dirname $0); truncate -s $1M $0", name, mebibytes);
        mkfs(type, dir.resolve(name));
        return dir.resolve(name);
    }

    /** Mounts a new file system at {@code name}. Its image is {@code name.img}. */
    public final Path mountNew(String name, String type, int mebibytes) {
        newImage(name + ".img", type, mebibytes);
        sh("mount --mkdir -o loop $0.img $0", name);
        return dir.resolve(name);
    }

    /** Returns a loop device over a new file. */
    public final String loopDevice(String file, long bytes) {
        return sh("truncate -s $1 $0; losetup --find --show $0", file, bytes);
    }

    public final SimulatedDisk simulatedDisk(long bytes) {
        require("nbdfuse");
        SimulatedDisk disk = new SimulatedDisk(dir.resolve("drive"), bytes);
        atEnd(disk::close);
        return disk;
    }

    public static Path sparseFile(Path path, long bytes) throws IOException {
        try (RandomAccessFile file = new RandomAccessFile(path.toFile(), "rw")) {
            file.setLength(bytes);
        }
        return path;
    }

    /** The data is flushed when this returns. */
    public static void writeRandom(Path file, int mebibytes) {
        run(
                "dd",
                "if=/dev/urandom",
                "of=" + file,
                "bs=1M",
                "count=" + mebibytes,
                "iflag=fullblock",
                "conv=notrunc,fsync");
    }

    /** Overwrites part of the first occurrence of a text in a disk image. */
    public static void corrupt(Path image, String text) throws IOException {
        int offset = Files.readString(image, StandardCharsets.ISO_8859_1).indexOf(text);
        assertThat(offset).as("the offset of the text").isPositive();
        try (RandomAccessFile file = new RandomAccessFile(image.toFile(), "rw")) {
            file.seek(offset + 20L);
            file.writeBytes("ANOTHER");
        }
    }

    public static <T> T unchecked(Callable<T> work) {
        try {
            return work.call();
        } catch (Exception e) {
            throw new IllegalStateException(e.getMessage(), e);
        }
    }
}
