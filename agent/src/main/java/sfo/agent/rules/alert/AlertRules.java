package sfo.agent.rules.alert;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import sfo.agent.rules.alert.Alert.Kind;
import sfo.agent.rules.alert.Alert.Severity;
import sfo.agent.rules.group.GroupViews;
import sfo.agent.rules.history.HistoryRules;
import sfo.agent.rules.service.OverdueRules;
import sfo.protocol.control.Views;
import sfo.protocol.model.Health;
import sfo.protocol.model.MirrorState;
import sfo.protocol.model.Reason;
import sfo.protocol.model.ReasonCode;
import sfo.protocol.model.ServiceRun;

/** Finds the conditions that need an administrator, as far as one appliance can tell. */
public record AlertRules(int volumeFullPercent, Duration backupInterval) {
    private static final Duration CERTIFICATE_NOTICE = Duration.ofDays(30);
    private static final Predicate<Reason> NOT_SERVED = ReasonCode.anyOf(
            ReasonCode.NOT_SERVED, ReasonCode.DATA_OUTDATED, ReasonCode.RESOURCE_OFFLINE, ReasonCode.WRITES_HELD);
    private static final Predicate<Reason> FAILS_CLIENTS = ReasonCode.anyOf(
            ReasonCode.NOT_SERVED, ReasonCode.DATA_OUTDATED, ReasonCode.DISK_ERRORS, ReasonCode.VOLUME_UNWRITABLE);
    private static final Predicate<Reason> OWNER_FAULTS = FAILS_CLIENTS.or(ReasonCode.anyOf(
            ReasonCode.FILE_SYSTEM_ERRORS,
            ReasonCode.DISK_DETACHED,
            ReasonCode.LUN_REPLACED,
            ReasonCode.SHARE_REPLACED));
    private static final Predicate<Reason> FAULTS = OWNER_FAULTS
            .or(ReasonCode.STANDBY_FAULT::isOf)
            .and(reason -> !reason.resource().isEmpty() && !reason.resource().startsWith("unit:"))
            .or(ReasonCode.DISK_UNWRITABLE::isOf);

    private static final Set<Kind> OF_AN_ABSENCE =
            Set.of(Kind.MIRROR_DEGRADED, Kind.FAILOVER_NOT_READY, Kind.AUTO_FAILOVER_UNAVAILABLE, Kind.BACKUP_STALE);

    private static final List<Found> FOUND = List.of(
            new Found(ReasonCode.DRILL_FAILED, Kind.DRILL_FAILED, Severity.WARNING, "a drill of group %s failed"),
            new Found(
                    ReasonCode.AUTO_FAILOVER_STOPPED,
                    Kind.AUTO_FAILOVER_STOPPED,
                    Severity.CRITICAL,
                    "automatic failover of group %s has stopped"),
            new Found(
                    ReasonCode.AUTO_FAILOVER_UNAVAILABLE,
                    Kind.AUTO_FAILOVER_UNAVAILABLE,
                    Severity.WARNING,
                    "automatic failover of group %s is unavailable"),
            new Found(
                    ReasonCode.APPLIANCE_DUPLICATED,
                    Kind.APPLIANCE_DUPLICATED,
                    Severity.CRITICAL,
                    "two machines answer as one appliance of group %s"),
            new Found(
                    ReasonCode.RAID_DEGRADED,
                    Kind.RAID_DEGRADED,
                    Severity.WARNING,
                    "the RAID below a volume of group %s is degraded"),
            new Found(
                    ReasonCode.LUN_SPACE_AT_RISK,
                    Kind.VOLUME_FULL,
                    Severity.WARNING,
                    "a LUN of group %s can run out of space"),
            new Found(
                    ReasonCode.QUOTA_NEARLY_FULL,
                    Kind.QUOTA_FULL,
                    Severity.WARNING,
                    "a quota of group %s is nearly used up"),
            new Found(
                    ReasonCode.QUOTA_NOT_ENFORCED,
                    Kind.QUOTA_NOT_ENFORCED,
                    Severity.WARNING,
                    "a quota of group %s is not enforced"),
            new Found(
                    ReasonCode.BACKUP_NOT_DELIVERED,
                    Kind.BACKUP_STALE,
                    Severity.WARNING,
                    "no peer has the newest config backup with group %s"),
            new Found(
                    ReasonCode.BLOCKS_REPAIRED,
                    Kind.BLOCKS_REPAIRED,
                    Severity.WARNING,
                    "a disk of group %s returned damaged blocks, which were repaired"),
            new Found(
                    ReasonCode.BLOCKS_OVERWRITTEN,
                    Kind.BLOCKS_OVERWRITTEN,
                    Severity.WARNING,
                    "the copies of a volume of group %s differed"),
            new Found(
                    ReasonCode.FILES_DAMAGED,
                    Kind.FILES_DAMAGED,
                    Severity.CRITICAL,
                    "a volume of group %s has damaged blocks"));

