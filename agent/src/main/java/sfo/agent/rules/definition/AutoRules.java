package sfo.agent.rules.definition;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import sfo.protocol.control.Views;
import sfo.protocol.model.AutoService;
import sfo.protocol.model.AutoService.Retention;
import sfo.protocol.model.AutoService.Selection;
import sfo.protocol.model.Destination;
import sfo.protocol.model.Expiry;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.Invalid;
import sfo.protocol.model.Reason;
import sfo.protocol.model.ReasonCode;
import sfo.protocol.model.ServiceHistory;
import sfo.protocol.model.ServiceRun;
import sfo.protocol.model.ServiceRun.Outcome;
import sfo.protocol.model.Volume;
import sfo.protocol.model.Volume.FileSystem;

/** Validates and changes a group's jobs, and decides which snapshots and files a run acts on. */
public final class AutoRules {
    /** The file systems with data checksums. They also support snapshots. */
    private static final List<FileSystem> OWN_CHECKSUMS = List.of(FileSystem.BTRFS, FileSystem.ZFS);

    private AutoRules() {}

    // --- definitions

    /** @throws Invalid if the service is not valid for this group */
    public static GroupDefinition with(GroupDefinition d, AutoService made) {
        if (d.service(made.name()).isPresent()) {
            throw Invalid.exists("job", made.name(), "a name that group " + d.name() + " does not already use");
        }
        Volume volume = d.volume(made.volume()).orElseThrow(() -> DefinitionRules.noVolume(d, made.volume()));
        List<FileSystem> able = supportedFileSystems(made, volume);
        if (!able.contains(volume.fileSystem())) {
            throw new Invalid(
                    "volume",
                    volume.name(),
                    "a volume with " + able.stream().map(AutoRules::word).collect(Collectors.joining(" or "))
                            + " for a " + word(made.kind()) + " job"
                            + (made.destination().isEmpty() ? "" : " to " + made.destination()) + "; this volume has "
                            + word(volume.fileSystem()) + " (sfo volume create --fs "
                            + word(able.get(0)) + ")");
        }
        needFutureTime(made);
        List<AutoService> services = new ArrayList<>(d.services());
        services.add(made);
        return d.withServices(List.copyOf(services));
    }

    /** Whether the volume's file system checksums its data. */
    public static boolean hasChecksums(Volume volume) {
        return OWN_CHECKSUMS.contains(volume.fileSystem());
    }

    /** The file systems that support the service. On a managed mirror, snapshots work with every file system. */
    private static List<FileSystem> supportedFileSystems(AutoService service, Volume volume) {
        return switch (service.kind()) {
            case SNAP -> volume.hasManagedMirror() ? List.of(FileSystem.values()) : OWN_CHECKSUMS;
            case SCRUB -> List.of(FileSystem.values());
            case SYNC, TIER ->
                switch (Destination.parse(service.destination()).kind()) {
                    case ZFS -> List.of(FileSystem.ZFS);
                    case BTRFS -> List.of(FileSystem.BTRFS);
                    case FOLDER, SSH, DAEMON -> List.of(FileSystem.values());
                };
        };
    }

    public static GroupDefinition without(GroupDefinition d, String name) {
        AutoService gone = need(d, name);
        return d.withServices(d.services().stream().filter(s -> !s.equals(gone)).toList());
    }

    /** Enables or disables a service. Runs that were due while it was disabled are skipped. */
    public static GroupDefinition enabled(GroupDefinition d, String name, boolean enabled, Instant now) {
        AutoService was = need(d, name);
        return was.enabled() == enabled
                ? d
                : d.withServices(d.services().stream()
                        .map(s -> s.equals(was) ? s.enabled(enabled, now) : s)
                        .toList());
    }

    public static GroupDefinition changed(GroupDefinition d, String name, UnaryOperator<AutoService> change) {
        AutoService changed = change.apply(need(d, name));
        needFutureTime(changed);
        return d.withServices(d.services().stream()
                .map(service -> service.name().equals(name) ? changed : service)
                .toList());
    }

    private static void needFutureTime(AutoService service) {
        if (Timetable.next(service.schedule(), service.zone(), service.since()).isEmpty()) {
            throw new Invalid("schedule", service.schedule(), "a schedule that matches at least one future time");
        }
    }

