package sfo.it.bench;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

/** The effect of one event on the applications. Times are in seconds. */
record Impact(Disruption event, double addressOutage, List<OnProgram> programs) {
    /** The number of seconds by which a program's longest wait may exceed the address outage. */
    static final double MARGIN = 3;

    /**
     * @param survivesFaults false if the program uses an SMB share without continuous availability, where a fault may
     *     close open files
     */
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
