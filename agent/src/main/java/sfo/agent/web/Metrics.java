package sfo.agent.web;

import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import sfo.agent.cli.render.Render;
import sfo.agent.operations.AlertOperations.Delivery;
import sfo.agent.rules.alert.Observation;
import sfo.agent.rules.definition.UnitRules;
import sfo.protocol.control.DeviceCounters;
import sfo.protocol.control.Drill;
import sfo.protocol.control.Views;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.MirrorState;
import sfo.protocol.model.MirrorState.Sync;
import sfo.protocol.model.Reason;
import sfo.protocol.model.ReasonCode;
import sfo.protocol.model.ResyncProgress;
import sfo.protocol.model.ServiceRun;
import sfo.protocol.model.Volume;
import sfo.protocol.peer.Finding;

/** Renders an observation in the Prometheus text format. An unknown value has no series; it is never reported as 0. */
record Metrics(Observation seen, Samples samples) {
    private static final List<String> MEMBER_STATES = List.of("up", "joining", "unreachable", "down", "absent");
    private static final List<String> ROLES = List.of("active", "standby", "spare", "witness");
    private static final Predicate<Reason> OUTAGES =
            ReasonCode.anyOf(ReasonCode.NOT_SERVED, ReasonCode.RESOURCE_OFFLINE);
    private static final Set<Sync> BEHIND = Set.of(Sync.SOLO, Sync.SYNCING);

    static byte[] render(Observation seen, List<Finding> findings, List<Delivery> deliveries) {
        Samples samples = new Samples(seen.status().appliance(), seen.status().version());
        new Metrics(seen, samples).collect();
        findings.forEach(finding -> samples.flag(
                Metric.ALERT_ACTIVE,
                !finding.clearing(),
                finding.kind(),
                finding.subject(),
                finding.severity().toLowerCase(Locale.ROOT)));
        deliveries.forEach(
                last -> samples.flag(Metric.ALERT_CHANNEL_UP, last.error().isEmpty(), last.channel()));
        return samples.text();
    }

    private void collect() {
        samples.time(Metric.OBSERVATION_TIMESTAMP_SECONDS, seen.at());
        samples.time(Metric.CERTIFICATE_EXPIRY_TIMESTAMP_SECONDS, seen.certificateExpiry(), "appliance");
        samples.time(Metric.CERTIFICATE_EXPIRY_TIMESTAMP_SECONDS, seen.authorityExpiry(), "authority");
        seen.status().members().forEach(this::member);
        seen.status().groups().forEach(this::group);
        seen.services().forEach(this::service);
        for (Observation.VolumeUsage usage : seen.usage()) {
            samples.count(Metric.VOLUME_USED_BYTES, usage.usedBytes(), usage.group(), usage.volume());
            samples.count(Metric.VOLUME_SIZE_BYTES, usage.totalBytes(), usage.group(), usage.volume());
            usage.counters().ifPresent(counters -> activity(counters, usage.group(), usage.volume()));
        }
        // Record the oldest first, so that the newest operation of each kind overwrites the earlier samples.
        seen.operations().stream()
                .sorted(Comparator.comparing(Views.SagaView::started))
                .forEach(this::operation);
    }

    private void activity(DeviceCounters counters, String... labels) {
        samples.count(Metric.VOLUME_READ_BYTES_TOTAL, counters.readBytes(), labels);
        samples.count(Metric.VOLUME_WRITTEN_BYTES_TOTAL, counters.writtenBytes(), labels);
        samples.count(Metric.VOLUME_REQUESTS_TOTAL, counters.requests(), labels);
        samples.set(Metric.VOLUME_REQUEST_SECONDS_TOTAL, counters.requestMillis() / 1000.0, labels);
    }

    private void member(Views.MemberView member) {
        String name = member.appliance();
        samples.flag(
                Metric.MEMBER_UP, member.state().equals("up") && !seen.down().contains(name), name);
        MEMBER_STATES.forEach(state -> samples.flag(Metric.MEMBER_STATE, false, name, state));
        samples.flag(Metric.MEMBER_STATE, true, name, member.state());
        samples.flag(
                Metric.MEMBER_MAINTENANCE,
                seen.status().groups().stream()
                        .anyMatch(group -> group.definition().maintenance().contains(name)),
                name);
    }

