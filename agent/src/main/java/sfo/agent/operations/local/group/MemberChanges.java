package sfo.agent.operations.local.group;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import sfo.agent.group.Failures;
import sfo.agent.operations.local.access.GroupAccess;
import sfo.agent.operations.local.volume.LocalVolumes;
import sfo.agent.rules.definition.DefinitionRules;
import sfo.agent.rules.group.GroupViews;
import sfo.agent.rules.member.core.OperatorRequest;
import sfo.protocol.control.Answer;
import sfo.protocol.control.ExitCode;
import sfo.protocol.control.Progress;
import sfo.protocol.control.Requests;
import sfo.protocol.control.Requests.Operator;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.Volume;

/** Adds, removes and replaces members, and moves the replicas accordingly. */
public record MemberChanges(GroupAccess access, LocalVolumes volumes) {

    CompletionStage<Answer> change(Requests.MembersChange c, Operator by, Consumer<Progress> progress) {
        return access.ifActive(c.group(), s -> {
            GroupDefinition before = s.state().definition().orElseThrow();
            GroupDefinition after;
            try {
                after = DefinitionRules.withMembers(before, c, access.self());
            } catch (IllegalArgumentException e) {
                return CompletableFuture.completedFuture(Answer.invalid(e));
            }
            return access.survey(after.on(after.terms()).voters().stream().toList())
                    .thenCompose(surveys -> {
                        List<String> flaws = DefinitionRules.flawsOfMembers(before, after, surveys);
                        return flaws.isEmpty()
                                ? volumes.replicas.ifUsableIn(
                                        after,
                                        c.in().stream().toList(),
                                        after.volumes(),
                                        c.wipe(),
                                        () -> carriedOut(s, after, c, by, progress))
                                : CompletableFuture.completedFuture(
                                        Answer.refused("no changes were made: " + String.join("; ", flaws), List.of()));
                    });
        });
    }

    /** Stops the mirrors before their standby leaves the group, and restarts them with the new standby. */
    private CompletionStage<Answer> carriedOut(
            GroupViews.Known s, GroupDefinition after, Requests.MembersChange c, Operator by, Consumer<Progress> news) {
        List<Volume> moving = c.in().isPresent() ? after.volumes() : List.of();
        boolean standbyLeaves = c.out().isPresent()
                && c.out().equals(s.state().definition().orElseThrow().standbyOf(access.self()));
        List<Volume> mirrored = after.mirroredVolumes().stream()
                .filter(v -> standbyLeaves && !s.state().unmirrored().contains(v.name()))
                .toList();
        if (!moving.isEmpty()) {
            news.accept(new Progress(
                    "change", "replicas", "Create backing storage on " + c.in().orElseThrow(), "running", 0, ""));
        }
        return volumes.replicas
                .create(after.name(), c.in().stream().toList(), moving)
                .thenCompose(made -> volumes.mirrored(after.name(), mirrored, false))
                .thenCompose(ended -> access.wish(
                        after.name(),
                        new OperatorRequest.Change(
                                d -> DefinitionRules.withMembers(d, c, access.self()),
                                "the members of group " + after.name() + " are " + String.join(", ", after.members()),
                                by,
                                c.override()),
                        news))
                .exceptionally(e -> Answer.of(ExitCode.ROLLED_BACK, "no changes were made: " + Failures.why(e)))
                .thenApply(answer -> {
                    if (answer.exit() == ExitCode.DONE) {
                        c.out()
                                .ifPresent(out -> volumes.retire(
                                        out,
                                        s.state().definition().orElseThrow(),
                                        s.state().claim()));
                    }
                    return answer;
                })
                .thenCompose(answer -> volumes.mirrored(after.name(), mirrored, true)
                        .handle((begun, e) -> e == null ? answer : unmirrored(answer, after.name(), e)));
    }

    /** Reports that the mirrors did not restart, whether or not the change succeeded. */
    private static Answer unmirrored(Answer answer, String group, Throwable e) {
        return Answer.of(
                ExitCode.NEEDS_ATTENTION,
                answer.text() + "; failed to restart the group's mirrors: " + Failures.why(e)
                        + "; see: sfo volume show " + group);
    }
}
