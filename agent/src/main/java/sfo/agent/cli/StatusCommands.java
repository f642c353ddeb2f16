package sfo.agent.cli;

import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import sfo.agent.cli.render.OperationTables;
import sfo.agent.cli.render.Render;
import sfo.agent.cli.render.StatusPage;
import sfo.agent.cli.render.Tables;
import sfo.protocol.control.Answer;
import sfo.protocol.control.Views;
import sfo.protocol.model.Invalid;
import sfo.protocol.model.Names;

/** The read-only subcommands: status, watch, members, history, checkpoint and plugin. */
final class StatusCommands {

    private StatusCommands() {}

    abstract static class Look extends Subcommand {
        @Override
        String render(Object body) {
            return Render.any(body, session().now(), session().console.width());
        }

        @Override
        boolean onlyBody() {
            return true;
        }

        final Views.StatusView status(@Nullable String group) {
            Views.StatusView status = session().await(operations().appliance().status());
            if (group == null) {
                return status;
            }
            List<Views.GroupView> chosen = status.groups().stream()
                    .filter(g -> g.definition().name().equals(group))
                    .toList();
            if (chosen.isEmpty()) {
                throw new Invalid(
                        "group",
                        group,
                        oneOf(
                                status.groups().stream()
                                        .map(g -> g.definition().name())
                                        .toList(),
                                "sfo group create"));
            }
            return new Views.StatusView(
                    status.appliance(), status.version(), status.bootIdentity(), status.members(), chosen);
        }

        /** The status for output. As JSON, it includes the config backups, which {@link #page} adds to the text. */
        final Views.StatusView shown(@Nullable String group) {
            return json ? status(group).withBackups(backups().orElse(List.of())) : status(group);
        }

        final String page(Views.StatusView status) {
            return new StatusPage(status, backups(), verbose, session().now())
                    .text(session().console.width());
        }

        private Optional<List<Views.BackupView>> backups() {
            return session().await(operations().backups().listPromptly());
        }
    }

    @Command(
            name = "status",
            description = {
                "Show the members and, for each group, the active appliance, replicas, config backups, failover readiness"
                        + " and resources.",
                "-v adds claims, MAC addresses and the agents' addresses."
            },
            footer = {"", "Examples:", "  sfo status", "  sfo status g1 --json", "  sfo status -v"})
    static final class Status extends Look {
        @Parameters(arity = "0..1", paramLabel = "GROUP", description = "Show only this group.")
        @Nullable
        String group;

        @Override
        Answer run() {
            return Answer.done("", shown(group));
        }

        @Override
        String render(Object body) {
            return page((Views.StatusView) body);
        }
    }

    @Command(
            name = "watch",
            description = "Show the status and refresh it every second until Ctrl-C.",
            footer = {"", "Example: sfo watch g1"})
    static final class Watch extends Look {
        @Parameters(arity = "0..1", paramLabel = "GROUP", description = "Show only this group.")
        @Nullable
        String group;

        @Override
        Answer run() {
            CompletableFuture<Void> gone = session().console.gone().toCompletableFuture();
            while (!gone.isDone()) {
                Views.StatusView status = shown(group);
                if (json) {
                    session().json(status);
                } else {
                    draw(page(status));
                }
                session().await(new CompletableFuture<Void>().completeOnTimeout(null, 1, TimeUnit.SECONDS));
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
            description = "List the appliances as seen from this one. An unreachable member never triggers a failover.",
            footer = {"", "Example: sfo members"})
    static final class Members extends Look {
        @Override
        Answer run() {
            return Answer.done("", status(null).members());
        }

        @Override
        String render(Object body) {
            List<Views.MemberView> members =
                    ((List<?>) body).stream().map(Views.MemberView.class::cast).toList();
            return Tables.members(
                    members, verbose, session().now(), session().console.width());
        }
    }

    @Command(
            name = "history",
            description =
                    "List past operations, newest first, with user, reason and outcome. -v adds steps and evidence.",
            footer = {"", "Examples:", "  sfo history", "  sfo history g1 -v"})
    static final class History extends Look {
        @Parameters(arity = "0..1", paramLabel = "GROUP", description = "Show only this group.")
        @Nullable
        String group;

        @Override
        Answer run() {
            return session()
                    .await(operations()
                            .failovers()
                            .history(Optional.ofNullable(group).map(g -> Names.name("group", g))));
        }

        @Override
        String render(Object body) {
            return OperationTables.history(
                    (List<?>) body, verbose, session().console.width());
        }
    }

    @Command(
            name = "checkpoint",
            description = "Inspect the host state that was recorded before a failover.",
            subcommands = CheckpointShow.class)
    static final class Checkpoint extends CommandGroup {}

    @Command(
            name = "show",
            description = {
                "Show the checkpoint of a group's last failover: the state of the host before each step.",
                "A rollback or an undo restores this state."
            },
            footer = {"", "Example: sfo checkpoint show g1"})
    static final class CheckpointShow extends Look {
        @Parameters(arity = "0..1", paramLabel = "GROUP", description = "The group's name.")
        @Nullable
        String group;

        @Override
        Answer run() {
            return session().await(operations().failovers().checkpoint(group(group)));
        }
    }

    @Command(
            name = "plugin",
            description = "List, install and remove the plugins that manage each kind of resource.",
            subcommands = {PluginList.class, PluginCommands.Install.class, PluginCommands.Remove.class})
    static final class Plugin extends CommandGroup {}

    @Command(
            name = "list",
            description = "List the plugins, their installed versions and any missing prerequisites.",
            footer = {"", "Example: sfo plugin list"})
    static final class PluginList extends Look {
        @Option(names = "--usable", description = "List only plugins that are usable on this appliance.")
        boolean usable;

        @Override
        Answer run() {
            return Answer.done(
                    "",
                    operations().appliance().plugins().stream()
                            .filter(p -> !usable || p.usable())
                            .toList());
        }
    }
}
