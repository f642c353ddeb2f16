package sfo.agent.cli;

import java.io.PrintWriter;
import java.util.Map;
import java.util.Objects;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import sfo.agent.cli.command.BareCommand;
import sfo.protocol.json.Json;

/** {@code sfo version}. Needs no session, so it also works without an agent. */
@Command(
        name = "version",
        description = {
            "Print the installed version.",
            "No agent is needed. With --socket PATH, the version of the agent running at that socket is printed instead."
        },
        footer = {"", "Examples:", "  sfo version", "  sfo version --json"})
final class VersionCommand extends BareCommand implements Runnable {

    @Option(names = "--json", description = "Print the version as one line of JSON.")
    boolean json;

    @Override
    public void run() {
        String version =
                Objects.requireNonNullElse(VersionCommand.class.getPackage().getImplementationVersion(), "unpackaged");
        PrintWriter out = spec.commandLine().getOut();
        out.println(json ? Json.text(Map.of("version", version)) : spec.root().name() + " " + version);
        out.flush();
    }
}
