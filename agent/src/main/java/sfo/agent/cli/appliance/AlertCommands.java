package sfo.agent.cli.appliance;

import java.util.List;
import picocli.CommandLine.Command;
import sfo.agent.cli.command.CommandGroup;
import sfo.agent.cli.command.Look;
import sfo.agent.cli.command.Subcommand;
import sfo.agent.cli.render.Render;
import sfo.agent.cli.render.Table;
import sfo.agent.operations.AlertOperations;
import sfo.protocol.control.Answer;
import sfo.protocol.control.ExitCode;
import sfo.protocol.peer.Finding;

@Command(
        name = "alert",
        description = "Set the alert channels, test them, and list the active alerts.",
        subcommands = {AlertSet.class, AlertCommands.ListAlerts.class, AlertCommands.TestAlerts.class})
public final class AlertCommands extends CommandGroup {
    private static final String SET_UP = "To add a channel, see: sfo alert set -h";

    @Command(
            name = "list",
            description = "List the active alerts of all members.",
            footer = {"", "Example: sfo alert list"})
    static final class ListAlerts extends Look {
        @Override
        protected Answer run() {
            return operations()
                    .alerts()
                    .findings()
                    .map(active -> Answer.done(active.isEmpty() ? "No alert is active." : "", active))
                    .orElseGet(() -> Answer.refused("Monitoring is off. " + SET_UP, List.of()));
        }

        @Override
        protected String render(Object body) {
            Table table = new Table("");
            for (Finding finding : Render.all(Finding.class, body)) {
                String age = "for " + Render.age(finding.since(), session().now());
                table.row(
                        finding.severity(),
                        finding.summary() + " (" + (finding.clearing() ? "clearing" : age) + ")\n" + finding.detail()
                                + "\non " + finding.appliance() + ", run: " + finding.command());
            }
            return ((List<?>) body).isEmpty() ? "" : table.text(width());
        }
    }

    @Command(
            name = "test",
            description = "Send a test alert through each configured channel, and show the results.",
            footer = {"", "Example: sfo alert test"})
    static final class TestAlerts extends Subcommand {
        @Override
        protected Answer run() {
            List<AlertOperations.Delivery> results = await(operations().alerts().test());
            long failed =
                    results.stream().filter(result -> !result.error().isEmpty()).count();
            if (results.isEmpty()) {
                return Answer.refused("No alert channel is configured. " + SET_UP, List.of());
            }
            return failed == 0
                    ? Answer.done("Every channel accepted the test alert.", results)
                    : Answer.of(
                                    ExitCode.NEEDS_ATTENTION,
                                    "The test alert failed on " + failed + " of " + results.size() + " channels.")
                            .with(results);
        }

        @Override
        protected String render(Object body) {
            Table table = new Table("  ");
            for (AlertOperations.Delivery result : Render.all(AlertOperations.Delivery.class, body)) {
                table.row(
                        result.error().isEmpty() ? "ok" : "FAIL",
                        result.channel() + (result.error().isEmpty() ? "" : ": " + result.error()));
            }
            return table.text(width());
        }
    }
}
