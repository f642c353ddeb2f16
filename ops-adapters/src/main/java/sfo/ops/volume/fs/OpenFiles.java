package sfo.ops.volume.fs;

import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import sfo.ops.exec.ProcFs;
import sfo.ops.libc.Libc;
import sfo.ops.libc.RawLibc;

/**
 * Tells whether a process uses any of the given mounts. It compares mount IDs, because the same path can name another
 * file system in another process. It never calls stat, which fails or hangs on a broken file system.
 */
final class OpenFiles {
    private static final Pattern MOUNT_ID = Pattern.compile("mnt_id:\\s*(\\d+)");
    private static final Pattern MAPPING =
            Pattern.compile("(?m)^0*(\\p{XDigit}+)-0*(\\p{XDigit}+) \\S+ \\S+ (\\p{XDigit}+):(\\p{XDigit}+) ");

    private final List<MountTree.Entry> mounts;
    private final Set<String> devices;
    private final Set<Path> targets;

    /** @param targets additional files to look for, named as in the links in /proc/PID/fd */
    OpenFiles(List<MountTree.Entry> mounts, Set<Path> targets) {
        this.mounts = mounts;
        this.devices = mounts.stream().map(MountTree.Entry::device).collect(Collectors.toSet());
        this.targets = targets;
    }

    boolean areUsedBy(Path process) {
        return Stream.of("cwd", "root", "exe").map(process::resolve).anyMatch(link -> leadsToMount(process, link))
                || hasDescriptor(process)
                || hasMapping(process);
    }

    private boolean hasDescriptor(Path process) {
        return ProcFs.descriptors(process).anyMatch(link -> {
            Path target = ProcFs.target(link);
            return targets.contains(target)
                    || (target.isAbsolute() && namesMount(process, process.resolve("fdinfo/" + link.getFileName())));
        });
    }

    private boolean hasMapping(Path process) {
        return MAPPING.matcher(ProcFs.read(process.resolve("maps")))
                .results()
                .filter(map ->
                        devices.contains(Integer.parseInt(map.group(3), 16) + ":" + Integer.parseInt(map.group(4), 16)))
                .anyMatch(map ->
                        leadsToMount(process, process.resolve("map_files/" + map.group(1) + "-" + map.group(2))));
    }

    private boolean leadsToMount(Path process, Path link) {
        int fd = RawLibc.open(link.toString(), Libc.O_PATH_CLOEXEC);
        if (fd < 0) {
            return false; // The process has exited, or is a kernel thread.
        }
        try {
            return namesMount(process, Path.of("/proc/self/fdinfo/" + fd));
        } finally {
            RawLibc.close(fd);
        }
    }

    /** A mount with a matching ID is looked up again, because the ID may have passed to another mount meanwhile. */
    private boolean namesMount(Path process, Path fdinfo) {
        Matcher id = MOUNT_ID.matcher(ProcFs.read(fdinfo));
        return id.find()
                && mounts.stream()
                        .filter(mount -> mount.id() == Integer.parseInt(id.group(1)))
                        .anyMatch(mount -> mount.isSeenBy(process) || mount.isSeenBy(mount.process()));
    }
}
