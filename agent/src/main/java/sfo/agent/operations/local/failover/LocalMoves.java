package sfo.agent.operations.local.failover;

import static java.util.concurrent.CompletableFuture.completedFuture;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import sfo.agent.operations.MoveOperations;
import sfo.agent.operations.local.access.GroupAccess;
import sfo.agent.rules.group.GroupViews;
import sfo.agent.rules.group.RedundancyRules;
import sfo.agent.rules.group.SurveyRules;
import sfo.agent.rules.member.core.OperatorRequest;
import sfo.agent.rules.readiness.ClientRules;
import sfo.agent.rules.readiness.MoveRules;
import sfo.agent.rules.readiness.Prerequisites;
import sfo.agent.runtime.AgentContext;
import sfo.protocol.control.Answer;
import sfo.protocol.control.ExitCode;
import sfo.protocol.control.Progress;
import sfo.protocol.control.Requests.Operator;
import sfo.protocol.control.Requests.Planned;
import sfo.protocol.control.Views.SurveyView;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.Reason;
import sfo.protocol.model.ReasonCode;

/** Handles moves, adoptions and maintenance: surveys the members, and then passes the request to the group's actor. */
public record LocalMoves(AgentContext agent, GroupAccess access) implements MoveOperations {

    @Override
    public CompletionStage<Answer> move(
            String group, String to, boolean dryRun, boolean force, Operator by, Consumer<Progress> progress) {
        return (dryRun ? CompletableFuture.<Void>completedFuture(null) : agent.makeRoom())
                .thenCompose(room -> submit(new Planned(group, Planned.Kind.MOVE, to, dryRun, force), by, progress));
    }

    @Override
    public CompletionStage<List<Reason>> costs(String group) {
        return access.snapshots()
                .thenCompose(all -> all.stream()
                        .filter(known -> known.state()
                                .definition()
                                .filter(it -> it.name().equals(group))
                                .isPresent())
                        .findFirst()
                        .map(this::costs)
                        .orElseGet(() -> completedFuture(List.of())));
    }

    private CompletionStage<List<Reason>> costs(GroupViews.Known known) {
        String active = known.state().claim().appliance();
        List<String> asked =
                active.equals(access.self()) || known.heard().contains(active) ? List.of(active) : List.of();
        return access.survey(asked, false, known.state().definition())
                .thenApply(surveys -> surveys.stream()
                        .flatMap(survey -> ClientRules.costsOfHandover(survey.findings()).stream())
                        .toList());
    }

    @Override
    public CompletionStage<Answer> moveReplicas(
            String group, String to, boolean acceptLoss, Operator by, Consumer<Progress> progress) {
        long begun = System.nanoTime();
        return submit(
                        new Planned(
                                group, acceptLoss ? Planned.Kind.REPLICA_OVERWRITE : Planned.Kind.REPLICA, to, false),
                        by,
                        progress)
                .thenCompose(answer -> answer.ifDone(() -> redundancy(group, to, begun)
                        .thenApply(
                                text -> Answer.done(answer.text() + ". " + text).besides(answer.reasons()))));
    }

    private CompletionStage<String> redundancy(String group, String standby, long begun) {
        return access.snapshot(group)
                .thenCompose(known -> RedundancyRules.report(
                                known, access.self(), standby, Duration.ofNanos(System.nanoTime() - begun))
                        .<CompletionStage<String>>map(CompletableFuture::completedFuture)
                        .orElseGet(() -> CompletableFuture.runAsync(
                                        () -> {}, CompletableFuture.delayedExecutor(200, TimeUnit.MILLISECONDS))
                                .thenCompose(later -> redundancy(group, standby, begun))));
    }

    @Override
    public CompletionStage<Answer> adopt(String group, boolean dryRun, Operator by) {
        return access.ifKnown(
                group,
                known -> submit(
                        new Planned(
                                group, Planned.Kind.ADOPT, known.state().claim().appliance(), dryRun),
                        by,
                        GroupAccess::unseen));
    }

    @Override
    public CompletionStage<Answer> maintenance(
            String appliance, boolean on, boolean dryRun, boolean force, Operator by, Consumer<Progress> progress) {
        return new MaintenanceRun(
                        agent,
                        access,
                        request -> submit(request, by, request.dryRun() ? GroupAccess::unseen : progress),
                        appliance,
                        force)
                .run(on, dryRun);
    }

    private CompletionStage<Answer> submit(Planned request, Operator by, Consumer<Progress> progress) {
        OperatorRequest.Planned wish = new OperatorRequest.Planned(request, by);
        return access.ifKnown(
                request.group(),
                known -> obstacles(request, known)
                        .thenCompose(found ->
                                found.stream().noneMatch(reason -> reason.weight() == Reason.Weight.BLOCKS)
                                        ? access.wish(request.group(), wish, progress)
                                                .thenApply(answer ->
                                                        answer.exit() == ExitCode.DONE ? answer.besides(found) : answer)
                                        : completedFuture(Answer.refused(
                                                wish.word() + " refused for group " + request.group()
                                                        + ": pre-flight checks failed. No changes were made.",
                                                found))));
    }

    /**
     * The obstacles and warnings that only the members' surveys reveal. The actor checks everything else, such as a member that is
     * down.
     */
    private CompletionStage<List<Reason>> obstacles(Planned request, GroupViews.Known known) {
        GroupDefinition group = known.state().definition().orElseThrow();
        String active = known.state().claim().appliance();
        String to = request.appliance();
        // To start maintenance, survey every voter, because each voter stores the maintenance list. For other requests,
        // survey only the active appliance and the destination of a move.
        List<String> asked = group.voters().stream()
                .filter(voter -> voter.equals(access.self()) || known.heard().contains(voter))
                .filter(voter -> request.kind() == Planned.Kind.MAINTENANCE_ON
                        || voter.equals(active)
                        || (request.kind() == Planned.Kind.MOVE && voter.equals(to)))
                .toList();
        boolean receives = request.kind() == Planned.Kind.MOVE
                && !to.equals(active)
                && asked.contains(active)
                && asked.contains(to)
                && group.members().contains(to)
                && !group.maintenance().contains(to);
        return access.survey(asked, false, Optional.of(group).filter(any -> receives))
                .thenCombine(access.members(), (surveys, members) -> {
                    List<Reason> reasons = new ArrayList<>(Prerequisites.tooOld(surveys));
                    if (receives) {
                        Optional<SurveyView> destination = SurveyView.of(to, surveys);
                        reasons.addAll(destination
                                .map(survey -> SurveyRules.forHandover(group, survey))
                                .orElseGet(() -> List.of(MoveRules.destinationSilent(to, group.name()))));
                        MoveRules.stillJoining(to, members).ifPresent(reasons::add);
                        // A silent gateway does not block moving a group that is already failing.
                        reasons.removeIf(reason -> ReasonCode.GATEWAY_SILENT.isOf(reason) && known.isFailing());
                    }
                    return reasons;
                });
    }
}
