package sfo.it.bench;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

/** What the applications noticed of one event. Times are in seconds. */
record Impact(Disruption event, double addressOutage, List<OnProgram> programs) {
    /** A program may wait this much longer than the address is down. */
    static final double MARGIN = 3;

    /** @param survivesFaults false on an SMB share that is not continuous, whose open files a fault may close */
    record OnProgram(String name, boolean survivesFaults, double longestWait, List<String> errors) {}

    /** Why the target is missed; empty if it is met. */
    List<String> misses() {
        List<String> misses = new ArrayList<>();
        for (OnProgram program : programs) {
            if (program.longestWait > addressOutage + MARGIN) {
                misses.add(String.format(
                        Locale.ROOT,
                        "%s: %s waited %.2f s, and the address was down for %.2f s",
                        event,
                        program.name,
                        program.longestWait,
                        addressOutage));
            }
            if (!program.errors.isEmpty() && (program.survivesFaults || !event.isFault())) {
                misses.add(event + ": " + program.name + " failed: " + program.errors.get(0));
            }
        }
        return misses;
    }
}
