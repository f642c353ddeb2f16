package sfo.agent.cli.service;

import java.time.Instant;
import java.time.ZoneId;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import sfo.agent.cli.command.CommandGroup;
import sfo.agent.cli.command.DryRun;
import sfo.agent.cli.command.Look;
import sfo.agent.cli.command.OnGroup;
import sfo.agent.cli.command.Session;
import sfo.agent.cli.command.Sizes;
import sfo.agent.cli.command.Subcommand;
import sfo.agent.cli.render.Render;
import sfo.agent.cli.render.Table;
import sfo.agent.rules.definition.AutoRules;
import sfo.agent.rules.offsite.CopyAdvice;
import sfo.protocol.control.Answer;
import sfo.protocol.control.ExitCode;
import sfo.protocol.control.Requests;
import sfo.protocol.control.Views;
import sfo.protocol.control.Views.ServiceView;
import sfo.protocol.model.AutoService;
import sfo.protocol.model.AutoService.Kind;
import sfo.protocol.model.AutoService.Retention;
import sfo.protocol.model.AutoService.Selection;
import sfo.protocol.model.ByteSizes;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.Invalid;
import sfo.protocol.model.Names;
import sfo.protocol.model.ServiceRun;

@Command(
        name = "job",
        aliases = "auto",
        description = "Manage jobs: scheduled snapshots, scrubs, syncs and tiering. They run on the active appliance.",
        subcommands = {
            JobCommands.ListVerb.class,
            JobCommands.Show.class,
            JobCommands.Create.class,
            JobCommands.Change.class,
            JobCommands.Run.class,
            JobCommands.Adopt.class,
            JobCommands.Enable.class,
            JobCommands.Disable.class,
            JobCommands.Destroy.class
        })
public final class JobCommands extends CommandGroup {
    /** The options that select the kind of job. */
    static final class Kinds {
        @Option(
                names = "--snap",
                description =
                        "Snapshot job: takes read-only snapshots of the volume. They are stored in .snapshots at the"
                                + " volume's root (btrfs), in the pool (ZFS), or as images beside the backing file or in"
                                + " the data directory (other file systems on the built-in mirror or managed DRBD).")
        boolean snap;

        @Option(
                names = "--scrub",
                description =
                        "Scrub job: reads all data, verifies its checksums (btrfs, ZFS) and compares the mirror's replicas.")
        boolean scrub;

        @Option(
                names = "--sync",
                description =
                        "Sync job: keeps a copy at another location up to date, using rsync or btrfs or ZFS send streams.")
        boolean sync;

        @Option(
                names = "--tier",
                description = "Tiering job: moves matching files to another location. Each file is copied, verified by"
                        + " checksum and then deleted from the volume.")
        boolean tier;

        List<Kind> chosen() {
            Map<Kind, Boolean> given = Map.of(Kind.SNAP, snap, Kind.SCRUB, scrub, Kind.SYNC, sync, Kind.TIER, tier);
            return Stream.of(Kind.values())
                    .filter(kind -> given.getOrDefault(kind, false))
                    .toList();
        }
    }

    static final class CopyOptions {
        @Option(
                names = "--keep",
                paramLabel = "N",
                description =
                        "Keep at most N snapshots and delete older ones. Applies to --snap, and to the destination of a"
                                + " --sync that uses send streams.")
        @Nullable
        Integer keep;

        @Option(
                names = "--keep-days",
                paramLabel = "DAYS",
                description =
                        "Delete snapshots older than DAYS days, except the newest. Applies to the same jobs as --keep. Default for a new stream without --keep: "
                                + AutoService.KEEP_DAYS + ".")
        @Nullable
        Integer keepDays;

        @Option(
                names = "--keep-deleted",
                paramLabel = "DAYS",
                description =
                        "Keep the files that a sync with rsync deletes or overwrites for DAYS days, in .sfo/deleted at the destination. The states of that period can be restored. Default for a new job: "
                                + AutoService.KEEP_DAYS + ".")
        @Nullable
        Integer days;

        @Option(
                names = "--secrets",
                description = "Include password hashes, CHAP secrets and the domain account in a sync, unencrypted.")
        boolean with;

        @Option(
                names = "--no-secrets",
                description = "Leave them out, as a new job does by default. A ZFS stream cannot.")
        boolean without;

        Optional<Retention> retention() {
            if (keep != null && keep < 0) {
                throw new Invalid("--keep", keep, "at least 1");
            }
            if (keepDays != null && keepDays < 0) {
                throw new Invalid("--keep-days", keepDays, "at least 1");
            }
            return keep == null && keepDays == null
                    ? Optional.empty()
                    : Optional.of(new Retention(keep == null ? 0 : keep, keepDays == null ? 0 : keepDays));
        }

