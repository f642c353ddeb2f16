package sfo.agent.operations.local.volume;

import static java.util.concurrent.CompletableFuture.completedFuture;

import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import sfo.agent.group.Failures;
import sfo.agent.group.GroupsPart;
import sfo.agent.operations.GrowthOperations;
import sfo.agent.operations.local.access.GroupAccess;
import sfo.agent.rules.definition.GrowthRules;
import sfo.agent.rules.definition.TargetRules;
import sfo.agent.rules.group.GroupRules;
import sfo.agent.rules.member.core.Answers;
import sfo.ops.api.Call;
import sfo.ops.volume.Growth;
import sfo.protocol.control.Answer;
import sfo.protocol.control.ExitCode;
import sfo.protocol.control.Progress;
import sfo.protocol.control.Requests.Operator;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.Lun;
import sfo.protocol.model.Reason;
import sfo.protocol.model.ReasonCode;
import sfo.protocol.model.Volume;
import sfo.protocol.peer.MirrorMessage.PrepareReplica.Action;

/** Prepares and commits a new size. The group's actors finish a volume's growth, even if this agent restarts. */
public final class LocalGrowth implements GrowthOperations {
    private static final Duration POLL = Duration.ofMillis(100);
    /** How long the command keeps waiting if every attempt to finish the growth fails. */
    private static final Duration PATIENCE = Duration.ofSeconds(20);

    private final GroupsPart part;
    private final GroupAccess access;
    private final Replicas replicas;
    private final Set<String> busy = ConcurrentHashMap.newKeySet();

    public LocalGrowth(GroupsPart part, GroupAccess access, Replicas replicas) {
        this.part = part;
        this.access = access;
        this.replicas = replicas;
    }

    @Override
    public CompletionStage<Answer> growVolume(
            String group, String name, long bytes, boolean dryRun, Operator by, Consumer<Progress> progress) {
        if (!busy.add(group)) {
            return completedFuture(Answers.busy(group, "volume grow"));
        }
        return access.ifPossible(
                        group,
                        definition -> GrowthRules.withVolumeSize(definition, name, bytes),
                        definition -> new Run(
                                        definition, GrowthRules.grown(definition, name, bytes), dryRun, by, progress)
                                .start())
                .whenComplete((answer, error) -> busy.remove(group));
    }

    private final class Run {
        private final GroupDefinition group;
        private final Volume current;
        private final Volume grown;
        private final boolean dryRun;
        private final Operator by;
        private final Consumer<Progress> progress;
        private final String name;
        private final String size;

        Run(GroupDefinition group, Volume grown, boolean dryRun, Operator by, Consumer<Progress> progress) {
            this.group = group;
            this.current = group.volume(grown.name()).orElseThrow();
            this.grown = grown;
            this.dryRun = dryRun;
            this.by = by;
            this.progress = progress;
            this.name = group.name() + "/" + grown.name();
            this.size = GrowthRules.shown(grown.bytes());
        }

        CompletionStage<Answer> start() {
            return isPending(current).thenCompose(pending -> {
                if (grown.equals(current)) {
                    return pending && !dryRun
                            ? awaitFinished(Call.within(PATIENCE))
                            : completedFuture(Answer.done("Volume " + name
                                    + (pending ? " is growing to " : " already has the size ") + size + "."));
                }
                return pending ? completedFuture(Answers.busy(group.name(), "volume grow")) : check();
            });
        }

        private CompletionStage<Answer> check() {
            return access.snapshot(group.name())
                    .thenCombine(
                            access.survey(group.members()),
                            (known, surveys) -> GrowthRules.obstacles(group, grown, known.mirrors(), surveys))
                    .thenCompose(obstacles -> obstacles.isEmpty() ? checkBackings() : completedFuture(obstacles))
                    .thenCompose(obstacles -> {
                        if (!obstacles.isEmpty()) {
                            return completedFuture(Answer.refused(
                                    "Volume " + name + " cannot grow to " + size + ". No changes were made.",
                                    obstacles));
                        }
                        return dryRun
                                ? completedFuture(Answer.done("Volume " + name + " can grow to " + size + ". "
                                        + GrowthRules.impact(grown) + " No changes were made."))
                                : prepare();
                    });
        }

        private CompletionStage<List<Reason>> checkBackings() {
            return replicas.prepare(group.name(), group.members(), List.of(grown), Action.CHECK_GROWTH)
                    .thenApply(faults -> faults.stream()
                            .map(fault -> ReasonCode.BACKING_UNUSABLE.blocks(
                                    fault, "fix the cause, or choose a smaller size"))
                            .toList());
        }

        private CompletionStage<Answer> prepare() {
            long begun = System.nanoTime();
            return prepareFrom(current.bytes()).thenCompose(faults -> {
                show("backing", "Enlarge the backing storage", faults.isEmpty() ? "done" : "failed", begun, "");
                return faults.isEmpty()
                        ? commit()
                        : completedFuture(Answer.of(
                                ExitCode.ROLLED_BACK,
                                "Volume " + name + " keeps its size: " + String.join("; ", faults)));
            });
        }

