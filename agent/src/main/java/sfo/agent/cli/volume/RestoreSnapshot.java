package sfo.agent.cli.volume;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import sfo.agent.cli.command.Session;
import sfo.agent.cli.render.Table;
import sfo.agent.operations.SnapshotOperations;
import sfo.agent.rules.snapshot.SnapshotRules;
import sfo.protocol.control.Answer;
import sfo.protocol.control.ExitCode;
import sfo.protocol.control.SnapshotRestore;
import sfo.protocol.model.Destination;

/** {@code sfo snapshot restore}. */
@Command(
        name = "restore",
        description = {
            "Restore a volume, a directory, a file or a LUN from a snapshot or an off-site copy. Files created there since are deleted.",
            "What is replaced is saved first. Unless it is a single file, the clients of its shares wait meanwhile."
        },
        footer = {
            "",
            "Examples:",
            "  sfo snapshot restore g1/tank monday --dry-run",
            "  sfo snapshot restore g1/tank monday --path docs/reports --to docs/old-reports",
            "  sfo snapshot restore g1/tank monday --lun vm/1",
            "  sfo snapshot restore g1/tank 2027-01-31 --from backup@vault:/srv/tank --path data"
        })
final class RestoreSnapshot extends SnapshotCommands.OnSnapshot {
    @Option(
            names = "--path",
            paramLabel = "PATH",
            description =
                    "Restore only this file or directory, given from the volume's root. If repeated, the paths are restored one after another.")
    List<String> paths = new ArrayList<>();

    @Option(
            names = "--from",
            paramLabel = "DESTINATION",
            description =
                    "Restore from this off-site copy. NAME is then the name of a state, or a date or time by which it was taken.")
    @Nullable
    String from;

    @Option(
            names = "--ignore-initiators",
            description =
                    "Replace a LUN although initiators are logged in. This corrupts a file system that one of them has mounted.")
    boolean ignoreInitiators;

    @Option(
            names = "--lun",
            paramLabel = "TARGET/N",
            description = "Restore only this LUN. Log its initiators out first.")
    @Nullable
    String lun;

    @Option(
            names = "--to",
            paramLabel = "PATH",
            description =
                    "Restore to this new path on the volume, or into this directory. Nothing is replaced or stopped.")
    @Nullable
    String to;

    @Option(
            names = "--accept-loss",
            description = "Restore even if there is no room to save what is replaced, or the copy is damaged.")
    boolean acceptLoss;

    @Option(names = "--dry-run", description = "Show what would change and what would stop, but change nothing.")
    boolean dryRun;

    @Override
    Answer run(SnapshotOperations snapshots, String group, String volume) {
        if (!paths.isEmpty() && lun != null) {
            throw new Session.Usage(
                    "--path and --lun cannot be combined: expected one of them, or neither for the whole volume");
        }
        Optional.ofNullable(from).ifPresent(Destination::parse);
        List<SnapshotRules.Arguments> all = (paths.isEmpty()
                        ? Stream.of(Optional.<String>empty())
                        : paths.stream().map(Optional::of))
                .map(path -> new SnapshotRules.Arguments(
                        name,
                        path,
                        Optional.ofNullable(lun),
                        Optional.ofNullable(to).map(place -> paths.size() > 1 ? place + "/" : place),
                        acceptLoss,
                        ignoreInitiators,
                        Optional.ofNullable(from)))
                .toList();
        // A preview of a copy downloads its files, so it is made only on request.
        if (dryRun || (from == null && (!yes || all.size() > 1))) {
            Answer preview =
                    inTurn(all, each -> await(snapshots.restore(group, volume, each, true, operator(), news -> {})));
            if (dryRun || preview.exit() != ExitCode.DONE) {
                return preview;
            }
            show(preview);
        }
        String what = lun != null ? "LUN " + lun : paths.isEmpty() ? "all" : String.join(", ", paths);
        if (!confirmed("Restore " + what + " of " + group + "/" + volume + " from "
                + (from == null ? "snapshot " : from + " as of ") + name
                + (to == null ? ", replacing the current data?" : " to " + to + "?"))) {
            return Session.unchanged();
        }
        session().console.onDetach("sfo: detached; the restore continues in the agent. See: sfo history " + group);
        return inTurn(
                all,
                each -> session()
                        .follow(
                                progress -> snapshots.restore(group, volume, each, false, operator(), progress),
                                steps()));
    }

    /** Returns the last answer or the first failure, and shows the answers before it. */
    private Answer inTurn(List<SnapshotRules.Arguments> all, Function<SnapshotRules.Arguments, Answer> action) {
        Answer answer = action.apply(all.get(0));
        for (int next = 1; next < all.size() && answer.exit() == ExitCode.DONE; next++) {
            show(answer);
            answer = action.apply(all.get(next));
        }
        return answer;
    }

    private void show(Answer answer) {
        if (!json) {
            session()
                    .console
                    .out(answer.body()
                            .filter(SnapshotRestore.Preview.class::isInstance)
                            .map(this::render)
                            .orElse(answer.text() + "\n"));
        }
    }

    private static void addNames(Table table, String title, List<String> names, long total) {
        for (int i = 0; i < names.size(); i++) {
            table.row(i == 0 ? title : "", names.get(i));
        }
        if (total > names.size() && names.size() >= SnapshotRestore.Names.MOST) {
            table.row("", "and about " + (total - names.size()) + " more");
        }
    }

    @Override
    protected String render(Object body) {
        Table table = new Table("");
        SnapshotRestore.Preview plan =
                body instanceof SnapshotRestore.Result result ? result.changes() : (SnapshotRestore.Preview) body;
        if (body instanceof SnapshotRestore.Preview) {
            table.row("Files", plan.written() + " to restore, " + plan.deleted() + " to delete");
            plan.names().ifPresent(names -> {
                addNames(table, "Restores", names.written(), plan.written());
                addNames(table, "Deletes", names.deleted(), plan.deleted());
            });
            table.row("Stops", plan.stops().isEmpty() ? "nothing" : String.join(", ", plan.stops()));
            table.row(
                    "Undo",
                    !plan.replaces()
                            ? "nothing is replaced"
                            : plan.saves()
                                    ? "the current data is saved first"
                                    : "impossible: there is no room to save the current data");
            if (plan.stops().stream().anyMatch(resource -> resource.startsWith("nfs:"))) {
                table.row(
                        "Warning",
                        "the clients of all NFS exports wait until the restore ends; a restore with --to pauses nothing");
            }
            if (plan.oneFile()) {
                table.row("Warning", "a client that has the file open goes on writing to NAME.sfo-kept-N");
            } else if (plan.stops().stream().anyMatch(resource -> resource.startsWith("lun:"))) {
                table.row("Warning", "unmount these LUNs on every initiator first");
            }
        }
        if (plan.earlierVolume()) {
            table.row("Warning", "this snapshot is of an earlier volume with the same name");
        }
        if (!plan.kept().isEmpty()) {
            table.row("Keeps", String.join(", ", plan.kept()) + " (not in the snapshot)");
        }
        return table.text(width());
    }
}
