package sfo.ops.volume.fs;

import java.nio.file.Path;
import java.util.Locale;
import java.util.Optional;
import java.util.regex.Pattern;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.exec.Exec;
import sfo.protocol.model.Volume;

/**
 * Mounts a file system at {@code point} so that the kernel replays its log. The repair tools are not suitable for this:
 * xfs_repair never replays the log, and e2fsck clears a damaged journal without asking, even with {@code -p}.
 */
record LogReplay(Exec exec, Volume volume, String disk, Path point) {
    /**
     * The error messages of mount that indicate damage: EUCLEAN, EBADMSG, EIO and EINVAL. Other failures, such as a
     * lack of memory, a module or a loop device, do not match.
     */
    private static final Pattern DAMAGE = Pattern.compile(
            "Structure needs cleaning|Bad message|can't read superblock|Input/output error|bad superblock");

    /** Whether this error of mount means that the kernel has rejected what is on the disk. */
    static boolean indicatesDamage(String error) {
        return DAMAGE.matcher(error).find();
    }

    /**
     * Replays the log. Returns mount's error message if damage may have prevented the replay.
     *
     * @throws HostException if the mount fails for another reason, in which case the log may be intact
     */
    Optional<String> run(Call call) throws HostException {
        if (!mayBeDirty(call)) {
            return Optional.empty();
        }
        String type = volume.fileSystem().name().toLowerCase(Locale.ROOT);
        String options = volume.fileSystem() == Volume.FileSystem.XFS ? "nouuid" : "errors=remount-ro";
        CreatedDirectories.make(point);
        Call replaying = call.whileProgressing(() -> Mounts.transferred(Path.of(disk)));
        Exec.Output mount = exec.run(replaying, "mount", "-t", type, "-o", options, disk, point.toString());
        Mounts.unmount(exec, point, call);
        if (mount.ok() || !mayBeDirty(call)) {
            return Optional.empty();
        }
        String error = mount.err().lines().findFirst().orElse("mount exited with status " + mount.exit());
        if (!indicatesDamage(error)) {
            throw new HostException("cannot mount volume " + volume.name() + " to replay its log (" + error
                    + "); the log was kept; see dmesg, fix the cause and try again");
        }
        return Optional.of(error);
    }

    private boolean mayBeDirty(Call call) throws HostException {
        return switch (volume.fileSystem()) {
            // Ignore the exit code, because dumpe2fs prints the features before it fails on a damaged journal. If the
            // superblock is damaged, it prints no features, and the log counts as dirty.
            case EXT4 ->
                exec.run(call, "dumpe2fs", "-h", disk)
                        .out()
                        .lines()
                        .filter(line -> line.startsWith("Filesystem features:"))
                        .allMatch(features -> features.contains("needs_recovery"));
            case XFS -> true;
            case BTRFS, ZFS -> false; // These types are never repaired, so their logs are not at risk.
        };
    }
}
