package sfo.agent.rules.progress;

import java.util.Optional;
import sfo.protocol.model.VolumeProgress;

/**
 * What is known about the progress of a local copy.
 *
 * @param found what the disk says; present only if {@code reading} is READ
 * @param watched whether this agent has seen the copy being written. If so, it cannot have been restored since
 */
public record CopyFacts(CopyHistory history, Reading reading, Optional<VolumeProgress> found, boolean watched) {
    /** How far mounts and unmounts may raise a primary's index on btrfs and ZFS, without any client. */
    private static final long WITHOUT_CLIENTS = 30;
    /** How many stamps a primary's probe may write while it steps down. On ext4 and XFS, nothing else raises the index. */
    private static final long LATE_STAMPS = 8;

    /** The state of the read of the copy's disk. */
    public enum Reading {
        /** The copy is mirrored, or has no usable data. */
        NOT_NEEDED,
        PENDING,
        READ,
        UNREADABLE
    }

    /** The copy's progress; empty if it is unknown. */
    public Optional<VolumeProgress> progress() {
        return found.or(() -> Optional.of(history.held()).filter(held -> watched));
    }

    /** The part of {@link #progress} that clients were told is stored. The last writes on a disk may not be. */
    public Optional<VolumeProgress> acknowledged() {
        VolumeProgress held = history.held();
        return progress().map(disk -> {
            long announced = held.fileSystem().equals(disk.fileSystem()) ? Math.min(disk.index(), held.index()) : 0;
            long uncertain = !history.asPrimary() ? 1 : disk.offset() == 0 ? WITHOUT_CLIENTS : LATE_STAMPS;
            return disk.at(Math.max(announced, disk.index() - uncertain));
        });
    }

    /** Whether a standalone primary may ask for a resync: it knows its branch point, or was never out of the agent's sight. */
    public boolean mayBeSource() {
        return reading == Reading.READ || (reading == Reading.UNREADABLE && watched);
    }
}
