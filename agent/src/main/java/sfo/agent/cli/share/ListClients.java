package sfo.agent.cli.share;

import java.util.List;
import picocli.CommandLine.Command;
import sfo.agent.cli.command.Look;
import sfo.agent.cli.render.Table;
import sfo.protocol.control.Answer;
import sfo.protocol.control.ConnectedClient;

/** {@code sfo clients}. */
@Command(
        name = "clients",
        description = {
            "List the SMB, NFS and iSCSI clients of a group.",
            "An NFS client is listed by its address, while it has a connection. An idle NFSv3 client closes that after a few minutes."
        },
        footer = {"", "Example: sfo clients g1"})
public final class ListClients extends Look.AtGroup {

    @Override
    protected Answer run() {
        return await(operations().shares().clients(known(group).name()));
    }

    @Override
    protected String render(Object body) {
        List<?> clients = (List<?>) body;
        Table table = new Table("").row("PROTOCOL", "ADDRESS", "USER", "SHARE OR TARGET");
        clients.stream()
                .map(ConnectedClient.class::cast)
                .forEach(client -> table.row(
                        client.protocol(),
                        cell(client.address()),
                        cell(client.user()),
                        cell(String.join(", ", client.resources()))));
        return clients.isEmpty() ? "No client is connected.\n" : table.text(width());
    }

    /** An initiator chooses its own name, which must not control the terminal. */
    private static String cell(String text) {
        return text.isEmpty() ? "-" : text.replaceAll("\\p{Cc}", "?");
    }
}
