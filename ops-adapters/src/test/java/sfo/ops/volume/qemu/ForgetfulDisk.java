package sfo.ops.volume.qemu;

import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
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
        try {
            serve(bytes);
        } catch (ConditionTimeoutException e) {
            // Beside other tests, nbdkit has been seen to exit just after its start.
            System.out.println(
                    "the disk is not served, and is started again: " + Files.readString(folder.resolve("log")));
            killDaemons();
            serve(bytes);
        }
        device = exec.need(call(), "losetup", "--find", "--show", file.toString())
                .strip();
    }

    private void serve(long bytes) throws HostException, IOException {
        Path log = platter.resolveSibling("log");
        Path pid = platter.resolveSibling("nbdkit.pid");
        Files.deleteIfExists(pid);
        Files.deleteIfExists(socket);
        List<String> server = new ArrayList<>(List.of("nbdkit", "-f", "-P", pid.toString(), "-U", socket.toString()));
        server.addAll(List.of("--filter=cache", "file", platter.toString(), "cache=writeback"));
        exec.daemon(server, Map.of(), log);
        // The socket exists a moment before it listens, and nbdfuse tries only once.
        Awaitility.await().until(() -> Files.exists(pid));
        exec.daemon(List.of("nbdfuse", file.toString(), "nbd+unix:///?socket=" + socket), Map.of(), log);
        Awaitility.await().until(() -> Files.size(file) == bytes);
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
        killDaemons();
        exec.run(call(), "losetup", "--detach", device);
        exec.run(call(), "umount", "--lazy", file.toString());
    }

    private void killDaemons() {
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