    private void group(Views.GroupView group) {
        String name = group.definition().name();
        for (Views.GroupState state : Views.GroupState.values()) {
            samples.flag(Metric.GROUP_STATE, state == group.state(), name, Render.word(state));
        }
        ROLES.forEach(role -> samples.flag(Metric.GROUP_ROLE, role.equals(role(group)), name, role));
        samples.flag(Metric.GROUP_SERVING, isServing(group), name);
        group.health().ifPresent(health -> {
            samples.flag(Metric.GROUP_SERVED, health.served(), name);
            health.faults().forEach(fault -> samples.flag(Metric.GROUP_FAULT, true, name, fault.resource()));
        });
        samples.count(Metric.GROUP_CLAIM_GENERATION, group.claim().generation(), name);
        samples.flag(Metric.OPERATION_IN_PROGRESS, group.operation().isPresent(), name);
        Optional.ofNullable(seen.readiness().get(name)).ifPresent(check -> readiness(group, check));
        group.backups().forEach(this::backup);
        protection(group);
        if (group.state() != Views.GroupState.WITNESS && !role(group).equals("spare")) {
            for (MirrorState mirror : group.mirrors()) {
                group.definition().volume(mirror.volume()).ifPresent(volume -> replica(name, volume, mirror));
                raid(group, mirror.volume());
            }
        }
    }

    private void raid(Views.GroupView group, String volume) {
        List<Reason> found = group.reasons().stream()
                .filter(reason -> reason.resource().equals("volume:" + volume))
                .toList();
        boolean degraded = ReasonCode.RAID_DEGRADED.isIn(found);
        if (degraded || !ReasonCode.VOLUME_UNCHECKED.isIn(found)) {
            samples.flag(Metric.RAID_DEGRADED, degraded, group.definition().name(), volume);
        }
    }

    private void protection(Views.GroupView group) {
        GroupDefinition definition = group.definition();
        String name = definition.name();
        samples.flag(Metric.AUTO_FAILOVER_ENABLED, definition.autoFailover().isPresent(), name);
        samples.flag(
                Metric.AUTO_FAILOVER_UNAVAILABLE, ReasonCode.AUTO_FAILOVER_UNAVAILABLE.isIn(group.reasons()), name);
        samples.flag(Metric.AUTO_FAILOVER_STOPPED, ReasonCode.AUTO_FAILOVER_STOPPED.isIn(group.reasons()), name);
        definition
                .members()
                .forEach(member -> samples.flag(Metric.REPLICA_HOLDER, !definition.isSpare(member), name, member));
        group.drill().ifPresent(drill -> {
            samples.flag(Metric.DRILL_SUCCESS, drill.outcome() == Drill.Outcome.PASSED, name);
            samples.time(Metric.DRILL_TIMESTAMP_SECONDS, drill.started(), name);
            samples.set(Metric.DRILL_DURATION_SECONDS, drill.millis() / 1000.0, name);
        });
        definition
                .units()
                .forEach(unit -> UnitRules.isRunning(group, unit)
                        .ifPresent(running -> samples.flag(Metric.UNIT_RUNNING, running, name, unit)));
    }

    private String role(Views.GroupView group) {
        String self = seen.status().appliance();
        if (!group.definition().members().contains(self)) {
            return "witness";
        }
        return group.claim().appliance().equals(self)
                ? "active"
                : group.definition().isSpare(self) ? "spare" : "standby";
    }

    private static boolean isServing(Views.GroupView group) {
        return group.servedHere()
                && group.waiting().isEmpty()
                && group.reasons().stream().noneMatch(OUTAGES);
    }

    /**
     * Records the findings and, on a standby, the readiness. The active appliance cannot know whether a standby would
     * refuse a failover.
     */
    private void readiness(Views.GroupView group, Views.CheckView check) {
        if (role(group).equals("standby")) {
            samples.flag(Metric.FAILOVER_READY, check.ready(), check.group());
            samples.flag(Metric.FAILOVER_LOSSLESS, check.ready() && check.lossless(), check.group());
        }
        check.reasons().stream()
                .collect(Collectors.groupingBy(
                        reason -> List.of(reason.code(), Render.word(reason.weight())), Collectors.counting()))
                .forEach((key, count) ->
                        samples.count(Metric.FAILOVER_REASONS, count, check.group(), key.get(0), key.get(1)));
    }

