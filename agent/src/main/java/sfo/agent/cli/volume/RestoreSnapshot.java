package sfo.agent.cli.volume;

import java.util.Objects;
import java.util.Optional;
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

/** {@code sfo snapshot restore}. */
@Command(
        name = "restore",
        description = {
            "Restore a volume, a directory, a file or a LUN from a snapshot. Files created there since are deleted.",
            "What is replaced is saved first. The shares and LUNs that reach it are offline meanwhile."
        },
        footer = {
            "",
            "Examples:",
            "  sfo snapshot restore g1/tank monday --dry-run",
            "  sfo snapshot restore g1/tank monday --path data/docs --to data/old-docs",
            "  sfo snapshot restore g1/tank monday --lun vm/1"
        })
final class RestoreSnapshot extends SnapshotCommands.OnSnapshot {
    @Option(
            names = "--path",
            paramLabel = "PATH",
            description = "Restore only this file or directory, given from the volume's root.")
    @Nullable
    String path;

    @Option(
            names = "--lun",
            paramLabel = "TARGET/N",
            description = "Restore only this LUN. Unmount it on every initiator first.")
    @Nullable
    String lun;

    @Option(
            names = "--to",
            paramLabel = "PATH",
            description = "Restore to this new path on the volume. Nothing is replaced or stopped.")
    @Nullable
    String to;

    @Option(names = "--accept-loss", description = "Restore even if there is no room to save what is replaced.")
    boolean acceptLoss;

    @Option(names = "--dry-run", description = "Show what would change and what would stop, but change nothing.")
    boolean dryRun;

    @Override
    Answer run(SnapshotOperations snapshots, String group, String volume) {
        if (path != null && lun != null) {
            throw new Session.Usage(
                    "--path and --lun cannot be combined: expected one of them, or neither for the whole volume");
        }
        var arguments = new SnapshotRules.Arguments(
                name, Optional.ofNullable(path), Optional.ofNullable(lun), Optional.ofNullable(to), acceptLoss);
        if (dryRun || !yes) {
            Answer preview = session().await(snapshots.restore(group, volume, arguments, true, operator(), news -> {}));
            if (dryRun || preview.exit() != ExitCode.DONE) {
                return preview;
            }
            if (!json) {
                session().console.out(preview.body().map(this::render).orElse(preview.text() + "\n"));
            }
            String what = lun != null ? "LUN " + lun : Objects.requireNonNullElse(path, "all");
            if (!session()
                    .confirmed(
                            "Restore " + what + " of " + group + "/" + volume + " from snapshot " + name
                                    + (to == null ? ", replacing the current data?" : " to " + to + "?"),
                            false)) {
                return Session.unchanged();
            }
        }
        session().console.onDetach("sfo: detached; the restore continues in the agent. See: sfo history " + group);
        return session()
                .follow(progress -> snapshots.restore(group, volume, arguments, false, operator(), progress), steps());
    }

    @Override
    protected String render(Object body) {
        Table table = new Table("");
        SnapshotRestore.Preview plan =
                body instanceof SnapshotRestore.Result result ? result.changes() : (SnapshotRestore.Preview) body;
        if (body instanceof SnapshotRestore.Preview) {
            table.row("Files", plan.written() + " to restore, " + plan.deleted() + " to delete");
            table.row("Stops", plan.stops().isEmpty() ? "nothing" : String.join(", ", plan.stops()));
            table.row(
                    "Undo",
                    !plan.replaces()
                            ? "nothing is replaced"
                            : plan.saves()
                                    ? "the current data is saved first"
                                    : "impossible: there is no room to save the current data");
            if (plan.stops().stream().anyMatch(resource -> resource.startsWith("lun:"))) {
                table.row("Warning", "unmount these LUNs on every initiator first");
            }
        }
        if (plan.earlierVolume()) {
            table.row("Warning", "this snapshot is of an earlier volume with the same name");
        }
        if (!plan.kept().isEmpty()) {
            table.row("Keeps", String.join(", ", plan.kept()) + " (not in the snapshot)");
        }
        return table.text(session().console.width());
    }
}
