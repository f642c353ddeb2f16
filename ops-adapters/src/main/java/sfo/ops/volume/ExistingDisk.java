package sfo.ops.volume;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.exec.Exec;
import sfo.ops.volume.fs.ClaimFile;
import sfo.ops.volume.fs.FileSystems;
import sfo.ops.volume.fs.PoolLabel;
import sfo.ops.volume.fs.Zfs;
import sfo.protocol.control.ExistingData;
import sfo.protocol.model.Claim;
import sfo.protocol.model.Volume.FileSystem;

/** Checks that a block device or image file holds one complete, unused file system or pool. Only reads. */
public final class ExistingDisk {
    private static final int S_IFMT = 0xF000;
    private static final int S_IFBLK = 0x6000;
    private static final int SECTOR = 512;
    private static final int NOTHING_FOUND = 2;
    private static final int AMBIGUOUS = 8;
    private static final String POOL = "zfs_member";
    private static final Map<String, FileSystem> TYPES =
            Map.of("ext4", FileSystem.EXT4, "xfs", FileSystem.XFS, "btrfs", FileSystem.BTRFS, POOL, FileSystem.ZFS);
    private static final Pattern BTRFS_DEVICES = Pattern.compile("(?m)^num_devices\\s+(\\d+)$");

    private final Exec exec;
    private final Zfs zfs;
    private final Fstab fstab;
    private final Path path;

    public ExistingDisk(Exec exec, Zfs zfs, Path fstab, Path path) {
        this.exec = exec;
        this.zfs = zfs;
        this.fstab = new Fstab(fstab);
        this.path = path;
    }

    /**
     * @param resumed whether an interrupted creation of this volume has already accepted the disk
     * @param probe where the file system is mounted read-only for a moment
     */
    public ExistingData inspect(String group, Claim claim, boolean resumed, Path probe, Call call)
            throws HostException {
        long bytes = size(call);
        Map<String, String> tags = signature(call);
        needNoPartitions(tags, call);
        FileSystem type = type(tags, call);
        Optional<ExistingData.Pool> pool =
                type == FileSystem.ZFS ? Optional.of(pool(group, resumed, call)) : Optional.empty();
        Optional<String> user = DeviceUsers.of(path);
        if (user.isPresent()) {
            throw new HostException(path + " is in use: " + user.get());
        }
        Optional<String> entry = fstab.entry(path, tags);
        if (entry.isPresent()) {
            throw new HostException(
                    path + " would be mounted at boot, bypassing the mirror (" + entry.get() + "); remove that line");
        }
        if (type == FileSystem.BTRFS) {
            needSingleBtrfs(call);
        }
        if (pool.isEmpty()) {
            Optional<Claim> served = lastClaim(type, probe, call);
            if (!resumed && served.isPresent() && !served.get().equals(claim)) {
                throw new HostException(path + " may belong to another group: it was last served by appliance "
                        + served.get().appliance() + " under claim "
                        + served.get().tag() + ", but group " + group
                        + " has claim " + claim.tag()
                        + ". If no group uses it any more, mount it, delete .sfo/claim and unmount it");
            }
        }
        return new ExistingData(bytes, type, pool);
    }

    private Optional<Claim> lastClaim(FileSystem type, Path probe, Call call) throws HostException {
        try {
            return FileSystems.readOnly(exec, path, type, probe, ClaimFile::read, call);
        } catch (HostException e) {
            throw new HostException(
                    "cannot read the file system on " + path + "; check that it mounts by hand: " + e.getMessage(), e);
        }
    }

    private long size(Call call) throws HostException {
        if (!Files.exists(path)) {
            throw new HostException(path + " does not exist; to list the disks, run: lsblk -f");
        }
        try {
            if (!Files.isRegularFile(path)) {
                if (((int) Files.getAttribute(path, "unix:mode") & S_IFMT) != S_IFBLK) {
                    throw new HostException(path + " is neither a block device nor a regular file");
                }
                if (exec.need(call, "blockdev", "--getro", path.toString())
                        .strip()
                        .equals("1")) {
                    throw new HostException(path + " is read-only; expected a writable device");
                }
            }
            try (FileChannel channel = FileChannel.open(path)) {
                return channel.size() / SECTOR * SECTOR;
            }
        } catch (IOException e) {
            throw new HostException("cannot read " + path + ": " + e.getMessage(), e);
        }
    }

