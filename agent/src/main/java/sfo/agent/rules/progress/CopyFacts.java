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
    /** How many indexes a primary can write while it steps down. It completes its held writes, and unmounts the volume. */
    private static final long STEPPING_DOWN = 5;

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
            return disk.at(Math.max(announced, disk.index() - (history.asPrimary() ? STEPPING_DOWN : 1)));
        });
    }

    /** Whether a standalone primary may ask for a resync: it knows its branch point, or was never out of the agent's sight. */
    public boolean mayBeSource() {
        return reading == Reading.READ || (reading == Reading.UNREADABLE && watched);
    }
}
