package sfo.ops;

import static sfo.ops.Sandbox.run;
import static sfo.ops.Sandbox.until;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ThreadLocalRandom;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import sfo.ops.api.HostException;
import sfo.ops.network.Namespace;
import sfo.ops.volume.fs.Mounts;

/**
 * Removes what a {@link Sandbox} has left on this machine. A sandbox's name contains the test's process ID, so the
 * leftovers of a killed run can be recognized.
 */
final class Leftovers {
    private static final Path NAMESPACES = Path.of("/run/netns");
    private static final Path TEMPORARY = Path.of(System.getProperty("java.io.tmpdir", "/tmp"));
    private static final Pattern NAME = Pattern.compile("sb(\\d{1,7})-[0-9a-z]{5}");
    private static boolean killedRunsRemoved;

    private Leftovers() {}

    /**
     * Creates a sandbox directory. Its name is short enough for NetBIOS, and is never a prefix of another sandbox's
     * name.
     */
    static Path newDirectory() throws IOException {
        String random = Integer.toString(ThreadLocalRandom.current().nextInt(1 << 20, 1 << 25), 32);
        return Files.createDirectory(
                TEMPORARY.resolve("sb" + ProcessHandle.current().pid() + "-" + random));
    }

    static synchronized void removeOfKilledRuns() throws Exception {
        if (killedRunsRemoved) {
            return;
        }
        killedRunsRemoved = true;
        for (String name : names(TEMPORARY)) {
            Matcher sandbox = NAME.matcher(name);
            if (sandbox.matches()
                    && ProcessHandle.of(Long.parseLong(sandbox.group(1))).isEmpty()) {
                remove(TEMPORARY.resolve(name));
            }
        }
    }

    static void remove(Path directory) throws Exception {
        if (!Files.exists(Path.of("/proc/self"))) {
            // Outside Linux, only the quick tests run, and they leave nothing behind but files.
            run("rm", "-rf", directory);
            return;
        }
        detachLoopDevices(directory);
        until("the processes of " + directory + " have ended", () -> !killUsers(directory));
        for (String namespace : names(NAMESPACES)) {
            if (namespace.contains(directory.getFileName().toString())) {
                Namespace.named(namespace).processes().forEach(ProcessHandle::destroyForcibly);
                run("ip", "netns", "del", namespace);
            }
        }
        for (Optional<Path> point = lastMount(directory); point.isPresent(); point = lastMount(directory)) {
            run("umount", "--lazy", "--no-canonicalize", point.get());
        }
        run("rm", "-rf", "--one-file-system", directory);
    }

    /**
     * Detaches the directory's loop devices. Skips autoclear devices, which detach themselves and may belong to another
     * test a moment later.
     */
    private static void detachLoopDevices(Path directory) {
        for (String device : names(Path.of("/sys/block"))) {
            String loop = "/sys/block/" + device + "/loop/";
            if (read(loop + "backing_file").startsWith(directory + "/")
                    && read(loop + "autoclear").startsWith("0")) {
                run("losetup", "--detach", "/dev/" + device);
            }
        }
    }

    private static boolean killUsers(Path directory) {
        List<ProcessHandle> users = ProcessHandle.allProcesses()
                .filter(process -> commandLine(process).contains(directory.toString()))
                .filter(process -> !isStartedByAnotherTest(process, directory))
                .toList();
        users.forEach(ProcessHandle::destroyForcibly);
        return !users.isEmpty();
    }

    /**
     * When a server starts, its script unmounts the volumes of all other tests from the server's view, and so names
     * their directories. If that command were killed, the server would keep the remaining volumes busy.
     */
    private static boolean isStartedByAnotherTest(ProcessHandle process, Path directory) {
        String parent = process.parent().map(Leftovers::commandLine).orElse("");
        return NAME.matcher(parent).find() && !parent.contains(directory.toString());
    }

    private static String commandLine(ProcessHandle process) {
        return read("/proc/" + process.pid() + "/cmdline");
    }

    private static Optional<Path> lastMount(Path directory) throws HostException {
        return Mounts.all().stream()
                .map(Mounts.Mount::point)
                .filter(point -> point.startsWith(directory))
                .reduce((earlier, later) -> later);
    }

    private static String[] names(Path directory) {
        return Objects.requireNonNullElse(directory.toFile().list(), new String[0]);
    }

    private static String read(String kernelFile) {
        try {
            return Files.readString(Path.of(kernelFile), StandardCharsets.ISO_8859_1);
        } catch (IOException gone) {
            return "";
        }
    }
}
