package sfo.agent.operations.local.volume;

import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.slf4j.LoggerFactory;
import sfo.agent.group.Failures;
import sfo.agent.group.GroupMember;
import sfo.agent.group.Groups;
import sfo.agent.group.GroupsPart;
import sfo.agent.operations.VolumeOperations;
import sfo.agent.operations.local.access.GroupAccess;
import sfo.agent.rules.definition.DefinitionRules;
import sfo.agent.rules.definition.ManagedDrbdRules;
import sfo.agent.rules.group.GroupViews;
import sfo.agent.rules.health.HealthViews;
import sfo.agent.rules.member.core.Answers;
import sfo.agent.rules.readiness.HostRules;
import sfo.agent.rules.readiness.ReplicaRules;
import sfo.agent.rules.readiness.UndoRules;
import sfo.agent.runtime.AgentContext;
import sfo.ops.api.Adapter;
import sfo.ops.api.Call;
import sfo.ops.api.Host;
import sfo.protocol.control.Answer;
import sfo.protocol.control.ExitCode;
import sfo.protocol.control.Progress;
import sfo.protocol.control.Requests;
import sfo.protocol.control.Requests.Operator;
import sfo.protocol.model.Claim;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.MirrorState;
import sfo.protocol.model.MirrorState.Sync;
import sfo.protocol.model.Reason;
import sfo.protocol.model.ReasonCode;
import sfo.protocol.model.Volume;
import sfo.protocol.model.VolumeKind;
import sfo.protocol.peer.MirrorMessage;
import sfo.protocol.peer.MirrorMessage.PrepareReplica.Action;
import sfo.protocol.plan.Facts;
import sfo.protocol.plan.Resource.PrimaryVolume;

/** Creates and destroys volumes, and starts, stops and resynchronizes their mirrors. */
public final class LocalVolumes implements VolumeOperations {
    private static final Duration LIMIT = Duration.ofSeconds(60);
    private static final Duration POLL = Duration.ofMillis(200);

    private final AgentContext agent;
    private final GroupsPart part;
    private final GroupAccess access;
    public final Replicas replicas;
    private final ExistingDataChecks existing;
    private final DrbdPlanning drbd;
    private final VolumeConversion conversion;

    /**
     * The groups in which volumes are being created. Only one creation runs per group, so that the clean-up after a
     * failure cannot remove another command's volume.
     */
    private final Set<String> creating = ConcurrentHashMap.newKeySet();

    public LocalVolumes(AgentContext agent, GroupsPart part, GroupAccess access) {
        this.agent = agent;
        this.part = part;
        this.access = access;
        this.replicas = new Replicas(part, access);
        this.existing = new ExistingDataChecks(part, access, replicas);
        this.drbd = new DrbdPlanning(agent, access, replicas);
        this.conversion = new VolumeConversion(part, access, replicas, drbd);
    }

    @Override
    public CompletionStage<Answer> existingData(String group, String volume, String device) {
        return existing.inspect(group, volume, device);
    }

    @Override
    public CompletionStage<Answer> convertVolume(
            String group, String volume, boolean dryRun, Operator by, Consumer<Progress> progress) {
        return conversion.convert(group, volume, dryRun, by, progress);
    }

    @Override
    public CompletionStage<Answer> createVolumes(Requests.NewVolumes n, Operator by, Consumer<Progress> progress) {
        if (!creating.add(n.group())) {
            return CompletableFuture.completedFuture(Answers.busy(n.group(), "volume create"));
        }
        return CompletableFuture.completedFuture(access)
                .thenCompose(GroupAccess::definitions)
                .thenCompose(known -> access.ifActive(n.group(), s -> create(n, s, known, by, progress)))
                .whenComplete((answer, error) -> creating.remove(n.group()))
                .thenCompose(answer -> answer.ifDone(() -> slowDisks(n.group()).thenApply(answer::besides)));
    }

    /**
     * The members' warnings about slow disks. A failed survey is only logged, because the volumes already exist and
     * {@code sfo check} runs the same survey again.
     */
    private CompletionStage<List<Reason>> slowDisks(String group) {
        return access.snapshot(group)
                .thenCompose(known -> access.prerequisites.surveyReachable(
                        known.state().definition().orElseThrow()))
                .thenApply(surveys -> surveys.stream()
                        .flatMap(survey -> survey.findings().stream())
                        .filter(ReasonCode.SLOW_FLUSHES::isOf)
                        .toList())
                .exceptionally(failed -> {
                    LoggerFactory.getLogger(LocalVolumes.class)
                            .warn("Cannot check the disks of group {} for slow flushes: {}", group, failed.toString());
                    return List.of();
                });
    }

