package sfo.agent.cli.share;

import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import sfo.agent.cli.command.Look;
import sfo.agent.cli.render.Render;
import sfo.agent.cli.render.Table;
import sfo.protocol.control.Answer;
import sfo.protocol.control.ConnectedClient;
import sfo.protocol.control.OpenFile;

/** {@code sfo clients}. */
@Command(
        name = "clients",
        description = {
            "List the SMB, NFS and iSCSI clients of a group.",
            "An NFS client is listed by its address, while it has a connection. An idle NFSv3 client closes that after a few minutes."
        },
        footer = {"", "Examples:", "  sfo clients g1", "  sfo clients g1 --files"})
public final class ListClients extends Look.AtGroup {

    @Option(names = "--files", description = "List the files that SMB clients have open or locked instead.")
    boolean files;

    @Override
    protected Answer run() {
        String name = known(group).name();
        return await(
                files
                        ? operations().shares().openFiles(name)
                        : operations().shares().clients(name));
    }

    private String renderFiles(List<OpenFile> open) {
        Table table = new Table("").row("USER", "ADDRESS", "ACCESS", "FILE");
        for (OpenFile file : open) {
            String access = (file.writes() ? "write" : "read") + (file.locked() ? ",locked" : "");
            table.row(cell(file.user()), cell(file.address()), access, cell(file.path()));
        }
        return open.isEmpty() ? "No SMB client has a file open.\n" : table.text(width());
    }

    @Override
    protected String render(Object body) {
        if (files) {
            return renderFiles(Render.all(OpenFile.class, body));
        }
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

    /** Clients choose the names of initiators and files, which must not control the terminal. */
    static String cell(String text) {
        return text.isEmpty() ? "-" : text.replaceAll("\\p{Cc}", "?");
    }
}
