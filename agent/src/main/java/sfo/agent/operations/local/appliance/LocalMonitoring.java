package sfo.agent.operations.local.appliance;

import static java.util.concurrent.CompletableFuture.completedFuture;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import sfo.agent.group.Failures;
import sfo.agent.group.GroupMember;
import sfo.agent.group.GroupsPart;
import sfo.agent.operations.ApplianceOperations;
import sfo.agent.operations.BackupOperations;
import sfo.agent.operations.MonitoringOperations;
import sfo.agent.operations.ServiceOperations;
import sfo.agent.operations.local.access.GroupAccess;
import sfo.agent.operations.local.access.HealthChecks;
import sfo.agent.operations.local.access.Stages;
import sfo.agent.rules.alert.AlertRules;
import sfo.agent.rules.alert.Observation;
import sfo.agent.rules.definition.SkipRules;
import sfo.agent.rules.group.GroupRules;
import sfo.agent.rules.group.GroupViews;
import sfo.agent.rules.member.core.OperatorRequest;
import sfo.agent.rules.readiness.CheckVerdict;
import sfo.agent.rules.readiness.HostRules;
import sfo.agent.runtime.AgentContext;
import sfo.ops.api.HostException;
import sfo.protocol.control.Answer;
import sfo.protocol.control.Views;
import sfo.protocol.model.Claim;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.MirrorState;
import sfo.protocol.model.Reason;
import sfo.protocol.model.ReasonCode;

/** Observes this appliance through its other operations. */
public final class LocalMonitoring implements MonitoringOperations {
    private static final Logger LOG = LoggerFactory.getLogger(LocalMonitoring.class);
    private static final Duration LIMIT = Duration.ofMillis(500);
    /** The interval of the complete check, which probes the hosts and the network. */
    private static final Duration FULL_CHECK = Duration.ofMinutes(2);

    private final AgentContext agent;
    private final GroupsPart part;
    private final GroupAccess access;
    private final HealthChecks health;
    private final ApplianceOperations appliance;
    private final ServiceOperations services;
    private final BackupOperations backups;

    /** The findings of the last complete check that the quick check does not report, by group. */
    private final Map<String, Findings> findings = new ConcurrentHashMap<>();
    /**
     * The latest probe of each volume. Only one runs per volume at a time, so that a hung volume blocks only one
     * thread.
     */
    private final Map<Path, CompletableFuture<Observation.VolumeUsage>> probes = new ConcurrentHashMap<>();

    /** The last error that was logged for each volume. */
    private final Map<String, String> usageErrors = new ConcurrentHashMap<>();

    private record Findings(long nanos, Claim claim, List<Reason> reasons) {}

    public LocalMonitoring(
            AgentContext agent,
            GroupsPart part,
            GroupAccess access,
            HealthChecks health,
            ApplianceOperations appliance,
            ServiceOperations services,
            BackupOperations backups) {
        this.agent = agent;
        this.part = part;
        this.access = access;
        this.health = health;
        this.appliance = appliance;
        this.services = services;
        this.backups = backups;
    }

    @Override
    public CompletionStage<Object> fingerprint() {
        return access.snapshots()
                .thenCombine(
                        access.members(),
                        (groups, members) -> List.of(
                                members.stream().map(Views.MemberView::state).toList(),
                                groups.stream()
                                        .map(k -> List.of(
                                                k.state().version(),
                                                k.state().claim(),
                                                k.state().openOperation(),
                                                k.state().operations().size(),
                                                k.state().deaths(),
                                                k.standing(),
                                                Set.copyOf(k.heard()),
                                                k.broken(),
                                                k.health(),
                                                agent.diskFault(),
                                                k.waiting().isEmpty(),
                                                k.mirrors().stream()
                                                        .map(MirrorState::sync)
                                                        .toList()))
                                        .toList(),
                                findings.values().stream()
                                        .map(Findings::reasons)
                                        .toList()));
    }

    @Override
    public CompletionStage<Observation> observe() {
        return access.snapshots().thenCompose(all -> {
            List<GroupViews.Known> groups = all.stream()
                    .filter(k -> !k.state().destroyed()
                            && k.state()
                                    .definition()
                                    .filter(d -> d.hasVoter(access.self()))
                                    .isPresent())
                    .toList();
            CompletableFuture<Views.StatusView> status = appliance
                    .status()
                    .thenCombine(backups.listPromptly(), (view, listed) -> view.withBackups(listed.orElse(List.of())))
                    .toCompletableFuture();
            CompletableFuture<List<Views.CheckView>> readiness =
                    Stages.present(groups.stream().map(this::readiness));
            CompletableFuture<List<Observation.VolumeUsage>> usage =
                    Stages.present(groups.stream().flatMap(this::usage));
            CompletableFuture<List<Views.SagaView>> operations = Stages.present(
                            groups.stream().flatMap(this::lastOperations))
                    .thenApply(sagas -> sagas.stream()
                            .flatMap(rows -> rows.stream().skip(Math.max(0, rows.size() - 3)))
                            .toList());
            CompletableFuture<List<Views.ServiceView>> jobs =
                    services.listServices().toCompletableFuture();
            return CompletableFuture.allOf(status, readiness, usage, operations, jobs)
                    .thenApply(done -> new Observation(
                            Instant.now(),
                            status.join(),
                            AlertRules.down(status.join().members(), groups),
                            readiness.join().stream().collect(Collectors.toMap(Views.CheckView::group, check -> check)),
                            jobs.join(),
                            usage.join(),
                            operations.join(),
                            agent.credentials().expiry(),
                            agent.credentials().authorityExpiry()));
        });
    }