    private static final int REASONS_SHOWN = 5;

    /**
     * The appliances that are down. Missing group heartbeats show this within seconds. For an appliance that shares no
     * group with this appliance, the slower cluster membership is used.
     */
    public static List<String> down(List<Views.MemberView> members, List<GroupViews.Known> groups) {
        return members.stream()
                .filter(member -> !member.self() && isDown(member, groups))
                .map(Views.MemberView::appliance)
                .toList();
    }

    private static boolean isDown(Views.MemberView member, List<GroupViews.Known> groups) {
        String name = member.appliance();
        List<GroupViews.Known> heardBefore = groups.stream()
                .filter(k ->
                        k.state().definition().filter(d -> d.hasVoter(name)).isPresent())
                .filter(k -> k.heard().contains(name) || k.state().lastSigns().containsKey(name))
                .toList();
        return heardBefore.isEmpty()
                ? List.of("unreachable", "down", "absent").contains(member.state())
                : heardBefore.stream().noneMatch(k -> k.heard().contains(name));
    }

    public List<Alert> conditions(Observation seen) {
        List<Alert> alerts = new ArrayList<>();
        seen.down().forEach(appliance -> alerts.add(applianceDown(seen, appliance)));
        for (Views.GroupView group : seen.status().groups()) {
            if (group.state() != Views.GroupState.WITNESS) {
                alerts.addAll(faults(seen, group));
                notServed(seen, group).ifPresent(alerts::add);
                group.mirrors().forEach(mirror -> degraded(group, mirror).ifPresent(alerts::add));
                FOUND.forEach(rule -> rule.alert(group).ifPresent(alerts::add));
                if (isStandby(seen, group)
                        && !group.definition().isSpare(seen.status().appliance())) {
                    notReady(seen, group).ifPresent(alerts::add);
                    staleBackup(seen, group).ifPresent(alerts::add);
                }
            }
        }
        seen.usage().forEach(usage -> full(usage).ifPresent(alerts::add));
        seen.services().forEach(service -> failed(service).ifPresent(alerts::add));
        seen.services().forEach(service -> overdue(seen, service).ifPresent(alerts::add));
        certificate(seen).ifPresent(alerts::add);
        return alerts.stream()
                .map(alert -> isPlanned(seen, alert) ? alert.as(Severity.INFO) : alert)
                .toList();
    }

    /** Whether the alert only says that an appliance in maintenance is down, or follows from that. */
    private static boolean isPlanned(Observation seen, Alert alert) {
        Predicate<String> resting = appliance -> seen.down().contains(appliance)
                && seen.status().groups().stream()
                        .anyMatch(group -> group.definition().maintenance().contains(appliance));
        return alert.kind() == Kind.APPLIANCE_DOWN
                ? alert.severity() == Severity.WARNING && resting.test(alert.subject())
                : followsFromTheAbsenceOf(resting, seen, alert);
    }

