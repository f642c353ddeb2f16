package sfo.agent.rules.definition;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import sfo.agent.rules.Sample;
import sfo.agent.rules.definition.Timetable.Entry;
import sfo.agent.rules.definition.Timetable.Key;
import sfo.protocol.model.AutoService;
import sfo.protocol.model.Invalid;

/** Tests the scheduling of due, missed and waiting runs. */
class TimetableTest {
    private static final Instant NOON = Sample.NOON;

    /** A service that was defined a day ago. */
    private static Entry entry(String name, String volume, String schedule, Instant lastStart) {
        AutoService service = Sample.scrub(name, volume, schedule, NOON.minus(Duration.ofDays(1)));
        return new Entry("files", service, Optional.of(lastStart), false, false);
    }

    private static Entry running(String name, String volume) {
        Entry e = entry(name, volume, "0 * * * *", NOON.minusSeconds(30));
        return new Entry(e.group(), e.service(), e.lastStart(), true, false);
    }

    private static Timetable.Turn turn(Entry... entries) {
        return Timetable.turn(List.of(entries), NOON);
    }

    private static List<Key> keys(String... names) {
        return List.of(names).stream().map(n -> new Key("files", n)).toList();
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            30 3 * * *   | UTC           | 2026-05-04T12:00:00Z | 2026-05-05T03:30:00Z
            30 3 * * *   | Europe/Berlin | 2026-05-04T12:00:00Z | 2026-05-05T01:30:00Z
            30 3 * * *   | Europe/Berlin | 2026-12-04T12:00:00Z | 2026-12-05T02:30:00Z
            0 4 * * 0    | UTC           | 2026-05-04T12:00:00Z | 2026-05-10T04:00:00Z
            0 4 * * 7    | UTC           | 2026-05-04T12:00:00Z | 2026-05-10T04:00:00Z
            */5 * * * *  | UTC           | 2026-05-04T12:00:00Z | 2026-05-04T12:05:00Z
            0 0 29 2 *   | UTC           | 2026-05-04T12:00:00Z | 2028-02-29T00:00:00Z
            @daily       | UTC           | 2026-05-04T12:00:00Z | 2026-05-05T00:00:00Z
            """)
    void evaluatesAScheduleInItsTimeZone(String schedule, String zone, Instant after, Instant next) {
        assertThat(Timetable.next(schedule, zone, after)).contains(next);
    }

    /**
     * Berlin changes by an hour at 02:00 and 03:00, Lord Howe by half an hour, Troll by two hours and Santiago at
     * midnight. Apia skipped 2011-12-30. Each row has a time in UTC, and the runs that follow it.
     */
    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            30 2 * * *    | Europe/Berlin       | 2026-03-28T01:30 2026-03-29T01:00 2026-03-30T00:30
            30 2 29 3 *   | Europe/Berlin       | 2026-01-01T00:00 2026-03-29T01:00 2027-03-29T00:30
            0 2,3 * * *   | Europe/Berlin       | 2026-03-29T00:00 2026-03-29T01:00 2026-03-30T00:00
            0 */2 * * *   | Europe/Berlin       | 2026-03-28T23:00 2026-03-29T01:00 2026-03-29T02:00
            @hourly       | Europe/Berlin       | 2026-03-29T00:00 2026-03-29T01:00 2026-03-29T02:00
            30 2 * * *    | Europe/Berlin       | 2026-10-24T00:30 2026-10-25T00:30 2026-10-26T01:30
            30 2 * * *    | Europe/Berlin       | 2026-10-25T01:10 2026-10-26T01:30
            0,30 2 * * *  | Europe/Berlin       | 2026-10-25T00:00 2026-10-25T00:30 2026-10-26T01:00
            0 3 * * *     | Europe/Berlin       | 2026-10-25T01:10 2026-10-25T02:00
            @hourly       | Europe/Berlin       | 2026-10-25T00:00 2026-10-25T01:00 2026-10-25T02:00
            */30 * * * *  | Europe/Berlin       | 2026-10-25T00:30 2026-10-25T01:00 2026-10-25T01:30 2026-10-25T02:00
            15 2 * * *    | Australia/Lord_Howe | 2026-10-02T15:45 2026-10-03T15:30 2026-10-04T15:15
            45 1 * * *    | Australia/Lord_Howe | 2026-04-03T14:45 2026-04-04T14:45 2026-04-05T15:15
            30 2 * * *    | Antarctica/Troll    | 2026-03-28T02:30 2026-03-29T01:00 2026-03-30T00:30
            30 1 * * *    | Antarctica/Troll    | 2026-10-24T00:00 2026-10-24T23:30 2026-10-26T01:30
            @daily        | America/Santiago    | 2024-09-07T04:00 2024-09-08T04:00 2024-09-09T03:00
            30 23 * * *   | America/Santiago    | 2024-04-06T02:30 2024-04-07T02:30 2024-04-08T03:30
            0 12 * * 5    | Pacific/Apia        | 2011-12-24T00:00 2011-12-30T10:00 2012-01-05T22:00
            """)
    void daylightSavingNeitherSkipsNorRepeatsARun(String schedule, String zone, String times) {
        List<Instant> runs = Stream.of(times.split(" "))
                .map(time -> Instant.parse(time + ":00Z"))
                .toList();
        for (int i = 1; i < runs.size(); i++) {
            // A run starts a moment after it is due.
            assertThat(Timetable.next(schedule, zone, runs.get(i - 1).plusMillis(20)))
                    .contains(runs.get(i));
            assertThat(Timetable.next(schedule, zone, runs.get(i).minusMillis(20)))
                    .contains(runs.get(i));
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"noon", "* * * *", "0 25 * * *", "0 3 * * * *", "@never", "0 3 * * mon-blue"})
    void rejectsInvalidSchedules(String text) {
        assertThatThrownBy(() -> Timetable.next(text, "UTC", NOON))
                .isInstanceOf(Invalid.class)
                .hasMessageContaining('"' + text + '"')
                .hasMessageContaining("five fields");
    }

