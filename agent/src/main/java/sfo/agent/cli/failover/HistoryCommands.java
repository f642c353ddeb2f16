package sfo.agent.cli.failover;

import java.util.Optional;
import picocli.CommandLine.Command;
import sfo.agent.cli.command.CommandGroup;
import sfo.agent.cli.command.Look;
import sfo.agent.cli.render.OperationTables;
import sfo.agent.cli.render.Render;
import sfo.protocol.control.Answer;
import sfo.protocol.control.Views;
import sfo.protocol.model.Names;

/** The subcommands that show past operations: history and checkpoint. */
public final class HistoryCommands {
    private HistoryCommands() {}

    @Command(
            name = "history",
            description =
                    "List past operations and changes, newest first, with user, reason and outcome. -v adds steps and evidence.",
            footer = {"", "Examples:", "  sfo history", "  sfo history g1 -v"})
    public static final class History extends Look.AtGroups {

        @Override
        protected Answer run() {
            return await(
                    operations().failovers().history(Optional.ofNullable(group).map(g -> Names.name("group", g))));
        }

        @Override
        protected String render(Object body) {
            return OperationTables.history(Render.all(Views.SagaView.class, body), verbose, width());
        }
    }

    @Command(
            name = "checkpoint",
            description = "Inspect the host state that was recorded before a failover.",
            subcommands = CheckpointShow.class)
    public static final class Checkpoint extends CommandGroup {}

    @Command(
            name = "show",
            description = {
                "Show the checkpoint of a group's last failover: the state of the host before each step.",
                "A rollback or an undo restores this state."
            },
            footer = {"", "Example: sfo checkpoint show g1"})
    static final class CheckpointShow extends Look.AtOptionalGroup {

        @Override
        protected Answer run() {
            return await(operations().failovers().checkpoint(group(group)));
        }
    }
}
