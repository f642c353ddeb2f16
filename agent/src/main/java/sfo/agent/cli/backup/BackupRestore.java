package sfo.agent.cli.backup;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import sfo.agent.cli.command.OnGroup;
import sfo.agent.cli.command.Session;
import sfo.agent.cli.group.MembersCommands;
import sfo.agent.cli.render.Render;
import sfo.agent.rules.definition.DefinitionRules;
import sfo.agent.rules.definition.RestoreRules;
import sfo.protocol.control.Answer;
import sfo.protocol.control.Requests;
import sfo.protocol.model.ConfigBackup;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.Invalid;
import sfo.protocol.model.Inventory;
import sfo.protocol.model.Names;
import sfo.protocol.model.SavedText;

@Command(
        name = "restore",
        description = {
            "Restore a group's configuration from a backup.",
            "The command shows the changes and asks for confirmation. Files on volumes are not changed.",
            "If the group exists, its shares, targets and jobs are rolled back.",
            "If the group no longer exists on any appliance, it is rebuilt from this appliance's data disks"
                    + " and started. Warning: if another appliance still serves the group, the data will diverge."
        },
        footer = {"", "Examples:", "  sfo backup restore g1 a 16 --dry-run", "  sfo backup restore g1 --file a.backup"})
final class BackupRestore extends OnGroup {
    @Parameters(
            index = "1",
            arity = "0..1",
            paramLabel = "APPLIANCE",
            description = "The appliance that was backed up.")
    @Nullable
    String appliance;

    @Parameters(
            index = "2",
            arity = "0..1",
            paramLabel = "NUMBER",
            description = "The backup number, as shown by: sfo backup list")
    @Nullable
    String number;

    @Option(
            names = "--file",
            paramLabel = "FILE",
            description = "Restore from an exported backup file instead of APPLIANCE and NUMBER.")
    @Nullable
    String file;

    @Option(
            names = "--trust-signer",
            description =
                    "Accept a file that was signed under another certificate authority, such as one that was lost.")
    boolean trustSigner;

    @Option(
            names = "--backing",
            paramLabel = "VOLUME=PATH",
            description = "When rebuilding a group, use this new path for a volume's disk.")
    List<String> backing = new ArrayList<>();

    @Mixin
    MembersCommands.NewMember nics = new MembersCommands.NewMember();

    @Option(names = "--dry-run", description = "Show the changes without applying them.")
    boolean dryRun;

    @Override
    protected Answer run() {
        Answer read = read();
        if (!(read.body().orElse(null) instanceof Inventory inventory)) {
            return Answer.of(read.exit(), "Cannot use the backup: " + read.text());
        }
        List<String> names =
                inventory.groups().stream().map(GroupDefinition::name).toList();
        if (!names.contains(group)) {
            throw new Invalid(
                    "group",
                    group,
                    names.isEmpty()
                            ? "a group in the backup, but none was active on " + inventory.appliance()
                            : oneOf(names));
        }
        GroupDefinition backup = inventory.groups().get(names.indexOf(group));
        return definition(group).map(now -> rollBack(now, backup)).orElseGet(() -> rebuild(backup));
    }

    private Answer read() {
        if (file != null && appliance == null) {
            return await(operations().backups().readBackup(text(file), trustSigner));
        }
        if (file == null && appliance != null && number != null) {
            return await(operations()
                    .backups()
                    .backup(Names.appliance("appliance", appliance), BackupCommands.sequence(number)));
        }
        throw new Session.Usage("expected either APPLIANCE and NUMBER, or --file FILE; see: sfo backup list");
    }

    private String text(String name) {
        Path path = session().console.folder().resolve(name);
        try {
            if (!Files.isRegularFile(path) || Files.size(path) > ConfigBackup.MAX_BYTES) {
                throw new Invalid("--file", name, "an existing file written by: sfo backup export");
            }
            return SavedText.of(Files.readAllBytes(path));
        } catch (IOException e) {
            throw new Invalid("--file", name, "a readable file (" + e + ")");
        }
    }

    private Answer rollBack(GroupDefinition now, GroupDefinition backup) {
        if (!backing.isEmpty() || !nics.nics().isEmpty()) {
            throw new Session.Usage("group " + group
                    + " exists, so its disks and NICs are not restored; to change them, see: sfo group replace --help");
        }
        List<String> changes = RestoreRules.diff(now, RestoreRules.rolledBack(now, backup));
        if (dryRun || changes.isEmpty()) {
            return Answer.done(
                    changes.isEmpty() ? "The group already matches the backup." : "Dry run: no changes were made.",
                    changes);
        }
        if (!confirmed(render(changes), "Apply these changes to group " + group + "?")) {
            return Session.unchanged();
        }
        Answer answer = await(operations().backups().rollBack(backup, operator()));
        return json ? answer.with(changes) : answer;
    }

    private Answer rebuild(GroupDefinition backup) {
        Optional<String> self =
                Optional.of(await(operations().appliance().status()).appliance());
        GroupDefinition here = DefinitionRules.withRebuilt(
                backup,
                new Requests.MembersChange(
                        group, self, self, nics.nics(), MembersCommands.backings(backing), Optional.empty()));
        if (!confirmed(
                Render.summary(here, width()),
                "If another appliance still serves " + group + ", the data will diverge. Serve it from the disks of "
                        + self.get() + "?")) {
            return Session.unchanged();
        }
        return follow("restore", group, news -> operations().backups().recoverGroup(here, dryRun, operator(), news));
    }

    private boolean confirmed(String preview, String question) {
        if (!json) {
            session().console.out(preview);
        }
        return session().confirmed(question, yes || dryRun);
    }

    @Override
    protected String render(Object body) {
        return body instanceof List<?> lines
                ? lines.stream().map(line -> line + "\n").collect(Collectors.joining())
                : "";
    }
}
