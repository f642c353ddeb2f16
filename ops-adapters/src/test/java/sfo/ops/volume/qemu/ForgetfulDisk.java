package sfo.ops.volume.qemu;

import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionTimeoutException;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.exec.Exec;

/**
 * A block device with a volatile write cache, as disks have: what was not flushed is gone when its power is cut, because
 * it was only in the memory of a process (nbdkit's write-back cache) that was killed.
 */
public final class ForgetfulDisk {
    private final Exec exec;
    /** What survives the cut. */
    final Path platter;

    private final Path socket;
    public final Path file;
    public final String device;

    public ForgetfulDisk(Exec exec, Path folder, long bytes) throws Exception {
        this.exec = exec;
        Files.createDirectories(folder);
        this.platter = folder.resolve("platter");
        this.socket = folder.resolve("nbd");
        this.file = folder.resolve("file");
        try (RandomAccessFile made = new RandomAccessFile(platter.toFile(), "rw")) {
            made.setLength(bytes);
        }
        Files.createFile(file);
        Path listens = folder.resolve("nbdkit.pid");
        List<String> server =
                new ArrayList<>(List.of("nbdkit", "-f", "-P", listens.toString(), "-U", socket.toString()));
        server.addAll(List.of("--filter=cache", "file", platter.toString(), "cache=writeback"));
        // the socket is there a moment before it listens, and nbdfuse tries but once
        start(server, () -> Files.exists(listens));
        start(List.of("nbdfuse", file.toString(), "nbd+unix:///?socket=" + socket), () -> Files.size(file) == bytes);
        device = exec.need(call(), "losetup", "--find", "--show", file.toString())
                .strip();
    }

    /** A second time if need be: beside other tests one was seen to vanish as it began, without a word. */
    private void start(List<String> argv, Callable<Boolean> serves) throws Exception {
        Path log = platter.resolveSibling(argv.get(0) + ".log");
        exec.daemon(argv, Map.of(), log);
        try {
            Awaitility.await().until(serves);
        } catch (ConditionTimeoutException e) {
            System.out.println(argv + " does not serve, and is started again; it said: " + Files.readString(log));
            exec.daemon(argv, Map.of(), log);
            Awaitility.await().atMost(Duration.ofMinutes(1)).until(serves);
        }
    }

    /** Copies what a power cut would leave now. */
    public void copyFlushed(Path copy) throws HostException, IOException {
        String pid = Files.readString(platter.resolveSibling("nbdkit.pid")).strip();
        exec.need(call(), "kill", "-STOP", pid);
        try {
            exec.need(call(), "cp", "--sparse=always", "--remove-destination", platter.toString(), copy.toString());
        } finally {
            exec.need(call(), "kill", "-CONT", pid);
        }
    }

    /** SIGKILL of the cache, and whatever the kernel still holds for the device is thrown away with it. */
    public void cutPower() throws HostException {
        for (String tool : List.of("nbdkit", "nbdfuse")) {
            try (Stream<ProcessHandle> all = ProcessHandle.allProcesses()) {
                all.filter(p -> isOurs(p, tool)).forEach(ProcessHandle::destroyForcibly);
            }
        }
        Awaitility.await().until(() -> {
            try (Stream<ProcessHandle> all = ProcessHandle.allProcesses()) {
                return all.noneMatch(p -> isOurs(p, "nbdkit") || isOurs(p, "nbdfuse"));
            }
        });
        exec.run(call(), "losetup", "--detach", device);
        exec.run(call(), "umount", "--lazy", file.toString());
    }

    private boolean isOurs(ProcessHandle process, String tool) {
        try {
            String line = Files.readString(Path.of("/proc/" + process.pid() + "/cmdline"));
            return line.startsWith(tool + "\0") && line.contains(socket.toString());
        } catch (java.io.IOException gone) {
            return false;
        }
    }

    private static Call call() {
        return Call.within(Duration.ofMinutes(5));
    }
}
