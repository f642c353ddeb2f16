package sfo.ops.volume.drbd.kernel;

import java.util.regex.Pattern;

/** Finds events in the kernel log that DRBD's status does not show. */
public final class DrbdKernelLog {
    private static final Pattern SPLIT_BRAIN = Pattern.compile("Split-Brain detected but unresolved");
    private static final Pattern NEW_ATTEMPT = Pattern.compile("StandAlone -> Unconnected|-> Attaching");
    private static final Pattern RESYNC_SKIPPED =
            Pattern.compile("WFBitMapS -> Connected \\) disk\\( UpToDate -> Failed"
                    + "|(WFBitMapT|WFSyncUUID) -> Connected \\) disk\\( Outdated -> UpToDate");
    private static final Pattern RESYNC_DONE = Pattern.compile("Resync done");
    private static final Pattern FREEZE = Pattern.compile("UpToDate -> DUnknown \\) susp\\( 0 -> 1");
    private static final Pattern CONTINUED = Pattern.compile("peer\\( Unknown ->|new current UUID|-> Attaching");

    private DrbdKernelLog() {}

    /**
     * Whether the last attempt to connect found a split brain. The status shows only StandAlone, as it does after a start,
     * after a disconnect, and when the settings differ from the peer's.
     */
    public static boolean showsSplitBrain(String log, String resource, String minor) {
        return shows(log, resource, minor, SPLIT_BRAIN, NEW_ATTEMPT);
    }

    /**
     * Whether the source's disk failed just before a resync, and none has finished since. DRBD 8.4 then stays connected
     * and marks the stale target UpToDate. Works on either side.
     */
    public static boolean showsSkippedResync(String log, String resource, String minor) {
        return shows(log, resource, minor, RESYNC_SKIPPED, RESYNC_DONE);
    }

    /** Whether a lost link froze the primary, which has neither reconnected nor continued alone since. */
    public static boolean showsFreeze(String log, String resource, String minor) {
        return shows(log, resource, minor, FREEZE, CONTINUED);
    }

    /** Searches by both resource name and minor number, because a log line may contain only one of them. */
    private static boolean shows(String log, String resource, String minor, Pattern event, Pattern reset) {
        Pattern subject =
                Pattern.compile("\\bdrbd(?: " + Pattern.quote(resource) + "|" + Pattern.quote(minor) + ")[/: ]");
        return log.lines()
                .filter(subject.asPredicate())
                .filter(event.asPredicate().or(reset.asPredicate()))
                .reduce((earlier, later) -> later)
                .filter(event.asPredicate())
                .isPresent();
    }
}
