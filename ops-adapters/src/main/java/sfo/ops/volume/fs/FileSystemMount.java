package sfo.ops.volume.fs;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BiFunction;
import sfo.ops.api.Adapter;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.api.Io;
import sfo.ops.api.Lack;
import sfo.ops.exec.Exec;
import sfo.ops.exec.Tools;
import sfo.ops.volume.state.Claims;
import sfo.protocol.json.Json;
import sfo.protocol.model.Claim;
import sfo.protocol.model.Volume;
import sfo.protocol.plan.Facts;
import sfo.protocol.plan.Resource.MountedVolume;

/** Mounts a primary volume and stores the claim on it. Refuses a volume that already stores a higher claim. */
public final class FileSystemMount implements Adapter<MountedVolume> {
    private final Exec exec;
    private final BiFunction<String, Volume, Path> disks;
    private final boolean copies;

    /** @param disks maps a group and a primary volume to the volume's file, device or directory */
    public FileSystemMount(Exec exec, BiFunction<String, Volume, Path> disks) {
        this(exec, disks, false);
    }

    /** Mounts copies of volumes, for a drill. */
    public static FileSystemMount ofCopies(Exec exec, BiFunction<String, Volume, Path> disks) {
        return new FileSystemMount(exec, disks, true);
    }

    private FileSystemMount(Exec exec, BiFunction<String, Volume, Path> disks, boolean copies) {
        this.copies = copies;
        this.exec = exec;
        this.disks = disks;
    }

    @Override
    public Class<MountedVolume> kind() {
        return MountedVolume.class;
    }

    @Override
    public List<Lack> lacks() {
        return Tools.lacks(
                Map.of(
                        "mount", "mount",
                        "umount", "mount",
                        "losetup", "mount",
                        "blkid", "util-linux",
                        "fsfreeze", "util-linux"),
                false);
    }

    @Override
    public Facts inspect(MountedVolume resource, Call call) throws HostException {
        Path point = Path.of(resource.mountPoint());
        Optional<Mounts.Mount> mount = Mounts.at(point);
        if (mount.isEmpty()) {
            return Facts.of(
                    "mounted", "no", "folder", CreatedDirectories.nearest(point).toString());
        }
        if (isBroken(mount.get(), disk(resource))) {
            return Facts.of("mounted", "failed", "folder", point.toString());
        }
        boolean ours = isOf(mount.get(), disk(resource));
        return Facts.of(
                "mounted",
                ours
                        ? "yes"
                        : "another: " + mount.get().file().orElse(mount.get().source()),
                "claim",
                ours ? ClaimFile.read(point).map(Json::text).orElse("") : "",
                "folder",
                point.toString());
    }

    @Override
    public boolean holds(MountedVolume resource, Facts facts) {
        return facts.get("mounted").equals("yes") && facts.get("claim").equals(Json.text(resource.claim()));
    }

    @Override
    public void apply(MountedVolume resource, Call call) throws HostException {
        Path point = Path.of(resource.mountPoint());
        Path disk = disk(resource);
        refuseMereFolder(disk);
        Optional<Mounts.Mount> mount = Mounts.at(point);
        if (mount.isPresent() && (isDeadOf(mount.get(), disk) || isBroken(mount.get(), disk))) {
            // Remove the broken mount that a dead FUSE daemon or an I/O error has left.
            unmount(point, call);
            mount = Optional.empty();
        }
        if (mount.isPresent() && !isOf(mount.get(), disk)) {
            throw new HostException(
                    point + " is in use: " + mount.get().source() + " is mounted there; expected volume "
                            + resource.volume().name() + " or nothing; run: umount " + point);
        }
        if (mount.isEmpty()) {
            CreatedDirectories.make(point);
            mount(resource, point, call);
        }
        try {
            stamp(resource, point);
        } catch (HostException e) {
            if (mount.isEmpty()) {
                unmount(point, call);
            }
            throw e;
        }
        limitDirtyData(point);
    }

    private void limitDirtyData(Path point) throws HostException {
        Optional<Mounts.Mount> mount = Mounts.at(point);
        if (mount.isPresent() && !copies) {
            DirtyLimit.HOST.set(mount.get(), Mounts.all());
        }
    }

    /**
     * Removes the dirty limit and then unmounts, because another volume may take over the loop device as soon as it is
     * free.
     */
    private void unmount(Path point, Call call) throws HostException {
        Optional<Mounts.Mount> mount = Mounts.at(point);
        if (mount.isPresent() && !copies) {
            DirtyLimit.HOST.remove(mount.get(), Mounts.all());
        }
        try {
            Mounts.unmount(exec, point, call);
        } catch (HostException e) {
            limitDirtyData(point);
            throw e;
        }
    }

