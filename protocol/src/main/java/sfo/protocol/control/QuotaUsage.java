package sfo.protocol.control;

import sfo.protocol.model.Share;

/**
 * How much of its quota a share's directory or a home folder uses.
 *
 * @param share the name of the share that has the quota
 * @param path relative to the volume's root
 * @param enforced false if the folder is not limited, in which case its usage is unknown and given as 0
 */
public record QuotaUsage(String share, String volume, String path, long usedBytes, long limitBytes, boolean enforced) {
    private static final int WARNING_PERCENT = 90;

    public long percent() {
        return (long) (100.0 * usedBytes / limitBytes);
    }

    public boolean nearlyFull() {
        return percent() >= WARNING_PERCENT;
    }

    /** Whether the share reaches files of this folder. */
    public boolean concerns(Share other) {
        String place = volume + "/" + path + "/";
        return place.startsWith(other.place()) || other.place().startsWith(place);
    }
}
