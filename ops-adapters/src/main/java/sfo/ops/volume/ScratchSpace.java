package sfo.ops.volume;

import java.io.File;
import java.nio.file.Path;
import sfo.ops.volume.fs.CreatedDirectories;

/**
 * A directory that stores the old contents of overwritten blocks. It may share its file system with the journal and
 * with replicas, so a margin of space must stay free.
 */
public record ScratchSpace(Path directory) {
    /** Whether there is enough free space to start saving blocks. */
    public boolean isAmple() {
        return hasMargins(2);
    }

    /** Whether free space is so low that the saved blocks must be discarded. */
    public boolean isExhausted() {
        return !hasMargins(1);
    }

    /** The bytes that may be used before the space is exhausted. */
    public long spare() {
        return beyondMargins(1);
    }

    private boolean hasMargins(int count) {
        return beyondMargins(count) >= 0;
    }

    private long beyondMargins(int count) {
        File store = CreatedDirectories.nearest(directory).toFile();
        return store.getUsableSpace() - count * Math.max(SplitBrainCopy.ROOM_LEFT, store.getTotalSpace() / 50);
    }

    /** The status text for an inconsistent replica. */
    public String describeOlderCopy(boolean exists) {
        return exists
                ? "its state from before the resync is kept"
                : "no older state is kept" + (isAmple() ? "" : ": there is too little space in " + directory);
    }
}