    @Test
    void startsDueServicesAndSchedulesTheNextCheck() {
        Timetable.Turn turn = turn(
                entry("due", "tank", "0 12 * * *", NOON.minusSeconds(100)),
                entry("soon", "pool", "5 12 * * *", NOON.minusSeconds(100)),
                entry("later", "pool", "0 13 * * *", NOON.minusSeconds(100)));
        assertThat(turn.start()).isEqualTo(keys("due"));
        assertThat(turn.look()).contains(NOON.plusSeconds(300));
    }

    @Test
    void timesFromAClockThatWasFarAheadDoNotSuspendASchedule() {
        Instant future = NOON.plus(Duration.ofDays(3_000));
        assertThat(Timetable.due("@hourly", "UTC", NOON.minusSeconds(5_000), Optional.of(future), NOON))
                .contains(NOON.minusSeconds(3_600));
        assertThat(Timetable.due("@hourly", "UTC", future, Optional.empty(), NOON))
                .contains(NOON);
        assertThat(Timetable.due("@hourly", "UTC", future, Optional.of(NOON), NOON))
                .contains(NOON.plusSeconds(3_600));
        assertThat(Timetable.due("@hourly", "UTC", NOON.plusSeconds(240), Optional.empty(), NOON))
                .contains(NOON.plusSeconds(3_600));
    }

    @Test
    void completedRunIsNotDueAgain() {
        Timetable.Turn turn = turn(entry("due", "tank", "0 12 * * *", NOON));
        assertThat(turn.start()).isEmpty();
        assertThat(turn.look()).contains(NOON.plus(Duration.ofDays(1)));
    }

