package sfo.agent.cli.failover;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import sfo.agent.cli.command.Overrides;
import sfo.agent.cli.command.Session;
import sfo.agent.cli.group.GroupDraft;
import sfo.protocol.control.Answer;
import sfo.protocol.control.ExitCode;
import sfo.protocol.control.Requests;
import sfo.protocol.control.Views;
import sfo.protocol.model.FailoverInterface;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.Invalid;
import sfo.protocol.model.Mac;
import sfo.protocol.model.MacChoice;
import sfo.protocol.model.Names;

/** The {@code sfo failover} subcommand. */
@Command(
        name = "failover",
        description = {
            "Take over a group from a failed appliance. Run this on the standby.",
            "Probes the failed appliance first, and is refused if it responds, unless its lease has expired."
                    + " Then takes over the volumes, shares"
                    + " and addresses as one transaction: if a step fails, all steps are rolled back.",
            "If a fence device is configured for the failed appliance, it is powered off first and must be confirmed off."
                    + " An expired lease can replace that confirmation."
        },
        footer = {
            "",
            "Possible data loss requires --accept-loss. A failure that cannot be confirmed requires --override."
                    + " On a terminal, the command asks for confirmation unless -y is given: with --override, with --fence,"
                    + " and if neither a fence device nor a lease stops the other appliance.",
            "",
            "Examples:",
            "  sfo failover g1",
            "  sfo failover g1 --plan 3f9a0c12d4e5 --reason \"a lost its power supply\"",
            "  sfo failover --all --from a",
            "  sfo failover g1 -m 02:77:00:00:01:00"
        })
public final class FailoverCommand extends RecoveryCommands.OnGroup {
    @Option(
            names = "--from",
            paramLabel = "APPLIANCE",
            description = "The failed appliance. Default: the group's active appliance.")
    @Nullable
    String from;

    @Option(
            names = {"-m", "--mac"},
            paramLabel = "MAC|auto",
            arity = "0..1",
            fallbackValue = "",
            description =
                    "Use this MAC on the first failover interface instead of the configured one. auto derives a MAC.")
    @Nullable
    String mac;

    @Option(names = "--plan", paramLabel = "HASH", description = "Proceed only if the plan has this hash.")
    @Nullable
    String plan;

    @Option(
            names = "--override",
            paramLabel = "TEXT",
            description =
                    "Proceed without proof that the appliance is down, even from its fence device, or without a majority."
                            + " TEXT is recorded and shown until you run sfo resolve."
                            + " If the appliance is still running, this can cause split brain.")
    @Nullable
    String override;

    @Option(
            names = "--fence",
            description =
                    "Fence the appliance even if it still responds. Refused unless the fence device confirms power-off.")
    boolean fence;

    @Option(names = "--accept-loss", description = "Proceed even if a replica is or may be out of date.")
    boolean acceptLoss;

    @Option(
            names = "--repair",
            description =
                    "Check and repair the file systems before mounting them. A damaged log is discarded only with --accept-loss.")
    boolean repair;

    @Option(names = "--dry-run", description = "Run the checks and show the plan without making changes.")
    boolean dryRun;

    @Option(names = "--all", description = "Fail over every group that is active on another appliance, one at a time.")
    boolean all;

    @Mixin
    RecoveryCommands.Skip skip = new RecoveryCommands.Skip();

    @Override
    protected Answer run() {
        if (all && group != null) {
            throw new Session.Usage("GROUP \"" + group + "\" and --all: expected one of them");
        }
        Overrides.reason(override).ifPresent(any -> Overrides.showConditions(this));
        if (plan != null && !plan.matches("[0-9a-f]{12}")) {
            throw new Invalid("--plan", plan, "the twelve hex digits that \"sfo plan\" shows");
        }
        if (from != null) {
            Names.appliance("appliance", from);
        }
        if (!all) {
            return one(group(group));
        }
        if (plan != null) {
            throw new Session.Usage("--plan \"" + plan + "\" and --all: expected a hash for one group");
        }
        if (!skip.typed.isEmpty()) {
            throw new Session.Usage("--skip and --all: expected --skip with one GROUP");
        }
        return every();
    }

