package sfo.agent.cli.failover;

import java.util.List;

/** The top-level subcommands of this package, in the order of the help. */
public final class FailoverSubcommands {
    public static final List<Class<?>> OPERATIONS = List.of(
            RecoveryCommands.Check.class,
            RecoveryCommands.PlanVerb.class,
            DrillCommand.class,
            FailoverCommand.class,
            RecoveryCommands.Undo.class,
            MoveCommands.Move.class,
            MoveCommands.Adopt.class,
            MoveCommands.Maintenance.class,
            RecoveryCommands.Resume.class,
            RecoveryCommands.Resolve.class,
            HistoryCommands.History.class);

    public static final List<Class<?>> CHECKPOINTS = List.of(HistoryCommands.Checkpoint.class);

    private FailoverSubcommands() {}
}
