package sfo.ops.volume.drbd.kernel;

import java.util.regex.Pattern;

/**
 * Finds evidence of a split brain in the kernel log. DRBD's status shows only StandAlone, which is ambiguous: a
 * resource is also StandAlone after it has come up, after a disconnect, and when its settings differ from the peer's.
 */
public final class DrbdKernelLog {
    private static final String VERDICT = "Split-Brain detected but unresolved";
    private static final Pattern NEW_ATTEMPT = Pattern.compile("StandAlone -> Unconnected|-> Attaching");

    private DrbdKernelLog() {}

    /**
     * Whether the last attempt to connect found a split brain. Searches by both resource name and minor number, because
     * a log line may contain only one of them.
     */
    public static boolean showsSplitBrain(String log, String resource, String minor) {
        Pattern subject =
                Pattern.compile("\\bdrbd(?: " + Pattern.quote(resource) + "|" + Pattern.quote(minor) + ")[/: ]");
        return log.lines()
                .filter(subject.asPredicate())
                .filter(line ->
                        line.contains(VERDICT) || NEW_ATTEMPT.matcher(line).find())
                .reduce("", (earlier, later) -> later)
                .contains(VERDICT);
    }
}