        Optional<Integer> keepDeleted() {
            return Optional.ofNullable(days);
        }

        Optional<Boolean> secrets() {
            if (with && without) {
                throw new Session.Usage("expected either --secrets or --no-secrets");
            }
            return with || without ? Optional.of(with) : Optional.empty();
        }
    }

    abstract static class OnService extends Subcommand {
        @Parameters(
                arity = "1..2",
                paramLabel = "[GROUP] NAME",
                description = "The job. GROUP can be omitted if only one group has a job of this name.")
        List<String> words = new ArrayList<>();

        final ServiceView found() {
            List<ServiceView> all = await(operations().services().listServices());
            String name = words.get(words.size() - 1);
            List<ServiceView> fitting = all.stream()
                    .filter(v -> v.service().name().equals(name))
                    .filter(v -> words.size() == 1 || v.group().equals(words.get(0)))
                    .toList();
            if (fitting.size() != 1) {
                List<String> there = all.stream()
                        .map(v -> v.group() + " " + v.service().name())
                        .toList();
                throw Invalid.notFound("job", String.join(" ", words), oneOf(there, "sfo job create"));
            }
            return fitting.get(0);
        }
    }

    abstract static class WithDryRun extends OnService {
        @Mixin
        DryRun dryRun = new DryRun();

        final Answer preview(String verb, String effects) {
            ServiceView view = found();
            return DryRun.of(this, view.group(), verb + " " + describe(view.service()) + "." + effects);
        }

        final Answer act(Requests.ServiceVerb verb) {
            ServiceView view = found();
            return await(operations()
                    .services()
                    .service(verb, view.group(), view.service().name(), operator()));
        }
    }

    @Command(
            name = "create",
            description = {
                "Create a scheduled job.",
                "The job fails over with the group, so every member must have access to its destination.",
                "Only one job runs on a volume at a time, but a snapshot can start during a sync."
                        + " Runs missed during a failover or a pause are made"
                        + " up by a single run."
            },
            footer = {
                "",
                "Examples:",
                "  sfo job create g1 nightly --snap --volume tank --at \"0 3 * * *\" --zone Europe/Berlin --keep 14",
                "  sfo job create g1 weekly --scrub --volume tank --at \"0 4 * * 0\"",
                "  sfo job create g1 offsite --sync --volume tank --at \"30 1 * * *\" --to backup@vault:/srv/tank --delete",
                "  sfo job create g1 stream --sync --volume pool --at @hourly --to zfs://root@vault/back/pool --keep 24",
                "  sfo job create g1 cold --tier --volume tank --path data --at \"0 2 * * 6\" --to /archive/tank"
                        + " --older-than 180 --pattern \"*.iso\""
            })
    static final class Create extends OnGroup {
        @Mixin
        DryRun dryRun = new DryRun();

        @Parameters(index = "1", paramLabel = "NAME", description = "The name of the job, unique within the group.")
        String name = "";

        @Mixin
        Kinds kinds = new Kinds();

        @Option(
                names = "--volume",
                paramLabel = "VOLUME",
                description = "The volume that the job works on. Optional if the group has only one volume.")
        @Nullable
        String volume;

        @Option(
                names = "--at",
                required = true,
                paramLabel = "CRON",
                description =
                        "The schedule: five cron fields (minute, hour, day of month, month, day of week), or @hourly,"
                                + " @daily, @weekly or @monthly.")
        String at = "";

        @Option(
                names = "--zone",
                paramLabel = "ZONE",
                description = "The time zone of the schedule. Default: the agent's time zone.")
        @Nullable
        String zone;

        @Option(
                names = "--to",
                paramLabel = "DESTINATION",
                description = "The destination for --sync or --tier: /DIRECTORY (must exist on every member),"
                        + " [USER@]HOST:/DIRECTORY (needs non-interactive SSH key login) or rsync://HOST/MODULE. A --sync"
                        + " can also use incremental send streams:"
                        + " zfs://[USER@]HOST/POOL/DATASET (a new dataset) or btrfs://[USER@]HOST/DIRECTORY. Omit"
                        + " the host for a local stream destination.")
        String to = "";

        @Option(
                names = "--path",
                paramLabel = "DIRECTORY",
                description = "Limit --sync or --tier to this directory of the volume.")
        String path = "";

