package sfo.agent.cli.failover;

import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import sfo.agent.cli.command.Session;
import sfo.agent.cli.command.Subcommand;
import sfo.protocol.control.Answer;
import sfo.protocol.control.Views;
import sfo.protocol.model.Invalid;
import sfo.protocol.model.Names;

/** The subcommands for planned work: move, adopt and maintenance. */
public final class MoveCommands {
    private MoveCommands() {}

    @Command(
            name = "move",
            aliases = "switchover",
            description = {
                "Move a group to another member without losing a write. Run this on any member.",
                "Waits until the destination's replicas are up to date, then hands the group over. Clients pause"
                        + " briefly. If the destination cannot start the group, the active appliance serves it again.",
                "First reports the open SMB files, and the iSCSI reservations that the move would drop.",
                "The home does not change, so an undo returns the group there."
            },
            footer = {
                "",
                "Examples:",
                "  sfo move g1 --to b --dry-run",
                "  sfo move g1 --to b --reason \"kernel update on a\""
            })
    public static final class Move extends RecoveryCommands.OnGroup {
        @Option(
                names = "--to",
                paramLabel = "APPLIANCE",
                description = "The destination. Default: the standby, if the group has only one.")
        @Nullable
        String to;

        @Option(names = "--dry-run", description = "Run the checks and show the plan without making changes.")
        boolean dryRun;

        @Option(names = "--force", description = HandoverWarnings.FORCE)
        boolean force;

        @Override
        boolean undoes() {
            return true;
        }

        @Override
        protected Answer run() {
            String name = group(group);
            String destination = to == null ? onlyStandby(name) : Names.appliance("--to", to);
            Answer answer = HandoverWarnings.before(
                    this,
                    List.of(name),
                    dryRun,
                    () -> follow(
                            "move",
                            name,
                            news -> operations().moves().move(name, destination, dryRun, force, operator(), news)));
            return answer.body().orElse("") instanceof Views.PlanView
                    ? answer.withText(
                            name + " can move to " + destination + ". " + clients(name) + " No changes were made.")
                    : answer;
        }

        private String clients(String name) {
            return await(operations().shares().countClients(name))
                    .map(count -> count == 1 ? "1 client is connected." : count + " clients are connected.")
                    .orElse("The number of connected clients is unknown.");
        }

        private String onlyStandby(String name) {
            List<String> members = known(name).members();
            List<String> standbys = groups().stream()
                    .filter(view -> view.definition().name().equals(name))
                    .flatMap(view -> members.stream()
                            .filter(member -> !member.equals(view.claim().appliance())))
                    .toList();
            if (standbys.size() != 1) {
                throw new Session.Usage("--to is missing: expected " + oneOf(standbys));
            }
            return standbys.get(0);
        }
    }

    @Command(
            name = "adopt",
            description = {
                "Make a group's active appliance its home. Run this on any member.",
                "Use it to keep a group where a failover or a move has put it. Clients are not affected, and the former home"
                        + " may be down."
            },
            footer = {"", "Example: sfo adopt g1"})
    public static final class Adopt extends RecoveryCommands.OnGroup {
        @Option(names = "--dry-run", description = "Run the checks without making changes.")
        boolean dryRun;

        @Override
        protected Answer run() {
            return await(operations().moves().adopt(group(group), dryRun, operator()));
        }
    }

    @Command(
            name = "maintenance",
            description = {
                "Move every group away from an appliance and keep it away, or end that state.",
                "While an appliance is in maintenance, a move or undo to it is refused. A failover to it proceeds with a warning.",
                "The state survives restarts. Ending it moves no group back."
            },
            footer = {"", "Examples:", "  sfo maintenance on a --reason \"kernel update\"", "  sfo maintenance off a"})
    public static final class Maintenance extends Subcommand {
        @Parameters(index = "0", paramLabel = "on|off", description = "Whether to start or end the maintenance.")
        String state = "";

        @Parameters(index = "1", paramLabel = "APPLIANCE", description = "The appliance's name.")
        String appliance = "";

        @Option(names = "--dry-run", description = "Run the checks and show where each group would go.")
        boolean dryRun;

        @Option(names = "--force", description = HandoverWarnings.FORCE)
        boolean force;

        @Override
        protected Answer run() {
            if (!List.of("on", "off").contains(state)) {
                throw new Invalid("maintenance", state, "on or off");
            }
            String name = Names.appliance("appliance", appliance);
            List<String> leaving = groups().stream()
                    .filter(view ->
                            state.equals("on") && view.claim().appliance().equals(name))
                    .map(view -> view.definition().name())
                    .toList();
            return HandoverWarnings.before(
                    this,
                    leaving,
                    dryRun,
                    () -> follow(
                            "maintenance change",
                            "",
                            news -> operations()
                                    .moves()
                                    .maintenance(name, state.equals("on"), dryRun, force, operator(), news)));
        }
    }
}
