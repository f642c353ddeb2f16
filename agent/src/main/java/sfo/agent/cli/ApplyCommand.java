package sfo.agent.cli;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import sfo.agent.cli.apply.ApplyPlan;
import sfo.agent.cli.command.AcceptExposure;
import sfo.agent.cli.command.Session;
import sfo.agent.cli.command.Subcommand;
import sfo.agent.cli.render.Render;
import sfo.agent.cli.render.Table;
import sfo.config.load.SettingsErrors;
import sfo.config.load.StandaloneFile;
import sfo.protocol.control.Answer;
import sfo.protocol.control.ExitCode;
import sfo.protocol.control.Views;
import sfo.protocol.json.Json;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.Invalid;
import sfo.protocol.model.Reason;

/**
 * {@code sfo apply}. Each step runs the command that an operator would type, with that command's checks and rollback.
 */
@Command(
        name = "apply",
        description = {
            "Create or update a group so that it matches a HOCON or JSON file, such as one from sfo export.",
            "The whole file is validated, and the differences are shown, before anything changes. If the command is"
                    + " interrupted, repeat it. It never removes or erases a volume. Run it on any member."
        },
        footer = {"", "Examples:", "  sfo apply g1.conf --dry-run", "  sfo apply g1.conf --prune -y"})
final class ApplyCommand extends Subcommand {
    @Parameters(
            paramLabel = "FILE",
            description = "The group file, of at most " + StandaloneFile.MAX_MEBIBYTES + " MiB.")
    String file = "";

    @Option(names = "--dry-run", description = "Show the differences, but change nothing.")
    boolean dryRun;

    @Option(
            names = "--prune",
            description = "Remove what the file lacks, except volumes. Files and snapshots are kept.")
    boolean prune;

    @Mixin
    AcceptExposure exposure = new AcceptExposure();

    /** @param changed whether the group has changed, or would change without {@code --dry-run} */
    record Result(String group, boolean changed, List<ApplyPlan.Difference> differences) {}

    record Problems(List<SettingsErrors.Problem> problems) {}

    @Override
    protected Answer run() {
        Views.StatusView status = await(operations().appliance().status());
        ApplyPlan plan;
        try {
            ApplyPlan.Site site = site(this, status);
            plan = StandaloneFile.read(session().console.file(file), top -> ApplyPlan.of(top, site, prune));
        } catch (SettingsErrors e) {
            return Answer.of(ExitCode.USAGE, file + " is invalid. No changes were made.\n" + e.getMessage())
                    .with(new Problems(e.problems()));
        }
        if (!json || !(yes || dryRun)) {
            show(plan);
        }
        if (plan.steps().isEmpty()) {
            return Answer.done("Group " + plan.group() + " needs no change.", result(plan, false));
        }
        Optional<Views.GroupView> group = status.groups().stream()
                .filter(it -> it.definition().name().equals(plan.group()))
                .findFirst();
        GroupDefinition before =
                group.map(Views.GroupView::definition).orElse(plan.outcome().withShares(List.of()));
        Optional<Answer> refusal = exposure.refusal(before, plan.outcome(), false)
                .or(() -> group.flatMap(existing -> refusal(plan, existing, status.appliance())));
        if (refusal.isPresent()) {
            return refusal.get().with(result(plan, false));
        }
        if (dryRun) {
            return Answer.done("Dry run. No changes were made.", result(plan, true));
        }
        return confirmed("Apply these changes to group " + plan.group() + "?")
                ? carryOut(plan)
                : Session.unchanged().with(result(plan, false));
    }

    static ApplyPlan.Site site(Subcommand command, Views.StatusView status) {

        return new ApplyPlan.Site(
                status.groups().stream().map(Views.GroupView::definition).toList(),
                command.operations().appliance().appliancesAndWitnesses(),
                status.defaultEngine(),
                command.operations().shares()::fault,
                command.operations().shares()::contents,
                command.session().now());
    }

    private static Result result(ApplyPlan plan, boolean changed) {
        return new Result(plan.group(), changed, plan.differences());
    }

    private void show(ApplyPlan plan) {
        Table table = new Table("");
        plan.differences().forEach(it -> table.row(Render.word(it.action()), it.object(), it.detail()));
        String text = table.text(width());
        if (json) {
            session().console.err(text);
        } else {
            session().console.out(text);
        }
    }

    private Optional<Answer> refusal(ApplyPlan plan, Views.GroupView group, String self) {
        String active = group.claim().appliance();
        if (!active.equals(self)) {
            return dryRun
                    ? Optional.empty()
                    : Optional.of(Answer.refused(
                            "group " + plan.group() + " is active on " + active
                                    + ". No changes were made. Run the command there.",
                            List.of()));
        }
        return plan.steps().stream()
                .flatMap(step -> step instanceof ApplyPlan.Command command && command.rehearsable()
                        ? Stream.of(runCommand(command, "--dry-run"))
                        : Stream.empty())
                .filter(answer -> answer.exit() != ExitCode.DONE)
                .findFirst();
    }

    private Answer carryOut(ApplyPlan plan) {
        List<Reason> warnings = new ArrayList<>();
        boolean changed = false;
        for (ApplyPlan.Step step : plan.steps()) {
            session()
                    .console
                    .onDetach("sfo: detached; only the current step continues. To finish, repeat the command.");
            Answer answer = step instanceof ApplyPlan.Command command
                    ? runCommand(command)
                    : changeShares(plan.group(), (ApplyPlan.Shares) step);
            if (answer.exit() != ExitCode.DONE) {
                return changed
                        ? new Answer(
                                ExitCode.NEEDS_ATTENTION,
                                "the file is applied only in part. Fix the cause, then repeat the command. The step that failed reports:\n"
                                        + answer.text(),
                                answer.reasons(),
                                Optional.of(result(plan, true)))
                        : answer.with(result(plan, answer.exit() == ExitCode.NEEDS_ATTENTION));
            }
            changed = true;
            warnings.addAll(answer.reasons());
        }
        return Answer.done("The file was applied to group " + plan.group() + ".", result(plan, true))
                .besides(warnings.stream().distinct().toList());
    }

    private Answer changeShares(String group, ApplyPlan.Shares step) {
        try {
            return await(operations().shares().changeShares(group, step.change().get(), operator()));
        } catch (Invalid e) {
            return Answer.invalid(e);
        }
    }

    private Answer runCommand(ApplyPlan.Command command, String... more) {
        List<String> arguments = new ArrayList<>(command.arguments());
        arguments.addAll(List.of(more));
        return runFor(this, arguments);
    }

    /** Runs another command on behalf of {@code caller}, without prompts or output. */
    static Answer runFor(Subcommand caller, List<String> command) {
        List<String> arguments = new ArrayList<>(command);
        arguments.addAll(List.of("--json", "-y", "--reason=" + caller.operator().reason()));
        Session session = caller.session();
        CapturedConsole console = new CapturedConsole(80, session.console.gone(), Optional.of(session.console));
        CommandRunner.run(arguments, session.on(console));
        return Json.read(console.out.toString().strip(), Answer.class);
    }
}
