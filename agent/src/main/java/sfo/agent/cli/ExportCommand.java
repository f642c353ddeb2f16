package sfo.agent.cli;

import java.util.Map;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;
import sfo.agent.cli.apply.GroupExport;
import sfo.agent.cli.command.Look;
import sfo.protocol.control.Answer;

@Command(
        name = "export",
        description = "Print a group as a file for sfo apply. It contains no secrets.",
        footer = {"", "Example: sfo export g1"})
final class ExportCommand extends Look {
    @Parameters(arity = "0..1", paramLabel = "GROUP", description = "The group's name.")
    @Nullable
    String name;

    private Map<String, Object> entries = Map.of();

    @Override
    protected Answer run() {
        entries = GroupExport.of(known(group(name)));
        return Answer.done("", entries);
    }

    @Override
    protected String render(Object body) {
        return GroupExport.hocon(entries);
    }
}
