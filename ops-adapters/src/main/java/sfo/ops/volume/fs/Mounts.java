package sfo.ops.volume.fs;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.exec.DeviceRelease;
import sfo.ops.exec.Exec;
import sfo.ops.exec.IoCounters;
import sfo.ops.exec.LoopDevice;
import sfo.ops.exec.Native;
import sfo.ops.exec.Poll;
import sfo.ops.exec.ProcFs;
import sfo.ops.volume.nbd.NbdDevices;
import sfo.protocol.model.Volume;

/** Lists, creates and removes the mounts of a volume's file or device. */
public final class Mounts {
    private static final Logger LOG = LoggerFactory.getLogger(Mounts.class);

    public static final Duration BUSY_RETRY = Duration.ofSeconds(3);

    /**
     * One mount.
     *
     * @param file the backing file of its loop device, or the device itself
     * @param root the mounted directory within the file system, usually {@code /}
     */
    public record Mount(Path point, String type, String source, Optional<String> file, boolean readOnly, String root) {}

    private Mounts() {}

    public static List<Mount> all() throws HostException {
        return listed("");
    }

    /** The mounts at and below a {@link #real} path, in the order of the mount table. */
    public static List<Mount> within(Path real) throws HostException {
        return listed(real.toString()).stream()
                .filter(mount -> mount.point().startsWith(real))
                .toList();
    }

    /**
     * Returns the mounts whose mountinfo line contains {@code text}. Other lines are skipped before parsing, because
     * resolving each mount's device costs extra system calls.
     */
    static List<Mount> listed(String text) throws HostException {
        List<Mount> mounts = new ArrayList<>();
        try {
            for (String line : ProcFs.mountInfo(Path.of("/proc/self")).lines().toList()) {
                if (!ProcFs.unescape(line).contains(text)) {
                    continue;
                }
                String[] halves = line.split(" - ", 2);
                String[] left = halves[0].split(" ", -1);
                String[] right = halves[1].split(" ", -1);
                String source = ProcFs.unescape(right[1]);
                mounts.add(new Mount(
                        Path.of(ProcFs.unescape(left[4])),
                        right[0],
                        source,
                        file(source),
                        isReadOnly(right[2]),
                        ProcFs.unescape(left[3])));
            }
        } catch (IOException e) {
            throw new HostException("cannot read /proc/self/mountinfo: " + e.getMessage(), e);
        }
        return mounts;
    }

    /** Checks the superblock options, which show a file system that has become read-only after an error. */
    private static boolean isReadOnly(String options) {
        return Stream.of(options.split(",", -1)).anyMatch(List.of("ro", "emergency_ro", "shutdown")::contains);
    }

    /** The topmost mount at {@code point}. */
    public static Optional<Mount> at(Path point) throws HostException {
        return stack(point).stream().reduce((a, b) -> b);
    }

    private static List<Mount> stack(Path point) throws HostException {
        Path real = real(point);
        return within(real).stream().filter(m -> m.point().equals(real)).toList();
    }

    /** Resolves symbolic links in the parent directory, to match the paths in the mount table. */
    public static Path real(Path point) {
        Path above = point.getParent();
        try {
            return above == null ? point : above.toRealPath().resolve(above.relativize(point));
        } catch (IOException notThere) {
            return point;
        }
    }

    public static List<Mount> of(Path disk) throws HostException {
        return all().stream()
                .filter(m -> m.file().equals(Optional.of(disk.toString())))
                .toList();
    }

    /** The bytes that have passed through a device, or through a file's loop devices. It does not touch the file. */
    static long transferred(Path disk) {
        try {
            List<Path> loops = LoopDevices.over(real(disk));
            return loops.isEmpty() && disk.startsWith("/dev")
                    ? IoCounters.ofDevice(disk)
                    : loops.stream().mapToLong(IoCounters::ofDevice).sum();
        } catch (HostException e) {
            LOG.warn("Cannot observe the progress of {}: {}", disk, e.getMessage());
            return 0;
        }
    }

    /**
     * Mounts the file, device or directory. Does not enable direct I/O on a loop device, because that loses writes over
     * FUSE.
     */
    static void mount(Exec exec, Path disk, Volume.FileSystem type, Path point, Call call) throws HostException {
        mount(exec, disk, type, false, point, call);
    }

    /** @param copy whether the disk is a copy of a volume; the original has the same UUID and may be mounted too */
    static void mount(Exec exec, Path disk, Volume.FileSystem type, boolean copy, Path point, Call call)
            throws HostException {
        if (Files.isDirectory(disk)) {
            // Bind-mount a subvolume or dataset. Use noatime so that reads do not change it.
            exec.need(call, "mount", "--bind", "-o", "noatime", disk.toString(), point.toString());
        } else {
            // The progress of btrfs is its count of commits (ADR 0016), so commit as often as ext4 and ZFS do.
            String options = "noatime" + (copy && type == Volume.FileSystem.XFS ? ",nouuid" : "")
                    + (type == Volume.FileSystem.BTRFS ? ",commit=5" : "");
            mountBlocks(exec, disk, type, options, point, call.whileProgressing(() -> transferred(disk)));
        }
        if (at(point).isEmpty()) {
            throw new HostException("mount succeeded, but nothing is mounted at " + point
                    + "; if systemd unmounted it, the reason is in its log: journalctl _PID=1");
        }
    }

