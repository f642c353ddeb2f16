package sfo.agent.rules.alert;

import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;
import sfo.protocol.peer.Finding;

/**
 * Turns the current alert conditions into notices. An alert clears only after its condition has been absent for a
 * delay. The delay doubles whenever the condition returns within an hour, so the alert for a flapping condition stays
 * raised.
 *
 * <p>Times are milliseconds of a monotonic clock.
 */
public record AlertTracker(Map<String, Entry> entries) {
    private static final long CLEAR_MILLIS = 5_000;
    private static final int MAX_DOUBLINGS = 7;
    private static final long FORGET_MILLIS = 3_600_000;
    /** After a start, peers and mirrors need this long to connect. */
    public static final long STARTUP_MILLIS = 30_000;

    /**
     * @param changed when the condition last appeared or disappeared
     * @param raised when the alert was raised; empty if it is not active
     * @param returns how often the condition raised the alert or came back while it was raised
     * @param unexplained since when the condition has held without another alert that explains it
     * @param sent whether a notice was sent since the alert was raised
     */
    public record Entry(
            Alert alert,
            boolean holds,
            long changed,
            Optional<Instant> raised,
            int returns,
            long unexplained,
            boolean sent) {}

    public record Result(AlertTracker next, List<Notice> notices) {}

    /**
     * Restores the alerts that were active when the agent stopped. They are not sent again, but a notice is sent when
     * they clear.
     */
    public static AlertTracker of(List<ActiveAlert> active, long now) {
        Map<String, Entry> entries = new LinkedHashMap<>();
        active.forEach(a -> entries.put(
                a.alert().key(),
                new Entry(a.alert(), false, now + STARTUP_MILLIS, Optional.of(a.since()), 0, now, true)));
        return new AlertTracker(entries);
    }

    /** The alerts that were sent and have not cleared. */
    public List<ActiveAlert> active() {
        return entries.values().stream()
                .filter(Entry::sent)
                .flatMap(entry -> entry.raised().map(since -> new ActiveAlert(entry.alert(), since)).stream())
                .sorted(Comparator.comparing((ActiveAlert a) -> a.alert().severity())
                        .thenComparing(a -> a.alert().kind()))
                .toList();
    }

    /** The active alerts, as this appliance reports them. */
    public List<Finding> findings(String self) {
        return entries.values().stream()
                .flatMap(entry -> entry.raised().map(since -> finding(entry, since, self)).stream())
                .toList();
    }

    private static Finding finding(Entry entry, Instant since, String self) {
        Alert alert = entry.alert();
        return new Finding(
                alert.kind().name(),
                alert.subject(),
                alert.severity().name(),
                alert.summary(),
                alert.detail(),
                alert.command(),
                since,
                self,
                !entry.holds());
    }

    /** @param explained the conditions to raise without a notice */
    public Result on(List<Alert> conditions, Predicate<Alert> explained, long now, Instant wall) {
        Map<String, Entry> next = new LinkedHashMap<>();
        List<Notice> notices = new ArrayList<>();
        for (Alert alert : conditions) {
            next.computeIfAbsent(
                    alert.key(),
                    key -> present(
                            entries.getOrDefault(key, new Entry(alert, true, now, Optional.empty(), 0, now, false)),
                            alert,
                            explained.test(alert),
                            now,
                            wall,
                            notices));
        }
        entries.forEach((key, entry) -> {
            if (!next.containsKey(key) && (entry.holds() || now - entry.changed() < FORGET_MILLIS)) {
                next.put(key, absent(entry, now, notices));
            }
        });
        return new Result(new AlertTracker(next), notices);
    }

    private static Entry present(
            Entry was, Alert alert, boolean explained, long now, Instant wall, List<Notice> notices) {
        long since = was.holds() ? was.changed() : now;
        long unexplained = was.holds() && !explained ? was.unexplained() : now;
        long delay = alert.kind().delaySeconds * 1000L;
        boolean raises = was.raised().isEmpty() && now - since >= delay;
        Optional<Instant> raised = raises ? Optional.of(wall) : was.raised();
        // Notify again if the severity has risen, for example if the active appliance fails while its standby is
        // already down.
        boolean sends = was.sent()
                ? alert.severity().compareTo(was.alert().severity()) < 0
                : raised.isPresent() && !explained && now - unexplained >= delay;
        if (sends) {
            notices.add(new Notice(Notice.State.FIRING, alert, raised.orElseThrow()));
        }
        boolean again = raises || (!was.holds() && raised.isPresent());
        return new Entry(alert, true, since, raised, was.returns() + (again ? 1 : 0), unexplained, was.sent() || sends);
    }

    private static Entry absent(Entry was, long now, List<Notice> notices) {
        long since = was.holds() ? now : was.changed();
        long delay = CLEAR_MILLIS << Math.min(Math.max(0, was.returns() - 1), MAX_DOUBLINGS);
        boolean clears = was.raised().isPresent() && now - since >= delay;
        if (clears && was.sent()) {
            notices.add(
                    new Notice(Notice.State.CLEARED, was.alert(), was.raised().get()));
        }
        return new Entry(
                was.alert(),
                false,
                since,
                clears ? Optional.empty() : was.raised(),
                was.returns(),
                now,
                was.sent() && !clears);
    }
}