    public static AutoService need(GroupDefinition d, String name) {
        return d.service(name)
                .orElseThrow(() -> Invalid.notFound(
                        "job",
                        name,
                        d.services().isEmpty()
                                ? "a job of group " + d.name() + ", which has none; to create one, run: sfo job create"
                                : "one of "
                                        + d.services().stream()
                                                .map(AutoService::name)
                                                .collect(Collectors.joining(", "))));
    }

    private static String word(Enum<?> value) {
        return value.name().toLowerCase(java.util.Locale.ROOT);
    }

    // --- runs

    /**
     * Names a new snapshot, such as {@code nightly-2026-11-22T030000.000Z}. The name sorts after the existing ones even if the clock was set back a little, because retention relies on that order.
     *
     * @param names all existing snapshots, including those of other services
     */
    public static String snapshot(AutoService service, List<String> names, Instant at) {
        Instant last = names.stream()
                .flatMap(name -> service.took(name).stream())
                .filter(time -> !Expiry.isAhead(time, at))
                .max(Comparator.naturalOrder())
                .orElse(Instant.MIN);
        // A name has milliseconds, so a later time within the same millisecond would repeat it.
        Instant earliest = last.plusMillis(1);
        return service.snapshotAt(at.isBefore(earliest) ? earliest : at);
    }

    /**
     * The service's snapshots that have expired. Without a retention policy, only the newest is kept.
     *
     * @param names all existing snapshots, including those of other services
     */
    public static List<String> expired(AutoService service, List<String> names, Instant now) {
        Map<Instant, String> own = new TreeMap<>(Comparator.reverseOrder());
        names.forEach(name ->
                service.took(name).filter(at -> !Expiry.isAhead(at, now)).ifPresent(at -> own.put(at, name)));
        int count = service.retention().equals(Retention.NONE)
                ? 1
                : service.retention().count();
        int days = service.retention().days();
        Set<Instant> aged = Expiry.olderThan(Duration.ofDays(days), own.keySet(), now);
        List<String> gone = new ArrayList<>();
        int younger = 0;
        for (Map.Entry<Instant, String> snapshot : own.entrySet()) {
            boolean beyond = count > 0 && younger >= count;
            boolean old = days > 0 && aged.contains(snapshot.getKey());
            if (younger > 0 && (beyond || old)) {
                gone.add(snapshot.getValue());
            }
            younger++;
        }
        return gone;
    }

    /** The snapshots that this service took, oldest first. */
    public static List<String> own(AutoService service, List<String> names) {
        return names.stream()
                .filter(name -> service.took(name).isPresent())
                .sorted()
                .toList();
    }

    /**
     * The newest snapshot that exists both on the volume and at the destination; empty if nothing was ever sent.
     *
     * @param here the service's snapshots on its volume
     * @param there the service's snapshots at its destination
     * @throws Invalid if the destination has snapshots, but none in common
     */
    public static Optional<String> common(AutoService service, List<String> here, List<String> there) {
        Optional<String> last = here.stream().filter(there::contains).max(Comparator.naturalOrder());
        if (last.isEmpty() && !there.isEmpty()) {
            throw new Invalid(
                    "destination",
                    service.destination(),
                    "a destination that has a snapshot in common with the volume, or no snapshots of " + service.name()
                            + "; it has " + String.join(", ", there)
                            + "; they may be the only copy of older data, so send a new full copy to another"
                            + " destination, or move them aside first");
        }
        return last;
    }

    /**
     * The time at which a tiering run measures the age of files. It is at most two scheduled runs after the previous
     * reading of the clock, so that one wrong reading does not empty the volume.
     */
    public static Instant tieringTime(AutoService service, Optional<Instant> previousRun, Instant now) {
        return Timetable.next(service.schedule(), service.zone(), previousRun.orElse(service.since()))
                .flatMap(due -> Timetable.next(service.schedule(), service.zone(), due))
                .filter(now::isAfter)
                .orElse(now);
    }

    /**
     * Whether a file is selected for tiering.
     *
     * @param path relative to the service's directory
     */
    public static boolean fits(Selection selection, String path, long bytes, Instant modified, Instant now) {
        String what = selection.pattern().contains("/") ? path : path.substring(path.lastIndexOf('/') + 1);
        return bytes >= selection.bytes()
                && !modified.plus(Duration.ofDays(selection.days())).isAfter(now)
                && (selection.pattern().isEmpty()
                        || regex(selection.pattern()).matcher(what).matches());
    }

