package sfo.agent.rules.definition;

import com.cronutils.model.Cron;
import com.cronutils.model.CronType;
import com.cronutils.model.definition.CronDefinitionBuilder;
import com.cronutils.model.field.CronFieldName;
import com.cronutils.model.time.ExecutionTime;
import com.cronutils.parser.CronParser;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDateTime;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.time.ZonedDateTime;
import java.time.zone.ZoneOffsetTransition;
import java.time.zone.ZoneRules;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import sfo.protocol.model.AutoService;
import sfo.protocol.model.Invalid;

/** Decides which jobs an appliance starts at a given time, and when it must check again. */
public final class Timetable {
    /** The most services that run concurrently on one appliance. */
    static final int AT_ONCE = 4;

    /** A run that is overdue by more than this counts as missed. */
    static final Duration MISSED = Duration.ofMinutes(2);

    /** The tolerated difference between two appliances' clocks. */
    private static final Duration SKEW = Duration.ofMinutes(5);

    private static final Map<String, String> NICKNAMES =
            Map.of("@hourly", "0 * * * *", "@daily", "0 0 * * *", "@weekly", "0 0 * * 0", "@monthly", "0 0 1 * *");
    private static final CronParser UNIX = new CronParser(CronDefinitionBuilder.instanceDefinitionFor(CronType.UNIX));

    private Timetable() {}

    /** Identifies a service. */
    public record Key(String group, String name) {}

    /**
     * A service of a group that is served here.
     *
     * @param lastStart when it last started, on any appliance
     */
    public record Entry(
            String group, AutoService service, Optional<Instant> lastStart, boolean running, boolean suspended) {
        public Key key() {
            return new Key(group, service.name());
        }

        Optional<Instant> due(Instant now) {
            return service.enabled() && !running && !suspended
                    ? Timetable.due(service.schedule(), service.zone(), service.since(), lastStart, now)
                    : Optional.empty();
        }
    }

    /**
     * The services to start now.
     *
     * @param look when the next service becomes due
     */
    public record Turn(List<Key> start, Optional<Instant> look) {}

    /**
     * The first scheduled time after {@code after}, if any. A time that the clocks skip is due at the moment of the
     * change. A time that they repeat is due once, unless the schedule runs in every hour and would otherwise pause.
     *
     * @throws Invalid if the expression is malformed or the time zone is unknown
     */
    public static Optional<Instant> next(String schedule, String zone, Instant after) {
        Cron cron;
        try {
            cron = UNIX.parse(NICKNAMES.getOrDefault(schedule, schedule)).validate();
        } catch (IllegalArgumentException | IndexOutOfBoundsException e) {
            // The library throws IndexOutOfBoundsException for a range such as "1-/".
            throw new Invalid(
                    "schedule",
                    schedule,
                    "a cron expression of five fields (minute, hour, day, month, day of week), such as \"0 3 * * *\", or @daily ("
                            + (e instanceof IllegalArgumentException ? e.getMessage() : "a field is incomplete") + ")");
        }
        ZoneRules rules = ZoneId.of(AutoService.zone(zone)).getRules();
        ExecutionTime times = ExecutionTime.forCron(cron);
        boolean everyHour =
                cron.retrieve(CronFieldName.HOUR).getExpression().asString().matches("\\*(/1)?|0-23");
        return Stream.concat(
                        firstOccurrence(times, rules, after).stream(),
                        everyHour ? repetition(times, rules, after).stream() : Stream.empty())
                .min(Comparator.naturalOrder());
    }

    /** The next time at which the clocks first reach or pass a scheduled time. */
    private static Optional<Instant> firstOccurrence(ExecutionTime times, ZoneRules rules, Instant after) {
        LocalDateTime reached = repeating(rules, after)
                .map(change -> change.getDateTimeBefore().minusSeconds(1))
                .orElseGet(() -> LocalDateTime.ofInstant(after, rules.getOffset(after)));
        return nextLocal(times, reached).map(time -> {
            ZoneOffsetTransition change = rules.getTransition(time);
            return change != null && change.isGap() ? change.getInstant() : time.toInstant(rules.getOffset(time));
        });
    }