    /**
     * Whether the alert is only a consequence of another one. It is listed, but not sent.
     *
     * @param all the alerts that hold
     */
    public static boolean isExplained(Observation seen, Alert alert, List<Alert> all) {
        boolean resyncing = (alert.kind() == Kind.FAILOVER_NOT_READY || alert.kind() == Kind.AUTO_FAILOVER_UNAVAILABLE)
                && groupOf(seen, alert)
                        .flatMap(group -> group.mirrors().stream())
                        .anyMatch(mirror -> mirror.resync().isPresent());
        return resyncing
                || followsFromTheAbsenceOf(
                        appliance -> all.stream()
                                .anyMatch(other -> other.kind() == Kind.APPLIANCE_DOWN
                                        && other.subject().equals(appliance)),
                        seen,
                        alert);
    }

    private static boolean followsFromTheAbsenceOf(Predicate<String> absent, Observation seen, Alert alert) {
        return OF_AN_ABSENCE.contains(alert.kind())
                && alert.severity() != Severity.CRITICAL
                && (absent.test(alert.subject())
                        || groupOf(seen, alert)
                                .flatMap(group -> group.definition().replicaHolders().stream())
                                .anyMatch(absent));
    }

    private static Stream<Views.GroupView> groupOf(Observation seen, Alert alert) {
        return seen.status().groups().stream()
                .filter(group -> alert.subject()
                        .split("/", 2)[0]
                        .equals(group.definition().name()));
    }

    /**
     * The alerts for health faults. A standby raises them too, because the appliance with the fault may be unable to
     * send anything.
     */
    private static List<Alert> faults(Observation seen, Views.GroupView group) {
        String name = group.definition().name();
        List<Alert> alerts = new ArrayList<>();
        for (Reason reason : group.reasons()) {
            if (FAULTS.test(reason) && !reason.resource().startsWith("other:")) {
                boolean ofOwner = OWNER_FAULTS.test(reason);
                alerts.add(new Alert(
                        Kind.RESOURCE_FAILED,
                        name + "/"
                                + (reason.resource().isEmpty()
                                        ? "journal"
                                        : (ofOwner ? "" : "standby-") + reason.resource()),
                        FAILS_CLIENTS.test(reason) ? Severity.CRITICAL : Severity.WARNING,
                        "group " + name + ": " + reason.text(),
                        reason.mend(),
                        ofOwner ? remedy(seen, group) : "sfo status " + name));
            }
        }
        return alerts;
    }

    /**
     * The command to suggest. A standby repeats the active appliance's advice only if the advice is a move, because a
     * move can be started from the standby.
     */
    private static String remedy(Observation seen, Views.GroupView group) {
        return group.health()
                .map(Health::command)
                .filter(command -> !command.isEmpty() && (!isStandby(seen, group) || command.startsWith("sfo move ")))
                .orElse("sfo status " + group.definition().name());
    }

    /** Raises an alert if the group's status has findings with this code. */
    private record Found(ReasonCode code, Kind kind, Severity severity, String summary) {
        Optional<Alert> alert(Views.GroupView group) {
            String name = group.definition().name();
            String command = kind == Kind.DRILL_FAILED ? "sfo drill " : "sfo status ";
            return Optional.of(group.reasons().stream().filter(code::isOf).toList())
                    .filter(reasons -> !reasons.isEmpty())
                    .map(reasons -> new Alert(
                            kind,
                            name,
                            severity,
                            summary.replace("%s", name),
                            explained(reasons).strip(),
                            command + name));
        }
    }

    private static boolean isStandby(Observation seen, Views.GroupView group) {
        return !group.claim().isNone()
                && group.state() != Views.GroupState.WITNESS
                && !group.claim().appliance().equals(seen.status().appliance());
    }

    private static Alert applianceDown(Observation seen, String appliance) {
        List<Views.GroupView> orphaned = seen.status().groups().stream()
                .filter(group -> group.claim().appliance().equals(appliance))
                .toList();
        String detail = seen.status().appliance() + " receives no heartbeats from " + appliance + ". "
                + (orphaned.isEmpty()
                        ? "No group is active on " + appliance + "."
                        : orphaned.stream().map(group -> verdict(seen, group)).collect(Collectors.joining("\n")));
        String command = orphaned.stream()
                .filter(group -> isStandby(seen, group))
                .map(group -> command(seen, group))
                .collect(Collectors.joining("; "));
        return new Alert(
                Kind.APPLIANCE_DOWN,
                appliance,
                orphaned.isEmpty() ? Severity.WARNING : Severity.CRITICAL,
                appliance + " is down",
                detail,
                command.isEmpty() ? "sfo status" : command);
    }

