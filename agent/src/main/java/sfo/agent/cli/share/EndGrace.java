package sfo.agent.cli.share;

import picocli.CommandLine.Command;
import sfo.agent.cli.command.OnGroup;
import sfo.protocol.control.Answer;
import sfo.protocol.model.Names;

/** {@code sfo share end-grace}: ends the grace period of the group's NFS server. */
@Command(
        name = "end-grace",
        description = "Stop waiting for the NFS clients that sfo status names. They lose their locks.",
        footer = {"", "Example: sfo share end-grace g1"})
final class EndGrace extends OnGroup {
    @Override
    protected Answer run() {
        Names.name("group", group);
        known(group);
        String question = "End the NFS grace period of group " + group
                + "? Clients that have not reclaimed their locks lose them.";
        return ifConfirmed(question, () -> await(operations().shares().endNfsGrace(group, operator())));
    }
}
