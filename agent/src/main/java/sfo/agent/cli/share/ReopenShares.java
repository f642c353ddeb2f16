package sfo.agent.cli.share;

import picocli.CommandLine.Command;
import sfo.agent.cli.command.OnGroup;
import sfo.protocol.control.Answer;
import sfo.protocol.model.Names;

/** {@code sfo share reopen}: serves the new directory of each share whose directory was replaced. */
@Command(
        name = "reopen",
        description =
                "Serve the new directory of each share whose directory was replaced. The share's server restarts.",
        footer = {"", "Example: sfo share reopen g1"})
final class ReopenShares extends OnGroup {
    @Override
    protected Answer run() {
        Names.name("group", group);
        known(group);
        String question =
                "Restart the servers of the replaced shares in group " + group + "? Their clients must reconnect.";
        return ifConfirmed(question, () -> await(operations().shares().reopenShares(group, operator())));
    }
}
