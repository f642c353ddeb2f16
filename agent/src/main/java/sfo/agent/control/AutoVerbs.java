package sfo.agent.control;

import java.time.Instant;
import java.time.ZoneId;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import sfo.agent.rules.AutoRules;
import sfo.protocol.control.Answer;
import sfo.protocol.control.Requests;
import sfo.protocol.control.Views;
import sfo.protocol.control.Views.ServiceView;
import sfo.protocol.model.AutoService;
import sfo.protocol.model.AutoService.Kind;
import sfo.protocol.model.AutoService.Retention;
import sfo.protocol.model.AutoService.Selection;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.Invalid;
import sfo.protocol.model.Names;
import sfo.protocol.model.ServiceRun;

@Command(
        name = "auto",
        description = "Auto-services: what whoever holds a group does with its volumes, by a schedule.",
        subcommands = {
            AutoVerbs.ListVerb.class,
            AutoVerbs.Show.class,
            AutoVerbs.Create.class,
            AutoVerbs.Run.class,
            AutoVerbs.Enable.class,
            AutoVerbs.Disable.class,
            AutoVerbs.Destroy.class
        })
final class AutoVerbs extends Menu {
    /** Of which kind. */
    static final class Kinds {
        @Option(
                names = "--snap",
                description =
                        "Read-only snapshots of the volume (btrfs: in .snapshots at its root; ZFS: of the pool; others,"
                                + " on our own mirror: images beside the volume's own).")
        boolean snap;

        @Option(
                names = "--scrub",
                description =
                        "All data read: compared with its checksums (btrfs, ZFS), and both sides of the mirror with one"
                                + " another.")
        boolean scrub;

        @Option(
                names = "--sync",
                description = "A copy elsewhere made equal to it, by rsync, or by streams of btrfs or ZFS.")
        boolean sync;

        @Option(
                names = "--tier",
                description = "Files that fit moved elsewhere: copied, compared by checksum, then removed here.")
        boolean tier;

        List<Kind> chosen() {
            List<Kind> kinds = new ArrayList<>();
            if (snap) {
                kinds.add(Kind.SNAP);
            }
            if (scrub) {
                kinds.add(Kind.SCRUB);
            }
            if (sync) {
                kinds.add(Kind.SYNC);
            }
            if (tier) {
                kinds.add(Kind.TIER);
            }
            return kinds;
        }
    }

    abstract static class OnService extends Verb {
        @Parameters(
                arity = "1..2",
                paramLabel = "[GROUP] NAME",
                description = "The auto-service; its name alone where only one group has it.")
        List<String> words = new ArrayList<>();

        final ServiceView found() {
            List<ServiceView> all = session().await(operations().services());
            String name = words.get(words.size() - 1);
            List<ServiceView> fitting = all.stream()
                    .filter(v -> v.service().name().equals(name))
                    .filter(v -> words.size() == 1 || v.group().equals(words.get(0)))
                    .toList();
            if (fitting.size() != 1) {
                List<String> there = all.stream()
                        .map(v -> v.group() + " " + v.service().name())
                        .toList();
                throw new Invalid("auto-service", String.join(" ", words), oneOf(there, "sfo auto create"));
            }
            return fitting.get(0);
        }

        final Answer act(Requests.ServiceVerb verb) {
            ServiceView view = found();
            return session()
                    .await(operations()
                            .service(verb, view.group(), view.service().name(), operator()));
        }
    }

    @Command(
            name = "create",
            description = {
                "Let a service run by a schedule; made on the holder. It travels with the group: whoever holds it goes on with it.",
                "Two never run on one volume at once. What was missed, in a failover or a pause, runs once."
            },
            footer = {
                "",
                "Examples:",
                "  sfo auto create g1 nightly --snap --volume tank --at \"0 3 * * *\" --zone Europe/Berlin --keep 14",
                "  sfo auto create g1 weekly --scrub --volume tank --at \"0 4 * * 0\"",
                "  sfo auto create g1 offsite --sync --volume tank --at \"30 1 * * *\" --to backup@vault:/srv/tank --delete",
                "  sfo auto create g1 stream --sync --volume pool --at @hourly --to zfs://root@vault/back/pool --keep 24",
                "  sfo auto create g1 cold --tier --volume tank --path data --at \"0 2 * * 6\" --to /archive/tank"
                        + " --older-than 180 --pattern \"*.iso\""
            })
    static final class Create extends Verb {
        @Parameters(index = "0", paramLabel = "GROUP", description = "The group's name.")
        String group = "";

        @Parameters(index = "1", paramLabel = "NAME", description = "The service's name within the group.")
        String name = "";

        @picocli.CommandLine.Mixin
        Kinds kinds = new Kinds();

