package sfo.ops.health;

import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.exec.Exec;
import sfo.ops.volume.DiskProbe;
import sfo.ops.volume.fs.Mounts;

/**
 * Finds out why clients cannot create a file on a volume. It creates one only in the agent's own directory, where
 * clients do not see it, and inspects the directories of the shares. Child processes do both, because either may hang.
 *
 * @param shares the directories in which clients may create files
 */
record FileCreation(Exec exec, Path point, List<Path> shares) {
    /** The maximum number of directories on one command line. */
    private static final int BATCH = 200;

    /**
     * The space that statfs(2) reports as available to users other than root. Within a project or dataset, that
     * reflects its quota.
     */
    private record Space(long freeBlocks, long blocks, long freeInodes, long inodes, String type) {
        static final String FORMAT = "--format=%a %b %d %c %T";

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
    Optional<String> inspect(Call call) throws HostException {
        for (int from = 0; from < shares.size(); from += BATCH) {
            Optional<String> obstacle = inspect(shares.subList(from, Math.min(shares.size(), from + BATCH)), call);
            if (obstacle.isPresent()) {
                return obstacle;
            }
        }
        return Optional.empty();
    }

    private Optional<String> inspect(List<Path> directories, Call call) throws HostException {
        List<String> names = directories.stream().map(Path::toString).toList();
        Exec.Output locked =
                run(call, List.of("find", "-H"), names, "-maxdepth", "0", "!", "-writable", "-print", "-quit");
        if (!locked.out().isEmpty()) {
            return Optional.of(
                    "directory " + locked.out().strip() + " is immutable (chattr +i) or on a read-only mount");
        }
        Exec.Output stat = run(call, List.of("stat", "--file-system", Space.FORMAT, point.toString()), names);
        if (!stat.ok()) {
            return Optional.of("the directory of a share is not accessible: "
                    + stat.err().lines().findFirst().orElse(""));
        }
        List<Space> spaces = stat.out().lines().map(Space::parse).toList();
        Optional<String> obstacle = full(spaces.get(0));
        for (int i = 0; i < names.size() && obstacle.isEmpty(); i++) {
            String name = names.get(i);
            obstacle = spaces.get(i + 1).shortage().map(lack -> "the quota of " + name + " leaves " + lack);
        }
        return obstacle;
    }

    private Exec.Output run(Call call, List<String> command, List<String> names, String... rest) throws HostException {
        return exec.run(
                call,
                Stream.of(command, names, List.of(rest)).flatMap(List::stream).toList(),
                "");
    }

    private static Optional<String> full(Space volume) {
        return volume.shortage().map(lack -> "it has " + lack + "; delete files, or enlarge the volume");
    }

    /** Creates and removes a file. The counters do not show every shortage, such as that of a btrfs quota group. */
    Optional<String> attempt(Call call) throws HostException {
        String file = point.resolve(".sfo/health.new").toString();
        Exec.Output created =
                exec.run(call, "dd", "if=/dev/zero", "of=" + file, "bs=4096", "count=1", "conv=excl", "status=none");
        exec.run(call, "rm", "-fd", file); // Also removes a file that an earlier agent or a restore has left.
        String cause = created.ok() ? "" : DiskProbe.cause(created);
        if (created.ok() || cause.equals("File exists") || ProbeFile.isAboutPath(cause)) {
            return Optional.empty();
        }
        if (!cause.startsWith("No space left")) {
            return Optional.of(cause);
        }
        Space space = Space.parse(exec.need(call, "stat", "--file-system", Space.FORMAT, point.toString()));
        return full(space)
                .or(() -> Optional.of(
                        space.type.equals("btrfs")
                                ? "it has no free space for data or metadata; to see which, run: btrfs filesystem usage "
                                        + point
                                : "it has no free space or inodes; delete files, or enlarge the volume"));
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
