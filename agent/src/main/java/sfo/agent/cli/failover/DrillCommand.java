package sfo.agent.cli.failover;

import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import sfo.agent.cli.command.OnOptionalGroup;
import sfo.agent.cli.render.Table;
import sfo.protocol.control.Answer;
import sfo.protocol.control.Drill;

@Command(
        name = "drill",
        description = {
            "Test a failover on the standby, without affecting clients.",
            "The drill mounts point-in-time copies of the replicas, starts the servers in a namespace without a network, reads every share and LUN, checks the file systems and removes everything again. It exits with 4 if a check fails."
        },
        footer = {"", "Examples:", "  sfo drill g1", "  sfo group set g1 --drill '0 3 * * 0'"})
public final class DrillCommand extends OnOptionalGroup {

    @Option(names = "--dry-run", description = "Check whether a drill can run, and show what it would leave untested.")
    boolean dryRun;

    @Override
    protected Answer run() {
        String name = group(group);
        if (dryRun) {
            return await(operations().drills().previewDrill(name));
        }
        return follow("drill", name, news -> operations().drills().drill(name, operator(), news));
    }

    @Override
    protected String render(Object body) {
        Drill drill = (Drill) body;
        Table table = new Table("  ");
        drill.checks().stream()
                .filter(check -> check.outcome() == Drill.Outcome.SKIPPED)
                .forEach(check -> table.row("-", check.title() + " (skipped)"));
        drill.untested().forEach(what -> table.row("-", what));
        return "\nNot tested:\n" + table.text(width()) + "\n";
    }
}
