package sfo.ops.volume;

import static sfo.ops.Sandbox.attempt;
import static sfo.ops.Sandbox.require;
import static sfo.ops.Sandbox.run;
import static sfo.ops.Sandbox.until;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import sfo.ops.Sandbox;
import sfo.ops.volume.fs.Mounts;

/**
 * Runs zfs-fuse in namespaces, with private sockets, locks and caches. Mounts below one directory are shared with the
 * test. Other tests' mounts are removed from the daemon's mount namespace. Killing process 1 of its PID namespace ends
 * all of its processes.
 */
public final class ZfsDaemon {
    private static final String SCRIPT = """
            hostname "$1"
            awk '{print $5}' /proc/self/mountinfo | while read -r point; do
              case $point in "$2"*) continue ;; esac
              case $point in
              /tmp/*) mount -n -c --make-rprivate "$point" && umount -n -l -i -c "$point" || : ;;
              *) mount -n -c --make-private "$point" || : ;;
              esac
            done
            mkdir -p /run/zfs /run/lock /var/lib/zfs
            for own in /run/zfs /run/lock /var/lib/zfs; do mount -t tmpfs tmpfs "$own"; done
            exec zfs-fuse --no-daemon --no-kstat-mount --max-arc-size 16 --pidfile /run/zfs/pid
            """;

    private final Path folder;
    private final Process unshare;
    private final ProcessHandle init;

    /**
     * @param folder the directory below which the daemon and the test share their mounts */
    public ZfsDaemon(String host, Path folder) throws Exception {
        this.folder = folder;
        if (Mounts.at(folder).isEmpty()) {
            run("mount", "--rbind", folder, folder);
            run("mount", "--make-private", folder);
            run("mount", "--make-shared", folder);
        }
        List<String> argv = new ArrayList<>(List.of("unshare", "--mount", "--uts", "--pid", "--fork", "--kill-child"));
        argv.addAll(List.of("--propagation", "unchanged", "/bin/sh", "-euc", SCRIPT, "zfs", host, folder.toString()));
        unshare = new ProcessBuilder(argv)
                .redirectErrorStream(true)
                .redirectOutput(folder.resolve("zfs-" + host + ".log").toFile())
                .start();
        until(() -> unshare.children().findFirst().isPresent());
        init = unshare.children().findFirst().orElseThrow();
        until(() -> Files.readString(Path.of("/proc/" + init.pid() + "/comm")).startsWith("zfs-fuse")
                && attempt(within(), "zpool", "list").ok());
    }

    /** The prefix that makes a command use this daemon. */
    public List<String> within() {
        return List.of("nsenter", "-t", String.valueOf(init.pid()), "-m", "-u", "--");
    }

    /** Pauses or resumes the daemon. ZFS commands hang while it is paused. */
    public void pause(boolean pause) throws Exception {
        run("kill", pause ? "-STOP" : "-CONT", init.pid());
    }

    /** Kills the daemon and removes its stale mounts. */
    public void kill() throws Exception {
        init.destroyForcibly();
        if (!unshare.waitFor(20, TimeUnit.SECONDS)) {
            throw new IllegalStateException("zfs-fuse (process " + init.pid() + ") can't be killed");
        }
        for (Mounts.Mount mount : Mounts.all()) {
            if (mount.type().equals("fuse.zfs") && mount.point().startsWith(folder)) {
                attempt("umount", "--lazy", mount.point());
            }
        }
    }

    /** Starts a daemon that is killed when the test ends. */
    public static ZfsDaemon start(Sandbox sandbox, String host) throws Exception {
        require("zfs-fuse");
        ZfsDaemon daemon = new ZfsDaemon(host, sandbox.dir);
        sandbox.atEnd(daemon::kill);
        return daemon;
    }
}
