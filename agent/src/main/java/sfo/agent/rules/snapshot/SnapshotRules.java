package sfo.agent.rules.snapshot;

import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import sfo.agent.rules.definition.SkipRules;
import sfo.agent.rules.readiness.Prerequisites;
import sfo.protocol.control.Requests;
import sfo.protocol.control.SnapshotRestore;
import sfo.protocol.control.SnapshotView;
import sfo.protocol.control.Views;
import sfo.protocol.model.AutoService;
import sfo.protocol.model.Claim;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.Invalid;
import sfo.protocol.model.Lun;
import sfo.protocol.model.Names;
import sfo.protocol.model.Permissions;
import sfo.protocol.model.Reason;
import sfo.protocol.model.ReasonCode;
import sfo.protocol.model.ResourceNames;
import sfo.protocol.model.SnapshotName;

/** Validates the arguments of snapshot commands. */
public final class SnapshotRules {
    private static final int LONGEST_NAME = 255;

    private SnapshotRules() {}

    /**
     * The arguments of a restore, as the operator typed them.
     *
     * @param from an off-site copy; {@code snapshot} is then the time of one of its states
     */
    public record Arguments(
            String snapshot,
            Optional<String> path,
            Optional<String> lun,
            Optional<String> to,
            boolean acceptLoss,
            boolean ignoreInitiators,
            Optional<String> from) {
        public Arguments withPath(String other) {
            return new Arguments(snapshot, Optional.of(other), lun, to, acceptLoss, ignoreInitiators, from);
        }
    }

    /** @param isDirectory tests a path from the volume's root */
    public record Mount(String point, Predicate<String> isDirectory) {}

    /** The stored name of a new snapshot. */
    public static String newId(String name, List<SnapshotView> existing, Instant now) {
        if (Names.name("snapshot", name).startsWith(SnapshotName.RESERVED)) {
            throw new Invalid(
                    "snapshot",
                    name,
                    "a name that does not begin with " + SnapshotName.RESERVED + ", which replication uses");
        }
        if (existing.stream().anyMatch(view -> view.name().equals(name))) {
            throw Invalid.exists("snapshot", name, "a name that is not in use");
        }
        return new SnapshotName(name, SnapshotView.MANUAL, now).id();
    }

    /** The copies of the named snapshot. An image can be on several appliances. */
    public static List<SnapshotView> named(String name, List<SnapshotView> existing) {
        List<SnapshotView> copies = existing.stream()
                .filter(view -> view.name().equals(name) || view.id().equals(name))
                .toList();
        List<String> ids = copies.stream().map(SnapshotView::id).distinct().toList();
        if (ids.size() > 1) {
            throw new Invalid("snapshot", name, "one of " + String.join(", ", ids) + ", which share that name");
        }
        return copies;
    }

    public static Invalid notFound(String group, String volume, String name) {
        return Invalid.notFound(
                "snapshot", name, "an existing snapshot; to list them, run: sfo snapshot list " + group + "/" + volume);
    }

    /** Refuses to destroy a sync service's snapshot, which is the base of its next incremental stream. */
    public static Optional<Reason> neededBySync(GroupDefinition group, SnapshotView snapshot) {
        return group.services().stream()
                .filter(service -> service.kind() == AutoService.Kind.SYNC
                        && service.volume().equals(snapshot.volume())
                        && service.took(snapshot.id()).isPresent())
                .findFirst()
                .map(service -> ReasonCode.SNAPSHOT_IN_USE.blocks(
                        "job " + service.name() + " needs snapshot " + snapshot.name() + " for its next run",
                        "leave it to the job, which replaces it at each run"));
    }

    /** The reasons to refuse a restore. All members are checked, because any of them may have to finish it. */
    public static List<Reason> againstRestore(List<Views.SurveyView> members) {
        return Stream.concat(
                        Prerequisites.tooOld(members).stream(),
                        members.stream()
                                .flatMap(survey -> Prerequisites.missing(
                                        survey,
                                        plugin -> plugin.name().equals(AutoService.COPYING),
                                        Reason.Weight.BLOCKS)
                                        .stream()))
                .toList();
    }

