package sfo.agent.group;

import static java.util.concurrent.CompletableFuture.completedFuture;

import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.function.UnaryOperator;
import sfo.agent.rules.DefinitionRules;
import sfo.agent.rules.ExposureRules;
import sfo.agent.rules.NfsHandleRules;
import sfo.protocol.control.Answer;
import sfo.protocol.control.ExitCode;
import sfo.protocol.control.Requests;
import sfo.protocol.control.Requests.Operator;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.Share;

/** Creates and changes shares. A new share must be usable, although one that breaks later is only left offline. */
final class ShareOperations {
    private final GroupsPart part;
    private final AgentOperations operations;

    ShareOperations(GroupsPart part, AgentOperations operations) {
        this.part = part;
        this.operations = operations;
    }

    CompletionStage<Answer> create(Requests.NewShares asked, Operator by) {
        Requests.NewShare first = asked.shares().get(0);
        String done = asked.shares().size() == 1
                ? first.protocol() + " share " + first.name() + " was created"
                : asked.shares().size() + " shares were created";
        return validated(asked.group(), d -> DefinitionRules.withShares(d, asked.shares()), true, done, by);
    }

    CompletionStage<Answer> change(Requests.ShareChange c, Operator by) {
        return validated(
                c.group(),
                d -> DefinitionRules.withChanged(d, c),
                false,
                c.protocol() + " share " + c.name() + " was changed",
                by);
    }

    /** Makes a change after validating the shares that it adds or alters, and warns about files that they expose. */
    CompletionStage<Answer> validated(
            String group, UnaryOperator<GroupDefinition> change, boolean needsDirectories, String done, Operator by) {
        return operations.ifKnown(group, known -> {
            GroupDefinition before = known.state().definition().orElseThrow();
            GroupDefinition after = change.apply(before);
            Set<Share> unchanged = Set.copyOf(before.shares());
            List<Share> changed = after.shares().stream()
                    .filter(share -> !unchanged.contains(share))
                    .toList();
            boolean mounted =
                    needsDirectories && operations.notNow(group, known).isEmpty();
            return operations.prerequisites.guard(
                    before,
                    after,
                    () -> part.runner()
                            .blocking(() -> {
                                part.host().prepareShares(after, changed, mounted);
                                return after;
                            })
                            .handle((valid, e) -> e == null
                                    ? operations.change(group, change, done, by)
                                    : completedFuture(
                                            Answer.of(ExitCode.ROLLED_BACK, "No changes were made: " + e.getMessage())))
                            .thenCompose(answer -> answer)
                            .thenApply(answer -> answer.exit() == ExitCode.DONE
                                    ? answer.besides(ExposureRules.involving(after, changed))
                                            .besides(NfsHandleRules.warnings(after.withShares(changed)))
                                    : answer));
        });
    }
}
