package sfo.agent.cli;

import java.nio.file.Path;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import sfo.agent.cli.apply.ApplyPlan;
import sfo.agent.cli.apply.Hocon;
import sfo.agent.cli.apply.NewSite;
import sfo.agent.cli.command.OnGroup;
import sfo.agent.cli.render.Render;
import sfo.agent.cli.render.Table;
import sfo.agent.operations.SiteRestoreOperations;
import sfo.agent.operations.SiteRestoreOperations.Source;
import sfo.agent.rules.definition.AutoRules;
import sfo.agent.rules.definition.GroupSetting;
import sfo.config.load.SettingsErrors;
import sfo.config.load.StandaloneFile;
import sfo.ops.api.SiteCopies;
import sfo.protocol.control.Answer;
import sfo.protocol.control.ExitCode;
import sfo.protocol.control.Views;
import sfo.protocol.model.AutoService;
import sfo.protocol.model.Destination;
import sfo.protocol.model.FileNames;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.Invalid;
import sfo.protocol.model.Names;
import sfo.protocol.model.Reason;
import sfo.protocol.model.ReasonCode;
import sfo.protocol.model.ShellWord;

@Command(
        name = "restore",
        description = {
            "Rebuild a group and its data on new appliances, from the copy of a sync job.",
            "Run it on the appliance that is to be the group's home. Shares, targets and jobs start only when the data is back. The copy is not changed. If the command is interrupted, repeat it."
        },
        footer = {
            "",
            "Examples:",
            "  sfo restore g1 --from backup@vault:/srv/tank --dry-run",
            "  sfo restore g1 --from backup@vault:/srv/tank --list",
            "  sfo restore g1 --from backup@vault:/srv/tank --at 2027-01-31",
            "  sfo restore g1 --from zfs://root@vault/back/pool --nic a=eno1 --nic b=eno1",
            "      --backing pool:a=/dev/sdd --backing pool:b=/dev/sdd"
        })
final class RestoreCommand extends OnGroup {

    @Option(
            names = "--from",
            required = true,
            paramLabel = "DESTINATION",
            description =
                    "The destination of a sync job. The copies of other volumes are looked for where the group sent them; repeat the option if they have moved.")
    List<String> from = new ArrayList<>();

    @Option(names = "--list", description = "List the states that the copy has kept, and change nothing.")
    boolean list;

    @Option(
            names = "--at",
            paramLabel = "TIME",
            description =
                    "Restore the last state that was taken by this date (UTC) or time, or this state from --list. Default: the newest.")
    @Nullable
    String at;

    @Mixin
    NewSite site = new NewSite();

    @Option(
            names = "--into-empty",
            description = "Use the empty group, and any empty volumes, that you have created with the former names.")
    boolean intoEmpty;

    @Option(names = "--wipe", description = "Erase existing data on the disks that --backing names.")
    boolean wipe;

    @Option(names = "--accept-loss", description = "Restore what an incomplete or damaged copy has.")
    boolean acceptLoss;

    @Option(
            names = "--disable-jobs",
            description = "Leave the jobs disabled. Use this for a rehearsal while the original group still runs.")
    boolean disableJobs;

    @Option(
            names = "--dry-run",
            description =
                    "Check that the copy is complete and show the plan, but change nothing. This also works where the group still runs.")
    boolean dryRun;

    record UsedCopy(String volume, String from, Instant takenAt) {}

    record Result(String group, boolean complete, List<UsedCopy> copies) {}

    private final List<Reason> warnings = new ArrayList<>();

    private SiteRestoreOperations restores() {
        return operations().siteRestores();
    }

    @Override
    protected Answer run() {
        Names.name("group", group);
        from.forEach(Destination::parse);
        return list ? await(restores().states(group, from)) : withSource(dryRun, true, this::restore);
    }

    @Override
    protected String render(Object body) {
        if (!(body instanceof List<?> states)) {
            return super.render(body);
        }
        Table table = new Table("").row("VOLUME", "STATE", "AGE", "FROM", "LEFT OUT");
        states.stream()
                .map(SiteRestoreOperations.State.class::cast)
                .forEach(state -> table.row(
                        state.volume(),
                        state.name(),
                        Render.age(state.takenAt(), session().now()),
                        state.from(),
                        state.leftOut().isEmpty() ? "-" : FileNames.shown(state.leftOut())));
        return table.text(width());
    }