    private void mount(MountedVolume resource, Path point, Call call) throws HostException {
        Volume.FileSystem type = resource.volume().fileSystem();
        try {
            Mounts.mount(exec, disk(resource), type, copies, point, call);
        } catch (HostException e) {
            boolean repairable = !copies && (type == Volume.FileSystem.EXT4 || type == Volume.FileSystem.XFS);
            if (repairable && LogReplay.indicatesDamage(String.valueOf(e.getMessage()))) {
                throw new HostException(
                        e.getMessage() + " If the disk works and no appliance can mount the volume, a repair is needed,"
                                + " which may discard its latest changes. On the active appliance, run: sfo resume "
                                + resource.group() + " --accept-loss; if that appliance is lost, run: sfo failover "
                                + resource.group() + " --repair --accept-loss",
                        e);
            }
            throw e;
        }
    }

    private static void stamp(MountedVolume resource, Path point) throws HostException {
        Claim found = ClaimFile.read(point).orElse(Claim.NONE);
        Claims.refuseStale(
                "the file system of volume " + resource.volume().name(), resource.group(), found, resource.claim());
        if (!found.equals(resource.claim())) {
            ClaimFile.write(point, resource.claim());
        }
    }

    @Override
    public void revert(MountedVolume resource, Facts before, Call call) throws HostException {
        if (before.get("mounted").equals("yes") && !before.get("served").equals("yes")) {
            // The volume was mounted before the step, so leave it mounted.
            return;
        }
        Path point = Path.of(resource.mountPoint());
        Path disk = disk(resource);
        for (Optional<Mounts.Mount> mount = Mounts.at(point);
                mount.isPresent() && (isDeadOf(mount.get(), disk) || isOf(mount.get(), disk));
                mount = Mounts.at(point)) {
            if (before.forcesUnmount()) {
                BusyMounts.evict(exec, point, call);
            }
            unmount(point, call);
        }
        // Wait even if nothing was mounted, because an earlier revert may have failed after its unmount.
        Mounts.awaitFree(exec, disk, call);
        CreatedDirectories.remove(point, before.get("folder"));
    }

    /**
     * Whether the mount is a loop device over a dead FUSE daemon's file, whose path the kernel can no longer report.
     */
    private static boolean isDeadOf(Mounts.Mount mount, Path disk) {
        String file = mount.file().orElse("");
        return mount.source().startsWith("/dev/loop")
                && !file.equals(disk.toString())
                && (file.isEmpty() || file.equals("/") || file.startsWith(disk.toString()));
    }

    private static boolean isBroken(Mounts.Mount mount, Path disk) throws HostException {
        return isOf(mount, disk) && (mount.readOnly() || ClaimFile.refusesWrites(mount.point()));
    }

    /**
     * Whether {@code disk} is the source of the mount. Directories can be compared by identity, because every subvolume
     * and dataset has its own device number.
     */
    private static boolean isOf(Mounts.Mount mount, Path disk) throws HostException {
        return Io.TERSE.get(
                "cannot inspect " + mount.point(),
                () -> Files.isDirectory(disk)
                        ? Files.isSameFile(mount.point(), disk)
                        : mount.file().equals(Optional.of(disk.toString())));
    }

    /** Refuses the empty mount point of an unmounted dataset, which is a directory on the system disk. */
    private static void refuseMereFolder(Path disk) throws HostException {
        Io.TERSE.run("cannot inspect " + disk, () -> {
            if (Files.isDirectory(disk)
                    && Files.getAttribute(disk, "unix:dev")
                            .equals(Files.getAttribute(disk.resolveSibling(""), "unix:dev"))) {
                throw new HostException(disk
                        + " is a plain directory; expected the volume's subvolume or dataset to be mounted there; see: zfs list, findmnt "
                        + disk);
            }
        });
    }

    /** The source of another file system that occupies the mount point. */
    public Optional<String> foreignMount(MountedVolume resource) throws HostException {
        Optional<Mounts.Mount> mount = Mounts.at(Path.of(resource.mountPoint()));
        return mount.isEmpty() || isDeadOf(mount.get(), disk(resource)) || isOf(mount.get(), disk(resource))
                ? Optional.empty()
                : mount.map(Mounts.Mount::source);
    }

    private Path disk(MountedVolume resource) {
        return disks.apply(resource.group(), resource.volume());
    }
}