    private static String verdict(Observation seen, Views.GroupView group) {
        String name = group.definition().name();
        Views.CheckView check = seen.readiness().get(name);
        if (check == null) {
            return "Group " + name + " was active there. To see whether it can fail over, on a standby, run: sfo check "
                    + name;
        }
        String outcome = !check.ready()
                ? "would be refused"
                : check.lossless() ? "would proceed and lose no write" : "may lose writes and requires --accept-loss";
        return "A failover of group " + name + " to " + seen.status().appliance() + " " + outcome + "."
                + explained(obstacles(check));
    }

    /**
     * The command to suggest. It never includes {@code --accept-loss}, which the administrator must decide on after
     * reading the check.
     */
    private static String command(Observation seen, Views.GroupView group) {
        String name = group.definition().name();
        Views.CheckView check = seen.readiness().get(name);
        return (check != null && check.ready() && check.lossless() ? "sfo failover " : "sfo check ") + name;
    }

    private static List<Reason> obstacles(Views.CheckView check) {
        return check.reasons().stream()
                .filter(reason -> reason.weight() != Reason.Weight.WARNS)
                .toList();
    }

    private static String explained(List<Reason> reasons) {
        return reasons.stream()
                        .limit(REASONS_SHOWN)
                        .map(reason -> "\n" + reason.code() + ": " + reason.text() + " (" + reason.mend() + ")")
                        .collect(Collectors.joining())
                + (reasons.size() > REASONS_SHOWN ? "\nand " + (reasons.size() - REASONS_SHOWN) + " more" : "");
    }

    private static Optional<Alert> notServed(Observation seen, Views.GroupView group) {
        String name = group.definition().name();
        String active = group.claim().appliance();
        List<Reason> broken = group.reasons().stream().filter(NOT_SERVED).toList();
        String summary = "group " + name + " is not served";
        String detail;
        String command = "sfo status " + name;
        if (group.state() == Views.GroupState.NEEDS_ATTENTION) {
            summary = "group " + name + " needs attention";
            detail = group.waiting().isEmpty()
                    ? "An operation could not be completed or rolled back."
                    : "It waits " + group.waiting();
        } else if (group.operation().isPresent() || group.claim().isNone()) {
            return Optional.empty();
        } else if (seen.down().contains(active)) {
            detail = "Its active appliance " + active + " is down. " + verdict(seen, group);
            command = command(seen, group);
        } else if (isStandby(seen, group)) {
            return Optional.empty();
        } else if (!group.servedHere() || !group.waiting().isEmpty()) {
            detail = group.waiting().isEmpty()
                    ? "Its resources are not running on " + active + "."
                    : "State: " + group.waiting();
            command = remedy(seen, group);
        } else if (!broken.isEmpty()) {
            summary = "group " + name + " is not fully served";
            detail = "Clients cannot use some resources." + explained(broken);
            command = remedy(seen, group);
        } else {
            return Optional.empty();
        }
        return Optional.of(new Alert(Kind.GROUP_NOT_SERVED, name, Severity.CRITICAL, summary, detail, command));
    }

    private static Optional<Alert> degraded(Views.GroupView group, MirrorState mirror) {
        String name = mirror.group() + "/" + mirror.volume();
        boolean replicated = group.definition()
                .volume(mirror.volume())
                .filter(v -> v.kind().hasReplica())
                .isPresent();
        boolean stopped = mirror.sync() == MirrorState.Sync.BLOCKED || mirror.sync() == MirrorState.Sync.FAILED;
        if (!group.servedHere() || !replicated || mirror.sync() == MirrorState.Sync.REPLICATING) {
            return Optional.empty();
        }
        return Optional.of(new Alert(
                Kind.MIRROR_DEGRADED,
                name,
                stopped ? Severity.CRITICAL : Severity.WARNING,
                "the mirror of " + name + " is degraded",
                "Its state is " + mirror.sync() + (mirror.detail().isEmpty() ? "." : ": " + mirror.detail()),
                "sfo volume show " + name));
    }

