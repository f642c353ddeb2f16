package sfo.it.chaos;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Checks a run's history and the switch's packet capture for violations. It uses no product code. */
final class Checker {
    /** How long a status may say healthy while a client fails. */
    static final long FALSE_HEALTH_MILLIS = 30_000;
    /** A lower bound on the time that a group needs to leave an appliance and return to it. */
    private static final long ROUND_TRIP_MILLIS = 500;

    private static final Pattern FRAME = Pattern.compile("^(\\d+)\\.(\\d{3})\\d* p[01](\\w+)\\s");

    enum Check {
        DATA,
        LOCKS,
        ADDRESS,
        SERVICE,
        RECOVERY,
        STATUS
    }

    record Violation(Check check, long at, String detail) {}

    private final List<Event> events;
    private final List<String> capture;
    /** For each client, the times at which a write was acknowledged. */
    private final Map<String, NavigableSet<Long>> acknowledged = new TreeMap<>();

    private final List<Violation> found = new ArrayList<>();

    /** @param capture the output of {@code tcpdump -i any -e -tt} for frames from the failover address */
    Checker(List<Event> events, List<String> capture) {
        this.events = events;
        this.capture = capture;
        for (Event write : all("write")) {
            NavigableSet<Long> times = acknowledged.computeIfAbsent(write.actor(), client -> new TreeSet<>());
            if (write.ok()) {
                times.add(write.end());
            }
        }
        checkData();
        checkLocks();
        checkAddress();
        checkService();
        checkStatus();
    }

    List<Violation> violations() {
        return found.stream().sorted(Comparator.comparingLong(Violation::at)).toList();
    }

    List<Event> all(String action) {
        return events.stream().filter(event -> event.is(action)).toList();
    }

    /**
     * The longest gap between any one client's acknowledged writes. Counts only gaps that overlap the event, and cuts
     * them off at the event's end.
     */
    long outage(Event during) {
        long longest = 0;
        for (NavigableSet<Long> times : acknowledged.values()) {
            long last = Objects.requireNonNullElse(times.floor(during.begin()), during.begin());
            for (long time : times.tailSet(last, false)) {
                if (time > during.end()) {
                    break;
                }
                longest = Math.max(longest, time - last);
                last = time;
            }
            longest = Math.max(longest, during.end() - last);
        }
        return longest;
    }

    /**
     * Checks that no acknowledged data is lost. Each block, and each renamed file's name, is used by only one client. A
     * read must return the last acknowledged value or the value of a request whose outcome is unknown. The server may
     * execute such a request at any later time.
     */
    private void checkData() {
        Map<String, String> stored = new HashMap<>();
        Map<String, Set<String>> unknown = new HashMap<>();
        for (Event event : events) {
            String register = event.actor() + " " + event.key();
            if (event.is("write") || event.is("rename")) {
                Set<String> possible = unknown.computeIfAbsent(register, key -> new HashSet<>());
                if (event.ok()) {
                    stored.put(register, event.value());
                    possible.remove("torn");
                    if (event.is("rename") && !event.actor().equals("smb")) {
                        // Earlier renames with unknown outcomes can no longer succeed, because their source is gone.
                        // SMB renames an open file, whatever its name is by then.
                        possible.clear();
                    }
                } else {
                    possible.add(event.value());
                    if (event.is("write")) {
                        possible.add("torn");
                    }
                }
            } else if (event.is("verify") && !event.ok()) {
                found.add(new Violation(Check.DATA, event.end(), event.value()));
            } else if (event.is("read") && event.ok()) {
                String expected = stored.getOrDefault(register, "0");
                if (!event.value().equals(expected)
                        && !unknown.getOrDefault(register, Set.of()).contains(event.value())) {
                    found.add(new Violation(
                            Check.DATA, event.end(), register + ": read " + event.value() + ", expected " + expected));
                }
            }
        }
    }

    /**
     * Checks that no two clients held a lock at once. A hold lasts from the grant to the unlock request, and counts
     * only if the lock was still valid on the server at the end.
     */
    private void checkLocks() {
        Map<String, Event> last = new HashMap<>();
        all("hold").stream()
                .filter(Event::ok)
                .sorted(Comparator.comparingLong(Event::begin))
                .forEach(hold -> {
                    Event before = last.put(hold.key(), hold);
                    if (before != null && hold.begin() < before.end()) {
                        found.add(new Violation(
                                Check.LOCKS,
                                hold.begin(),
                                before.actor() + " and " + hold.actor() + " held the same lock"));
                    }
                });
    }

    /**
     * Checks that two appliances never hold the failover address at once. A client queries it ten times a second,
     * so both would reply, and their replies would alternate in the packet capture.
     */
    private void checkAddress() {
        Map<String, Long> lastFrame = new HashMap<>();
        String speaker = "";
        long reported = Long.MIN_VALUE;
        for (String line : capture) {
            Matcher frame = FRAME.matcher(line);
            if (frame.find()) {
                long at = Long.parseLong(frame.group(1) + frame.group(2));
                String appliance = frame.group(3);
                Long before = lastFrame.put(appliance, at);
                if (before != null && !appliance.equals(speaker) && at - before < ROUND_TRIP_MILLIS) {
                    if (at - ROUND_TRIP_MILLIS > reported) {
                        found.add(new Violation(Check.ADDRESS, at, speaker + " and " + appliance + " both answered"));
                    }
                    reported = at;
                }
                speaker = appliance;
            }
        }
        if (lastFrame.isEmpty()) {
            found.add(new Violation(Check.ADDRESS, 0, "the capture has no frame from the failover address"));
        }
    }

    private void checkService() {
        for (Event promise : all("promise")) {
            acknowledged.forEach((client, times) -> {
                if (times.subSet(promise.begin(), true, promise.end(), true).isEmpty()) {
                    found.add(new Violation(
                            Check.SERVICE, promise.end(), client + " was not served during " + promise.value()));
                }
            });
        }
        for (Event recovery : all("recovery")) {
            if (!recovery.ok()) {
                found.add(new Violation(Check.RECOVERY, recovery.end(), recovery.value()));
            }
        }
        for (Event command : all("command")) {
            boolean mayDiverge = all("may-diverge").stream()
                    .anyMatch(during -> during.begin() <= command.begin() && command.end() <= during.end());
            if (command.value().contains("--override") || (command.value().contains("--accept-loss") && !mayDiverge)) {
                found.add(new Violation(Check.RECOVERY, command.end(), "needed: sfo " + command.value()));
            }
        }
    }

    private void checkStatus() {
        Map<String, Long> healthySince = new HashMap<>();
        for (Event status : all("status")) {
            if (!status.ok()) {
                healthySince.remove(status.actor());
                continue;
            }
            long from = status.end() - FALSE_HEALTH_MILLIS;
            if (healthySince.computeIfAbsent(status.actor(), appliance -> status.end()) <= from) {
                acknowledged.forEach((client, times) -> {
                    if (times.subSet(from, status.end()).isEmpty()) {
                        found.add(new Violation(
                                Check.STATUS,
                                status.end(),
                                status.actor() + " said healthy while " + client + " failed"));
                        healthySince.remove(status.actor());
                    }
                });
            }
        }
    }
}