    /** The next scheduled time that the clocks show again after the current or the next change has set them back. */
    private static Optional<Instant> repetition(ExecutionTime times, ZoneRules rules, Instant after) {
        return repeating(rules, after)
                .or(() -> Optional.ofNullable(rules.nextTransition(after)).filter(ZoneOffsetTransition::isOverlap))
                .flatMap(change -> {
                    Instant from = after.isBefore(change.getInstant())
                            ? change.getInstant().minusSeconds(1)
                            : after;
                    return nextLocal(times, LocalDateTime.ofInstant(from, change.getOffsetAfter()))
                            .filter(change.getDateTimeBefore()::isAfter)
                            .map(time -> time.toInstant(change.getOffsetAfter()));
                });
    }

    /** The change that set the clocks back, if at {@code time} they show what they have shown before. */
    private static Optional<ZoneOffsetTransition> repeating(ZoneRules rules, Instant time) {
        return Optional.ofNullable(rules.getTransition(LocalDateTime.ofInstant(time, rules.getOffset(time))))
                .filter(change -> !time.isBefore(change.getInstant()));
    }

    /** Evaluates the expression in UTC, because the library drops the times that a zone skips. */
    private static Optional<LocalDateTime> nextLocal(ExecutionTime times, LocalDateTime after) {
        return times.nextExecution(after.atZone(ZoneOffset.UTC)).map(ZonedDateTime::toLocalDateTime);
    }

    /**
     * When the next run is due. Several missed runs become a single run, due at the earliest missed time. A recorded
     * time in the future comes from a wrong clock and is ignored, because it would delay all runs until that time.
     *
     * @param since when the schedule was set
     */
    public static Optional<Instant> due(
            String schedule, String zone, Instant since, Optional<Instant> lastStart, Instant now) {
        return Stream.concat(Stream.of(since), lastStart.stream())
                .filter(time -> !time.isAfter(now.plus(SKEW)))
                .max(Comparator.naturalOrder())
                .map(latest -> next(schedule, zone, latest))
                .orElse(Optional.of(now));
    }

    /**
     * Selects the services to start, at most one per volume. Missed runs start one at a time and only while nothing
     * else runs, because all of them may be due after a failover. See {@link #waitsFor} for the one case in which a
     * service does not wait.
     */
    public static Turn turn(List<Entry> entries, Instant now) {
        List<Entry> running =
                new ArrayList<>(entries.stream().filter(Entry::running).toList());
        List<Key> start = new ArrayList<>();
        Optional<Instant> look = Optional.empty();
        for (Entry entry : inOrder(entries, now)) {
            Instant due = entry.due(now).orElseThrow();
            if (due.isAfter(now)) {
                look = look.filter(l -> l.isBefore(due)).or(() -> Optional.of(due));
                continue;
            }
            boolean missed = due.plus(MISSED).isBefore(now);
            int room = missed ? 1 : AT_ONCE;
            List<Entry> rivals = running.stream()
                    .filter(other -> waitsFor(entry.service(), other.service()))
                    .toList();
            if (rivals.size() < room
                    && rivals.stream().noneMatch(other -> volume(other).equals(volume(entry)))) {
                running.add(entry);
                start.add(entry.key());
            }
        }
        return new Turn(List.copyOf(start), look);
    }

    /**
     * Whether the service must wait for the running one. A snapshot does not wait for a sync, which can take days and
     * reads only its own snapshot.
     */
    public static boolean waitsFor(AutoService service, AutoService running) {
        return service.kind() != AutoService.Kind.SNAP || running.kind() != AutoService.Kind.SYNC;
    }

    /** Sorts the services by due time, earliest first. Snapshots win a tie. */
    private static List<Entry> inOrder(List<Entry> entries, Instant now) {
        return entries.stream()
                .filter(e -> e.due(now).isPresent())
                .sorted(Comparator.comparing((Entry e) -> e.due(now).orElseThrow())
                        .thenComparing(e -> e.service().kind() != AutoService.Kind.SNAP)
                        .thenComparing(Entry::group)
                        .thenComparing(e -> e.service().name()))
                .toList();
    }

    private static String volume(Entry entry) {
        return entry.group() + "/" + entry.service().volume();
    }
}