        @Option(names = "--volume", paramLabel = "VOLUME", description = "The volume that it is about.")
        @Nullable
        String volume;

        @Option(
                names = "--at",
                required = true,
                paramLabel = "CRON",
                description = "When: minute, hour, day, month, day of the week; or @hourly, @daily, @weekly, @monthly.")
        String at = "";

        @Option(names = "--zone", paramLabel = "ZONE", description = "The time zone of --at; by default the agent's.")
        @Nullable
        String zone;

        @Option(
                names = "--keep",
                paramLabel = "N",
                description = "Of a snap, or at the destination of streams: at most so many snapshots.")
        int keep;

        @Option(
                names = "--keep-days",
                paramLabel = "DAYS",
                description = "Likewise: none older than that. The newest stays.")
        int keepDays;

        @Option(
                names = "--to",
                paramLabel = "DESTINATION",
                description =
                        "Of a sync or tier: /FOLDER, which has to be there on each member, [USER@]HOST:/FOLDER (ssh"
                                + " with a key and no questions), or rsync://HOST/MODULE. Of a sync by streams, which send"
                                + " what changed since the last one, with all that is on the volume, the product's own"
                                + " too: zfs://[USER@]HOST/POOL/DATASET, a new one; btrfs://[USER@]HOST/FOLDER; without a"
                                + " host: here.")
        String to = "";

        @Option(
                names = "--path",
                paramLabel = "FOLDER",
                description = "Of a sync or tier: only this folder of the volume. What the product keeps there is never"
                        + " copied, nor are disks of targets, but by a sync from btrfs.")
        String path = "";

        @Option(names = "--delete", description = "Of a sync: what is gone here goes there, too.")
        boolean deletes;

        @Option(names = "--older-than", paramLabel = "DAYS", description = "Of a tier: not written to for so long.")
        int olderThan;

        @Option(
                names = "--larger-than",
                paramLabel = "SIZE",
                description = "Of a tier: at least so large, such as 10M.")
        @Nullable
        String largerThan;

        @Option(
                names = "--pattern",
                paramLabel = "PATTERN",
                description = "Of a tier: names such as *.iso; with a / it is about the path.")
        String pattern = "";

        @Override
        Answer run() {
            Names.name("group", group);
            Names.name("auto-service", name);
            List<Kind> chosen = kinds.chosen();
            if (chosen.size() != 1) {
                throw new Session.Usage("expected one of --snap, --scrub, --sync and --tier");
            }
            GroupDefinition definition = known(group);
            long bytes = largerThan == null ? 0 : CdpCreate.bytes(largerThan, 1, "a size such as 500K, 10M or 2G");
            AutoService service = new AutoService(
                    name,
                    chosen.get(0),
                    volume(volume, definition),
                    at,
                    zone == null ? ZoneId.systemDefault().getId() : zone,
                    new Retention(keep, keepDays),
                    path,
                    to,
                    deletes,
                    new Selection(pattern, olderThan, bytes),
                    true,
                    session().now().truncatedTo(ChronoUnit.SECONDS));
            AutoRules.with(definition, service);
            return session().await(operations().createService(new Requests.NewService(group, service), operator()));
        }
    }

    @Command(
            name = "list",
            description = "The auto-services of a group, or of all: when they are due, and how their last run ended.",
            footer = {"", "Examples:", "  sfo auto list", "  sfo auto list g1 --snap"})
    static final class ListVerb extends LookVerbs.Look {
        @Parameters(arity = "0..1", paramLabel = "GROUP", description = "Only this group.")
        @Nullable
        String group;

        @picocli.CommandLine.Mixin
        Kinds kinds = new Kinds();

        @Override
        Answer run() {
            if (group != null) {
                known(group);
            }
            List<Kind> chosen = kinds.chosen();
            List<ServiceView> shown = session().await(operations().services()).stream()
                    .filter(v -> group == null || v.group().equals(group))
                    .filter(v -> chosen.isEmpty() || chosen.contains(v.service().kind()))
                    .toList();
            return Answer.done(shown.isEmpty() ? "No auto-service yet. Make one: sfo auto create" : "", shown);
        }

        @Override
        String render(Object body) {
            List<?> all = (List<?>) body;
            if (all.isEmpty()) {
                return "";
            }
            Table table = new Table("").row("GROUP", "SERVICE", "KIND", "VOLUME", "STATE", "NEXT", "LAST RUN");
            all.forEach(one -> {
                ServiceView v = (ServiceView) one;
                table.row(
                        v.group(),
                        v.service().name(),
                        word(v.service().kind()),
                        v.service().volume(),
                        word(v.state()),
                        next(v),
                        v.runs().isEmpty()
                                ? "-"
                                : line(v.runs().get(0), session().now()));
            });
            return table.text(session().console.width());
        }
    }