    /** Creates the backings on every member and then the file systems, and serves them. Creates all volumes or none. */
    private CompletionStage<Answer> create(
            Requests.NewVolumes n,
            GroupViews.Known s,
            List<GroupDefinition> known,
            Operator by,
            Consumer<Progress> progress) {

        GroupDefinition group = s.state().definition().orElseThrow();
        if (n.managedDrbd()) {
            return drbd.plan(
                    group,
                    known,
                    n,
                    volume -> checkAndCreate(n, s, List.of(volume), by, progress)
                            .thenApply(answer -> answer.exit() != ExitCode.DONE
                                    ? answer
                                    : extended(
                                            answer,
                                            "\nDRBD resource " + volume.drbd().orElseThrow() + ": "
                                                    + (volume.bytes() >> 20) + " MiB, "
                                                    + DrbdPlanning.describeLink(volume) + ".")));
        }
        List<Volume> volumes;
        try {
            volumes = DefinitionRules.volumes(group, known, n.volumes());
        } catch (IllegalArgumentException e) {
            return CompletableFuture.completedFuture(Answer.invalid(e));
        }
        return checkAndCreate(n, s, volumes, by, progress)
                .thenCompose(answer -> answer.exit() != ExitCode.DONE || n.keepData() || volumes.size() != 1
                        ? CompletableFuture.completedFuture(answer)
                        : drbd.recommendation(group, volumes.get(0)).thenApply(line -> extended(answer, line)));
    }

    private static Answer extended(Answer answer, String more) {
        return answer.withText(answer.text() + more);
    }

    private CompletionStage<Answer> checkAndCreate(
            Requests.NewVolumes n, GroupViews.Known s, List<Volume> volumes, Operator by, Consumer<Progress> progress) {
        GroupDefinition group = s.state().definition().orElseThrow();
        Supplier<CompletionStage<Answer>> checked = () -> replicas.ifUsable(
                group.name(),
                emptyOn(n, group),
                volumes,
                n.wipe(),
                n.dryRun(),
                () -> (n.dryRun()
                                ? CompletableFuture.completedFuture(
                                        Answer.done("Dry run: the checks passed. No changes were made."))
                                : provision(n, s, volumes, by, progress))
                        .thenCompose(answer -> concluded(n, group, volumes, answer)));
        return access.prerequisites.guard(
                group,
                DefinitionRules.withVolumes(group, volumes, n.pattern()),
                n.keepData()
                        ? () -> existing.ifSafe(group.name(), volumes.get(0), emptyOn(n, group), n.wipe(), checked)
                        : checked);
    }

    /**
     * The members whose backings start empty: all members, except this appliance if its data is being kept. Only their
     * backings may be wiped or discarded.
     */
    private List<String> emptyOn(Requests.NewVolumes n, GroupDefinition group) {
        return group.members().stream()
                .filter(member -> !(n.keepData() && member.equals(access.self())))
                .toList();
    }

    /** If the volumes were created, warns about those whose replication mode can lose writes. Otherwise cleans up. */
    private CompletionStage<Answer> concluded(
            Requests.NewVolumes n, GroupDefinition group, List<Volume> volumes, Answer answer) {
        if (answer.exit() == ExitCode.DONE || answer.exit() == ExitCode.NEEDS_ATTENTION) {
            return CompletableFuture.completedFuture(answer.besides(volumes.stream()
                    .flatMap(volume -> ReplicaRules.inherentLoss(group.name(), volume).stream())
                    .toList()));
        }
        return replicas.prepare(group.name(), emptyOn(n, group), volumes, Action.DISCARD)
                .thenCombine(
                        n.keepData()
                                ? abandon(group.name(), volumes.get(0), answer)
                                : CompletableFuture.completedFuture(answer),
                        (left, failed) -> left.isEmpty()
                                ? failed
                                : Answer.of(
                                        failed.exit(),
                                        failed.text() + "; empty backing storage may remain on "
                                                + String.join("; ", left)));
    }

    private CompletionStage<Answer> abandon(String group, Volume volume, Answer failed) {
        return part.runner()
                .blocking(() -> {
                    host().mirror().existing(volume).abandon(group, volume, Call.within(LIMIT));
                    return "";
                })
                .exceptionally(e -> ", but the device has not been released: " + e.getMessage())
                .thenApply(trouble -> Answer.of(failed.exit(), failed.text() + "; the existing data was kept" + trouble)
                        .besides(failed.reasons()));
    }

