package sfo.agent.cli.appliance;

import java.util.List;

/** The top-level subcommands of this package, in the order of the help. */
public final class ApplianceSubcommands {
    public static final List<Class<?>> STATUS =
            List.of(StatusCommands.Status.class, StatusCommands.Members.class, StatusCommands.Watch.class);

    public static final List<Class<?>> PLUGINS = List.of(StatusCommands.Plugin.class);

    public static final List<Class<?>> ADMINISTRATION = List.of(
            SetupCommands.Init.class,
            SetupCommands.Join.class,
            TokenCommands.class,
            AlertCommands.class,
            DashboardCommands.class,
            CertCommands.class);

    private ApplianceSubcommands() {}
}