        /** Prepares the replicas before the primary. */
        private CompletionStage<List<String>> prepareFrom(long prepared) {
            if (prepared == grown.bytes()) {
                return completedFuture(List.of());
            }
            long percent = 100 * (prepared - current.bytes()) / (grown.bytes() - current.bytes());
            show("backing", "Enlarge the backing storage", "running", System.nanoTime(), percent + "%");
            Volume next = grown.withBytes(GrowthRules.nextSize(grown, prepared));
            List<String> others = group.members().stream()
                    .filter(member -> !member.equals(access.self()))
                    .toList();
            return replicas.prepare(group.name(), others, List.of(next), Action.GROW)
                    .thenComposeAsync(faults -> faults.isEmpty()
                            ? replicas.prepare(group.name(), List.of(access.self()), List.of(next), Action.GROW)
                            : completedFuture(faults))
                    .thenComposeAsync(faults -> faults.isEmpty() ? prepareFrom(next.bytes()) : completedFuture(faults));
        }

        private CompletionStage<Answer> commit() {
            long begun = System.nanoTime();
            String title = "Grow the volume and its file system";
            show("grow", title, "running", begun, "");
            return access.change(
                            group.name(),
                            definition -> GrowthRules.withVolumeSize(definition, grown.name(), grown.bytes()),
                            "",
                            by)
                    .thenCompose(answer -> answer.ifDone(
                            () -> awaitFinished(Call.within(PATIENCE)).thenApply(end -> end.besides(answer.reasons()))))
                    .thenApply(answer -> {
                        show("grow", title, answer.exit() == ExitCode.DONE ? "done" : "failed", begun, "");
                        return answer;
                    });
        }

        private CompletionStage<Answer> awaitFinished(Call patience) {
            return isPending(grown)
                    .thenCombine(access.snapshot(group.name()), (pending, known) -> {
                        if (!pending) {
                            return Optional.of(Answer.done("Volume " + name + " has grown to " + size + "."));
                        }
                        Optional<String> failure = known.standing() == GroupRules.Standing.HOLDS
                                ? growth().failure(group.name(), grown)
                                        .filter(why -> patience.left().isZero())
                                : Optional.of(access.self() + " is no longer the active appliance");
                        return failure.map(why -> Answer.of(
                                ExitCode.NEEDS_ATTENTION,
                                "The new size of volume " + name + " is saved, but its file system has not grown yet: "
                                        + why + ". The active appliance keeps retrying; to check, run: sfo check "
                                        + group.name()));
                    })
                    .thenComposeAsync(
                            answer -> answer.isPresent() ? completedFuture(answer.get()) : awaitFinished(patience),
                            CompletableFuture.delayedExecutor(POLL.toMillis(), TimeUnit.MILLISECONDS));
        }

        private CompletionStage<Boolean> isPending(Volume volume) {
            return part.runner().blocking(() -> growth().isPending(group.name(), volume));
        }

        private void show(String step, String title, String state, long begun, String detail) {
            progress.accept(new Progress("grow", step, title, state, (System.nanoTime() - begun) / 1_000_000, detail));
        }
    }

    @Override
    public CompletionStage<Answer> growLun(String group, String target, int number, long bytes, Operator by) {
        UnaryOperator<GroupDefinition> change =
                definition -> GrowthRules.withLunSize(definition, target, number, bytes);
        String name = "LUN " + number + " of target " + target;
        String refusal = name + " cannot grow";
        String done = name + " has the size " + GrowthRules.shown(bytes) + ". Rescan it on each initiator.";
        return access.ifPossible(
                group,
                change,
                definition -> access.survey(definition.members()).thenCompose(surveys -> {
                    List<Reason> obstacles = GrowthRules.members(definition, surveys);
                    if (!obstacles.isEmpty()) {
                        return completedFuture(Answer.refused(refusal + ". No changes were made.", obstacles));
                    }
                    Lun lun = GrowthRules.lun(definition, target, number).withBytes(bytes);
                    return part.runner()
                            .waiting(() -> {
                                part.host().restores().requireResolved(group, TargetRules.need(definition, target));
                                part.host()
                                        .lunFiles()
                                        .grow(
                                                group,
                                                lun,
                                                Call.within(Duration.ofMinutes(10))
                                                        .whileProgressing());
                                return lun;
                            })
                            .handle((extended, e) -> e == null
                                    ? access.change(group, change, done, by)
                                    : completedFuture(Answer.refused(refusal + ": " + Failures.why(e), List.of())))
                            .thenCompose(answer -> answer);
                }));
    }

    private Growth growth() {
        return part.host().mirror().growth();
    }
}
