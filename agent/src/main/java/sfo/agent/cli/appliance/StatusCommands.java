package sfo.agent.cli.appliance;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import sfo.agent.cli.command.CommandGroup;
import sfo.agent.cli.command.Look;
import sfo.agent.cli.render.Render;
import sfo.agent.cli.render.Tables;
import sfo.protocol.control.Answer;
import sfo.protocol.control.Views;

/** The read-only subcommands: status, watch, members and plugin. */
public final class StatusCommands {

    private StatusCommands() {}

    @Command(
            name = "status",
            description = {
                "Show the members and, for each group, the active appliance, replicas, config backups, failover readiness"
                        + " and resources.",
                "-v adds claims, MAC addresses and the agents' addresses."
            },
            footer = {"", "Examples:", "  sfo status", "  sfo status g1 --json", "  sfo status -v"})
    public static final class Status extends Look.AtGroups {

        @Override
        protected Answer run() {
            return Answer.done("", shown(group));
        }

        @Override
        protected String render(Object body) {
            return page((Views.StatusView) body);
        }
    }

    @Command(
            name = "watch",
            description = "Show the status and refresh it every second until Ctrl-C.",
            footer = {"", "Example: sfo watch g1"})
    public static final class Watch extends Look.AtGroups {

        @Override
        protected Answer run() {
            CompletableFuture<Void> gone = session().console.gone().toCompletableFuture();
            while (!gone.isDone()) {
                Views.StatusView status = shown(group);
                if (json) {
                    session().json(status);
                } else {
                    draw(page(status));
                }
                await(new CompletableFuture<Void>().completeOnTimeout(null, 1, TimeUnit.SECONDS));
            }
            return Answer.done("");
        }

        private void draw(String text) {
            if (session().console.terminal()) {
                session().console.live(text);
            } else {
                session().console.out(text + "\n");
            }
        }
    }

    @Command(
            name = "members",
            description = "List the appliances as seen from this one.",
            footer = {"", "Example: sfo members"})
    public static final class Members extends Look {
        @Override
        protected Answer run() {
            return Answer.done("", status(null).members());
        }

        @Override
        protected String render(Object body) {
            List<Views.MemberView> members = Render.all(Views.MemberView.class, body);
            return Tables.members(members, verbose, session().now(), width());
        }
    }

    @Command(
            name = "plugin",
            description = "List, install and remove the plugins that manage each kind of resource.",
            subcommands = {PluginList.class, PluginCommands.Install.class, PluginCommands.Remove.class})
    public static final class Plugin extends CommandGroup {}

    @Command(
            name = "list",
            description = "List the plugins, their installed versions and any missing prerequisites.",
            footer = {"", "Example: sfo plugin list"})
    static final class PluginList extends Look {
        @Option(names = "--usable", description = "List only plugins that are usable on this appliance.")
        boolean usable;

        @Override
        protected Answer run() {
            return Answer.done(
                    "",
                    operations().appliance().plugins().stream()
                            .filter(p -> !usable || p.usable())
                            .toList());
        }
    }
}