    @Test
    void ignoresTimesBeforeCreationOrEnabling() {
        AutoService made = Sample.scrub("s", "tank", "0 * * * *", NOON.minusSeconds(60));
        Entry fresh = new Entry("files", made, Optional.empty(), false, false);
        Entry older = new Entry("files", made, Optional.of(NOON.minus(Duration.ofDays(9))), false, false);
        for (Entry entry : List.of(fresh, older)) {
            Timetable.Turn turn = Timetable.turn(List.of(entry), NOON.minusSeconds(30));
            assertThat(turn.start()).isEmpty();
            assertThat(turn.look()).contains(NOON);
        }
    }

    @Test
    void runsOneServicePerVolume() {
        Entry first = entry("first", "tank", "59 11 * * *", NOON.minus(Duration.ofHours(2)));
        Entry second = entry("second", "tank", "0 12 * * *", NOON.minus(Duration.ofHours(2)));
        Entry other = entry("other", "pool", "0 12 * * *", NOON.minus(Duration.ofHours(2)));
        assertThat(turn(second, first, other).start()).isEqualTo(keys("first", "other"));
        assertThat(turn(second, running("x", "tank"), other).start()).isEqualTo(keys("other"));
        Entry elsewhere = new Entry("web", second.service(), second.lastStart(), false, false);
        assertThat(turn(first, elsewhere).start()).containsExactly(new Key("files", "first"), new Key("web", "second"));
    }

    /** An hourly service that missed three days of runs catches up with a single run. */
    @Test
    void catchesUpMissedRunsOnceAndSequentially() {
        Instant before = NOON.minus(Duration.ofDays(3));
        Entry hourly = old("hourly", "tank", "30 * * * *", before);
        Entry daily = old("daily", "pool", "0 3 * * *", before.minusSeconds(1));
        Entry another = old("another", "disk", "0 3 * * *", before);
        assertThat(turn(daily, another, hourly).start()).isEqualTo(keys("hourly"));
        assertThat(turn(daily, another, running("hourly", "tank")).start()).isEmpty();
        Entry ran = old("hourly", "tank", "30 * * * *", NOON);
        assertThat(turn(daily, another, ran).start()).isEqualTo(keys("another"));
        assertThat(turn(daily, another, ran).look()).contains(NOON.plusSeconds(1800));
    }

    /** A service that was defined long ago. */
    private static Entry old(String name, String volume, String schedule, Instant lastStart) {
        AutoService service = Sample.scrub(name, volume, schedule, NOON.minus(Duration.ofDays(90)));
        return new Entry("files", service, Optional.of(lastStart), false, false);
    }

    @Test
    void punctualRunDoesNotWaitForMissedRuns() {
        Entry missed = old("missed", "tank", "0 3 * * *", NOON.minus(Duration.ofDays(3)));
        Entry due = entry("due", "pool", "0 12 * * *", NOON.minus(Duration.ofHours(2)));
        assertThat(turn(missed, due).start()).isEqualTo(keys("missed", "due"));
        assertThat(turn(missed, due, running("x", "disk")).start()).isEqualTo(keys("due"));
    }

    @Test
    void limitsConcurrentRuns() {
        Entry[] all = new Entry[Timetable.AT_ONCE + 2];
        for (int i = 0; i < all.length; i++) {
            all[i] = entry("s" + i, "v" + i, "0 12 * * *", NOON.minus(Duration.ofHours(2)));
        }
        assertThat(turn(all).start()).hasSize(Timetable.AT_ONCE);
    }

    @Test
    void skipsDisabledAndSuspendedServices() {
        Entry due = entry("due", "tank", "0 12 * * *", NOON.minus(Duration.ofHours(2)));
        Entry off = new Entry("files", due.service().enabled(false, NOON), due.lastStart(), false, false);
        Entry suspended = new Entry("files", due.service(), due.lastStart(), false, true);
        assertThat(turn(off, suspended)).isEqualTo(new Timetable.Turn(List.of(), Optional.empty()));
    }
}
