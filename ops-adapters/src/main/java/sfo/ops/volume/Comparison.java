package sfo.ops.volume;

import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.volume.fs.FileSystemFreeze;
import sfo.ops.volume.state.RecordFile;
import sfo.protocol.model.Volume;

/** The part of a {@link Mirror} that finds differences between a primary and its replica. */
public interface Comparison {
    /**
     * Reads the checksums of up to {@code count} pieces from the local disk, starting at piece {@code first}. Writes
     * may continue meanwhile.
     */
    List<Long> sums(String group, Volume volume, long first, int count, Call call) throws HostException;

    /** The engine's own comparison, if it has one. It is used instead of {@link #sums}. */
    default Optional<OnlineVerification> verification(String group, Volume volume) throws HostException {
        return Optional.empty();
    }

    /** Empty for an engine whose resyncs the agent runs itself, or does not manage. */
    default Optional<ResyncGate> resyncGate(String group, Volume volume) throws HostException {
        return Optional.empty();
    }

    /** Empty unless the agent manages the volume's block mirror, and the local disk is in use. Never waits. */
    default Optional<LocalCopy> localCopy(String group, Volume volume) throws HostException {
        return Optional.empty();
    }

    /**
     * This appliance's copy of a volume.
     *
     * @param backing the disk below the mirror, which may only be read
     * @param disk the device or file that is mounted while the volume is served
     * @param record the volume's mirror record
     */
    record LocalCopy(Backing backing, Path disk, FileSystemFreeze freeze, RecordFile record) {
        public String name() {
            return record.group + "/" + record.volume;
        }

        /** A place for a file about this copy. */
        public Path file(String extension) {
            return record.sibling(extension);
        }
    }

    /** A byte range of a volume. */
    record Range(long at, long bytes) {
        public long end() {
            return at + bytes;
        }
    }

    /** Sees the ranges in which a comparison has found the copies to differ, before the replica's are overwritten. */
    interface Screen {
        Screen NONE = (range, guard) -> {};

        /** Repairs the primary from the replica, or saves the replica's content. If it throws, nothing may be copied. */
        void beforeOverwrite(Range range, Guard guard) throws HostException;

        /** Only repairs the primary, for a range whose differences are explained by writes. */
        default void repair(Range range, Guard guard) throws HostException {}

        /** Call after the last range, and before anything is copied. A screen may put its work off until then. */
        default void finish(Guard guard) throws HostException {}

        /** Call when the comparison has ended. */
        default void close() {}
    }

    interface OnlineVerification {
        /**
         * Compares the whole volume while it is served, and marks the blocks that differ.
         *
         * @return how many bytes differ
         */
        long run(Guard guard) throws HostException;

        /** The bytes that a finished verification has marked, and that wait for {@link #release}. Never waits. */
        long held();

        /** Has the marked blocks copied to the replica, unless more than {@code bytes} are marked by now. */
        void release(long bytes);
    }

    @FunctionalInterface
    interface Guard {
        /** Throws if the comparison must stop. */
        void check() throws HostException;
    }
}