    private void replica(String group, Volume volume, MirrorState mirror) {
        for (Sync state : Sync.values()) {
            samples.flag(Metric.REPLICA_STATE, state == mirror.sync(), group, volume.name(), Render.word(state));
        }
        if (volume.kind().hasReplica()) {
            lag(group, volume, mirror);
        }
        mirror.resync().ifPresent(resync -> {
            samples.count(Metric.RESYNC_DONE_BYTES, resync.doneBytes(), group, volume.name(), resync.phase());
            samples.count(Metric.RESYNC_SIZE_BYTES, resync.totalBytes(), group, volume.name(), resync.phase());
            samples.count(
                    Metric.RESYNC_RATE_BYTES_PER_SECOND, resync.bytesPerSecond(), group, volume.name(), resync.phase());
        });
    }

    /**
     * Records the replica's lag. For a mirror, the primary reports it. For snapshot replication, the standby reports
     * it, because only the standby knows the age of the snapshot that it would serve.
     */
    private void lag(String group, Volume volume, MirrorState mirror) {
        boolean primary = mirror.role() == MirrorState.Role.PRIMARY;
        if (volume.bySnapshots()) {
            if (mirror.role() == MirrorState.Role.SECONDARY && mirror.sync() != Sync.NEW) {
                lagSince(group, mirror);
            }
        } else if (primary && BEHIND.contains(mirror.sync())) {
            lagSince(group, mirror);
            long bytes = mirror.resync()
                    .filter(resync -> resync.phase().equals(ResyncProgress.COPYING))
                    .map(ResyncProgress::remainingBytes)
                    .orElse(mirror.bytesBehind());
            // Omit the sample for 0, which can also mean that the lag is unknown.
            if (bytes > 0) {
                samples.count(Metric.REPLICA_LAG_BYTES, bytes, group, volume.name());
            }
        } else if (primary && mirror.sync() == Sync.REPLICATING && !volume.mirrorsAsynchronously()) {
            samples.set(Metric.REPLICA_LAG_SECONDS, 0, group, volume.name());
            samples.set(Metric.REPLICA_LAG_BYTES, 0, group, volume.name());
        }
    }

    private void lagSince(String group, MirrorState mirror) {
        mirror.since()
                .ifPresent(since -> samples.set(
                        Metric.REPLICA_LAG_SECONDS,
                        Math.max(0, seconds(Duration.between(since, seen.at()))),
                        group,
                        mirror.volume()));
    }

    private void backup(Views.BackupView backup) {
        samples.flag(Metric.BACKUP_VALID, backup.good(), backup.appliance(), backup.keptBy());
        if (backup.good() && !backup.made().equals(Instant.EPOCH)) {
            samples.time(Metric.BACKUP_TIMESTAMP_SECONDS, backup.made(), backup.appliance(), backup.keptBy());
        }
    }

    private void service(Views.ServiceView service) {
        String name = service.service().name();
        service.lastSuccess()
                .ifPresent(
                        at -> samples.time(Metric.SERVICE_LAST_SUCCESS_TIMESTAMP_SECONDS, at, service.group(), name));
        if (service.overdueAt().isPresent()) {
            samples.flag(Metric.SERVICE_OVERDUE, service.isOverdue(seen.at()), service.group(), name);
        }
        if (service.state() != Views.ServiceState.DISABLED) {
            service.runs().stream()
                    .map(ServiceRun::outcome)
                    .filter(outcome -> outcome == ServiceRun.Outcome.DONE || outcome == ServiceRun.Outcome.FAILED)
                    .findFirst()
                    .ifPresent(outcome -> samples.flag(
                            Metric.SERVICE_LAST_RUN_SUCCESS,
                            outcome == ServiceRun.Outcome.DONE,
                            service.group(),
                            name));
        }
    }

    private void operation(Views.SagaView saga) {
        saga.duration().filter(_ -> !saga.reopened()).ifPresent(duration -> {
            samples.set(Metric.OPERATION_DURATION_SECONDS, seconds(duration), saga.group(), saga.kind());
            samples.time(Metric.OPERATION_END_TIMESTAMP_SECONDS, saga.ended().orElseThrow(), saga.group(), saga.kind());
            samples.flag(Metric.OPERATION_SUCCESS, saga.state().equals("DONE"), saga.group(), saga.kind());
        });
    }

    private static double seconds(Duration duration) {
        return duration.toMillis() / 1000.0;
    }
}
