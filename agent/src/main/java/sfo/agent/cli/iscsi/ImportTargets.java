package sfo.agent.cli.iscsi;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import sfo.agent.cli.command.OnGroup;
import sfo.agent.cli.command.Session;
import sfo.agent.cli.render.Table;
import sfo.agent.cli.share.ImportRoots;
import sfo.agent.operations.TargetOperations;
import sfo.agent.rules.definition.TargetImportRules;
import sfo.ops.exec.SecretFile;
import sfo.ops.share.importer.TargetImporter;
import sfo.protocol.control.Answer;
import sfo.protocol.control.ExitCode;
import sfo.protocol.control.TargetImport;
import sfo.protocol.control.Views;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.Invalid;
import sfo.protocol.model.IscsiTarget;
import sfo.protocol.model.Names;
import sfo.protocol.model.Reason;

@Command(
        name = "import",
        description = {
            "Import iSCSI targets from tgt or targetcli, with their IQNs, LUN numbers, serial numbers and access rules.",
            "Run this command on the active appliance. Each LUN must already be a file on one of the group's volumes. The"
                    + " command first shows what it will import, and what it cannot."
        },
        footer = {
            "",
            "Examples:",
            "  sfo target import g1 /etc/tgt/targets.conf --root /srv/luns=tank:luns --dry-run",
            "  sfo target import g1 saveconfig.json --root /dev/vg0=tank:luns"
        })
final class ImportTargets extends OnGroup {
    @Parameters(
            index = "1..*",
            arity = "1..*",
            paramLabel = "FILE",
            description = "A targets.conf or a saveconfig.json.")
    List<String> files = new ArrayList<>();

    @Mixin
    ImportRoots roots = new ImportRoots();

    @Option(names = "--dry-run", description = "Show what would be imported, without making changes.")
    boolean dryRun;

    @Option(
            names = "--strict",
            description = "Import nothing, and exit with code 3, unless every target can be imported.")
    boolean strict;

    @Override
    protected Answer run() {
        GroupDefinition definition = known(Names.name("group", group));
        List<Views.GroupView> all = groups();
        Optional<Views.GroupView> elsewhere = all.stream()
                .filter(view -> view.definition().name().equals(group) && !view.servedHere())
                .findFirst();
        if (elsewhere.isPresent()) {
            return Answer.refused(
                    "the LUN files can be read only where group " + group + " is served. Its active appliance is "
                            + elsewhere.get().claim().appliance() + ".",
                    List.of());
        }
        TargetImporter source = TargetImporter.read(
                files.stream().map(session().console.folder()::resolve).toList());
        TargetImport.View view = new TargetImportRules(
                        all.stream().map(Views.GroupView::definition).toList(),
                        roots.of(this, definition),
                        this::size,
                        TargetOperations::newSerial)
                .decide(definition, source.found(), source.skipped());
        if (view.targets().isEmpty() || (strict && !view.skipped().isEmpty())) {
            String why = view.skipped().isEmpty()
                    ? "the files contain no targets"
                    : view.targets().isEmpty()
                            ? "no target can be imported"
                            : "something would be left out, and --strict was given";
            return Answer.refused("Nothing was imported: " + why + ".", List.of())
                    .with(view);
        }
        String count = view.targets().size() + (view.targets().size() == 1 ? " target" : " targets");
        if (dryRun) {
            return Answer.done(count + " would be imported. No changes were made.", view);
        }
        if (!yes) {
            session().console.err(render(view));
        }
        if (!confirmed("Import " + count + " into group " + group + "?")) {
            return Session.unchanged();
        }
        Answer answer = importAll(view, source, "Imported " + count + ".");
        return yes || json ? answer.with(view) : answer;
    }

    /** Imports the targets until one fails. */
    private Answer importAll(TargetImport.View view, TargetImporter source, String done) {
        List<Reason> warnings = new ArrayList<>();
        boolean changed = false;
        for (TargetImport.Taken taken : view.targets()) {
            Answer answer = importOne(taken.target(), taken.target().chapUser().map(source::secret));
            if (answer.exit() != ExitCode.DONE) {
                return !changed
                        ? answer
                        : new Answer(
                                ExitCode.NEEDS_ATTENTION,
                                "only the targets before " + taken.target().name()
                                        + " were imported. Fix the cause, then repeat the command.\n" + answer.text(),
                                answer.reasons(),
                                Optional.empty());
            }
            changed = true;
            warnings.addAll(answer.reasons());
        }
        return Answer.done(done).besides(warnings.stream().distinct().toList());
    }

    private Answer importOne(IscsiTarget target, Optional<String> secret) {
        Optional<Path> file = secret.map(any -> operations().settings().run().resolve("chap-" + UUID.randomUUID()));
        try {
            try {
                if (file.isPresent()) {
                    SecretFile.write(file.get(), secret.orElseThrow() + "\n");
                }
                return await(operations().targets().importTarget(group, target, file, operator()));
            } finally {
                if (file.isPresent()) {
                    Files.deleteIfExists(file.get());
                }
            }
        } catch (IOException e) {
            throw new UncheckedIOException("cannot pass on the CHAP secret of " + target.name(), e);
        }
    }

    /** Returns the file's size. Symbolic links are not followed, because their targets may not be on the volume. */
    private Optional<Long> size(String volume, String path) {
        Path mount = operations().volumes().mountPoint(group, volume);
        Path file = mount.resolve(path);
        try {
            return Files.isRegularFile(file, LinkOption.NOFOLLOW_LINKS)
                            && file.toRealPath().startsWith(mount.toRealPath())
                    ? Optional.of(Files.size(file))
                    : Optional.empty();
        } catch (IOException e) {
            throw new Invalid("file", file, "one that the agent can read (" + e + ")");
        }
    }

    @Override
    protected String render(Object body) {
        TargetImport.View view = (TargetImport.View) body;
        int width = width();
        Table taken = TargetCommands.ListVerb.table();
        Table lost = new Table("  ");
        for (TargetImport.Taken one : view.targets()) {
            TargetCommands.ListVerb.rows(taken, group, one.target());
            if (!one.lost().isEmpty()) {
                lost.row(one.target().name(), String.join("; ", one.lost()));
            }
        }
        Table skipped = new Table("  ");
        view.skipped().forEach(one -> skipped.row(one.what(), one.why()));
        return (view.targets().isEmpty()
                        ? ""
                        : taken.text(width)
                                + "\nThe vendor, the product name and the NAA identifier of a LUN can change.\n")
                + section("Not carried over", lost.text(width))
                + section("Not imported", skipped.text(width));
    }

    private static String section(String title, String table) {
        return table.isEmpty() ? "" : "\n" + title + ":\n" + table;
    }
}
