package sfo.agent.group;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import sfo.agent.rules.CheckVerdict;
import sfo.agent.rules.GroupRules.Standing;
import sfo.agent.rules.Prerequisites;
import sfo.protocol.control.Answer;
import sfo.protocol.control.Views;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.Reason;

/** Asks a group's members what they have installed, before a change and for {@code sfo check}. */
final class PrerequisiteChecks {
    private final AgentOperations operations;

    PrerequisiteChecks(AgentOperations operations) {
        this.operations = operations;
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

    /** Adds missing prerequisites to the answer of a check: of all members on the active appliance, otherwise the local ones. */
    CompletionStage<Answer> addTo(Answer answer) {
        if (!(answer.body().orElse("") instanceof Views.CheckView check)) {
            return CompletableFuture.completedFuture(answer);
        }
        String self = operations.self();
        return operations.snapshot(check.group()).thenCompose(known -> {
            GroupDefinition group = known.state().definition().orElseThrow();
            boolean active = known.standing() == Standing.HOLDS;
            return surveyReachable(active ? group.members() : List.of(self)).thenApply(surveys -> {
                List<Reason> missing = surveys.stream()
                        .flatMap(survey -> Prerequisites.toFailOver(group, survey, active ? self : "").stream())
                        .toList();
                List<Reason> reasons = new ArrayList<>(check.reasons());
                if (missing.stream().anyMatch(reason -> reason.weight() == Reason.Weight.BLOCKS)) {
                    // The survey covers more plugins than the failover's own assessment, and replaces its finding.
                    reasons.removeIf(reason -> reason.code().equals(Prerequisites.MISSING));
                }
                reasons.addAll(missing);
                return CheckVerdict.of(check.group(), self, active, reasons, check.dossier());
            });
        });
    }

    /** Leaves out failed members, so that commands do not wait for them during an outage. */
    private CompletionStage<List<Views.SurveyView>> surveyReachable(List<String> appliances) {
        return operations.members().thenCompose(members -> {
            List<String> reachable = new ArrayList<>(appliances);
            members.stream()
                    .filter(member -> !member.self()
                            && List.of("unreachable", "down", "absent").contains(member.state()))
                    .forEach(member -> reachable.remove(member.appliance()));
            return operations.survey(reachable);
        });
    }
}
