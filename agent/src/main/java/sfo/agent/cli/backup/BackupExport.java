package sfo.agent.cli.backup;

import java.io.IOException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import sfo.agent.cli.command.Subcommand;
import sfo.protocol.control.Answer;
import sfo.protocol.model.Invalid;
import sfo.protocol.model.Inventory;
import sfo.protocol.model.Names;

@Command(
        name = "export",
        description =
                "Export a signed config backup for storage off the appliances. It contains no data, keys or passwords.",
        footer = {"", "Examples:", "  sfo backup export a --output a.backup", "  sfo backup export a 17"})
final class BackupExport extends Subcommand {
    @Parameters(
            index = "0",
            arity = "0..1",
            paramLabel = "APPLIANCE",
            description = "The appliance that was backed up. Default: this appliance. A backup contains the groups that"
                    + " were active on that appliance.")
    @Nullable
    String appliance;

    @Parameters(
            index = "1",
            arity = "0..1",
            paramLabel = "NUMBER",
            description = "The backup number. Default: the newest backup.")
    @Nullable
    String number;

    @Option(
            names = {"-o", "--output"},
            paramLabel = "FILE",
            description = "Write to this file, which must not exist yet. Default: standard output.")
    @Nullable
    String output;

    @Override
    protected Answer run() {
        String owner = appliance == null
                ? await(operations().appliance().status()).appliance()
                : Names.appliance("appliance", appliance);
        Answer answer = await(operations()
                .backups()
                .exportBackup(
                        owner,
                        number == null ? OptionalLong.empty() : OptionalLong.of(BackupCommands.sequence(number))));
        if (!(answer.body().orElse(null) instanceof String text)) {
            return answer;
        }
        if (await(operations().backups().readBackup(text, false)).body().orElse(null) instanceof Inventory inventory
                && inventory.groups().isEmpty()) {
            return Answer.refused(
                    "This backup of " + owner
                            + " contains no groups. Export a backup of the active appliance; see: sfo status",
                    List.of());
        }
        if (output == null) {
            return answer;
        }
        Path file = session().console.folder().resolve(output);
        try {
            Files.writeString(file, text, StandardOpenOption.CREATE_NEW, StandardOpenOption.SYNC);
        } catch (FileAlreadyExistsException e) {
            throw new Invalid("--output", output, "a file that does not exist yet");
        } catch (IOException e) {
            throw new Invalid("--output", output, "a file in a writable directory (" + e + ")");
        }
        return Answer.done("Exported the config backup of " + owner + " to " + file);
    }

    @Override
    protected String render(Object body) {
        return (String) body;
    }
}
