package sfo.agent.operations.local;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import sfo.agent.rules.readiness.Prerequisites;
import sfo.protocol.control.Answer;
import sfo.protocol.control.Views;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.Reason;

/** Asks a group's members what they have installed, before a change. */
final class PrerequisiteChecks {
    private final GroupAccess access;

    PrerequisiteChecks(GroupAccess access) {
        this.access = access;
    }

    /** Runs {@code change} unless a member lacks something that it needs. */
    CompletionStage<Answer> guard(
            GroupDefinition before, GroupDefinition after, Supplier<CompletionStage<Answer>> change) {
        return surveyReachable(after.members()).thenCompose(surveys -> {
            List<Reason> missing = Prerequisites.toChange(before, after, surveys);
            return missing.isEmpty()
                    ? change.get()
                    : CompletableFuture.completedFuture(
                            Answer.refused("Prerequisites are missing. No changes were made.", missing));
        });
    }

    /** Leaves out failed members, so that commands do not wait for them during an outage. */
    private CompletionStage<List<Views.SurveyView>> surveyReachable(List<String> appliances) {
        return reachable(appliances).thenCompose(access::survey);
    }

    /** The same, with each member's findings for {@code group}. */
    CompletionStage<List<Views.SurveyView>> surveyReachable(GroupDefinition group) {
        return reachable(group.members()).thenCompose(members -> access.survey(members, false, Optional.of(group)));
    }

    private CompletionStage<List<String>> reachable(List<String> appliances) {
        return access.members().thenApply(members -> {
            List<String> reachable = new ArrayList<>(appliances);
            members.stream()
                    .filter(member -> !member.self()
                            && List.of("unreachable", "down", "absent").contains(member.state()))
                    .forEach(member -> reachable.remove(member.appliance()));
            return reachable;
        });
    }
}