    private Answer every() {
        List<Views.GroupView> there = groups().stream()
                .filter(g -> !g.servedHere())
                .filter(g -> from == null || from.equals(g.claim().appliance()))
                .toList();
        if (there.isEmpty()) {
            return Answer.refused(
                    "no group is active on " + (from == null ? "another appliance" : from) + "; run: sfo status",
                    List.of());
        }
        ExitCode worst = ExitCode.DONE;
        List<sfo.protocol.model.Reason> reasons = new ArrayList<>();
        List<String> lines = new ArrayList<>();
        List<Object> bodies = new ArrayList<>();
        for (Views.GroupView view : there) {
            Answer answer = one(view.definition().name());
            worst = severity(answer.exit()) > severity(worst) ? answer.exit() : worst;
            reasons.addAll(answer.reasons());
            lines.add(view.definition().name() + ": " + answer.text());
            answer.body().ifPresent(bodies::add);
        }
        return new Answer(worst, String.join("\n", lines), reasons, Optional.of(List.copyOf(bodies)));
    }

    /** Ranks outcomes by urgency. */
    private static int severity(ExitCode exit) {
        return List.of(
                        ExitCode.DONE,
                        ExitCode.NO_AGENT,
                        ExitCode.USAGE,
                        ExitCode.REFUSED,
                        ExitCode.BUSY,
                        ExitCode.ROLLED_BACK,
                        ExitCode.NEEDS_ATTENTION)
                .indexOf(exit);
    }

    private Answer one(String name) {
        Optional<Mac> wanted = mac == null ? Optional.empty() : Optional.of(given(name, mac));
        if (override != null
                && !dryRun
                && session().console.canAsk()
                && !confirmed("If the other appliance still serves " + name
                        + ", data will be corrupted. Is it powered off, or disconnected from its clients and disks?")) {
            return Session.unchanged();
        }
        if (fence
                && !dryRun
                && session().console.canAsk()
                && !confirmed("The active appliance of " + name + " will be powered off. Continue?")) {
            return Session.unchanged();
        }
        if (override == null && !fence && !dryRun && !yes && session().console.canAsk() && !confirmsUnfenced(name)) {
            return Session.unchanged();
        }
        Requests.Failover request = new Requests.Failover(
                name,
                Optional.ofNullable(from),
                wanted,
                Optional.ofNullable(plan),
                Optional.ofNullable(override),
                acceptLoss,
                dryRun,
                fence,
                skip.resolve(this, name),
                repair);
        Answer answer =
                follow("failover", name, news -> operations().failovers().failover(request, operator(), news));
        return json ? answer : withoutRepeatedReasons(answer);
    }

    /** Asks if only the operator can know that the active appliance is off. A request without a plan is refused anyway. */
    private boolean confirmsUnfenced(String name) {
        if (definition(name).filter(known -> known.lease().isEmpty()).isEmpty()
                || !(await(operations().failovers().plan(name, false)).body().orElse("") instanceof Views.PlanView view)
                || view.fence().isPresent()) {
            return true;
        }
        String other = view.plan().from();
        return session()
                .confirmed(
                        "Without a fence device or a lease, the agent cannot prove that " + other + " is off. If "
                                + other
                                + " still serves clients, its new writes will be lost. Is " + other
                                + " powered off, or disconnected from its clients?",
                        false);
    }

    /**
     * Removes the reasons for a refusal from the check report, because the error message that follows lists them too.
     */
    private static Answer withoutRepeatedReasons(Answer answer) {
        if (!(answer.body().orElse("") instanceof Views.CheckView check)) {
            return answer;
        }
        List<sfo.protocol.model.Reason> others = check.reasons().stream()
                .filter(reason -> !answer.reasons().contains(reason))
                .toList();
        return answer.with(
                new Views.CheckView(check.group(), check.ready(), check.lossless(), others, check.dossier()));
    }

    private Mac given(String name, String typed) {
        if (typed.equals("none")) {
            throw new Invalid(
                    "MAC", typed, "a MAC or auto; to use no failover MAC, run: sfo group set " + name + " -m none");
        }
        if (typed.isEmpty() && !session().console.canAsk()) {
            throw new Session.Usage("-m requires a value: expected a MAC or auto");
        }
        GroupDefinition definition = known(name);
        FailoverInterface first = definition.interfaces().get(0);
        String text = typed.isEmpty() ? session().ask("failover MAC (auto, or six octets)", "auto", t -> t) : typed;
        MacChoice choice = GroupDraft.mac(text, name, first.slot(), definition.members());
        Mac chosen = choice.mac().orElseThrow(() -> new Invalid("MAC", text, "a MAC or auto"));
        for (FailoverInterface slot : definition.interfaces()) {
            if (!slot.slot().equals(first.slot()) && slot.mac().mac().equals(Optional.of(chosen))) {
                throw new Invalid("MAC", text, "a MAC different from that of " + slot.slot());
            }
        }
        return chosen;
    }
}
