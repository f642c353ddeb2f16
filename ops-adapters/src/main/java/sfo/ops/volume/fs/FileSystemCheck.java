package sfo.ops.volume.fs;

import java.nio.file.Path;
import java.util.Optional;
import java.util.function.BiFunction;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import sfo.ops.api.Adapter;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.exec.Exec;
import sfo.protocol.model.ResourceNames;
import sfo.protocol.model.Volume;
import sfo.protocol.plan.Facts;
import sfo.protocol.plan.Resource.CheckedFileSystem;

/** Checks and repairs the file system of a volume that may be damaged, before it is mounted. */
public final class FileSystemCheck implements Adapter<CheckedFileSystem> {
    private static final Logger LOG = LoggerFactory.getLogger(FileSystemCheck.class);

    /** The exit code of e2fsck for uncorrected errors. Lower codes mean that the file system is clean now. */
    private static final int E2FSCK_UNCORRECTED = 4;

    /** The exit code of xfs_repair if it changed nothing because the log holds changes or cannot be read. */
    private static final int XFS_DIRTY_LOG = 2;

    private static final int REPORTED_CHARACTERS = 500;

    private final Exec exec;
    private final BiFunction<String, Volume, Path> disks;
    private final Path run;

    /**
     * @param disks maps a group and a primary volume to the volume's file or device
     * @param run a directory for temporary mount points
     */
    public FileSystemCheck(Exec exec, BiFunction<String, Volume, Path> disks, Path run) {
        this.exec = exec;
        this.disks = disks;
        this.run = run;
    }

    @Override
    public Class<CheckedFileSystem> kind() {
        return CheckedFileSystem.class;
    }

    /** Reports nothing, because each checker comes in the same package as its mkfs, which is required already. */
    @Override
    public Facts inspect(CheckedFileSystem resource, Call call) throws HostException {
        Optional<Mounts.Mount> temporary = Mounts.at(point(resource));
        boolean inUse = temporary.isEmpty()
                && !Mounts.of(disks.apply(resource.group(), resource.volume())).isEmpty();
        return inUse ? Facts.of("mounted", "yes") : Facts.NOTHING;
    }

    /**
     * A mounted file system counts as checked: the check precedes the mount, and must never repair a mounted file
     * system.
     */
    @Override
    public boolean holds(CheckedFileSystem resource, Facts facts) {
        return !facts.isNothing();
    }

    @Override
    public void apply(CheckedFileSystem resource, Call call) throws HostException {
        revert(resource, Facts.NOTHING, call);
        if (holds(resource, inspect(resource, call))) {
            return;
        }
        Volume volume = resource.volume();
        String disk = disks.apply(resource.group(), volume).toString();
        Optional<String> unreplayed = new LogReplay(exec, volume, disk, point(resource)).run(call);
        Exec.Output result = switch (volume.fileSystem()) {
            case EXT4 -> {
                if (unreplayed.isPresent()) {
                    requireLossAccepted(resource, unreplayed.get());
                }
                yield exec.run(call, "e2fsck", "-f", "-y", disk);
            }
            case XFS -> repairXfs(resource, disk, unreplayed, call);
            // Only check, because the btrfs manual warns against an unattended --repair.
            case BTRFS -> exec.run(call, "btrfs", "check", "--readonly", disk);
            case ZFS -> throw new IllegalArgumentException("ZFS has no offline check");
        };
        if (isDamaged(volume, result)) {
            throw new HostException("the file system of volume " + volume.name() + " is damaged: "
                    + report(result)
                    + "; to serve it anyway, repeat the command with --skip "
                    + ResourceNames.fileSystemCheck(volume));
        }
    }

    /** Makes only the repairs that are safe without an operator, and returns the checker's report if damage is left. */
    public Optional<String> safeCheck(String group, Volume volume, Call call) throws HostException {
        String disk = disks.apply(group, volume).toString();
        Optional<String> unreplayed =
                new LogReplay(exec, volume, disk, point(new CheckedFileSystem(group, volume))).run(call);
        Exec.Output result = switch (volume.fileSystem()) {
            case EXT4 -> exec.run(call, "e2fsck", unreplayed.isPresent() ? "-n" : "-p", disk);
            case XFS -> exec.run(call, "xfs_repair", "-n", disk);
            case BTRFS -> exec.run(call, "btrfs", "check", "--readonly", disk);
            case ZFS -> throw new IllegalArgumentException("ZFS has no offline check");
        };
        if (unreplayed.isPresent()) {
            return Optional.of(unreplayed.get() + " " + report(result));
        }
        return Optional.of(report(result)).filter(report -> isDamaged(volume, result));
    }

    private static boolean isDamaged(Volume volume, Exec.Output result) {
        return result.exit() >= (volume.fileSystem() == Volume.FileSystem.EXT4 ? E2FSCK_UNCORRECTED : 1);
    }

    private static String report(Exec.Output result) {
        String report = (result.out() + result.err()).strip().replaceAll("\\s+", " ");
        return report.substring(Math.max(0, report.length() - REPORTED_CHARACTERS));
    }

    private Exec.Output repairXfs(CheckedFileSystem resource, String disk, Optional<String> unreplayed, Call call)
            throws HostException {
        Exec.Output result = exec.run(call, "xfs_repair", disk);
        if (result.exit() != XFS_DIRTY_LOG) {
            return result;
        }
        requireLossAccepted(resource, unreplayed.orElse("it is still dirty after a mount"));
        return exec.run(call, "xfs_repair", "-L", disk);
    }

    private static void requireLossAccepted(CheckedFileSystem resource, String evidence) throws HostException {
        String problem = "the log of volume " + resource.volume().name() + " cannot be replayed (" + evidence + ")";
        if (!resource.lossAccepted()) {
            throw new HostException(problem + ", and a repair may discard the changes in it; the log was kept;"
                    + " to repair the volume anyway, repeat the command with --accept-loss");
        }
        LOG.warn("{}: {}; repairing it with --accept-loss", resource.group(), problem);
    }

    @Override
    public void revert(CheckedFileSystem resource, Facts before, Call call) throws HostException {
        Mounts.unmount(exec, point(resource), call);
    }

    private Path point(CheckedFileSystem resource) {
        return run.resolve(resource.group() + "." + resource.volume().name());
    }
}
