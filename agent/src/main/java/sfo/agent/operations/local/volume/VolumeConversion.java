package sfo.agent.operations.local.volume;

import static java.util.concurrent.CompletableFuture.completedFuture;

import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.function.Function;
import sfo.agent.group.Failures;
import sfo.agent.group.GroupsPart;
import sfo.agent.operations.local.access.GroupAccess;
import sfo.agent.rules.definition.DefinitionRules;
import sfo.agent.rules.definition.ManagedDrbdRules;
import sfo.agent.rules.group.GroupViews;
import sfo.agent.rules.member.core.OperatorRequest;
import sfo.protocol.control.Answer;
import sfo.protocol.control.ExitCode;
import sfo.protocol.control.Progress;
import sfo.protocol.control.Requests.Operator;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.ReasonCode;
import sfo.protocol.model.Volume;
import sfo.protocol.peer.MirrorMessage.PrepareReplica.Action;

/**
 * {@code sfo volume convert}. It stores the new definition while the built-in mirror is still running, and then restarts
 * the group. Each member converts its own replica at the next promotion or resync, so an interruption leaves nothing to
 * undo.
 */
record VolumeConversion(GroupsPart part, GroupAccess access, Replicas replicas, DrbdPlanning drbd) {
    CompletionStage<Answer> convert(
            String group, String name, boolean dryRun, Operator by, Consumer<Progress> progress) {
        return access.ifKnownAndActive(group, known -> {
            GroupDefinition definition = known.state().definition().orElseThrow();
            Optional<Volume> volume = definition.volume(name);
            if (volume.isEmpty()) {
                return completedFuture(Answer.invalid(DefinitionRules.noVolume(definition, name)));
            }
            if (volume.get().managedDrbd().isPresent()) {
                return isConverting(group, volume.get())
                        .thenCompose(unfinished -> !unfinished
                                ? completedFuture(
                                        Answer.done("Volume " + name + " already uses DRBD. No changes were made."))
                                : dryRun ? passed() : restart(known, volume.get(), by, progress));
            }
            return ifConvertible(
                    definition,
                    volume.get(),
                    planned -> dryRun
                            ? passed()
                            : define(definition, volume.get(), planned, by)
                                    .thenCompose(defined -> defined.ifDone(() -> restart(known, planned, by, progress)
                                            .thenApply(end -> end.besides(defined.reasons())))));
        });
    }

    private CompletionStage<Answer> ifConvertible(
            GroupDefinition group, Volume former, Function<Volume, CompletionStage<Answer>> next) {
        Optional<String> against = ManagedDrbdRules.againstConversion(group, former);
        if (against.isPresent()) {
            return completedFuture(
                    Answer.of(ExitCode.USAGE, "volume " + former.name() + " cannot be converted: " + against.get()));
        }
        return access.definitions()
                .thenCompose(all -> drbd.planConversion(
                        group,
                        all,
                        former,
                        planned -> access.prerequisites.guard(
                                group,
                                ManagedDrbdRules.converted(group, former, planned),
                                () -> access.ifReleasable(
                                        group.name(), any -> true, () -> ifUsable(group, planned, next)))));
    }

    private CompletionStage<Answer> ifUsable(
            GroupDefinition group, Volume planned, Function<Volume, CompletionStage<Answer>> next) {
        return replicas.prepare(group.name(), group.members(), List.of(planned), Action.CHECK_CONVERSION)
                .thenCompose(faults -> faults.isEmpty()
                        ? next.apply(planned)
                        : DrbdPlanning.refused(faults.stream()
                                .map(fault -> ReasonCode.BACKING_UNUSABLE.blocks(
                                        fault, "fix the cause, then repeat the command"))
                                .toList()));
    }

    /**
     * Prepares every member before storing the new definition, so that each member has the DRBD resource's secret
     * before it is needed.
     */
    private CompletionStage<Answer> define(GroupDefinition group, Volume former, Volume planned, Operator by) {
        return replicas.create(group.name(), group.members(), List.of(planned))
                .thenCompose(stored ->
                        access.change(group.name(), now -> ManagedDrbdRules.converted(now, former, planned), "", by))
                .exceptionally(e -> Answer.of(ExitCode.ROLLED_BACK, "no changes were made: " + Failures.why(e)));
    }

    private CompletionStage<Answer> restart(
            GroupViews.Known known, Volume volume, Operator by, Consumer<Progress> progress) {
        String group = known.state().definition().orElseThrow().name();
        var request = new OperatorRequest.Resume(by, known.state().skipped(), Optional.empty(), true);
        return access.wish(group, request, progress)
                .thenCompose(restarted -> isConverting(group, volume)
                        .thenApply(unfinished -> restarted.exit() == ExitCode.DONE && !unfinished
                                ? Answer.done("Volume " + volume.name() + " now uses DRBD, on "
                                        + DrbdPlanning.describeLink(volume)
                                        + ". It is being copied to the replica; see: sfo volume show " + group)
                                : Answer.of(
                                                ExitCode.NEEDS_ATTENTION,
                                                "The conversion is unfinished: " + restarted.text()
                                                        + ". For the state, run: sfo status " + group)
                                        .besides(restarted.reasons())));
    }

    private CompletionStage<Boolean> isConverting(String group, Volume volume) {
        return part.runner().blocking(() -> part.host().mirror().isConverting(group, volume));
    }

    private static CompletionStage<Answer> passed() {
        return completedFuture(Answer.done("Dry run: the checks passed. No changes were made."));
    }
}
