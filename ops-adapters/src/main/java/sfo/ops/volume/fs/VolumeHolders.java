package sfo.ops.volume.fs;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.api.Io;
import sfo.ops.exec.Exec;
import sfo.ops.exec.ProcFs;
import sfo.ops.volume.fs.MountTree.Entry;

/**
 * The processes, mounts and devices that keep a mounted volume from being released.
 *
 * @param processes the processes' directories in /proc
 * @param mounts other mounts of the volume, mounts of an image file on the volume, and mounts on the volume's
 *     directories
 * @param loops the loop devices that are backed by files on the volume
 */
record VolumeHolders(List<Path> processes, List<Entry> mounts, List<Path> loops, List<Path> swapFiles) {

    /** @param ignored selects the processes to ignore, together with their mount namespaces */
    static VolumeHolders of(Exec exec, Path point, Predicate<Path> ignored, Call call) throws HostException {
        List<Path> processes =
                list("/proc", "[0-9]*").stream().filter(ignored.negate()).toList();
        MountTree tree = new MountTree(processes);
        Path real = Mounts.real(point);
        List<Entry> managed = managed(tree, real);
        List<Entry> direct = tree.all()
                .filter(mount -> managed.stream().anyMatch(mount::isPartOf))
                .filter(mount -> !SnapshotMounts.isView(real, mount.point()))
                .toList();
        List<Path> loops = loops(exec, direct, call);
        List<Entry> all = tree.all()
                .filter(mount -> direct.contains(mount) || isOfLoop(mount, loops) || isOverlayOn(mount, direct))
                .toList();
        List<Entry> removed = new ArrayList<>(managed);
        for (Entry mount : tree.all().toList()) {
            boolean holds = all.stream().anyMatch(held -> held.equals(mount) || mount.isChildOf(held));
            if (holds && removed.stream().noneMatch(other -> tree.goesWith(mount, other))) {
                removed.add(mount);
            }
        }
        OpenFiles files = new OpenFiles(
                all, Stream.concat(loops.stream(), sockets(direct)).collect(Collectors.toSet()));
        return new VolumeHolders(
                processes.stream().filter(files::areUsedBy).toList(),
                removed.subList(managed.size(), removed.size()),
                loops,
                ProcFs.read(Path.of("/proc/swaps"))
                        .lines()
                        .map(line -> Path.of(ProcFs.unescape(line.split("\\s", 2)[0])))
                        .filter(file -> isOn(direct, file))
                        .toList());
    }

    /** The volume's own mounts: the one at {@code point}, the dataset or subvolume that is bound there, and a pool's datasets. */
    private static List<Entry> managed(MountTree tree, Path point) {
        List<Entry> local = tree.all().filter(Entry::isLocal).toList();
        return local.stream().filter(mount -> mount.point().equals(point)).reduce((below, above) -> above).stream()
                .flatMap(top -> local.stream()
                        .filter(mount -> mount.equals(top)
                                || (mount.isPartOf(top) && local.indexOf(mount) < local.indexOf(top))
                                || (mount.type().endsWith("zfs")
                                        && mount.point().startsWith(point)
                                        && mount.source().matches(Pattern.quote(top.source()) + "[/@].*"))))
                .toList();
    }

    private static boolean isOn(List<Entry> mounts, Path file) {
        return mounts.stream().anyMatch(mount -> mount.isLocal() && file.startsWith(mount.point()));
    }

    private static boolean isOfLoop(Entry mount, List<Path> loops) {
        return loops.stream().anyMatch(loop -> mount.source().matches(loop + "(p\\d+)?"));
    }

    private static boolean isOverlayOn(Entry mount, List<Entry> volume) {
        return mount.isLocal()
                && mount.type().equals("overlay")
                && Stream.of(mount.options().split("[,=:]", -1)).anyMatch(layer -> isOn(volume, Path.of(layer)));
    }

    /** The Unix sockets that are bound to files on the volume. Each keeps its mount busy. */
    private static Stream<Path> sockets(List<Entry> volume) {
        return ProcFs.read(Path.of("/proc/net/unix"))
                .lines()
                .map(line -> line.split(" +", 8))
                .filter(fields -> fields.length == 8 && fields[7].startsWith("/"))
                .filter(fields -> isOn(volume, Path.of(fields[7])) && Files.exists(Path.of(fields[7])))
                .map(fields -> Path.of("socket:[" + fields[6] + "]"));
    }

    /**
     * The loop devices over the volume's files. Only a loop device with a matching path is queried, because a query to
     * a loop device on another volume may hang.
     */
    private static List<Path> loops(Exec exec, List<Entry> volume, Call call) throws HostException {
        List<Path> found = new ArrayList<>();
        for (Path block : list("/sys/block", "loop*")) {
            Path file = Path.of(ProcFs.read(block.resolve("loop/backing_file")).strip());
            if (volume.stream().anyMatch(mount -> file.startsWith(mount.point()))) {
                String loop = "/dev/" + block.getFileName();
                String device = exec.run(call, "losetup", "--noheadings", "--output", "BACK-MAJ:MIN", loop)
                        .out()
                        .strip();
                if (volume.stream().anyMatch(mount -> mount.device().equals(device))
                        || isOnSubvolume(exec, volume, file, device, call)) {
                    found.add(Path.of(loop));
                }
            }
        }
        return found;
    }

    /**
     * Whether the file is on a btrfs subvolume of the volume. Such files report their subvolume's device number, not
     * their mount's.
     */
    private static boolean isOnSubvolume(Exec exec, List<Entry> volume, Path file, String device, Call call)
            throws HostException {
        if (!volume.get(0).type().equals("btrfs") || !isOn(volume, file)) {
            return false;
        }
        Exec.Output number =
                exec.run(call, "find", String.valueOf(file.getParent()), "-maxdepth", "0", "-printf", "%D");
        return number.ok() && Mounts.deviceNumbers(Long.parseLong(number.out())).equals(device);
    }

    private static List<Path> list(String directory, String glob) throws HostException {
        return Io.TERSE.list("cannot list " + directory, Path.of(directory), glob);
    }

    List<String> names() {
        return Stream.of(
                        processes.stream().map(ProcFs::name),
                        mounts.stream().map(Entry::describe),
                        loops.stream().map(loop -> "loop device " + loop),
                        swapFiles.stream().map(file -> "swap file " + file))
                .flatMap(names -> names)
                .toList();
    }
}
