package sfo.agent.cli.share;

import java.util.List;

/** The top-level subcommands of this package, in the order of the help. */
public final class ShareSubcommands {
    public static final List<Class<?>> ALL =
            List.of(ShareCommands.class, UserCommands.class, DomainCommands.class, ListClients.class);

    private ShareSubcommands() {}
}
