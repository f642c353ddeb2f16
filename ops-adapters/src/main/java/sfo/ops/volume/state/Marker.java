package sfo.ops.volume.state;

/** A durable flag beside a volume's record. It holds what DRBD's metadata cannot, usually because the disk has failed. */
public enum Marker {
    /** Stored before a primary without a disk writes to its replica. */
    DETACHED("detached", "The replica has writes that this disk lacks."),
    /** The disk of a primary failed without a replica that was known to be current. */
    FAILED_ALONE("failed-alone", "This disk may have writes that the replica lacks."),
    DISCARDABLE("discardable", "No client knows of the writes that only this disk has."),
    DISTRUSTED("distrusted", "The next resync must copy the whole volume."),
    BLANK("blank", "This disk has never held the whole volume."),
    UNSCREENED("unscreened", "The next resync waits until the agent has checked what it will overwrite."),
    UNINITIALIZED("uninitialized", "DRBD's metadata has yet to be written.");

    public final String extension;
    public final String meaning;

    Marker(String extension, String meaning) {
        this.extension = extension;
        this.meaning = meaning;
    }
}