        @Option(
                names = "--delete",
                description = "With --sync, delete files at the destination that no longer exist on the volume.")
        boolean deletes;

        @Mixin
        CopyOptions copy = new CopyOptions();

        @Option(
                names = "--older-than",
                paramLabel = "DAYS",
                description = "With --tier, move only files that have not been modified for DAYS days.")
        int olderThan;

        @Option(
                names = "--larger-than",
                paramLabel = "SIZE",
                description = "With --tier, move only files of at least this size, such as 10M or 1.5G.")
        @Nullable
        String largerThan;

        @Option(
                names = "--pattern",
                paramLabel = "PATTERN",
                description =
                        "With --tier, move only files whose name matches PATTERN, such as *.iso. A pattern that contains"
                                + " / is matched against the path.")
        String pattern = "";

        @Option(
                names = "--replace",
                description = "Replace the job of this name. If the new one is refused, the old one stays.")
        boolean replaces;

        @Override
        protected Answer run() {
            Names.name("group", group);
            Names.name("job", name);
            List<Kind> chosen = kinds.chosen();
            if (chosen.size() != 1) {
                throw new Session.Usage("expected exactly one of --snap, --scrub, --sync and --tier");
            }
            GroupDefinition definition = known(group);
            long bytes = largerThan == null ? 0 : Sizes.file(largerThan);
            AutoService service = new AutoService(
                    name,
                    chosen.get(0),
                    volume(volume, definition),
                    at,
                    zone == null ? ZoneId.systemDefault().getId() : zone,
                    copy.retention().orElse(Retention.NONE),
                    path,
                    to,
                    deletes,
                    new Selection(pattern, olderThan, bytes),
                    true,
                    session().now().truncatedTo(ChronoUnit.SECONDS),
                    copy.keepDeleted(),
                    copy.secrets());
            AutoService complete = service.withNewDefaults();
            UnaryOperator<GroupDefinition> change =
                    now -> AutoRules.with(replaces ? AutoRules.without(now, name) : now, complete);
            GroupDefinition changed = change.apply(definition);
            if (dryRun.on) {
                return DryRun.of(
                        this,
                        group,
                        change,
                        "Schedule " + describe(service) + " at \"" + at + "\" in the time zone " + service.zone() + "."
                                + Show.keeps(complete)
                                        .map(kept -> " It keeps " + kept + ".")
                                        .orElse(""));
            }
            return create(changed, complete);
        }

        private Answer create(GroupDefinition definition, AutoService service) {
            Answer answer = await(operations()
                    .services()
                    .createService(new Requests.NewService(group, service, replaces), operator()));
            return answer.exit() != ExitCode.DONE
                    ? answer
                    : answer.withText(answer.text() + whatIsKept(service))
                            .besides(CopyAdvice.forNew(definition, service));
        }
    }

    private static String whatIsKept(AutoService service) {
        return keepsDeleted(service)
                .map(kept -> kept + ". Each run keeps a whole version of every changed file and LUN")
                .or(() -> Show.keeps(service)
                        .filter(any -> service.kind() == Kind.SYNC)
                        .map(kept -> "earlier states: " + kept))
                .map(kept -> "\nThe destination keeps " + kept + ".")
                .orElse("");
    }

    private static String describe(AutoService service) {
        return "job " + service.name() + " (" + Render.word(service.kind()) + " of volume " + service.volume() + ")";
    }

    private static Optional<String> keepsDeleted(AutoService service) {
        return service.keepDeleted()
                .filter(days -> days > 0)
                .map(days -> "deleted and overwritten files for " + days + (days == 1 ? " day" : " days")
                        + ", in .sfo/deleted");
    }

    @Command(
            name = "set",
            description = {
                "Change when a job runs and what it copies and keeps, and stop any run in progress.",
                "--keep and --keep-days replace both limits."
            },
            footer = {"", "Example: sfo job set g1 offsite --keep-deleted 30 --secrets"})
    static final class Change extends WithDryRun {

        @Option(names = "--at", paramLabel = "CRON", description = "The new schedule, in the job's time zone.")
        @Nullable
        String at;

        @Option(
                names = "--delete",
                negatable = true,
                description =
                        "Whether a sync with rsync deletes files at the destination that no longer exist on the volume.")
        @Nullable
        Boolean deletes;

        @Mixin
        CopyOptions copy = new CopyOptions();

