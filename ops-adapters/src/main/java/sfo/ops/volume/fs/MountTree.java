package sfo.ops.volume.fs;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import sfo.ops.api.HostException;
import sfo.ops.api.Io;
import sfo.ops.exec.ProcFs;

/** The mounts of all mount namespaces that have a process. Source: proc_pid_mountinfo(5), mount_namespaces(7). */
final class MountTree {
    private static final Path SELF = Path.of("/proc/self");

    /**
     * One line of mountinfo.
     *
     * @param id the mount ID. The kernel reuses it, in any namespace, as soon as the mount is gone
     * @param device the file system's device number, as {@code major:minor}
     * @param tags the propagation settings, such as {@code shared:1}
     * @param process the directory in /proc of one process in the mount's namespace
     */
    record Entry(
            int id,
            int parent,
            String device,
            Path root,
            Path point,
            List<String> tags,
            String type,
            String source,
            String options,
            Path process) {
        boolean isLocal() {
            return process.equals(SELF);
        }

        /** Whether this mounts the same directory as {@code other}, or a part of it. */
        boolean isPartOf(Entry other) {
            return device.equals(other.device) && root.startsWith(other.root);
        }

        /** Whether this is mounted on a directory of {@code other}. */
        boolean isChildOf(Entry other) {
            return parent == other.id && process.equals(other.process);
        }

        /** Whether the process's namespace has this mount now, and not a later one with the same ID. */
        boolean isSeenBy(Path viewer) {
            try {
                return entries(viewer).stream().anyMatch(now -> now.id == id && now.isPartOf(this));
            } catch (IOException exited) {
                return false;
            }
        }

        String describe() {
            return "mount " + point + (isLocal() ? "" : " in the mount namespace of " + ProcFs.name(process));
        }
    }

    private final List<Entry> entries = new ArrayList<>();

    MountTree(List<Path> processes) throws HostException {
        Io.TERSE.run("cannot read /proc/self/mountinfo", () -> entries.addAll(entries(SELF)));
        Set<Path> seen = new HashSet<>(Set.of(namespace(SELF)));
        // A process in a chroot sees only a part of its namespace, so it is read last.
        Map<Boolean, List<Path>> seesAll = processes.stream()
                .collect(Collectors.partitioningBy(
                        process -> ProcFs.target(process.resolve("root")).getNameCount() == 0));
        for (boolean whole : List.of(true, false)) {
            for (Path process : seesAll.getOrDefault(whole, List.of())) {
                Path namespace = namespace(process);
                try {
                    if (seen.add(namespace)) {
                        entries.addAll(entries(process));
                    }
                } catch (IOException exited) {
                    seen.remove(namespace);
                }
            }
        }
    }

    static Path namespace(Path process) {
        return ProcFs.target(process.resolve("ns/mnt"));
    }

    private static List<Entry> entries(Path process) throws IOException {
        List<Entry> entries = new ArrayList<>();
        for (String line : ProcFs.mountInfo(process).split("\n", -1)) {
            String[] halves = line.split(" - ", 2);
            if (halves.length == 2) {
                String[] left = halves[0].split(" ", -1);
                String[] right = halves[1].split(" ", -1);
                entries.add(new Entry(
                        Integer.parseInt(left[0]),
                        Integer.parseInt(left[1]),
                        left[2],
                        Path.of(ProcFs.unescape(left[3])),
                        Path.of(ProcFs.unescape(left[4])),
                        List.of(left).subList(6, left.length),
                        right[0],
                        ProcFs.unescape(right[1]),
                        ProcFs.unescape(right[2]),
                        process));
            }
        }
        return entries;
    }

    /** All mounts, starting with the agent's namespace. Each namespace is listed in mount order. */
    Stream<Entry> all() {
        return entries.stream();
    }

    /** Whether the kernel unmounts {@code mount} together with {@code original}. */
    boolean goesWith(Entry mount, Entry original) {
        Entry parent = all().filter(mount::isChildOf).findFirst().orElse(null);
        Entry origin = all().filter(original::isChildOf).findFirst().orElse(null);
        return mount.equals(original)
                || (parent != null
                        && origin != null
                        && mount.device.equals(original.device)
                        && follows(parent, origin)
                        && covered(mount, parent).equals(covered(original, origin)));
    }

    /**
     * Whether mount events propagate from {@code origin}. Any slave mount counts, because its chain of masters may pass
     * through a namespace that has no process to inspect.
     */
    private static boolean follows(Entry mount, Entry origin) {
        return mount.device.equals(origin.device)
                && origin.tags.stream()
                        .filter(tag -> tag.startsWith("shared:"))
                        .anyMatch(group ->
                                mount.tags.stream().anyMatch(tag -> tag.equals(group) || tag.startsWith("master:")));
    }

    private static Path covered(Entry mount, Entry parent) {
        return parent.root.resolve(parent.point.relativize(mount.point));
    }
}