    /**
     * Gives the new volumes their identities. A failure here must not count as a failed creation, which would discard
     * the replicas.
     */
    private CompletionStage<Answer> identify(String group, List<Volume> volumes, Answer created) {
        if (created.exit() != ExitCode.DONE) {
            return CompletableFuture.completedFuture(created);
        }
        return part.runner()
                .blocking(() -> {
                    for (Volume volume : volumes) {
                        host().restores().identifyNewVolume(group, volume.name(), Call.within(LIMIT));
                    }
                    return created;
                })
                .exceptionally(e -> created.besides(List.of(HostRules.incomplete(access.self(), Failures.why(e)))));
    }

    private CompletionStage<Answer> provision(
            Requests.NewVolumes n, GroupViews.Known s, List<Volume> volumes, Operator by, Consumer<Progress> progress) {
        GroupDefinition group = s.state().definition().orElseThrow();
        progress.accept(new Progress("create", "replicas", "Create backing storage on every member", "running", 0, ""));
        return replicas.create(
                        group.name(),
                        group.members().stream()
                                .filter(m -> !m.equals(access.self()))
                                .toList(),
                        volumes)
                .thenCompose(done -> part.runner().blocking(() -> {
                    List<String> notes = new ArrayList<>();
                    for (Volume volume : volumes) {
                        notes.addAll(prepare(group.name(), volume, s.state().claim(), n.keepData()));
                    }
                    return notes.stream().map(note -> note + " ").collect(Collectors.joining());
                }))
                .thenCompose(notes -> access.change(
                        n.group(),
                        d -> DefinitionRules.withVolumes(d, volumes, n.pattern()),
                        notes + made(n, volumes),
                        by))
                .thenCompose(answer -> identify(n.group(), volumes, answer))
                .exceptionally(e -> Answer.of(
                        ExitCode.ROLLED_BACK,
                        (volumes.size() == 1
                                        ? "volume " + volumes.get(0).name() + " was not created: "
                                        : "no volume was created: ")
                                + (e.getCause() == null ? e : e.getCause()).getMessage()));
    }

    private String made(Requests.NewVolumes n, List<Volume> volumes) {
        String mounted = volumes.stream()
                .map(volume -> "volume " + volume.name() + " of group " + n.group() + " is mounted at "
                        + host().mountPoint(n.group(), volume.name()) + "; ")
                .collect(Collectors.joining());
        String remembered = n.pattern()
                .map(pattern -> "later matches of " + pattern + " are reported by sfo check; ")
                .orElse("");
        String kept = n.keepData() ? "its data was kept and is being copied to the replica; " : "";
        return mounted + kept + remembered + "see: sfo volume show " + n.group();
    }

    /**
     * Promotes the volume temporarily to create its file system or prepare its pool. Returns notes for the operator.
     */
    private List<String> prepare(String group, Volume volume, Claim claim, boolean keepData) throws Exception {
        Call call = host().mirror().whileProgressing(group, volume, Call.within(LIMIT));
        if (keepData) {
            host().mirror().existing(volume).keep(group, volume, claim, call);
            if (!volume.hasPool()) {
                return List.of();
            }
        } else {
            host().mirror().adopt(group, volume, call);
        }
        Adapter<PrimaryVolume> primary = host().mirror().primary();
        PrimaryVolume resource = new PrimaryVolume(group, volume, access.self(), claim);
        Facts before = primary.inspect(resource, call);
        try {
            primary.apply(resource, call);
            if (keepData) {
                return host().mirror().existing(volume).preparePool(group, volume, claim, call);
            }
            host().mirror().format(group, volume, call);
            return List.of();
        } finally {
            // Use a new deadline, because the format may have used up the old one.
            primary.revert(resource, before, host().mirror().whileProgressing(group, volume, Call.within(LIMIT)));
        }
    }

