package sfo.agent.operations.local.group;

import static java.util.concurrent.CompletableFuture.completedFuture;

import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.stream.Stream;
import sfo.agent.failover.StartPreflight;
import sfo.agent.group.GroupsPart;
import sfo.agent.operations.local.access.GroupAccess;
import sfo.agent.rules.definition.InterfaceRules;
import sfo.agent.rules.group.GroupRules.Standing;
import sfo.agent.rules.group.GroupViews;
import sfo.agent.rules.member.core.OperatorRequest;
import sfo.agent.rules.saga.InterfaceRestart;
import sfo.protocol.control.Answer;
import sfo.protocol.control.Progress;
import sfo.protocol.control.Requests;
import sfo.protocol.control.Requests.Operator;
import sfo.protocol.model.Cidr;
import sfo.protocol.model.FailoverInterface;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.Reason;
import sfo.protocol.model.ReasonCode;
import sfo.protocol.plan.Phase;
import sfo.protocol.plan.Resource;
import sfo.protocol.plan.Step;

/**
 * Validates a failover interface change before any client is interrupted, by asking every member and probing the
 * network.
 */
record InterfaceChanges(GroupsPart part, GroupAccess access) {

    CompletionStage<Answer> change(Requests.InterfaceChange change, Operator by, Consumer<Progress> progress) {
        return access.ifKnown(change.group(), known -> {
            Optional<Answer> notNow = access.notNow(change.group(), known);
            boolean served = known.standing() == Standing.HOLDS;
            // Refuse here only for a dry run or a locally served group. Otherwise leave the decision to the group's
            // actor.
            if (notNow.isPresent() && (served || change.dryRun())) {
                return completedFuture(notNow.get());
            }
            return check(known, change)
                    .thenCompose(reasons -> reasons.isEmpty()
                            ? submit(change, by, progress)
                            : completedFuture(Answer.refused(
                                    "cannot change " + subject(change) + ". No changes were made.", reasons)));
        });
    }

    private static String subject(Requests.InterfaceChange change) {
        return "interface " + change.slot() + " of group " + change.group();
    }

    private CompletionStage<Answer> submit(Requests.InterfaceChange change, Operator by, Consumer<Progress> progress) {
        if (change.dryRun()) {
            return completedFuture(
                    Answer.done("Dry run: " + subject(change) + " can be changed. No changes were made."));
        }
        OperatorRequest request = new OperatorRequest.Change(
                group -> InterfaceRules.changed(group, change), subject(change) + " was changed", by);
        return access.wish(change.group(), request, progress);
    }

    private CompletionStage<List<Reason>> check(GroupViews.Known known, Requests.InterfaceChange change) {
        GroupDefinition before = known.state().definition().orElseThrow();
        GroupDefinition after = InterfaceRules.changed(before, change);
        Optional<String> active = known.standing() == Standing.HOLDS ? Optional.of(access.self()) : Optional.empty();
        return access.survey(after.members(), false, Optional.of(after))
                .thenCombine(
                        access.prerequisites.surveyReachable(after.witnesses()),
                        (members, witnesses) -> Stream.concat(members.stream(), witnesses.stream())
                                .toList())
                .thenCompose(surveys -> {
                    List<Reason> reasons = InterfaceRules.against(before, after, change.slot(), active, surveys);
                    return reasons.isEmpty() && active.isPresent()
                            ? probe(before, InterfaceRules.slot(after, change.slot()))
                                    .thenCompose(found -> found.isEmpty()
                                            ? restartObstacles(before, InterfaceRules.slot(after, change.slot()))
                                            : completedFuture(found))
                            : completedFuture(reasons);
                });
    }

    /** Runs the duplicate-address check for the new addresses while the old ones are still served. */
    private CompletionStage<List<Reason>> probe(GroupDefinition before, FailoverInterface slot) {
        List<Cidr> added = InterfaceRules.added(before, slot);
        if (added.isEmpty()) {
            return completedFuture(List.of());
        }
        Resource free =
                new Resource.FreeAddress(before.name(), InterfaceRules.withAddresses(slot, added), access.self());
        Step step = new Step("check.free." + slot.slot(), Phase.NETWORK, free, List.of(), 10_000, true);
        return part.runner()
                .apply(before.name(), step)
                .thenApply(outcome -> outcome.ok()
                        ? List.of()
                        : List.of(ReasonCode.ADDRESS_ANSWERS.blocks(
                                outcome.error(), "choose an address that no host uses")));
    }

    private CompletionStage<List<Reason>> restartObstacles(GroupDefinition before, FailoverInterface slot) {
        return InterfaceRestart.differs(InterfaceRules.slot(before, slot.slot()), slot, access.self())
                ? StartPreflight.ofChange(
                        part.runner(),
                        List.of(new Resource.FreeAddress(before.name(), slot, access.self())),
                        access.self())
                : completedFuture(List.of());
    }
}