    private static String word(Enum<?> value) {
        return value.name().toLowerCase(Locale.ROOT);
    }

    private static String next(ServiceView v) {
        return v.next().map(Instant::toString).orElse("-");
    }

    private static String line(ServiceRun run, Instant now) {
        String took = run.ended()
                .map(end ->
                        ", " + Render.millis(end.toEpochMilli() - run.started().toEpochMilli()))
                .orElse("");
        return word(run.outcome()) + " on " + run.appliance() + " " + Render.age(run.started(), now) + " ago" + took
                + (run.text().isEmpty() ? "" : ": " + run.text());
    }

    @Command(
            name = "show",
            description = "One auto-service, with its last runs.",
            footer = {"", "Example: sfo auto show g1 nightly"})
    static final class Show extends OnService {
        @Override
        Answer run() {
            return Answer.done("", found());
        }

        @Override
        boolean onlyBody() {
            return true;
        }

        @Override
        String render(Object body) {
            ServiceView v = (ServiceView) body;
            AutoService s = v.service();
            Table table = new Table("  ")
                    .row(
                            "kind",
                            word(s.kind()) + " of volume " + s.volume()
                                    + (s.path().isEmpty() ? "" : "/" + s.path()))
                    .row("at", s.schedule() + " " + s.zone())
                    .row("state", word(v.state()))
                    .row("next", next(v));
            if (!s.destination().isEmpty()) {
                table.row("to", s.destination() + (s.deletes() ? ", deletes there what is gone here" : ""));
            }
            keeps(s.retention()).ifPresent(text -> table.row("keeps", text));
            moves(s.selection()).ifPresent(text -> table.row("moves", text));
            if (v.state() == Views.ServiceState.ELSEWHERE) {
                table.row("runs", "are known to whoever holds the group");
            }
            v.runs()
                    .forEach(run -> table.row(
                            run.started().truncatedTo(ChronoUnit.SECONDS).toString(),
                            line(run, session().now())));
            return "auto-service " + s.name() + " of group " + v.group() + "\n"
                    + table.text(session().console.width());
        }

        private static Optional<String> keeps(Retention r) {
            List<String> limits = new ArrayList<>();
            if (r.count() > 0) {
                limits.add("at most " + r.count());
            }
            if (r.days() > 0) {
                limits.add("none older than " + r.days() + " days");
            }
            return limits.isEmpty() ? Optional.empty() : Optional.of(String.join(", ", limits));
        }

        private static Optional<String> moves(Selection s) {
            List<String> limits = new ArrayList<>();
            if (!s.pattern().isEmpty()) {
                limits.add(s.pattern());
            }
            if (s.days() > 0) {
                limits.add("not written to for " + s.days() + " days");
            }
            if (s.bytes() > 0) {
                limits.add("at least " + MirrorTable.size(s.bytes()));
            }
            return limits.isEmpty() ? Optional.empty() : Optional.of(String.join(", ", limits));
        }
    }

    @Command(
            name = "run",
            description = {
                "Run an auto-service once, now, whether or not it is enabled; on the holder.",
                "It goes on in the agent when sfo is interrupted."
            },
            footer = {"", "Example: sfo auto run g1 nightly"})
    static final class Run extends OnService {
        @Override
        Answer run() {
            ServiceView view = found();
            return session()
                    .await(operations().runService(view.group(), view.service().name(), operator()));
        }
    }

    @Command(
            name = "enable",
            description = "Let an auto-service run by its schedule again. What was due meanwhile is not run.",
            footer = {"", "Example: sfo auto enable g1 nightly"})
    static final class Enable extends OnService {
        @Override
        Answer run() {
            return act(Requests.ServiceVerb.ENABLE);
        }
    }

    @Command(
            name = "disable",
            description = "Let an auto-service run no more by itself. One that runs is ended.",
            footer = {"", "Example: sfo auto disable g1 nightly"})
    static final class Disable extends OnService {
        @Override
        Answer run() {
            return act(Requests.ServiceVerb.DISABLE);
        }
    }

    @Command(
            name = "destroy",
            description = "Remove an auto-service. Its snapshots and copies stay. One that runs is ended.",
            footer = {"", "Example: sfo auto destroy g1 nightly"})
    static final class Destroy extends OnService {
        @Override
        Answer run() {
            ServiceView view = found();
            String question = "remove auto-service " + view.service().name() + " of " + view.group() + "?";
            return session().confirmed(question, yes) ? act(Requests.ServiceVerb.DESTROY) : Session.unchanged();
        }
    }
}