    @Override
    public CompletionStage<Answer> volume(Requests.VolumeVerb verb, String group, String name, Operator by) {
        return access.ifActive(group, s -> {
            GroupDefinition definition = s.state().definition().orElseThrow();
            Optional<Volume> volume = definition.volume(name);
            if (volume.isEmpty()) {
                return CompletableFuture.completedFuture(Answer.invalid(DefinitionRules.noVolume(definition, name)));
            }
            if (verb == Requests.VolumeVerb.ENCRYPT
                    && volume.get().managedDrbd().isEmpty()) {
                return CompletableFuture.completedFuture(Answer.of(
                        ExitCode.USAGE,
                        "volume " + name + " does not use managed DRBD; expected a volume of --engine drbd"));
            }
            if (verb != Requests.VolumeVerb.DESTROY && !volume.get().kind().hasReplica()) {
                return CompletableFuture.completedFuture(Answer.of(
                        ExitCode.USAGE,
                        "volume " + name + " has no mirror: it is on "
                                + volume.get().shared().get() + ", which is shared by all members"));
            }
            if (verb == Requests.VolumeVerb.RESYNC && volume.get().kind() instanceof VolumeKind.BySnapshots pool) {
                return CompletableFuture.completedFuture(Answer.of(
                        ExitCode.USAGE,
                        "volume " + name
                                + " is replicated by snapshots, and its file system has its own checksums, so there is"
                                + " nothing to compare. To check its disks for damage, run: "
                                + pool.scrubCommand()));
            }
            List<Reason> unusable = unusable(volume.get(), s);
            if (verb == Requests.VolumeVerb.RESYNC && !unusable.isEmpty()) {
                return CompletableFuture.completedFuture(
                        Answer.refused("Volume " + name + " cannot be mirrored. No changes were made.", unusable));
            }
            return switch (verb) {
                case DESTROY -> destroy(definition, s.state().claim(), volume.get(), by);
                case DISABLE -> mirrored(group, volume.get(), false);
                case ENABLE -> mirrored(group, volume.get(), true);
                case RESYNC -> resync(group, volume.get());
                case ENCRYPT ->
                    encrypt(definition, volume.get(), !s.state().unmirrored().contains(name), by);
            };
        });
    }

    private static List<Reason> unusable(Volume volume, GroupViews.Known known) {
        Map<String, List<MirrorState>> reported = new HashMap<>(known.replicas());
        reported.keySet().retainAll(known.state().definition().orElseThrow().replicaHolders());
        Stream<Reason> source = Stream.ofNullable(
                        known.health().get(known.state().claim().appliance()))
                .flatMap(health -> HealthViews.againstResync(volume.name(), health).stream());
        return Stream.concat(source, ReplicaRules.unusable(List.of(volume), reported).stream())
                .toList();
    }

    /** @param enabled whether mirroring is enabled, and must be so again afterwards */
    private CompletionStage<Answer> encrypt(GroupDefinition group, Volume volume, boolean enabled, Operator by) {
        if (volume.hasTunnel()) {
            return CompletableFuture.completedFuture(
                    Answer.done("Volume " + volume.name() + " is already encrypted. No changes were made."));
        }
        return drbd.againstEncryption(group, volume)
                .thenCompose(reasons -> !reasons.isEmpty()
                        ? CompletableFuture.completedFuture(Answer.refused(
                                "Volume " + volume.name() + " cannot be encrypted. No changes were made.", reasons))
                        : access.prerequisites.guard(
                                group,
                                ManagedDrbdRules.converted(group, volume, volume.withTunnel()),
                                () -> addTunnel(group.name(), volume, enabled, by)));
    }

    /** Changes the definition while the mirror is stopped, so that no unencrypted link outlasts the change. */
    private CompletionStage<Answer> addTunnel(String group, Volume volume, boolean enabled, Operator by) {
        Volume encrypted = volume.withTunnel();
        String done = "Volume " + volume.name() + " now uses " + DrbdPlanning.describeLink(encrypted) + ".";
        return mirrored(group, volume, false)
                .thenCompose(ended -> ended.ifDone(() ->
                        access.change(group, now -> ManagedDrbdRules.converted(now, volume, encrypted), done, by)))
                .thenCompose(changed -> {
                    boolean stored = changed.exit() == ExitCode.DONE;
                    return !enabled
                            ? CompletableFuture.completedFuture(changed)
                            : mirrored(group, stored ? encrypted : volume, true)
                                    .thenApply(begun -> stored && begun.exit() != ExitCode.DONE ? begun : changed);
                });
    }

    /** Forces a full comparison of the replicas. The mirror is restarted even if that request fails. */
    private CompletionStage<Answer> resync(String group, Volume volume) {
        return mirrored(group, volume, false)
                .thenCompose(ended -> ended.ifDone(() -> part.runner().blocking(() -> {
                    host().mirror().distrust(group, volume, Call.within(LIMIT));
                    return ended;
                })))
                .exceptionally(e -> Answer.of(ExitCode.ROLLED_BACK, "the resync was not started: " + Failures.why(e)))
                .thenCompose(answer -> mirrored(group, volume, true)
                        .thenApply(begun -> answer.exit() == ExitCode.DONE ? begun : answer));
    }