    private Map<String, String> signature(Call call) throws HostException {
        Exec.Output output = exec.run(call, "blkid", "--probe", "-o", "export", path.toString());
        if (output.exit() == AMBIGUOUS) {
            throw new HostException(path + " has several conflicting signatures; to list them, run: wipefs " + path);
        }
        if (!output.ok() && !(output.exit() == NOTHING_FOUND && output.err().isBlank())) {
            throw new HostException(
                    "cannot identify " + path + ": " + output.err().strip());
        }
        return DiskContent.tags(output.out());
    }

    private void needNoPartitions(Map<String, String> tags, Call call) throws HostException {
        if (!tags.containsKey("PTTYPE")) {
            return;
        }
        String table = path + " has a " + tags.get("PTTYPE") + " partition table";
        // Ignore the exit code, because partx fails if the partition table is empty.
        List<String> numbers = exec.run(call, "partx", "--raw", "--noheadings", "--output", "NR", "-", path.toString())
                .out()
                .lines()
                .toList();
        if (numbers.isEmpty()) {
            if (tags.containsKey("TYPE")) {
                return; // The apparent partition table is only a boot loader's signature.
            }
            throw new HostException(table + " without partitions, so there is no data to keep");
        }
        List<String> devices = Files.isRegularFile(path)
                ? List.of()
                : exec.need(call, "lsblk", "--raw", "--noheadings", "--paths", "-o", "TYPE,NAME", path.toString())
                        .lines()
                        .filter(line -> line.startsWith("part "))
                        .map(line -> line.substring("part ".length()))
                        .toList();
        throw new HostException(table + "; give --backing the partition that holds the data: "
                + (devices.isEmpty()
                        ? "partition " + String.join(" or ", numbers)
                                + ", which has no device yet; run: losetup --find --show --partscan " + path
                        : String.join(" or ", devices)));
    }

    private FileSystem type(Map<String, String> tags, Call call) throws HostException {
        String found = tags.getOrDefault("TYPE", "");
        FileSystem type = TYPES.get(found);
        if (type != null) {
            return type;
        }
        if (!found.isEmpty()) {
            throw new HostException(path + " holds " + found + "; expected ext4, xfs, btrfs or a ZFS pool");
        }
        // Ask zdb too, because blkid recognizes a new pool only after several transactions.
        if (Exec.find("zdb").isPresent() && PoolLabel.read(zfs, path, call).isPresent()) {
            return FileSystem.ZFS;
        }
        throw new HostException(
                path
                        + " holds no recognizable file system or pool; to erase and format it, replace --keep-data with --wipe");
    }

    private void needSingleBtrfs(Call call) throws HostException {
        Matcher devices =
                BTRFS_DEVICES.matcher(exec.need(call, "btrfs", "inspect-internal", "dump-super", path.toString()));
        if (!devices.find()) {
            throw new HostException("btrfs inspect-internal dump-super reports no num_devices for " + path);
        }
        if (!devices.group(1).equals("1")) {
            throw new HostException(path + " is one of " + devices.group(1)
                    + " devices of a btrfs file system; expected a single device. To replicate a subvolume of it, use"
                    + " --btrfs");
        }
    }

    private ExistingData.Pool pool(String group, boolean resumed, Call call) throws HostException {
        PoolLabel label = PoolLabel.read(zfs, path, call)
                .orElseThrow(() -> new HostException(
                        path + " holds no complete ZFS pool; it may be a spare or cache device. See: zdb -l " + path));
        String pool = "pool " + label.name() + " on " + path;
        if (!label.singleDevice()) {
            throw new HostException(pool + " has several devices; expected a pool on a single device");
        }
        for (Zfs.Pool imported : zfs.pools(call)) {
            if (imported.guid().equals(label.guid())) {
                throw new HostException(pool + " is imported; run: zpool export " + imported.name());
            }
        }
        if (!resumed && !label.exported()) {
            throw new HostException(pool + " was not exported, so another host may be using it; if none is, import the"
                    + " pool, then run: zpool export " + label.name());
        }
        // Use the pool's name to tell whether it may belong to another group. Reading the claim stored in the pool
        // would need an import, which writes to the pool.
        if (label.name().contains(".") && !label.name().startsWith(group + ".")) {
            throw new HostException(pool + " may belong to another group, because its name has the form GROUP.VOLUME."
                    + " If no group uses it, import it under a name without a dot, run zfs inherit sfo:claim on it, and"
                    + " export it");
        }
        return new ExistingData.Pool(label.name(), label.onDevice());
    }
}
