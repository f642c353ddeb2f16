package sfo.ops.volume;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.awaitility.Awaitility;
import sfo.ops.api.Call;
import sfo.ops.exec.Exec;
import sfo.ops.volume.fs.Mounts;

/**
 * A real ZFS of a host of its own: zfs-fuse in a mount namespace where its sockets, locks and caches are private, while mounts
 * below one folder are shared with the test, and those of other tests are gone. Process 1 of its namespace is killed with all else.
 */
public final class ZfsDaemon {
    private static final Duration START = Duration.ofMinutes(1);

    private static final String SCRIPT = """
            hostname "$1"
            awk '{print $5}' /proc/self/mountinfo | while read -r point; do
              case $point in "$2"*) continue ;; esac
              mount --make-private "$point" || continue
              case $point in /tmp/*) umount --lazy "$point" ;; esac
            done
            mkdir -p /run/zfs /run/lock /var/lib/zfs
            for own in /run/zfs /run/lock /var/lib/zfs; do mount -t tmpfs tmpfs "$own"; done
            exec zfs-fuse --no-daemon --no-kstat-mount --max-arc-size 16 --pidfile /run/zfs/pid
            """;

    public static final Map<String, String> NEEDS =
            Map.of("zfs-fuse", "zfs-fuse", "zpool", "zfs-fuse", "zfs", "zfs-fuse", "unshare", "util-linux");

    private final Exec exec;
    private final Path folder;
    private final Process unshare;
    private final ProcessHandle init;

    /** @param folder below which its mounts are seen by the test, and the test's by it */
    public ZfsDaemon(Exec exec, String host, Path folder) throws Exception {
        this.exec = exec;
        this.folder = folder;
        if (Mounts.at(folder).isEmpty()) {
            exec.need(call(), "mount", "--bind", folder.toString(), folder.toString());
            exec.need(call(), "mount", "--make-private", folder.toString());
            exec.need(call(), "mount", "--make-shared", folder.toString());
        }
        List<String> argv = new ArrayList<>(List.of("unshare", "--mount", "--uts", "--pid", "--fork", "--kill-child"));
        argv.addAll(List.of("--propagation", "unchanged", "/bin/sh", "-euc", SCRIPT, "zfs", host, folder.toString()));
        unshare = new ProcessBuilder(argv)
                .redirectErrorStream(true)
                .redirectOutput(folder.resolve("zfs-" + host + ".log").toFile())
                .start();
        Awaitility.await()
                .atMost(START)
                .until(() -> unshare.children().findFirst().isPresent());
        init = unshare.children().findFirst().orElseThrow();
        Awaitility.await()
                .atMost(START)
                .pollInterval(Duration.ofMillis(20))
                .until(() -> Files.readString(Path.of("/proc/" + init.pid() + "/comm"))
                                .startsWith("zfs-fuse")
                        && exec.run(call(), words("zpool", "list"), "").ok());
    }

    private static Call call() {
        return Call.within(Duration.ofMinutes(5));
    }

    private List<String> words(String... words) {
        List<String> argv = new ArrayList<>(within());
        argv.addAll(List.of(words));
        return argv;
    }

    /** The words before a command, for it to find this daemon. */
    public List<String> within() {
        return List.of("nsenter", "-t", String.valueOf(init.pid()), "-m", "-u", "--");
    }

    /** So that no command of it ends, until it goes on. */
    public void pause(boolean pause) throws Exception {
        exec.need(call(), "kill", pause ? "-STOP" : "-CONT", String.valueOf(init.pid()));
    }

    /** SIGKILL: its mounts stay as dead ones, which are taken away. */
    public void kill() throws Exception {
        init.destroyForcibly();
        if (!unshare.waitFor(20, TimeUnit.SECONDS)) {
            throw new IllegalStateException("zfs-fuse (process " + init.pid() + ") can't be killed");
        }
        for (Mounts.Mount mount : Mounts.all()) {
            if (mount.type().equals("fuse.zfs") && mount.point().startsWith(folder)) {
                exec.run(call(), "umount", "--lazy", mount.point().toString());
            }
        }
    }

    /** When all daemons of the folder are gone. */
    public static void unshare(Exec exec, Path folder) throws Exception {
        if (Mounts.at(folder).isPresent()) {
            exec.need(call(), "umount", "--lazy", folder.toString());
        }
    }
}
