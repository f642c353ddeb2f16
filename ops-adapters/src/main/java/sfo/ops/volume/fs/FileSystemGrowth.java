package sfo.ops.volume.fs;

import java.math.BigInteger;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BiFunction;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.api.Io;
import sfo.ops.api.Lack;
import sfo.ops.exec.Exec;
import sfo.ops.exec.Tools;
import sfo.protocol.model.Volume;

/** Grows a mounted file system, or an imported pool, to the size of its device. */
public final class FileSystemGrowth {
    private static final int CAP_SYS_RESOURCE = 24;

    private final Exec exec;
    private final BiFunction<String, Volume, Path> disks;
    private final BiFunction<String, String, Path> mountPoints;

    public FileSystemGrowth(
            Exec exec, BiFunction<String, Volume, Path> disks, BiFunction<String, String, Path> mountPoints) {
        this.exec = exec;
        this.disks = disks;
        this.mountPoints = mountPoints;
    }

    /** Throws if {@link #grow} cannot work on this appliance. */
    public void check(String group, Volume volume) throws HostException {
        Map<String, String> tool = switch (volume.fileSystem()) {
            case EXT4 -> Map.of("resize2fs", "e2fsprogs");
            case XFS -> Map.of("xfs_growfs", "xfsprogs");
            case BTRFS -> Map.of("btrfs", "btrfs-progs");
            case ZFS -> Map.of("zpool", "zfsutils-linux");
        };
        for (Lack lack : Tools.lacks(tool)) {
            throw new HostException(
                    "growing " + group + "/" + volume.name() + " requires " + lack.what() + "; " + lack.mend());
        }
        if (volume.fileSystem() == Volume.FileSystem.EXT4 && !mayGrowExt4()) {
            throw new HostException("growing a mounted ext4 file system requires CAP_SYS_RESOURCE, which the agent"
                    + " does not have; grant that capability to its container or service");
        }
    }

    private static boolean mayGrowExt4() throws HostException {
        return Io.TERSE.get(
                "cannot read the agent's capabilities",
                () -> Files.readAllLines(Path.of("/proc/self/status")).stream()
                        .filter(line -> line.startsWith("CapBnd:"))
                        .map(line -> new BigInteger(
                                line.substring("CapBnd:".length()).strip(), 16))
                        .anyMatch(capabilities -> capabilities.testBit(CAP_SYS_RESOURCE)));
    }

    /** Grows the file system. The new size is on disk when this returns. */
    public void grow(String group, Volume volume, Call call) throws HostException {
        Path disk = disks.apply(group, volume);
        Path point = mountPoints.apply(group, volume.name());
        String source = Mounts.at(point)
                .filter(mount -> volume.hasPool()
                        ? mount.source().equals(volume.pool(group))
                        : mount.file().equals(Optional.of(disk.toString())))
                .orElseThrow(() -> new HostException("volume " + volume.name() + " is not mounted at " + point))
                .source();
        for (Path loop : LoopDevices.over(disk)) {
            exec.need(call, "losetup", "--set-capacity", loop.toString());
        }
        Call resizing = call.whileProgressing(() -> Mounts.transferred(disk));
        switch (volume.fileSystem()) {
            case EXT4 -> exec.need(resizing, "resize2fs", source);
            case XFS -> exec.need(resizing, "xfs_growfs", "-d", point.toString());
            case BTRFS ->
                exec.need(resizing, "btrfs", "filesystem", "resize", deviceId(point, call) + ":max", point.toString());
            case ZFS -> new Zfs(exec, List.of()).expand(source, disk, volume.bytes(), resizing);
        }
        exec.need(call, "sync", "--file-system", point.toString());
    }

    /** The ID of a btrfs file system's only device. It is not 1 if an earlier device was removed. */
    private String deviceId(Path point, Call call) throws HostException {
        String usage = exec.need(call, "btrfs", "device", "usage", point.toString());
        Matcher id = Pattern.compile(", ID: (\\d+)").matcher(usage);
        if (!id.find()) {
            throw new HostException("btrfs device usage lists no device for " + point + ": " + usage.strip());
        }
        return id.group(1);
    }
}