    public static SnapshotRestore request(
            GroupDefinition group,
            String volume,
            String snapshot,
            Arguments typed,
            Mount mount,
            Claim claim,
            List<String> skipped,
            List<Views.SurveyView> members,
            Requests.Operator by) {
        Map<String, String> resources = new TreeMap<>(ResourceNames.paths(group.shares(), group.targets(), volume));
        resources.replaceAll((name, place) -> normalized(place));
        Map<String, Long> lunBytes = group.targets().stream()
                .flatMap(target -> target.luns().stream())
                .filter(lun -> lun.volume().equals(volume))
                .collect(Collectors.toMap(lun -> normalized(lun.path()), Lun::bytes, Math::max));
        String path = typed.lun()
                .map(lun -> lunPath(lun, resources))
                .or(() -> typed.path()
                        .map(text -> path(
                                "--path",
                                text.replaceFirst(
                                        "^" + Pattern.quote(mount.point() + "@") + "[^/]+",
                                        Matcher.quoteReplacement(mount.point())),
                                mount.point())))
                .orElse("/");
        // As with cp, a directory receives the path under its own name.
        String to = typed.to()
                .map(text -> {
                    String named = path("--to", text, mount.point());
                    return !named.equals(path)
                                    && (text.endsWith("/")
                                            || mount.isDirectory().test(named))
                            ? normalized(named + path.substring(path.lastIndexOf('/')))
                            : named;
                })
                .orElse(path);
        if (typed.to().isPresent() && to.equals(path)) {
            throw new Invalid(
                    "--to",
                    typed.to().get(),
                    "another path than the one to restore; to restore in place, leave out --to");
        }
        GroupDefinition served = SkipRules.without(group, skipped);
        Set<String> online =
                ResourceNames.paths(served.shares(), served.targets(), volume).keySet();
        return new SnapshotRestore(
                group.name(),
                volume,
                snapshot,
                path,
                to,
                resources,
                lunBytes,
                resources.keySet().stream()
                        .filter(name -> !online.contains(name))
                        .toList(),
                served.units(),
                typed.acceptLoss(),
                members.size() < group.members().size(),
                claim,
                by,
                typed.ignoreInitiators(),
                Optional.empty(),
                new Permissions(group).overlapping(volume, to));
    }

    private static String lunPath(String lun, Map<String, String> resources) {
        List<String> luns = resources.keySet().stream()
                .filter(name -> name.startsWith("lun:"))
                .map(name -> name.substring("lun:".length()))
                .toList();
        return Optional.ofNullable(resources.get("lun:" + lun))
                .orElseThrow(() -> Invalid.notFound(
                        "LUN",
                        lun,
                        luns.isEmpty()
                                ? "TARGET/N, but this volume has no LUNs"
                                : "one of " + String.join(", ", luns)));
    }

    /** Accepts a path from the volume's root, or an absolute one below its mount point. */
    public static String path(String option, String text, String mountPoint) {
        String relative = (text + "/").startsWith(mountPoint + "/") ? "." + text.substring(mountPoint.length()) : text;
        List<String> names = List.of(normalized(relative).substring(1).split("/"));
        if (relative.isEmpty()
                || relative.startsWith("/")
                || names.contains("..")
                || text.contains("\0")
                || names.stream()
                        .anyMatch(
                                name -> name.replaceAll("\\\\x[0-9A-F]{2}", "?").getBytes(StandardCharsets.UTF_8).length
                                        > LONGEST_NAME)) {
            throw new Invalid(
                    option,
                    text,
                    "a path within the volume, without '..', such as data/report.odt or " + mountPoint
                            + "/data/report.odt");
        }
        if (SnapshotRestore.INTERNAL.contains(names.get(0))
                || names.subList(0, names.size() - 1).contains(".sfo")) {
            throw new Invalid(
                    option, text, "a path to your own data; this one belongs to the agent or the file system");
        }
        return normalized(relative);
    }

    private static String normalized(String path) {
        return Stream.of(path.split("/"))
                .filter(name -> !name.isEmpty() && !name.equals("."))
                .collect(Collectors.joining("/", "/", ""));
    }
}