    private static Pattern regex(String pattern) {
        String regex = pattern.chars()
                .mapToObj(c -> c == '*' ? ".*" : c == '?' ? "." : Pattern.quote(String.valueOf((char) c)))
                .collect(Collectors.joining());
        return Pattern.compile(regex, Pattern.DOTALL);
    }

    // --- status

    /**
     * The appliance that hosts the service's destination, if it is not responding.
     *
     * @param addresses the host names and addresses of each peer
     */
    public static Optional<String> unseen(
            AutoService service, Map<String, List<String>> addresses, Predicate<String> isSilent) {
        Optional<String> host = service.destination().isEmpty()
                ? Optional.empty()
                : Destination.parse(service.destination()).host();
        return host.flatMap(h -> addresses.entrySet().stream()
                .filter(a -> a.getKey().equalsIgnoreCase(h) || a.getValue().contains(h))
                .map(Map.Entry::getKey)
                .filter(isSilent)
                .findFirst());
    }

    /**
     * Why the service is suspended, if it is.
     *
     * @param unseen the result of {@link #unseen}
     */
    public static Optional<Reason> suspended(String group, AutoService service, Optional<String> unseen) {
        String disable = "sfo job disable " + group + " " + service.name();
        if (unseen.isPresent()) {
            return Optional.of(suspended(
                    service,
                    "its destination is on " + unseen.get() + ", which is not responding",
                    "bring " + unseen.get() + " back online, or run: " + disable));
        }
        try {
            AutoService.zone(service.zone());
            return Optional.empty();
        } catch (Invalid e) {
            return Optional.of(suspended(
                    service,
                    "its time zone, " + service.zone() + ", is unknown on this appliance",
                    "upgrade Java, recreate the job with a different --zone, or run: " + disable));
        }
    }

    private static Reason suspended(AutoService service, String why, String mend) {
        return ReasonCode.AUTO_SUSPENDED.warns("job " + service.name() + " is suspended: " + why, mend);
    }

    /** The warning for a service whose history cannot be read. */
    public static Reason unread(String group, AutoService service, String trouble) {
        return ReasonCode.AUTO_NOT_RESUMED.warns(
                "job " + service.name() + " has not resumed: " + trouble,
                "for the cause, run: sfo history " + group + "; after fixing it, run: sfo job disable " + group + " "
                        + service.name() + "; then enable the job again");
    }

    /** The service's current problem, for {@code sfo status}. */
    public static Optional<Reason> wrong(
            String group, AutoService service, ServiceHistory history, Optional<String> unseen) {
        Optional<Reason> suspended = suspended(group, service, unseen);
        if (service.enabled() && suspended.isPresent()) {
            return suspended;
        }
        Optional<ServiceRun> ended = history.runs().stream()
                .filter(r -> r.outcome() != Outcome.RUNNING)
                .findFirst();
        return ended.filter(r -> r.outcome() == Outcome.FAILED)
                .map(r -> ReasonCode.AUTO_FAILED.warns(
                        "job " + service.name() + " failed at " + r.started() + ": " + r.text(),
                        "for details, run: sfo job show " + group + " " + service.name()
                                + "; after fixing the cause, run: sfo job run " + group + " " + service.name()));
    }

    /** The view of a service whose run history is not available on this appliance. */
    public static Views.ServiceView unknown(String group, AutoService service, Views.ServiceState state) {
        return new Views.ServiceView(group, service, state, Optional.empty(), List.of());
    }

    public static Views.ServiceView view(Timetable.Entry entry, ServiceHistory history, Instant now) {
        Views.ServiceState state = entry.running()
                ? Views.ServiceState.RUNNING
                : !entry.service().enabled()
                        ? Views.ServiceState.DISABLED
                        : entry.suspended() ? Views.ServiceState.SUSPENDED : Views.ServiceState.WAITING;
        return new Views.ServiceView(entry.group(), entry.service(), state, entry.due(now), history.runs());
    }

    /** Why a manual run must wait: a service is already running on the same volume. */
    public static Optional<String> busy(List<Timetable.Entry> entries, Timetable.Entry wanted) {
        return entries.stream()
                .filter(e -> e.running()
                        && Timetable.waitsFor(wanted.service(), e.service())
                        && e.group().equals(wanted.group())
                        && e.service().volume().equals(wanted.service().volume()))
                .findFirst()
                .map(e -> "job " + e.service().name() + " is running on volume "
                        + e.service().volume()
                        + "; try again when it has finished");
    }
}