    /** Finds the copies, and passes them on unless they are incomplete. */
    private Answer withSource(boolean readsFiles, boolean namesCopies, Function<Source, Answer> next) {
        Answer inspected = await(restores().inspect(group, from, Optional.ofNullable(at), readsFiles));
        if (!(inspected.body().orElse(null) instanceof Source source)) {
            return inspected;
        }
        Result result = new Result(
                group,
                source.complete(),
                source.copies().stream()
                        .map(copy -> new UsedCopy(
                                copy.manifest().service().volume(),
                                copy.location(),
                                copy.manifest().takenAt()))
                        .toList());
        if (namesCopies) {
            result.copies()
                    .forEach(copy -> show("Volume " + copy.volume() + ": " + copy.from() + ", copied at "
                            + copy.takenAt().truncatedTo(ChronoUnit.SECONDS) + "\n"));
        }
        if (!source.complete() && !acceptLoss) {
            return Answer.refused(
                            "The copy of group " + group + " is incomplete. No changes were made.", source.findings())
                    .with(result);
        }
        source.findings()
                .forEach(reason -> warnings.add(
                        ReasonCode.COPY_INCOMPLETE.isOf(reason)
                                ? reason.withWeight(Reason.Weight.WARNS).withRemedy("")
                                : reason));
        try {
            Answer answer = next.apply(source);
            return answer.body().filter(Result.class::isInstance).isPresent()
                    ? answer
                    : answer.besides(warnings.stream().distinct().toList()).with(result);
        } catch (SettingsErrors e) {
            return Answer.of(
                    ExitCode.USAGE,
                    "Group " + group + " does not fit these appliances. No changes were made. See: sfo restore --help\n"
                            + String.valueOf(e.getMessage()).replaceAll("(?m)^" + group + "(:\\d+)?: ", ""));
        }
    }

    private void show(String text) {
        if (!json) {
            session().console.out(text);
        }
    }

    private Answer restore(Source source) {
        String checked =
                "Dry run: the copy is " + (source.complete() ? "complete" : "incomplete") + ". No changes were made.";
        Answer admitted = await(restores().admit(source, intoEmpty));
        if (admitted.exit() != ExitCode.DONE) {
            return dryRun
                    ? Answer.done(checked + " A restore here would be refused: "
                            + admitted.reasons().stream()
                                    .map(Reason::text)
                                    .findFirst()
                                    .orElse(admitted.text()))
                    : admitted;
        }
        Views.StatusView status = await(operations().appliance().status());
        ApplyPlan.Site here = ApplyCommand.site(this, status);
        String file = Hocon.document(site.file(
                source.group(),
                definition(group),
                status.appliance(),
                operations().appliance().appliances(),
                here.appliances()));
        if (!site.missingBackings().isEmpty()) {
            String needed = "To restore it, name the new storage: " + String.join(" ", site.missingBackings())
                    + ". Or create the group and its volumes yourself, and add --into-empty";
            return dryRun
                    ? Answer.done(checked + " " + needed)
                    : Answer.of(
                            ExitCode.USAGE,
                            "Group " + group + " had its own disks or pools. No changes were made. " + needed);
        }
        ApplyPlan plan = StandaloneFile.read(Path.of(group), file, top -> ApplyPlan.of(top, here, false));
        requireSuitableVolumes(source, plan.outcome());
        Answer members = await(restores().checkMembers(source, plan.outcome()));
        if (members.exit() != ExitCode.DONE) {
            return members;
        }
        GroupDefinition copied = source.group();
        show(Render.summary(
                plan.outcome()
                        .withShares(copied.shares())
                        .withTargets(copied.targets())
                        .withUsers(copied.users())
                        .withUnits(copied.units())
                        .withServices(copied.services()),
                width()));
        takenOver(source, plan.outcome())
                .forEach(copy -> show("From its next sync, the restored group takes over " + copy.location()
                        + ". For a rehearsal, add --disable-jobs.\n"));
        if (dryRun) {
            return Answer.done(checked);
        }
        // Verifying the files takes long, so it follows everything else that can refuse the restore.
        return ifConfirmed(
                "Restore group " + group + " on these appliances?",
                () -> withSource(true, false, verified -> carryOut(verified, plan)));
    }

    private static void requireSuitableVolumes(Source source, GroupDefinition planned) {
        String first = source.group().volumes().get(0).name();
        if (!planned.volumes().get(0).name().equals(first)) {
            throw new Invalid(
                    "first volume",
                    planned.volumes().get(0).name(),
                    first + ", because it holds the passwords; create that volume first");
        }
        source.group().services().forEach(service -> AutoRules.with(planned.withServices(List.of()), service));
    }

