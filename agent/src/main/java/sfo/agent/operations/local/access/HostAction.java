package sfo.agent.operations.local.access;

import java.util.List;
import java.util.concurrent.CompletionStage;
import org.slf4j.LoggerFactory;
import sfo.agent.group.GroupsPart;
import sfo.ops.api.HostException;
import sfo.protocol.control.Answer;
import sfo.protocol.control.ExitCode;
import sfo.protocol.control.Requests;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.Invalid;

/** An action that the active appliance performs for an operator, without changing the group's definition. */
@FunctionalInterface
public interface HostAction {
    /** Performs the action and returns a message for the operator. May block for a long time. */
    String perform(GroupDefinition group) throws HostException;

    /** Refuses unless the group is served here and no operation is in progress. */
    static CompletionStage<Answer> run(
            GroupsPart part, GroupAccess access, String group, Requests.Operator by, HostAction action) {
        return access.ifActive(
                group,
                known -> part.runner().waiting(() -> {
                    try {
                        String outcome =
                                action.perform(known.state().definition().orElseThrow());
                        LoggerFactory.getLogger(HostAction.class)
                                .info("group {}, at the request of {}: {}", group, by.user(), outcome);
                        return Answer.of(ExitCode.DONE, outcome);
                    } catch (Invalid e) {
                        return Answer.invalid(e);
                    } catch (HostException e) {
                        return Answer.refused(String.valueOf(e.getMessage()), List.of());
                    }
                }));
    }
}
