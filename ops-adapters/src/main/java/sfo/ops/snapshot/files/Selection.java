package sfo.ops.snapshot.files;

import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoField;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import sfo.ops.api.HostException;

/**
 * The part of a target tree that is to be made equal to its source.
 *
 * @param takenAt when the source snapshot was taken, or an earlier time
 * @param absent a tree that marks each path to delete with an empty file; given only for a partial copy
 * @param excluded the paths that are never read or changed
 * @param required the paths that a share or LUN needs, which are kept even if the source lacks them
 * @param luns the LUN files, which keep their inodes and never shrink
 * @param clones whether the two trees can share blocks
 */
public record Selection(
        Tree source,
        Instant takenAt,
        Optional<Tree> absent,
        Tree target,
        Path scope,
        Set<Path> excluded,
        Set<Path> required,
        Set<Path> luns,
        boolean clones,
        Hints hints) {
    /** The size below which comparing a file is faster than asking the file system for its changes. */
    private static final long SMALL = 4L << 20;

    private static final Duration CLOCK_TICK = Duration.ofMillis(20);

    /** The parts of a file that may differ. */
    List<Hints.Range> ranges(Path path, Inode wanted, Inode found) throws HostException {
        Optional<List<Hints.Range>> known = wanted.number() == found.number() && wanted.size() > SMALL
                ? hints.ranges(path, wanted.number())
                : Optional.empty();
        return known.filter(ranges -> !ranges.isEmpty() || wanted.equals(found))
                .map(ranges -> Stream.concat(
                                ranges.stream()
                                        .map(range -> new Hints.Range(
                                                range.start(),
                                                Math.min(range.end(), Math.min(found.size(), wanted.size())))),
                                Stream.of(new Hints.Range(found.size(), wanted.size())))
                        .filter(range -> range.start() < range.end())
                        .toList())
                .orElse(List.of(new Hints.Range(0, wanted.size())));
    }

    /**
     * Whether the file is certainly unchanged since the snapshot. A change time close to the snapshot proves nothing,
     * because a later change could have the same timestamp: zfs-fuse stores whole seconds.
     */
    boolean isUnchanged(Inode wanted, Inode found) {
        Duration precision =
                wanted.changed().get(ChronoField.NANO_OF_SECOND) == 0 ? Duration.ofSeconds(1) : Duration.ZERO;
        return wanted.equals(found)
                && wanted.changed().plus(precision).plus(CLOCK_TICK).isBefore(takenAt);
    }
}
