package sfo.ops.volume.drbd.kernel;

import java.util.regex.Pattern;

/** Explains a state from the kernel log. No safety decision may depend on it, because the log can be overwritten. */
public final class DrbdKernelLog {
    private static final Pattern SPLIT_BRAIN = Pattern.compile("Split-Brain detected but unresolved");
    private static final Pattern NEW_ATTEMPT = Pattern.compile("StandAlone -> Unconnected|-> Attaching");

    private DrbdKernelLog() {}

    /**
     * Whether the last attempt to connect found a split brain. The status shows only StandAlone, as it does after a start,
     * after a disconnect, and when the settings differ from the peer's.
     */
    public static boolean showsSplitBrain(String log, String resource, String minor) {
        // A log line may contain only the resource name, or only the minor number.
        Pattern subject =
                Pattern.compile("\\bdrbd(?: " + Pattern.quote(resource) + "|" + Pattern.quote(minor) + ")[/: ]");
        return log.lines()
                .filter(subject.asPredicate())
                .filter(SPLIT_BRAIN.asPredicate().or(NEW_ATTEMPT.asPredicate()))
                .reduce((earlier, later) -> later)
                .filter(SPLIT_BRAIN.asPredicate())
                .isPresent();
    }
}
