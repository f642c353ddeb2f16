package sfo.ops.volume.disk;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.exec.Exec;
import sfo.ops.exec.ProcFs;
import sfo.ops.volume.BlockStat;
import sfo.ops.volume.fs.Mounts;
import sfo.ops.volume.fs.Zfs;
import sfo.protocol.model.ShellWord;

/**
 * Walks down from a device, a file or a dataset through every layer that stores it, and collects those that have lost
 * their redundancy or that ignore flushes. It reads no disk, so idle disks stay asleep.
 */
public final class StorageLayers {
    /** One letter for each disk of a dm-raid or dm-mirror target. "A" is a working disk that is in sync. */
    private static final Pattern LEGS =
            Pattern.compile("(?m)^\\d+ \\d+ (?:raid \\S+ \\d+|mirror .*? \\d+/\\d+ 1) (\\S+)");

    private static final Pattern POOL_DEVICE = Pattern.compile("(?m)^\\t {2,}(\\S+)");

    /**
     * @param command shows the details, or corrects the setting
     * @param passing whether the flaw ends by itself
     */
    public record Flaw(String text, String command, boolean passing) {
        Flaw(String text, String command) {
            this(text, command, false);
        }
    }

    private final Exec exec;
    private final Zfs zfs;
    private final Call call;
    private final Set<String> seen = new HashSet<>();
    private final List<Flaw> degraded = new ArrayList<>();
    private final List<Flaw> unflushed = new ArrayList<>();

    public StorageLayers(Exec exec, Zfs zfs, Call call) {
        this.exec = exec;
        this.zfs = zfs;
        this.call = call;
    }

    public List<Flaw> degraded() {
        return List.copyOf(degraded);
    }

    public List<Flaw> unflushed() {
        return List.copyOf(unflushed);
    }

    /** Visits a block device, or the file system of a file or directory. The health probes report one that is missing. */
    public void visit(Path path) throws HostException {
        Optional<Path> device = BlockStat.directory(path);
        if (device.isPresent()) {
            visitDevice(device.get());
        } else if (Files.isRegularFile(path) || Files.isDirectory(path)) {
            Path real = real(path);
            Optional<Mounts.Mount> mount = Mounts.all().stream()
                    .filter(each -> real.startsWith(each.point()))
                    .reduce((one, later) -> later.point().startsWith(one.point()) ? later : one);
            if (mount.isPresent()) {
                visitFileSystem(mount.get());
            }
        }
    }

    private void visitFileSystem(Mounts.Mount mount) throws HostException {
        if (mount.type().endsWith("zfs")) {
            visitDataset(mount.source(), false);
            return;
        }
        Optional<Path> device = BlockStat.directory(Path.of(mount.source()));
        if (device.isEmpty()) {
            return;
        }
        visitDevice(device.get());
        String name = name(real(device.get()));
        for (Path btrfs : ProcFs.list(Path.of("/sys/fs/btrfs"))) {
            if (Files.exists(btrfs.resolve("devices/" + name))) {
                for (Path other : ProcFs.list(btrfs.resolve("devices"))) {
                    visitDevice(other);
                }
                if (ProcFs.list(btrfs.resolve("devinfo")).stream()
                        .anyMatch(disk -> read(disk.resolve("missing")).equals("1"))) {
                    degraded.add(new Flaw(
                            "the btrfs file system at " + mount.point() + " lacks a device", "btrfs filesystem show"));
                }
            }
        }
    }

