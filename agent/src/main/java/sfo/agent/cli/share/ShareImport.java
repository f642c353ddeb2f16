package sfo.agent.cli.share;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import sfo.agent.cli.command.AcceptExposure;
import sfo.agent.cli.command.OnGroup;
import sfo.agent.cli.command.Session;
import sfo.agent.cli.render.Table;
import sfo.agent.rules.definition.DefinitionRules;
import sfo.agent.rules.definition.ImportRules;
import sfo.agent.rules.definition.ImportRules.Root;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.exec.Exec;
import sfo.ops.share.importer.ShareImporter;
import sfo.ops.share.nfs.UnresolvedClients;
import sfo.protocol.control.Answer;
import sfo.protocol.control.ExitCode;
import sfo.protocol.control.Import;
import sfo.protocol.control.Requests;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.Names;

@Command(
        name = "import",
        description = {
            "Import shares from Samba or NFS configuration files in a single change.",
            "The shared data must already be on the group's volumes. The command first shows how each share"
                    + " will be imported and what will be skipped."
        },
        footer = {
            "",
            "Examples:",
            "  sfo share import g1 /etc/samba/smb.conf --root /srv/tank=tank --dry-run",
            "  sfo share import g1 /etc/exports /etc/exports.d/*.exports --root /srv=tank"
        })
final class ShareImport extends OnGroup {
    private static final Duration LIMIT = Duration.ofSeconds(10);

    @Parameters(
            index = "1..*",
            arity = "1..*",
            paramLabel = "FILE",
            description =
                    "A configuration file of Samba (smb.conf), the kernel NFS server (exports) or NFS-Ganesha (ganesha.conf).")
    List<String> files = new ArrayList<>();

    @Mixin
    ImportRoots roots = new ImportRoots();

    @Option(names = "--dry-run", description = "Show what would be imported, without making changes.")
    boolean dryRun;

    @Option(
            names = "--create-directories",
            description = "Create the directories that are missing, writable for the users of a writable share.")
    boolean createDirectories;

    @Option(
            names = "--strict",
            description = "Import nothing, and exit with code 3, unless every share can be imported.")
    boolean strict;

    @Mixin
    AcceptExposure exposure = new AcceptExposure();

    @Override
    protected Answer run() {
        GroupDefinition definition = known(Names.name("group", group));
        List<Root> places = roots.of(this, definition);
        List<Import.Item> items;
        try {
            List<Path> paths =
                    files.stream().map(session().console.folder()::resolve).toList();
            items = ShareImporter.read(paths, new Exec(), Call.within(LIMIT));
        } catch (HostException e) {
            return Answer.refused("nothing was imported: " + e.getMessage(), List.of());
        }
        items = UnresolvedClients.onThisHost().withWarnings(items);
        Import.View view = ImportRules.decided(definition, places, items, this::exists, createDirectories);
        if (view.shares().isEmpty()) {
            String why = view.found() == 0 ? "the files contain no shares" : count(view) + " can be imported";
            return Answer.refused("Nothing was imported: " + why + ".", List.of())
                    .with(view);
        }
        if (strict && view.imported() < view.found()) {
            return Answer.refused(
                            "Nothing was imported: only " + count(view) + " can be imported, and --strict was given.",
                            List.of())
                    .with(view);
        }
        Requests.NewShares shares = new Requests.NewShares(
                group, view.shares().stream().map(Import.Taken::share).toList(), createDirectories);
        Optional<Answer> exposed =
                exposure.refusal(definition, DefinitionRules.withShares(definition, shares.shares()), true);
        if (exposed.isPresent()) {
            return exposed.get().with(view);
        }
        if (dryRun) {
            return Answer.done(count(view) + " would be imported. No changes were made.", view);
        }
        if (!yes) {
            session().console.err(render(view));
        }
        if (!confirmed("Import " + count(view) + " into group " + group + "?")) {
            return Session.unchanged();
        }
        Answer answer = await(operations().shares().createShares(shares, operator()));
        if (answer.exit() == ExitCode.DONE && view.imported() < view.found()) {
            answer = answer.withText(answer.text() + " (" + count(view) + " in the files)");
        }
        // Attach the preview only if the confirmation prompt has not already shown it.
        return yes || json ? answer.with(view) : answer;
    }

    private static String count(Import.View view) {
        return (view.imported() < view.found() ? view.imported() + " of " : "")
                + view.found()
                + (view.found() == 1 ? " share" : " shares");
    }

    /** Whether the share's directory exists. Assumed to be true if the volume is not mounted here. */
    private boolean exists(Requests.NewShare share) {
        Path mounted = operations().volumes().mountPoint(group, share.volume());
        return !Files.isDirectory(mounted)
                || Files.isDirectory(mounted.resolve(share.as(1).directory()));
    }

    @Override
    protected String render(Object body) {
        Import.View view = (Import.View) body;
        Table taken = new Table("");
        LikeMessages warned = new LikeMessages();
        LikeMessages lost = new LikeMessages();
        Table left = new Table("");
        if (!view.shares().isEmpty()) {
            taken.row("OLD PATH", "SHARE", "TYPE", "VOLUME", "PATH", "ACCESS", "CLIENTS");
        }
        for (Import.Taken one : view.shares()) {
            ShareCommands.row(taken, one.path(), one.share().as(1));
            one.warnings().forEach(warning -> warned.add(one.share().name(), warning));
            if (!one.lost().isEmpty()) {
                lost.add(one.share().name(), "imported without " + String.join("; ", one.lost()));
            }
        }
        lost.forEach(verbose, left::row);
        view.skipped().forEach(one -> left.row(one.what(), one.why()));
        int width = width();
        String rest = left.text(width);
        String title = "\nNot imported (to add a share manually, run: sfo share create):\n";
        Table warnings = new Table("");
        warned.forEach(verbose, (shares, warning) -> warnings.row("warning:", shares + ": " + warning));
        String cautions = warnings.text(width);
        return taken.text(width)
                + (cautions.isEmpty() ? "" : "\n" + cautions)
                + (rest.isEmpty() ? "" : title + rest)
                + missing(view.missingDirectories());
    }

    private String missing(List<String> directories) {
        if (directories.isEmpty()) {
            return "";
        }
        String list =
                directories.stream().map(directory -> "  " + directory + "\n").collect(Collectors.joining());
        return createDirectories
                ? "\nDirectories to create:\n" + list
                : "\nMissing directories:\n" + list
                        + "Copy the data there, correct --root, or add --create-directories.\n";
    }
}
