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
    /** How far a primary's index may rise without clients. Each mount and unmount raises that of btrfs and ZFS. */
    private static final long WITHOUT_CLIENTS = 30;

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
            return disk.at(Math.max(announced, disk.index() - (history.asPrimary() ? WITHOUT_CLIENTS : 1)));
        });
    }

    /** Whether a standalone primary may ask for a resync: it knows its branch point, or was never out of the agent's sight. */
    public boolean mayBeSource() {
        return reading == Reading.READ || (reading == Reading.UNREADABLE && watched);
    }
}
