package sfo.ops.volume.drbd.rules;

/** What a rule can have done: a {@link Command}, or one of the few actions that have arguments. */
public sealed interface Action permits Command, Action.Zero, Action.TakeSnapshot, Action.DropSnapshot {
    /** The purpose of a snapshot. */
    enum Use {
        DRILL,
        IMAGE,
        SYNC,
        /** A snapshot that includes DRBD's metadata, so that it can be written back to the disk. */
        OLDER
    }

    /** Zeroes a range of bytes beyond the resource's end. */
    record Zero(long from, long to) implements Action {}

    /** @param store the file for the changed blocks */
    record TakeSnapshot(Use use, String store) implements Action {}

    record DropSnapshot(Use use) implements Action {}
}
