package sfo.agent.rules.offsite;

import java.time.DateTimeException;
import java.time.Instant;
import java.time.LocalDate;
import java.time.OffsetDateTime;
import java.time.ZoneOffset;
import java.util.Comparator;
import java.util.List;
import java.util.function.Function;
import sfo.protocol.model.CopyManifest;
import sfo.protocol.model.Invalid;
import sfo.protocol.model.ShellWord;
import sfo.protocol.model.SnapshotName;

/** Chooses among the states that an off-site copy has kept. */
public final class CopyStates {
    private CopyStates() {}

    /**
     * The last state that was taken by the given time.
     *
     * @param time a state's name, an ISO time, or a date, which means the end of that day in UTC
     * @param states in the order in which they were made
     */
    public static <T> T at(
            String time, List<T> states, Function<T, CopyManifest> manifest, String group, String location) {
        Instant end = end(time);
        return states.stream()
                .filter(state -> manifest.apply(state).takenAt().isBefore(end))
                .max(Comparator.comparing(state -> manifest.apply(state).takenAt()))
                .orElseThrow(() -> Invalid.notFound(
                        "state",
                        time,
                        "a time at or after the oldest state; to list them, run: sfo restore " + group + " --from "
                                + ShellWord.of(location) + " --list"));
    }

    /** The first instant after the period that the text names. */
    private static Instant end(String time) {
        try {
            return SnapshotName.time(time)
                    .map(exact -> exact.plusMillis(1))
                    .orElseGet(() -> time.contains("T")
                            ? OffsetDateTime.parse(time).toInstant().plusSeconds(1)
                            : LocalDate.parse(time)
                                    .plusDays(1)
                                    .atStartOfDay(ZoneOffset.UTC)
                                    .toInstant());
        } catch (DateTimeException e) {
            throw new Invalid(
                    "time",
                    time,
                    "the name of a state, a date such as 2027-01-31, or a time such as 2027-01-31T18:00:00+01:00");
        }
    }
}
