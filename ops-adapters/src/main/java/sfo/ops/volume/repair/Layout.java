package sfo.ops.volume.repair;

import java.util.Collection;
import java.util.List;
import sfo.ops.api.HostException;
import sfo.ops.volume.Comparison.Range;

/** What a {@link Healer} must know of a file system. */
interface Layout {
    /** The blocks that begin in the range, and that the file system still uses at the time of the call. */
    List<? extends Block> blocks(Range range) throws HostException;

    /** Brings the metadata that {@link #blocks} has returned to the disk. */
    default void sync() throws HostException {}

    /** Ends or refuses what would make a freeze wait. */
    default void prepareFreeze() throws HostException {}

    /** The files that use these blocks. */
    List<String> files(Collection<Block> blocks) throws HostException;

    /** Describes damaged files for the operator. */
    List<String> describe(List<String> damaged) throws HostException;
}
