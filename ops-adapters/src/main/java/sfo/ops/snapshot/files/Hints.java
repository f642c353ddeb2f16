package sfo.ops.snapshot.files;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import sfo.ops.api.HostException;

/**
 * What a file system knows about the changes since a snapshot. If a hint is unavailable, the caller compares
 * everything.
 */
public interface Hints {
    Hints NONE = new Hints() {};

    record Range(long start, long end) {}

    /**
     * The paths that changed. The result may omit the content of a renamed directory, and may list only one of a file's
     * hard links.
     */
    default Optional<Set<Path>> paths() throws HostException {
        return Optional.empty();
    }

    /** Candidates for the names of an inode in the tree. The caller verifies them. */
    default Set<Path> names(Tree tree, long inode) throws HostException {
        return Set.of();
    }

    /** Whether an entry that exists in both trees is known to be equal, although its inodes differ. */
    default boolean isEqual(Path path) throws IOException {
        return false;
    }

    /** The parts of a file that may have changed. */
    default Optional<List<Range>> ranges(Path path, long inode) throws HostException {
        return Optional.empty();
    }
}
