package sfo.agent.control;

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
import sfo.protocol.control.Answer;
import sfo.protocol.model.Invalid;
import sfo.protocol.model.Inventory;
import sfo.protocol.model.Names;

@Command(
        name = "export",
        description =
                "Write a signed config backup to a file, to be kept off the appliances. It holds no data, keys or passwords.",
        footer = {"", "Examples:", "  sfo backup export a --output a.backup", "  sfo backup export a 17"})
final class BackupExport extends Verb {
    @Parameters(
            index = "0",
            arity = "0..1",
            paramLabel = "APPLIANCE",
            description =
                    "Whose backup; by default this appliance's. A backup holds the groups that were active there.")
    @Nullable
    String appliance;

    @Parameters(
            index = "1",
            arity = "0..1",
            paramLabel = "NUMBER",
            description = "Which backup; by default the newest.")
    @Nullable
    String number;

    @Option(
            names = {"-o", "--output"},
            paramLabel = "FILE",
            description = "A new file; by default standard output.")
    @Nullable
    String output;

    @Override
    Answer run() {
        String owner = appliance == null
                ? session().await(operations().status()).appliance()
                : Names.name("appliance", appliance);
        Answer answer = session()
                .await(operations()
                        .exportBackup(
                                owner,
                                number == null ? OptionalLong.empty() : OptionalLong.of(BackupVerbs.sequence(number))));
        if (!(answer.body().orElse(null) instanceof String text)) {
            return answer;
        }
        if (session().await(operations().readBackup(text, false)).body().orElse(null) instanceof Inventory inventory
                && inventory.groups().isEmpty()) {
            return Answer.refused(
                    "This backup of " + owner
                            + " holds no group. Export a backup of the active appliance; see: sfo status",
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
        return Answer.done("The config backup of " + owner + " is in " + file);
    }

    @Override
    String render(Object body) {
        return (String) body;
    }
}