    /** Mounts a device, or a file through a loop device. */
    private static void mountBlocks(Exec exec, Path disk, Volume.FileSystem type, String options, Path point, Call call)
            throws HostException {
        String name = type.name().toLowerCase(Locale.ROOT);
        boolean file = Files.isRegularFile(disk);
        // Create a loop device only if the file has none, because it must never have two. Otherwise the mount command
        // reuses the existing device.
        if (file && LoopDevices.over(real(disk)).isEmpty()) {
            try (LoopDevice loop = LoopDevice.over(disk)) {
                LoopDevices.fitRequestsToFuse(loop.path());
                exec.need(call, "mount", "-t", name, "-o", options, loop.path().toString(), point.toString());
                return;
            } catch (IOException e) {
                LOG.info("Leaving the loop device to mount: {}", e.getMessage());
            }
        }
        exec.need(call, "mount", "-t", name, "-o", (file ? "loop," : "") + options, disk.toString(), point.toString());
    }

    /** Removes the stale mount that a dead FUSE daemon leaves behind. */
    public static void clearDead(Exec exec, Path disk, Call call) throws HostException {
        while (at(disk).isPresent()) {
            exec.need(call, "umount", "--lazy", disk.toString());
        }
    }

    /** Unmounts everything at {@code point}, and waits until the devices below are free. */
    public static void unmount(Exec exec, Path point, Call call) throws HostException {
        long patience = System.nanoTime() + BUSY_RETRY.toNanos();
        List<Mount> there = stack(point);
        while (!there.isEmpty()) {
            Mount top = there.get(there.size() - 1);
            // If the NBD device is dead, fail its requests so that the unmount does not hang. Skip this for a busy
            // mount: it will stay mounted, so its writers should keep waiting.
            if (NbdDevices.HOST.isDead(top.source()) && users(point).isEmpty()) {
                NbdDevices.fail(Path.of(top.source()));
            }
            Call flushing = call.whileProgressing(() -> transferred(Path.of(top.source())));
            Exec.Output output = exec.run(flushing, "umount", point.toString());
            List<Mount> left = stack(point);
            if (output.ok() && left.size() == there.size()) {
                throw new HostException("umount succeeded, but " + point + " is still mounted; see: findmnt " + point);
            } else if (output.ok()) {
                awaitRelease(exec, top, call);
            } else if (System.nanoTime() > patience || call.left().isZero()) {
                throw new HostException(
                        "cannot unmount " + point + ": " + output.err().strip() + holders(point));
            } else {
                Poll.every(Duration.ofMillis(50)).pause();
            }
            there = left;
        }
    }

    private static void awaitRelease(Exec exec, Mount gone, Call call) throws HostException {
        String source = gone.source();
        if (!source.startsWith("/dev/") || !usedNowhere(source)) {
            return;
        }
        Path device = Path.of(source);
        if (source.matches("/dev/loop\\d+")) {
            awaitDetached(exec, gone, call);
        } else if (!NbdDevices.HOST.isDead(source) && !DeviceRelease.await(device, () -> !isClaimed(device), call)) {
            // The volume's engine decides whether this is an error, when it releases the device.
            LOG.warn("{} is still in use after unmounting {}", source, gone.point());
        }
    }

    private static boolean isClaimed(Path device) {
        try {
            return Native.isUsed(device);
        } catch (IOException e) {
            LOG.info("Not waiting for the release of {}: {}", device, e.getMessage());
            return false;
        }
    }

    private static void awaitDetached(Exec exec, Mount gone, Call call) throws HostException {
        String source = gone.source();
        Path loop = Path.of(source);
        Poll.Condition detached =
                () -> gone.file().isEmpty() || !loopFile(source).equals(gone.file());
        Call unaided = Call.within(BUSY_RETRY.dividedBy(2));
        DeviceRelease.await(loop, () -> detached.holds() || unaided.left().isZero(), call);
        if (!detached.holds()) {
            // A loop device that was created with losetup does not detach itself.
            exec.run(call, "losetup", "--detach", source);
        }
        if (!DeviceRelease.await(loop, detached, call)) {
            throw new HostException("loop device " + source + " is still in use after unmounting"
                    + ProcFs.mountedElsewhere(source).orElse("; see: losetup -l"));
        }
    }

    /** Waits until the kernel has released the unmounted loop devices over {@code disk}. */
    static void awaitFree(Exec exec, Path disk, Call call) throws HostException {
        for (Path loop : LoopDevices.over(disk)) {
            awaitRelease(exec, new Mount(disk, "", loop.toString(), Optional.of(disk.toString()), false, "/"), call);
        }
    }

    private static boolean usedNowhere(String source) throws HostException {
        return all().stream().noneMatch(m -> m.source().equals(source));
    }

    /** Describes the processes and mounts that keep a file system busy. */
    static String holders(Path point) throws HostException {
        List<String> found = users(point);
        return found.isEmpty()
                ? "; no process on this host is using it, but it may be in use in another mount namespace"
                : "; in use by " + String.join(", ", found) + "; stop or unmount these, then try again";
    }

    private static List<String> users(Path point) throws HostException {
        return BusyMounts.names(point, process -> false);
    }

    private static Optional<String> file(String source) {
        if (!source.startsWith("/dev/") || source.startsWith("/dev/loop")) {
            return loopFile(source);
        }
        try {
            // Resolve the path, because device-mapper names are symbolic links.
            return Optional.of(Path.of(source).toRealPath().toString());
        } catch (IOException gone) {
            return Optional.of(source);
        }
    }

    private static Optional<String> loopFile(String source) {
        if (!source.startsWith("/dev/loop")) {
            return Optional.empty();
        }
        return ProcFs.attribute(Path.of("/sys/block", source.substring("/dev/".length()), "loop/backing_file"));
    }

    /** A device number as MAJOR:MINOR, which is its form in the mount table and in sysfs. */
    public static String deviceNumbers(long device) {
        return ((device >> 8) & 0xfff) + ":" + ((device & 0xff) | ((device >> 12) & 0xfff00));
    }
}