    private Answer carryOut(Source source, ApplyPlan plan) {
        session().console.onDetach("sfo: detached; only the current step continues. To finish, repeat the command.");
        List<Supplier<Answer>> steps = new ArrayList<>();
        Supplier<Answer> record = () -> await(restores().begin(source));
        steps.add(record);
        plan.steps().forEach(step -> steps.addAll(List.of(() -> create((ApplyPlan.Command) step), record)));
        steps.add(() -> session().follow(news -> restores().fill(source, operator(), news), steps()));
        steps.add(() -> {
            restoreSettings(source.group());
            return await(restores().finish(source, !disableJobs, takenOver(source, plan.outcome()), operator()));
        });
        for (Supplier<Answer> step : steps) {
            Answer answer = step.get();
            if (answer.exit() != ExitCode.DONE) {
                return definition(group).isEmpty()
                        ? answer
                        : Answer.of(
                                        ExitCode.NEEDS_ATTENTION,
                                        "The restore of group " + group
                                                + " is unfinished. Fix the cause, then repeat the command. The step that failed reports:\n"
                                                + answer.text())
                                .besides(answer.reasons());
            }
            warnings.addAll(answer.reasons());
        }
        warnAboutDestinations(source);
        return Answer.done(
                "Group " + group + " was restored. To see whether it can fail over, run: sfo check " + group);
    }

    private Answer create(ApplyPlan.Command step) {
        List<String> arguments = new ArrayList<>(step.arguments());
        if (wipe && arguments.stream().anyMatch(word -> word.startsWith("--backing="))) {
            arguments.add("--wipe");
        }
        return ApplyCommand.runFor(this, arguments);
    }

    /**
     * Restores the settings that depend on the new appliances' units, voters and fence devices. A refused setting does
     * not fail the restore.
     */
    private void restoreSettings(GroupDefinition copied) {
        GroupDefinition now = known(group);
        copied.units().stream()
                .filter(unit -> !now.units().contains(unit))
                .forEach(unit -> attempt("service", "add", group, unit));
        copied.lease()
                .filter(lease -> now.lease().isEmpty())
                .ifPresent(lease -> warnings.add(ReasonCode.COPY_OMITS.warns(
                        "the isolation lease was not restored",
                        "when the group has three voters, or together with --tiebreaker, run: sfo group set " + group
                                + " --lease " + lease.seconds())));
        GroupSetting.changedIn(copied).stream()
                .filter(setting ->
                        setting.hasPreconditions() && !setting.valueIn(copied).equals(setting.valueIn(now)))
                .forEach(setting -> attempt("group", "set", group, setting.option(), setting.valueIn(copied)));
    }

    private void attempt(String... arguments) {
        Answer answer = ApplyCommand.runFor(this, List.of(arguments));
        if (answer.exit() != ExitCode.DONE) {
            warnings.add(ReasonCode.COPY_OMITS.warns(
                    "a setting was not restored: " + answer.text()
                            + answer.reasons().stream()
                                    .map(reason -> " " + reason.text())
                                    .collect(Collectors.joining()),
                    "correct that, then run: sfo "
                            + Stream.of(arguments).map(ShellWord::of).collect(Collectors.joining(" "))));
        }
    }

    /**
     * The rsync copies that the restored group takes over and keeps up to date. Empty if the group has a new address,
     * because the original group may still be running and updating the copies.
     */
    private List<SiteCopies.Copy> takenOver(Source source, GroupDefinition planned) {
        boolean replacesOriginal = !disableJobs
                && at == null
                && source.complete()
                && planned.interfaces()
                        .get(0)
                        .addresses()
                        .equals(source.group().interfaces().get(0).addresses());
        return source.copies().stream()
                .filter(copy -> replacesOriginal
                        && copy.snapshot().isEmpty()
                        && Destination.parse(copy.location())
                                .equals(Destination.parse(
                                        copy.manifest().service().destination())))
                .toList();
    }

    private void warnAboutDestinations(Source source) {
        for (AutoService service :
                disableJobs ? List.<AutoService>of() : source.group().services()) {
            boolean resumes = takenOver(source, known(group)).stream()
                    .anyMatch(copy -> copy.manifest().service().name().equals(service.name()));
            if (!service.destination().isEmpty() && !resumes) {
                warnings.add(ReasonCode.COPY_OMITS.warns(
                        "job " + service.name() + " does not write to " + service.destination()
                                + ", which belongs to the former volume",
                        "when you have checked the data, run: sfo job adopt " + group + " " + service.name()));
            }
        }
    }
}