    /**
     * The alert for a group that is not ready to fail over. Ignores the data loss that is inherent in asynchronous
     * mirrors and snapshot replication.
     */
    private static Optional<Alert> notReady(Observation seen, Views.GroupView group) {
        String name = group.definition().name();
        return Optional.ofNullable(seen.readiness().get(name))
                .map(check -> obstacles(check).stream()
                        .filter(reason -> !ReasonCode.anyOf(ReasonCode.BY_SNAPSHOTS, ReasonCode.MIRROR_ASYNC)
                                .test(reason))
                        .toList())
                .filter(reasons -> !reasons.isEmpty())
                .map(reasons -> new Alert(
                        Kind.FAILOVER_NOT_READY,
                        name,
                        Severity.WARNING,
                        "group " + name + " is not ready to fail over",
                        explained(reasons).strip(),
                        "sfo check " + name));
    }

    private Optional<Alert> staleBackup(Observation seen, Views.GroupView group) {
        String active = group.claim().appliance();
        Optional<Instant> newest = group.backups().stream()
                .filter(b -> b.good()
                        && b.appliance().equals(active)
                        && b.keptBy().equals(seen.status().appliance()))
                .map(Views.BackupView::made)
                .findFirst();
        if (newest.filter(made -> made.plus(backupInterval.multipliedBy(3)).isAfter(seen.at()))
                .isPresent()) {
            return Optional.empty();
        }
        return Optional.of(new Alert(
                Kind.BACKUP_STALE,
                active,
                Severity.WARNING,
                "the config backup of " + active + " is stale",
                newest.map(made -> "The newest one here was made at " + made + ".")
                        .orElse("The newest one here is damaged or missing."),
                "sfo backup list"));
    }

    private Optional<Alert> full(Observation.VolumeUsage usage) {
        String name = usage.group() + "/" + usage.volume();
        long percent = (long) (100.0 * usage.usedBytes() / Math.max(1, usage.totalBytes()));
        return percent < volumeFullPercent
                ? Optional.empty()
                : Optional.of(new Alert(
                        Kind.VOLUME_FULL,
                        name,
                        percent >= 99 ? Severity.CRITICAL : Severity.WARNING,
                        "volume " + name + " is " + percent + "% full",
                        ((usage.totalBytes() - usage.usedBytes()) >> 20)
                                + " MiB are free. Delete data, or enlarge the volume with sfo volume grow.",
                        "sfo volume show " + name));
    }

    private static Optional<Alert> failed(Views.ServiceView service) {
        String name = service.service().name();
        return service.runs().stream()
                .filter(run -> run.outcome() == ServiceRun.Outcome.DONE || run.outcome() == ServiceRun.Outcome.FAILED)
                .findFirst()
                .filter(run ->
                        run.outcome() == ServiceRun.Outcome.FAILED && service.state() != Views.ServiceState.DISABLED)
                .map(run -> new Alert(
                        Kind.SERVICE_FAILED,
                        service.group() + "/" + name,
                        Severity.WARNING,
                        "job " + name + " of group " + service.group() + " failed",
                        run.text(),
                        "sfo job show " + service.group() + " " + name));
    }

    private static Optional<Alert> overdue(Observation seen, Views.ServiceView service) {
        return OverdueRules.of(service, seen.services(), seen.at())
                .map(overdue -> new Alert(
                        Kind.SERVICE_OVERDUE,
                        service.group() + "/" + service.service().name(),
                        Severity.WARNING,
                        overdue.summary(),
                        overdue.detail(),
                        overdue.command()));
    }

