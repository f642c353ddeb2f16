package sfo.agent.rules.service;

import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Optional;
import sfo.agent.rules.definition.Timetable;
import sfo.protocol.control.Views.ServiceState;
import sfo.protocol.control.Views.ServiceView;
import sfo.protocol.model.AutoService;
import sfo.protocol.model.Invalid;
import sfo.protocol.model.Reason;
import sfo.protocol.model.ReasonCode;
import sfo.protocol.model.ServiceRun;

/**
 * Decides when a snapshot or copy is overdue. The deadline follows from the definition and the stored history, so
 * neither a failover nor a restart postpones it.
 */
public final class OverdueRules {
    private static final Duration MIN_GRACE = Duration.ofMinutes(1);
    private static final Duration MAX_GRACE = Duration.ofHours(24);

    private OverdueRules() {}

    /** @param command the command to suggest, which the active appliance accepts in the service's current state */
    public record Overdue(String summary, String detail, String command) {
        public Reason reason() {
            return ReasonCode.AUTO_OVERDUE.warns(summary + ". " + detail, "run: " + command);
        }
    }

    /** Adds the last success and the deadline to the view of a service whose group is served here. */
    public static ServiceView withDeadline(ServiceView view, Instant now) {
        AutoService service = view.service();
        // Count only runs of the current task. A recreated service inherits the history stored under its name, which
        // may be from a different task.
        Optional<ServiceRun> success = view.runs().stream()
                .filter(run -> run.outcome() == ServiceRun.Outcome.DONE)
                .filter(run -> run.task().isEmpty() || run.task().equals(ServiceRun.taskOf(service)))
                .findFirst();
        boolean watched = service.enabled()
                && (service.kind() == AutoService.Kind.SNAP || service.kind() == AutoService.Kind.SYNC);
        return new ServiceView(
                view.group(),
                service,
                view.state(),
                view.next(),
                view.runs(),
                success.map(ServiceRun::started),
                watched ? deadline(service, success, now) : Optional.empty());
    }

    /**
     * When the service becomes overdue: the first due time after its last success, plus half an interval, plus twice
     * the duration of that success.
     */
    private static Optional<Instant> deadline(AutoService service, Optional<ServiceRun> success, Instant now) {
        String zone = knownZone(service);
        Duration took = success.flatMap(run -> run.ended().map(end -> Duration.between(run.started(), end)))
                .orElse(Duration.ZERO);
        return Timetable.due(service.schedule(), zone, service.since(), success.flatMap(ServiceRun::ended), now)
                .map(due -> due.plus(Timetable.next(service.schedule(), zone, due)
                                .map(next -> Duration.between(due, next).dividedBy(2))
                                .map(grace -> grace.compareTo(MIN_GRACE) < 0 ? MIN_GRACE : grace)
                                .filter(grace -> grace.compareTo(MAX_GRACE) < 0)
                                .orElse(MAX_GRACE))
                        .plus(took.multipliedBy(2)));
    }

    /**
     * The service's time zone, or UTC if this host does not know that zone. A service with an unknown zone never runs,
     * but must still become overdue.
     */
    static String knownZone(AutoService service) {
        try {
            return AutoService.zone(service.zone());
        } catch (Invalid unknown) {
            return "UTC";
        }
    }

    /**
     * Explains why the service is overdue; empty if it is not.
     *
     * @param all the appliance's services, one of which may occupy the volume
     */
    public static Optional<Overdue> of(ServiceView view, List<ServiceView> all, Instant now) {
        if (!view.isOverdue(now)) {
            return Optional.empty();
        }
        AutoService service = view.service();
        String group = view.group();
        String summary = (service.kind() == AutoService.Kind.SNAP ? "snapshot " : "copy ") + service.name()
                + " of volume " + group + "/" + service.volume() + " is overdue";
        if (view.state() == ServiceState.RESUMING) {
            return Optional.of(new Overdue(
                    summary, "The job cannot run, because its history cannot be read.", "sfo status " + group));
        }
        String last = view.lastSuccess()
                .map(at -> "The last successful run began at " + at.truncatedTo(ChronoUnit.SECONDS) + ".")
                .orElse("No successful run is recorded.");
        if (view.state() == ServiceState.SUSPENDED) {
            return Optional.of(new Overdue(summary, last + " The job is suspended.", "sfo status " + group));
        }
        return Optional.of(all.stream()
                .filter(other -> other.state() == ServiceState.RUNNING
                        && other.group().equals(group)
                        && Timetable.waitsFor(service, other.service())
                        && other.service().volume().equals(service.volume()))
                .map(running -> running.service().name())
                .findFirst()
                .map(running -> new Overdue(
                        summary,
                        last + " Job " + running
                                + " is still running on the volume. A first copy, or a wait for a restore, can take long."
                                + " If it hangs, disable and enable it, then start " + service.name()
                                + " with sfo job run.",
                        "sfo job show " + group + " " + running))
                .orElseGet(() -> new Overdue(summary, last + lastError(view), whileIdle(view))));
    }

    /**
     * The command to suggest for an idle service. If an unfinished restore blocked the last run, it would block a
     * manual run too. In that case, suggest the history, which says how to end the restore.
     */
    private static String whileIdle(ServiceView view) {
        return view.runs().stream().limit(1).anyMatch(run -> run.code().equals(ReasonCode.VOLUME_BUSY.code()))
                ? "sfo history " + view.group()
                : "sfo job run " + view.group() + " " + view.service().name();
    }

    private static String lastError(ServiceView view) {
        return view.runs().stream()
                .findFirst()
                .filter(run -> run.outcome() != ServiceRun.Outcome.DONE)
                .map(run -> " First see why the last run did not succeed: " + run.text())
                .orElse("");
    }
}
