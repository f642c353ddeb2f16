package sfo.agent.cli.service;

import java.util.List;

/** The top-level subcommands of this package, in the order of the help. */
public final class ServiceSubcommands {
    public static final List<Class<?>> ALL = List.of(UnitCommands.class, AutoCommands.class);

    private ServiceSubcommands() {}
}
