package sfo.ops.health;

import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import sfo.ops.api.HostException;
import sfo.ops.health.ProbeProcess.Reply;
import sfo.ops.health.ProbeProcess.Request;
import sfo.ops.volume.fs.Mounts;

/**
 * Finds out why clients cannot create a file on a volume. It inspects the shares' directories, and creates a test file
 * in the agent's own directory, where clients do not see it. Both checks run in a child process, because either may
 * hang.
 *
 * @param shares the directories in which clients may create files
 */
record FileCreation(ProbeProcess process, Path point, List<Path> shares) {
    /** BTRFS_SUPER_MAGIC, see statfs(2). */
    private static final String BTRFS = "9123683e";

    /**
     * The space that statfs(2) reports as available to users other than root. Within a project or dataset, that
     * reflects its quota.
     */
    private record Space(long freeBlocks, long blocks, long freeInodes, long inodes, String type) {

        static Space parse(String line) {
            String[] fields = line.strip().split(" ", 5);
            return new Space(
                    Long.parseUnsignedLong(fields[0]),
                    Long.parseUnsignedLong(fields[1]),
                    Long.parseUnsignedLong(fields[2]),
                    Long.parseUnsignedLong(fields[3]),
                    fields[4]);
        }

        Optional<String> shortage() {
            if (blocks != 0 && freeBlocks == 0) {
                return Optional.of("no free space");
            }
            return inodes != 0 && freeInodes == 0 ? Optional.of("no free inodes") : Optional.empty();
        }
    }

    /** Finds the obstacles that can be detected without a write. */
    Optional<String> inspect() throws HostException {
        for (Path share : shares) {
            Reply space = process.ask(Request.SPACE, share);
            if (!space.ok()) {
                return Optional.of("the directory of a share is not accessible: " + share + ": " + space.error());
            }
            if (!process.ask(Request.ACCESS, share).ok()) {
                return Optional.of("directory " + share + " is immutable (chattr +i) or on a read-only mount");
            }
            Optional<String> shortage = Space.parse(space.result()).shortage();
            if (shortage.isPresent()) {
                return volumeSpace()
                        .flatMap(FileCreation::full)
                        .or(() -> Optional.of("the quota of " + share + " leaves " + shortage.get()));
            }
        }
        return shares.isEmpty() ? Optional.empty() : volumeSpace().flatMap(FileCreation::full);
    }

    /** The volume's free space; empty if it cannot be read. The next write probe reports a failed volume. */
    private Optional<Space> volumeSpace() throws HostException {
        return Optional.of(process.ask(Request.SPACE, point))
                .filter(Reply::ok)
                .map(reply -> Space.parse(reply.result()));
    }

    private static Optional<String> full(Space volume) {
        return volume.shortage().map(lack -> "it has " + lack + "; delete files or snapshots, or enlarge the volume");
    }

    /**
     * Creates and removes a test file, and returns the reason if that fails. This finds shortages that statfs(2) does
     * not show, such as an exhausted btrfs quota group.
     */
    Optional<String> attempt() throws HostException {
        String cause =
                process.ask(Request.CREATE, point.resolve(".sfo/health.new")).error();
        if (cause.isEmpty() || cause.equals("File exists") || ProbeFile.isAboutPath(cause)) {
            return Optional.empty();
        }
        if (!cause.startsWith("No space left")) {
            return Optional.of(cause);
        }
        Optional<Space> space = volumeSpace();
        return space.flatMap(FileCreation::full)
                .or(() -> Optional.of(
                        space.filter(known -> known.type.equals(BTRFS)).isPresent()
                                ? "it has no free space for data or metadata; to see which, run: btrfs filesystem usage "
                                        + point
                                : "it has no free space or inodes; delete files or snapshots, or enlarge the volume"));
    }

    /** A mount that hides the volume or a share's directory. What clients write there is not replicated. */
    Optional<Mounts.Mount> cover(Mounts.Mount volume, List<Mounts.Mount> all) {
        return all.stream()
                .dropWhile(mount -> !mount.equals(volume))
                .filter(mount -> !mount.source().equals(volume.source())
                        && !mount.source().startsWith(volume.source() + "/"))
                .filter(mount -> mount.point().equals(volume.point()) || hidesShare(volume, mount))
                .findFirst();
    }

    private boolean hidesShare(Mounts.Mount volume, Mounts.Mount other) {
        return other.point().startsWith(volume.point())
                && shares.stream()
                        .anyMatch(share ->
                                volume.point().resolve(point.relativize(share)).startsWith(other.point()));
    }
}