    private static Optional<Alert> certificate(Observation seen) {
        boolean own = !seen.certificateExpiry().isAfter(seen.authorityExpiry());
        Instant expiry = own ? seen.certificateExpiry() : seen.authorityExpiry();
        String self = seen.status().appliance();
        if (seen.at().plus(CERTIFICATE_NOTICE).isBefore(expiry)) {
            return Optional.empty();
        }
        return Optional.of(new Alert(
                Kind.CERTIFICATE_EXPIRING,
                self,
                seen.at().plus(Duration.ofDays(7)).isBefore(expiry) ? Severity.WARNING : Severity.CRITICAL,
                (own ? "the certificate of " + self : "the CA's certificate") + " is valid only until " + expiry,
                "After that, agents and mirrors cannot connect.",
                "sfo cert renew"));
    }

    /** Whether this appliance is a member of a group, and knows that clients can use every resource of each such group. */
    public static boolean allServed(Observation seen) {
        List<Views.GroupView> groups = seen.status().groups().stream()
                .filter(group -> group.state() != Views.GroupState.WITNESS)
                .toList();
        return !groups.isEmpty()
                && groups.stream()
                        .allMatch(group -> notServed(seen, group).isEmpty()
                                && group.health()
                                        .filter(health -> health.served())
                                        .isPresent());
    }

    public static Alert channelFailed(String channel, String why) {
        return new Alert(
                Kind.MONITORING_FAILED,
                channel,
                Severity.WARNING,
                "the agent cannot deliver to " + channel,
                "The last attempt failed: " + why,
                channel.startsWith("heartbeat ") ? "sfo alert set -h" : "sfo alert test");
    }

    public static boolean isUp(Observation seen, String appliance) {
        return !seen.down().contains(appliance)
                && seen.status().members().stream()
                        .anyMatch(member -> member.appliance().equals(appliance)
                                && member.state().equals("up"));
    }

    public static Alert newsFailed(String member, String why) {
        return new Alert(
                Kind.MONITORING_FAILED,
                "alerts of " + member,
                Severity.WARNING,
                "the alerts of " + member + " are unknown",
                "Its agent is up, but the last request failed: " + why + ". Run the command on " + member + ".",
                "sfo alert list");
    }

    public static Alert monitoringFailed(String self, String why) {
        return new Alert(
                Kind.MONITORING_FAILED,
                self,
                Severity.CRITICAL,
                "the agent cannot determine its own state",
                why,
                "sfo status");
    }

    /**
     * Returns a notice for each operation that has newly ended. A stop that succeeds gets none, because it only follows
     * from a reboot or another appliance's failover.
     *
     * @param known the keys of the operations whose end has been seen
     */
    public static List<Notice> ended(Observation seen, Set<String> known) {
        return seen.operations().stream()
                .filter(saga -> !known.contains(HistoryRules.key(saga))
                        && !(saga.reopened() && saga.state().equals("DONE")))
                .flatMap(saga -> saga.ended().stream().map(at -> new Notice(Notice.State.EVENT, ended(saga), at)))
                .toList();
    }

    private static Alert ended(Views.SagaView saga) {
        Severity severity = saga.state().equals("NEEDS_ATTENTION") ? Severity.CRITICAL : Severity.INFO;
        String outcome = severity == Severity.CRITICAL
                ? "needs attention"
                : saga.state().equals("DONE") ? "succeeded" : "was rolled back or stopped";
        String detail = "Started by " + saga.operator() + (saga.reason().isEmpty() ? "." : ": " + saga.reason());
        List<String> failed = saga.steps().stream()
                .filter(step -> !step.detail().isEmpty() && !saga.state().equals("DONE"))
                .map(step -> step.title() + ": " + step.detail())
                .toList();
        return new Alert(
                Kind.OPERATION_ENDED,
                saga.group(),
                severity,
                saga.kind() + " of group " + saga.group() + " " + outcome,
                Stream.of(List.of(detail), failed, saga.openItems())
                        .flatMap(List::stream)
                        .collect(Collectors.joining("\n"))
                        .strip(),
                "sfo history " + saga.group() + " -v");
    }
}
