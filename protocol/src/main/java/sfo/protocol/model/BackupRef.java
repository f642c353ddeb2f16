package sfo.protocol.model;

import java.util.Comparator;

/**
 * Identifies a config backup.
 *
 * @param appliance the appliance that was backed up
 * @param epoch the series of backups; an appliance that has lost its disk starts a higher one
 * @param sequence increases by one with each backup in an epoch
 */
public record BackupRef(String appliance, long epoch, long sequence) implements Comparable<BackupRef> {
    private static final Comparator<BackupRef> ORDER = Comparator.comparing(BackupRef::appliance)
            .thenComparingLong(BackupRef::epoch)
            .thenComparingLong(BackupRef::sequence);

    public BackupRef {
        Names.appliance("appliance", appliance);
        if (epoch < 1) {
            throw new Invalid("epoch", epoch, "1 or more");
        }
        if (sequence < 1) {
            throw new Invalid("sequence", sequence, "1 or more");
        }
    }

    /** Orders the backups of one appliance from oldest to newest. */
    @Override
    public int compareTo(BackupRef other) {
        return ORDER.compare(this, other);
    }

    @Override
    public String toString() {
        return appliance + "/" + sequence + " (lineage " + epoch + ")";
    }
}