    private CompletionStage<Answer> mirrored(String group, Volume volume, boolean wanted) {
        return wants(group, volume, wanted).thenCompose(error -> {
            if (!error.isEmpty()) {
                return CompletableFuture.completedFuture(Answer.of(ExitCode.ROLLED_BACK, error));
            }
            return wanted
                    ? awaitStart(group, volume, Call.within(UndoRules.MIRROR_BEGINS))
                    : CompletableFuture.completedFuture(Answer.done(
                            "volume " + volume.name() + " is no longer mirrored; see: sfo volume show " + group));
        });
    }

    /** Waits for the mirror to start, and reports success only once data is flowing to the replica. */
    private CompletionStage<Answer> awaitStart(String group, Volume volume, Call patience) {
        return access.snapshot(group)
                .thenCompose(known -> part.runner()
                        .blocking(() -> host().mirror().state(group, volume, Call.within(LIMIT)))
                        .thenCompose(state -> {
                            if (state.sync() == Sync.REPLICATING || state.sync() == Sync.SYNCING) {
                                return CompletableFuture.completedFuture(Answer.done("volume " + volume.name()
                                        + (state.sync() == Sync.SYNCING ? " is being resynchronized" : " is mirrored")
                                        + "; see: sfo volume show " + group));
                            }
                            List<Reason> reasons = new ArrayList<>(unusable(volume, known));
                            if (reasons.isEmpty() && !patience.left().isZero()) {
                                return CompletableFuture.runAsync(
                                                () -> {},
                                                CompletableFuture.delayedExecutor(
                                                        POLL.toMillis(), TimeUnit.MILLISECONDS))
                                        .thenCompose(later -> awaitStart(group, volume, patience));
                            }
                            reasons.addAll(UndoRules.idleMirrors(known.mirrors(), List.of(), Set.of()));
                            return CompletableFuture.completedFuture(Answer.of(
                                            ExitCode.NEEDS_ATTENTION,
                                            "Mirroring of volume " + volume.name() + " is enabled but has not started.")
                                    .besides(reasons));
                        }));
    }

    /** Starts or stops the mirrors of the volumes, and fails if any of them fails. */
    public CompletionStage<Void> mirrored(String group, List<Volume> those, boolean wanted) {
        return CompletableFuture.allOf(those.stream()
                .map(volume -> wants(group, volume, wanted).thenAccept(error -> {
                    if (!error.isEmpty()) {
                        throw new IllegalStateException("volume " + volume.name() + ": " + error);
                    }
                }))
                .toArray(CompletableFuture[]::new));
    }

    private CompletableFuture<String> wants(String group, Volume volume, boolean wanted) {
        return access.ask(group, reply -> new GroupMember.MirrorWanted(volume, wanted, reply));
    }

    private CompletionStage<Answer> destroy(GroupDefinition group, Claim claim, Volume volume, Operator by) {
        return access.change(
                        group.name(),
                        d -> DefinitionRules.withoutVolume(d, volume.name()),
                        "volume " + volume.name() + " of group " + group.name() + " was destroyed",
                        by)
                .thenCompose(answer -> answer.ifDone(() -> part.runner().blocking(() -> {
                    host().mirror().destroy(group.name(), volume, Call.within(LIMIT));
                    group.members().stream()
                            .filter(m -> !m.equals(access.self()))
                            .forEach(m -> agent.peers()
                                    .tell(
                                            m,
                                            Groups.NAME,
                                            new MirrorMessage.DestroyReplica(
                                                    access.self(), group.name(), volume, Optional.of(claim))));
                    return answer;
                })));
    }

    /**
     * Tells a replaced member to destroy its managed DRBD replicas, which would otherwise keep connecting to the
     * primary.
     */
    public void retire(String member, GroupDefinition before, Claim claim) {
        before.volumes().stream()
                .filter(volume -> volume.managedDrbd().isPresent())
                .forEach(volume -> agent.peers()
                        .tell(
                                member,
                                Groups.NAME,
                                new MirrorMessage.DestroyReplica(
                                        access.self(), before.name(), volume, Optional.of(claim))));
    }

    private Host host() {
        return part.host();
    }

    @Override
    public Path mountPoint(String group, String volume) {
        return access.mountPoint(group, volume);
    }
}
