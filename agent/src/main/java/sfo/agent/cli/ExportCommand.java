package sfo.agent.cli;

import java.util.Map;
import picocli.CommandLine.Command;
import sfo.agent.cli.apply.GroupExport;
import sfo.agent.cli.apply.Hocon;
import sfo.agent.cli.command.Look;
import sfo.protocol.control.Answer;

@Command(
        name = "export",
        description = "Print a group as a file for sfo apply. It contains no secrets.",
        footer = {"", "Example: sfo export g1"})
final class ExportCommand extends Look.AtOptionalGroup {

    private Map<String, Object> entries = Map.of();

    @Override
    protected Answer run() {
        entries = GroupExport.of(known(group(group)));
        return Answer.done("", entries);
    }

    @Override
    protected String render(Object body) {
        return Hocon.document(entries);
    }
}
