package sfo.agent.cli.command;

import java.util.List;
import java.util.Optional;
import picocli.CommandLine.Option;
import sfo.agent.rules.access.ExposureRules;
import sfo.protocol.control.Answer;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.Reason;

/** The {@code --accept-exposure} option of the commands that add or change shares. */
public final class AcceptExposure {
    @Option(
            names = "--accept-exposure",
            description = "Make the change although it lets clients reach LUNs, snapshots or the files of a more"
                    + " restricted share.")
    boolean accepted;

    /** See {@link ExposureRules#against}. */
    public Optional<Answer> refusal(GroupDefinition before, GroupDefinition after, boolean imported) {
        List<Reason> exposed = accepted ? List.of() : ExposureRules.against(before, after, imported);
        return exposed.isEmpty()
                ? Optional.empty()
                : Optional.of(Answer.refused("Request refused. No changes were made.", exposed));
    }
}