        @Override
        protected Answer run() {
            if (at == null
                    && copy.keepDeleted().isEmpty()
                    && copy.retention().isEmpty()
                    && copy.secrets().isEmpty()
                    && deletes == null) {
                throw new Session.Usage(
                        "expected --at, --delete, --no-delete, --keep, --keep-days, --keep-deleted, --secrets or --no-secrets");
            }
            if (copy.retention().equals(Optional.of(Retention.NONE))) {
                throw Invalid.option("--keep", "expected at least 1 for --keep or --keep-days");
            }
            ServiceView view = found();
            String name = view.service().name();
            Instant now = session().now().truncatedTo(ChronoUnit.SECONDS);
            UnaryOperator<GroupDefinition> change =
                    group -> AutoRules.changed(group, name, service -> changed(service, now));
            if (dryRun.on) {
                return DryRun.of(
                        this,
                        view.group(),
                        change,
                        "Change " + describe(view.service()) + "." + plan(changed(view.service(), now)));
            }
            String done = "job " + name + " was changed; this applies from its next run"
                    + (copy.secrets().isPresent() ? ", and not to snapshots that it has already sent" : "");
            return await(operations().services().changeService(view.group(), change, done, operator()));
        }

        private AutoService changed(AutoService service, Instant now) {
            AutoService kept = service.withCopyOptions(copy.keepDeleted(), copy.secrets());
            AutoService limited = copy.retention().map(kept::withRetention).orElse(kept);
            AutoService deleting = deletes == null ? limited : limited.withDeletes(deletes);
            return at == null || at.equals(service.schedule()) ? deleting : deleting.withSchedule(at, now);
        }

        private static String plan(AutoService service) {
            return " It runs at \"" + service.schedule() + "\" in the time zone " + service.zone() + "."
                    + Show.keeps(service).map(kept -> " It keeps " + kept + ".").orElse("");
        }
    }

    @Command(
            name = "list",
            description = "List jobs with their next run time and last result.",
            footer = {"", "Examples:", "  sfo job list", "  sfo job list g1 --snap"})
    static final class ListVerb extends Look.AtGroups {

        @Mixin
        Kinds kinds = new Kinds();

        @Override
        protected Answer run() {
            if (group != null) {
                known(group);
            }
            List<Kind> chosen = kinds.chosen();
            List<ServiceView> shown = await(operations().services().listServices()).stream()
                    .filter(v -> group == null || v.group().equals(group))
                    .filter(v -> chosen.isEmpty() || chosen.contains(v.service().kind()))
                    .toList();
            return Answer.done(shown.isEmpty() ? "No jobs found. To create one, run: sfo job create" : "", shown);
        }

        @Override
        protected String render(Object body) {
            List<ServiceView> all = Render.all(ServiceView.class, body);
            Table table = new Table("").row("GROUP", "JOB", "KIND", "VOLUME", "STATE", "NEXT", "LAST RUN");
            all.forEach(v -> table.row(
                    v.group(),
                    v.service().name(),
                    Render.word(v.service().kind()),
                    v.service().volume(),
                    Render.word(v.state()),
                    next(v),
                    v.runs().isEmpty() ? "-" : line(v.runs().get(0), session().now())));
            return all.isEmpty() ? "" : table.text(width());
        }
    }

    private static String next(ServiceView v) {
        return v.next().map(Instant::toString).orElse("-");
    }

    private static String line(ServiceRun run, Instant now) {
        String took = run.ended()
                .map(end ->
                        ", " + Render.millis(end.toEpochMilli() - run.started().toEpochMilli()))
                .orElse("");
        return Render.word(run.outcome()) + " on " + run.appliance() + " " + Render.age(run.started(), now) + " ago"
                + took + (run.text().isEmpty() ? "" : ": " + run.text());
    }

    @Command(
            name = "show",
            description = "Show a job and its recent runs.",
            footer = {"", "Example: sfo job show g1 nightly"})
    static final class Show extends OnService {
        @Override
        protected Answer run() {
            return Answer.done("", found());
        }

        @Override
        protected boolean onlyBody() {
            return true;
        }

