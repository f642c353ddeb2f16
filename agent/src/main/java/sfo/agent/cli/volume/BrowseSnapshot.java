package sfo.agent.cli.volume;

import java.time.temporal.ChronoUnit;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import sfo.agent.cli.render.Table;
import sfo.agent.operations.SnapshotOperations;
import sfo.protocol.control.Answer;
import sfo.protocol.control.SnapshotDirectory;
import sfo.protocol.model.ByteSizes;
import sfo.protocol.model.ShellWord;

/** {@code sfo snapshot browse}. */
@Command(
        name = "browse",
        description = "List a directory of a snapshot, 100 entries at a time. Symbolic links are not followed.",
        footer = {"", "Example: sfo snapshot browse g1/tank monday --path docs"})
final class BrowseSnapshot extends SnapshotCommands.OnSnapshot {
    @Option(
            names = "--path",
            paramLabel = "PATH",
            description = "The directory, given from the volume's root. Default: the root.")
    String path = ".";

    @Option(names = "--start", paramLabel = "NAME", description = "Begin the list at this name.")
    String start = "";

    @Override
    Answer run(SnapshotOperations snapshots, String group, String volume) {
        return await(snapshots.browse(known(group), volume, name, path, start));
    }

    @Override
    protected boolean onlyBody() {
        return true;
    }

    @Override
    protected String render(Object body) {
        SnapshotDirectory page = (SnapshotDirectory) body;
        Table table = new Table("").row("TYPE", "SIZE", "MODIFIED", "NAME");
        page.entries()
                .forEach(entry -> table.row(
                        entry.type(),
                        entry.type().equals("file") ? ByteSizes.format(entry.bytes()) : "-",
                        entry.modified().truncatedTo(ChronoUnit.SECONDS).toString(),
                        printable(entry.name())));
        return table.text(width())
                + page.next()
                        .map(next -> "The directory has " + page.total() + " entries. For the next page, add: --start="
                                + ShellWord.of(printable(next)) + "\n")
                        .orElse("");
    }

    /** Clients choose the names of files, which must not control the terminal. */
    private static String printable(String name) {
        return name.replaceAll("\\p{Cc}", "?");
    }
}