    /** Visits a device by its directory in sysfs. */
    void visitDevice(Path directory) throws HostException {
        Path device = real(Files.exists(directory.resolve("partition")) ? directory.resolve("..") : directory);
        if (!seen.add(device.toString())) {
            return;
        }
        String name = name(device);
        String missing = read(device.resolve("md/degraded"));
        // A new RAID 5 is built as a degraded array that recovers.
        if (missing.equals("1") && read(device.resolve("md/sync_action")).equals("recover")) {
            degraded.add(new Flaw(
                    "the array /dev/" + name + " is still filling one of its disks", "cat /proc/mdstat", true));
        } else if (missing.matches("[1-9]\\d*")) {
            degraded.add(new Flaw(
                    "the array /dev/" + name + " lacks " + missing + " of its "
                            + read(device.resolve("md/raid_disks")).split(" ", 2)[0] + " disks",
                    "mdadm --detail /dev/" + name));
        }
        List<Path> lower = FlushSpeed.below(device);
        String mapped = read(device.resolve("dm/name"));
        if (lower.stream().anyMatch(leg -> read(leg.resolve("dm/name")).matches(".*_[rm]image_\\d+"))) {
            Matcher legs = LEGS.matcher(exec.need(call, "dmsetup", "status", "--noflush", "--", mapped));
            // All disks show "a" during the first synchronization.
            if (legs.find() && !legs.group(1).matches("A+|a+")) {
                degraded.add(new Flaw(
                        "the LVM RAID /dev/mapper/" + mapped + " has a failed or outdated disk",
                        "lvs -a -o +devices,lv_health_status"));
            }
        }
        String file = read(device.resolve("loop/backing_file"));
        if (!file.isEmpty()) {
            visit(Path.of(file));
        }
        if (name.matches("zd\\d+")) {
            visitZvol(name);
        }
        for (Path each : lower) {
            visitDevice(each);
        }
    }

    private void visitZvol(String name) throws HostException {
        Path links = Path.of("/dev/zvol");
        Optional<Path> link;
        try (Stream<Path> all = Files.walk(links)) {
            link = all.filter(each -> Files.isSymbolicLink(each) && real(each).endsWith(name))
                    .findFirst();
        } catch (IOException | UncheckedIOException e) {
            throw new HostException("cannot find the ZFS volume of /dev/" + name + ": " + e.getMessage(), e);
        }
        if (link.isPresent()) {
            visitDataset(links.relativize(link.get()).toString(), false);
        }
    }

    /** Checks the settings of a pool that lies on the volume, and so has no devices of its own. */
    public void visitDatasets(String pool) throws HostException {
        zfs.ignoringFlushes(pool, call).forEach(this::ignoresFlushes);
    }

    private void ignoresFlushes(String dataset) {
        unflushed.add(new Flaw(
                "dataset " + dataset + " has sync=disabled", "zfs set sync=standard " + ShellWord.of(dataset)));
    }

    /** @param withChildren whether the datasets below it hold the volume's data too */
    public void visitDataset(String dataset, boolean withChildren) throws HostException {
        zfs.ignoringFlushes(dataset, call).stream()
                .filter(each -> withChildren || each.equals(dataset))
                .forEach(this::ignoresFlushes);
        String pool = dataset.split("/", 2)[0];
        if (!seen.add(pool)) {
            return;
        }
        if (zfs.pools(call).stream()
                .anyMatch(each -> each.name().equals(pool) && each.health().equals("DEGRADED"))) {
            degraded.add(new Flaw("the ZFS pool " + pool + " is degraded", "zpool status " + ShellWord.of(pool)));
        }
        Exec.Output devices = zfs.run(call, "zpool", "status", "-P", pool);
        // zfs-fuse has no -P. It prints whole paths, but leaves out "/dev/".
        String status = devices.ok() ? devices.out() : zfs.need(call, "zpool", "status", pool);
        for (String device : POOL_DEVICE
                .matcher(status)
                .results()
                .map(match -> match.group(1))
                .toList()) {
            visit(Path.of("/dev").resolve(device));
        }
    }

    private static String name(Path path) {
        return String.valueOf(path.getFileName());
    }

    private static Path real(Path path) {
        try {
            return path.toRealPath();
        } catch (IOException gone) {
            return path;
        }
    }

    private static String read(Path attribute) {
        return ProcFs.attribute(attribute).orElse("");
    }
}
