package sfo.agent.cli.failover;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import sfo.agent.cli.command.OnOptionalGroup;
import sfo.agent.cli.command.Overrides;
import sfo.agent.cli.command.Session;
import sfo.agent.cli.command.Subcommand;
import sfo.agent.cli.render.OperationTables;
import sfo.agent.cli.render.Render;
import sfo.agent.rules.definition.SkipRules;
import sfo.protocol.control.Answer;
import sfo.protocol.control.Requests;
import sfo.protocol.control.Views;

/** The subcommands that accompany a failover: check, plan, undo, resume and resolve. */
public final class RecoveryCommands {
    private RecoveryCommands() {}

    /** The {@code --skip} option of failover and resume. */
    static final class Skip {
        @Option(
                names = "--skip",
                paramLabel = "RESOURCE",
                description =
                        "Leave this resource offline and serve the rest: NAME, smb:NAME, nfs:NAME, target:NAME, lun:TARGET/NUMBER, service:JOB or unit:NAME. With fsck:VOLUME, serve a volume without checking its file system. Repeatable.")
        List<String> typed = new ArrayList<>();

        List<String> resolve(Subcommand verb, String group) {
            return typed.isEmpty() ? List.of() : SkipRules.resolve(verb.known(group), typed);
        }
    }

    abstract static class OnGroup extends OnOptionalGroup {

        @Override
        protected String render(Object body) {
            int width = width();
            return body instanceof Views.PlanView plan
                    ? OperationTables.plan(plan, undoes(), verbose, width)
                    : Render.any(body, session().now(), width);
        }

        /** Whether the command's plan is an undo plan, which lists steps to revert. */
        boolean undoes() {
            return false;
        }
    }

    @Command(
            name = "check",
            description = {
                "Check whether a failover would be refused or lose data now, and list what passed.",
                "Makes no changes. Exits with 0 only if a failover would proceed without unexpected data loss."
            },
            footer = {"", "Example: sfo check g1"})
    public static final class Check extends OnGroup {
        @Override
        protected Answer run() {
            Answer answer = await(operations().failovers().check(group(group)));
            // Drop the answer's reasons if the text report already lists them, so that they are not printed twice.
            boolean listed = !json
                    && answer.body().orElse("") instanceof Views.CheckView report
                    && report.reasons().equals(answer.reasons());
            return listed ? new Answer(answer.exit(), answer.text(), List.of(), answer.body()) : answer;
        }
    }

    @Command(
            name = "plan",
            description = {
                "Show the steps of a failover to this appliance, and the plan's hash. -v adds the step ids.",
                "Makes no changes. \"sfo failover GROUP --plan HASH\" runs exactly this plan or is refused."
            },
            footer = {"", "Examples:", "  sfo plan g1", "  sfo plan g1 --undo"})
    public static final class PlanVerb extends OnGroup {
        @Option(names = "--undo", description = "Show the steps of an undo instead.")
        boolean undo;

        @Override
        protected Answer run() {
            return await(operations().failovers().plan(group(group), undo));
        }

        @Override
        boolean undoes() {
            return undo;
        }
    }

    @Command(
            name = "undo",
            aliases = "failback",
            description = {
                "Return a group to its home after a failover or a move. Run this on the active appliance.",
                "The home must be a standby again, with an up-to-date replica. If the undo fails, this"
                        + " appliance serves the group again."
            },
            footer = {"", "Examples:", "  sfo plan g1 --undo", "  sfo undo g1"})
    public static final class Undo extends OnGroup {
        @Option(
                names = "--accept-loss",
                description =
                        "Proceed even if the other appliance has writes that were never replicated. They are kept as a split-brain copy.")
        boolean acceptLoss;

        @Option(names = "--force", description = HandoverWarnings.FORCE)
        boolean force;

        @Option(names = "--dry-run", description = "Run the checks and show the plan without making changes.")
        boolean dryRun;

        @Override
        boolean undoes() {
            return true;
        }

        @Override
        protected Answer run() {
            String name = group(group);
            return HandoverWarnings.before(
                    this,
                    List.of(name),
                    dryRun,
                    () -> follow(
                            "undo",
                            name,
                            news -> operations()
                                    .failovers()
                                    .undo(new Requests.Undo(name, acceptLoss, dryRun, force), operator(), news)));
        }
    }

    @Command(
            name = "resume",
            description = {
                "Serve a group again on its active appliance, when no other member can confirm the claim after a reboot.",
                "Reachable members are asked first. Run this only if no unreachable member serves the group.",
                "If the status reports NOT-SERVED, this restarts the group's resources, which interrupts clients briefly.",
                "A file system with errors is repaired first, which can take hours and remove damaged files."
            },
            footer = {"", "Example: sfo resume g1 --reason \"b is off for repair\""})
    public static final class Resume extends OnGroup {
        @Mixin
        Skip skip = new Skip();

        @Option(
                names = "--override",
                paramLabel = "TEXT",
                description =
                        "Serve without a majority of the voters: end the pause of an appliance that is cut off, release held writes, and renew the lease alone until a majority is back."
                                + " TEXT is recorded and shown until you run sfo resolve. " + Overrides.CONDITIONS)
        @Nullable
        String override;

        @Option(
                names = "--accept-loss",
                description =
                        "Repair the file systems before mounting them, even if a damaged log must be discarded."
                                + " The changes in that log are lost."
                                + " If the status reports DATA-OUTDATED, also serve the older data. The standby keeps the newer data as a split-brain copy.")
        boolean acceptLoss;

        @Override
        protected Answer run() {
            Optional<String> overridden = Overrides.reason(override);
            String name = group(group);
            if (overridden.isPresent()) {
                Overrides.showConditions(this);
                if (session().console.canAsk() && !confirmed("Serve " + name + " without a majority?")) {
                    return Session.unchanged();
                }
            }
            return follow(
                    "resume",
                    name,
                    news -> operations()
                            .failovers()
                            .resume(name, skip.resolve(this, name), overridden, acceptLoss, operator(), news));
        }
    }

    @Command(
            name = "resolve",
            description = {
                "Recheck a group that needs attention, and return it to normal operation if the problems are fixed.",
                "Lists each remaining problem with the command that fixes it.",
                "Lets a member vote again after its journal was lost or repaired.",
                "Acknowledges an override, which clears its warning."
            },
            footer = {"", "Example: sfo resolve g1 --reason \"unmounted by hand\""})
    public static final class Resolve extends OnGroup {
        @Override
        protected Answer run() {
            return await(operations().failovers().resolve(group(group), operator()));
        }
    }
}
