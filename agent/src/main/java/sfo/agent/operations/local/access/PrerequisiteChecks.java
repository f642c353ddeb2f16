package sfo.agent.operations.local.access;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import sfo.agent.rules.readiness.Prerequisites;
import sfo.protocol.control.Answer;
import sfo.protocol.control.Views;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.Reason;
import sfo.protocol.model.ReasonCode;

/** Asks a group's members what they have installed, before a change. */
public final class PrerequisiteChecks {
    private final GroupAccess access;

    PrerequisiteChecks(GroupAccess access) {
        this.access = access;
    }

    /** Runs {@code change} unless a member is missing one of its prerequisites. */
    public CompletionStage<Answer> guard(
            GroupDefinition before, GroupDefinition after, Supplier<CompletionStage<Answer>> change) {
        return surveyReachable(List.copyOf(after.voters())).thenCompose(surveys -> {
            Map<Boolean, List<Views.SurveyView>> isMember = surveys.stream()
                    .collect(Collectors.partitioningBy(survey -> after.members().contains(survey.appliance())));
            List<Reason> missing =
                    new ArrayList<>(Prerequisites.toChange(before, after, isMember.getOrDefault(true, List.of())));
            isMember.getOrDefault(false, List.of())
                    .forEach(witness -> Prerequisites.toVote(after, witness).ifPresent(missing::add));
            return missing.isEmpty()
                    ? change.get()
                    : CompletableFuture.completedFuture(
                            Answer.refused("Prerequisites are missing. No changes were made.", missing));
        });
    }

    /** Runs {@code change} if every member responds, and none reports a finding with this code for the changed group. */
    public CompletionStage<Answer> unlessFound(
            GroupDefinition after, ReasonCode code, Supplier<CompletionStage<Answer>> change) {
        return reachable(after.members())
                .thenCompose(running -> access.survey(running, false, Optional.of(after))
                        .thenCompose(surveys -> {
                            List<Reason> found = Stream.concat(
                                            after.members().stream()
                                                    .filter(member -> surveys.stream()
                                                            .noneMatch(survey -> survey.appliance()
                                                                    .equals(member)))
                                                    .map(member -> silent(member, running.contains(member))),
                                            surveys.stream()
                                                    .flatMap(survey -> survey.findings().stream())
                                                    .filter(code::isOf)
                                                    .map(reason -> reason.withWeight(Reason.Weight.BLOCKS)))
                                    .toList();
                            return found.isEmpty()
                                    ? change.get()
                                    : CompletableFuture.completedFuture(Answer.refused(
                                            "Not every member is ready for this change. No changes were made.", found));
                        }));
    }

    private static Reason silent(String member, boolean running) {
        return running
                ? ReasonCode.MEMBER_SILENT.blocks(
                        member + " did not finish its checks in time",
                        "try again, and see the agent's log on " + member)
                : ReasonCode.MEMBER_SILENT.blocks(member + " is not responding", "start the agent on " + member);
    }

    /** Surveys only the reachable appliances, so that commands do not wait for an appliance that is down. */
    public CompletionStage<List<Views.SurveyView>> surveyReachable(List<String> appliances) {
        return reachable(appliances).thenCompose(access::survey);
    }

    /** Surveys the reachable members, including their findings for {@code group}. */
    public CompletionStage<List<Views.SurveyView>> surveyReachable(GroupDefinition group) {
        return reachable(group.members()).thenCompose(members -> access.survey(members, false, Optional.of(group)));
    }

    public CompletionStage<List<String>> reachable(List<String> appliances) {
        return access.silentPeers()
                .thenApply(silent -> appliances.stream()
                        .filter(appliance -> !silent.contains(appliance))
                        .toList());
    }
}