    @Override
    public CompletionStage<List<Observation.VolumeUsage>> usage() {
        return access.snapshots()
                .thenCompose(groups -> Stages.present(groups.stream()
                        .filter(known -> !known.state().destroyed())
                        .flatMap(this::usage)));
    }

    private CompletableFuture<Optional<Views.CheckView>> readiness(GroupViews.Known known) {
        GroupDefinition group = known.state().definition().orElseThrow();
        if (known.state().openOperation().isPresent() || !group.members().contains(access.self())) {
            return completedFuture(Optional.empty());
        }
        return access.wish(group.name(), new OperatorRequest.Check(), GroupAccess::unseen)
                .thenApply(answer -> check(answer).map(quick -> withFindings(known, answer, quick)))
                .toCompletableFuture();
    }

    private static Optional<Views.CheckView> check(Answer answer) {
        return answer.body().filter(Views.CheckView.class::isInstance).map(Views.CheckView.class::cast);
    }

    /**
     * Adds the cached findings of the complete check to the quick check. The complete check runs in the background. It
     * is skipped while a member is silent, because it would wait for that member.
     */
    private Views.CheckView withFindings(GroupViews.Known known, Answer answer, Views.CheckView quick) {
        GroupDefinition group = known.state().definition().orElseThrow();
        Claim claim = known.state().claim();
        Optional<Findings> last = Optional.ofNullable(findings.get(group.name()))
                .filter(found -> found.claim().equals(claim));
        boolean allHeard = group.members().stream()
                .allMatch(m -> m.equals(access.self()) || known.heard().contains(m));
        List<Reason> more =
                last.filter(found -> allHeard).map(Findings::reasons).orElse(List.of());
        long now = System.nanoTime();
        if (allHeard
                && last.filter(found -> now - found.nanos() < FULL_CHECK.toNanos())
                        // An outage must not be reported for minutes after its end.
                        .filter(found -> !ReasonCode.RESOURCE_OFFLINE.isIn(found.reasons()))
                        .isEmpty()) {
            findings.put(group.name(), new Findings(now, claim, more));
            var _ = health.withFindings(answer, false)
                    .thenApply(full -> check(full).orElse(quick).reasons())
                    .exceptionally(e -> List.of(HostRules.incomplete(access.self(), Failures.why(e))))
                    .thenAccept(full -> findings.put(
                            group.name(),
                            new Findings(
                                    now,
                                    claim,
                                    full.stream()
                                            .filter(reason -> !quick.reasons().contains(reason))
                                            // Do not cache NFS_GRACE: a grace period ends before the next check, and
                                            // the status reports it anyway.
                                            .filter(reason -> !ReasonCode.NFS_GRACE.isOf(reason))
                                            .toList())));
        }
        List<Reason> reasons = Stream.concat(quick.reasons().stream(), more.stream())
                .distinct()
                .toList();
        return check(CheckVerdict.of(
                        group.name(),
                        access.self(),
                        known.standing() == GroupRules.Standing.HOLDS,
                        reasons,
                        quick.dossier()))
                .orElseThrow();
    }

    /**
     * Measures the space usage of the volumes that are served here. The result is empty for a volume that does not
     * respond, a fault that the status already reports.
     */
    Stream<CompletableFuture<Optional<Observation.VolumeUsage>>> usage(GroupViews.Known known) {
        if (known.standing() != GroupRules.Standing.HOLDS
                || known.state().openOperation().isPresent()) {
            return Stream.empty();
        }
        GroupDefinition group = SkipRules.without(
                known.state().definition().orElseThrow(), known.state().skipped());
        return group.volumes().stream()
                .map(volume -> probes.compute(
                                access.mountPoint(group.name(), volume.name()),
                                (point, running) -> running != null && !running.isDone()
                                        ? running
                                        : part.runner()
                                                .blocking(() -> usage(group.name(), volume.name(), point))
                                                .toCompletableFuture())
                        .thenApply(Optional::of)
                        .exceptionally(e -> unknownUsage(group.name() + "/" + volume.name(), e))
                        .completeOnTimeout(Optional.empty(), LIMIT.toMillis(), TimeUnit.MILLISECONDS));
    }

    private Optional<Observation.VolumeUsage> unknownUsage(String volume, Throwable error) {
        String why = Failures.why(error);
        if (!why.equals(usageErrors.put(volume, why))) {
            LOG.warn("Cannot read the usage of volume {}, so it raises no VOLUME_FULL alert: {}", volume, why);
        }
        return Optional.empty();
    }

    private Observation.VolumeUsage usage(String group, String volume, Path point) throws IOException, HostException {
        java.nio.file.FileStore store = Files.getFileStore(point);
        long used = store.getTotalSpace() - store.getUnallocatedSpace();
        return new Observation.VolumeUsage(
                group, volume, used, used + store.getUsableSpace(), part.host().counters(group, volume));
    }

    private Stream<CompletableFuture<Optional<List<Views.SagaView>>>> lastOperations(GroupViews.Known known) {
        String group = known.state().definition().orElseThrow().name();
        List<String> all = known.state().operations();
        return all.stream()
                .skip(Math.max(0, all.size() - 2))
                .map(id -> access.<List<Views.SagaView>>ask(group, rows -> new GroupMember.ShowSaga(id, rows))
                        .thenApply(Optional::of)
                        .completeOnTimeout(Optional.empty(), LIMIT.toMillis(), TimeUnit.MILLISECONDS));
    }
}