        @Override
        protected String render(Object body) {
            ServiceView v = (ServiceView) body;
            AutoService s = v.service();
            Table table = new Table("  ")
                    .row(
                            "kind",
                            Render.word(s.kind()) + " of volume " + s.volume()
                                    + (s.path().isEmpty() ? "" : "/" + s.path()))
                    .row("schedule", s.schedule() + " " + s.zone())
                    .row("state", Render.word(v.state()))
                    .row("next", next(v));
            if (!s.destination().isEmpty()) {
                table.row(
                        "destination",
                        s.destination() + (s.deletes() ? ", deletes files that no longer exist on the volume" : ""));
            }
            if (s.kind() == Kind.SYNC) {
                table.row("secrets", s.copiesSecrets() ? "included" : "left out");
            }
            keeps(s).ifPresent(text -> table.row("keeps", text));
            moves(s.selection()).ifPresent(text -> table.row("moves", text));
            if (v.state() == Views.ServiceState.ELSEWHERE) {
                table.row("runs", "shown only on the active appliance");
            }
            v.runs()
                    .forEach(run -> table.row(
                            run.started().truncatedTo(ChronoUnit.SECONDS).toString(),
                            line(run, session().now())));
            return "job " + s.name() + " of group " + v.group() + "\n" + table.text(width());
        }

        private static Optional<String> keeps(AutoService service) {
            Retention r = service.retention();
            List<String> limits = new ArrayList<>();
            if (r.count() > 0) {
                limits.add("at most " + r.count());
            }
            if (r.days() > 0) {
                limits.add("none older than " + r.days() + " days");
            }
            return limits.isEmpty() ? keepsDeleted(service) : Optional.of(String.join(", ", limits));
        }

        private static Optional<String> moves(Selection s) {
            List<String> limits = new ArrayList<>();
            if (!s.pattern().isEmpty()) {
                limits.add(s.pattern());
            }
            if (s.days() > 0) {
                limits.add("not modified for " + s.days() + " days");
            }
            if (s.bytes() > 0) {
                limits.add("at least " + ByteSizes.format(s.bytes()));
            }
            return limits.isEmpty() ? Optional.empty() : Optional.of(String.join(", ", limits));
        }
    }

    @Command(
            name = "run",
            description = {
                "Run a job now, even if it is disabled.",
                "If you interrupt the command, the run continues in the agent."
            },
            footer = {"", "Example: sfo job run g1 nightly"})
    static final class Run extends WithDryRun {

        @Override
        protected Answer run() {
            if (dryRun.on) {
                return preview("Run", "");
            }
            ServiceView view = found();
            Answer answer = session()
                    .follow(
                            progress -> operations()
                                    .services()
                                    .runService(view.group(), view.service().name(), operator(), progress),
                            steps());
            if (!json && session().console.terminal()) {
                // The answer replaces the progress.
                session().console.live("");
            }
            return answer;
        }
    }

    @Command(
            name = "adopt",
            description =
                    "Let a sync or tiering job write to a destination that was replaced, or that holds another volume's data.",
            footer = {"", "Example: sfo job adopt g1 offsite"})
    static final class Adopt extends OnService {
        @Option(
                names = "--accept-loss",
                description = "Proceed even if the next run deletes or overwrites files at the destination.")
        boolean acceptLoss;

        @Override
        protected Answer run() {
            ServiceView view = found();
            AutoService service = view.service();
            String question = "Let volume " + service.volume() + " take over the destination of " + service.name() + "?"
                    + (acceptLoss ? " The next run may delete or overwrite the files there." : "");
            return ifConfirmed(
                    question,
                    () -> await(operations()
                            .services()
                            .adoptDestination(view.group(), service.name(), acceptLoss, operator())));
        }
    }

    @Command(
            name = "enable",
            description = "Enable a job's schedule. Runs that were due while it was disabled are skipped.",
            footer = {"", "Example: sfo job enable g1 nightly"})
    static final class Enable extends WithDryRun {

        @Override
        protected Answer run() {
            return dryRun.on
                    ? preview("Enable", " The runs that it has missed are skipped.")
                    : act(Requests.ServiceVerb.ENABLE);
        }
    }

    @Command(
            name = "disable",
            description = "Disable a job's schedule, and stop any run in progress.",
            footer = {"", "Example: sfo job disable g1 nightly"})
    static final class Disable extends WithDryRun {

        @Override
        protected Answer run() {
            return dryRun.on ? preview("Disable", " A run in progress is stopped.") : act(Requests.ServiceVerb.DISABLE);
        }
    }

    @Command(
            name = "destroy",
            description = "Remove a job, and stop any run in progress. Its snapshots and copies are kept.",
            footer = {"", "Example: sfo job destroy g1 nightly"})
    static final class Destroy extends WithDryRun {

        @Override
        protected Answer run() {
            if (dryRun.on) {
                return preview("Remove", " A run in progress is stopped. Its snapshots and copies are kept.");
            }
            ServiceView view = found();
            String question = "Remove job " + view.service().name() + " from group " + view.group() + "?";
            return ifConfirmed(question, () -> act(Requests.ServiceVerb.DESTROY));
        }
    }
}
