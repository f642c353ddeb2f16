package sfo.agent.cli;

import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import sfo.agent.cli.command.Subcommand;
import sfo.protocol.control.Answer;
import sfo.protocol.control.ExitCode;

/** Help pages for the subcommands that the launcher runs as separate programs. */
final class LauncherCommands {
    private LauncherCommands() {}

    abstract static class Launched extends Subcommand {
        @Override
        protected Answer run() {
            return Answer.of(
                    ExitCode.USAGE,
                    "This command cannot run through the control socket. Run it directly with the bin/sfo launcher.");
        }
    }

    @Command(
            name = "agent",
            description = {
                "Run this appliance's agent in the foreground.",
                "Servers and mirrors keep running while the agent is stopped. In a group with a lease, clients pause"
                        + " a minute after an orderly stop, or sooner after a crash. After a restart, the agent resumes unfinished operations."
            },
            footer = {
                "",
                "Examples:",
                "  sfo agent --config /etc/sfo/sfo.conf",
                "  sfo agent --witness --config /etc/sfo/sfo.conf",
                "  sfo agent keys --out /etc/sfo a b"
            },
            subcommands = Keys.class)
    static final class Agent extends Launched {
        @Option(names = "--config", paramLabel = "FILE", description = "Read this appliance's settings from FILE.")
        String config = "";

        @Option(
                names = "--witness",
                description =
                        "Run as a witness, which only votes and does not need root. The settings file must also contain"
                                + " witness = true.")
        boolean witness;
    }

    @Command(
            name = "keys",
            description =
                    "Create the certificate authority, keys and certificates that agents use to authenticate each other.",
            footer = {
                "",
                "Example: sfo agent keys --out DIR a b",
                "Copy each appliance's key and certificate, and ca.crt, to that appliance. Keep ca.key off the"
                        + " appliances."
            })
    static final class Keys extends Launched {
        @Option(names = "--out", paramLabel = "DIR", description = "Write the files to this directory.")
        String out = "";

        @Option(names = "--renew", description = "Renew the certificates in DIR instead of creating any.")
        boolean renew;

        @Parameters(paramLabel = "APPLIANCE", arity = "1..*", description = "The names of the appliances.")
        String[] appliances = {};
    }

    @Command(
            name = "demo",
            description = "Demonstrate a failover and a failback on this machine, and report what clients saw.",
            footer = {"", "Examples:", "  sfo demo", "  sfo demo --web"})
    static final class Demo extends Launched {
        @Option(
                names = "--web",
                description = "Keep the appliances running, print their dashboards' addresses, and read commands such"
                        + " as \"cut a\" and \"failover\" from standard input.")
        boolean web;

        @Parameters(hidden = true, arity = "0..*")
        String[] rest = {};
    }
}
