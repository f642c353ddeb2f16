package sfo.agent.cli.backup;

import com.fasterxml.jackson.databind.JsonNode;
import com.google.common.collect.Sets;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import sfo.agent.cli.command.CommandGroup;
import sfo.agent.cli.command.Look;
import sfo.protocol.control.Answer;
import sfo.protocol.control.Views;
import sfo.protocol.json.Json;
import sfo.protocol.model.Invalid;
import sfo.protocol.model.Names;

@Command(
        name = "backup",
        description = "Manage config backups: versioned, checksummed and signed copies of an appliance's configuration,"
                + " stored on every peer.",
        subcommands = {
            BackupCommands.Now.class,
            BackupCommands.ListVerb.class,
            BackupCommands.Show.class,
            BackupCommands.Diff.class,
            BackupCommands.Verify.class,
            BackupExport.class,
            BackupRestore.class
        })
public final class BackupCommands extends CommandGroup {
    @Command(
            name = "now",
            description =
                    "Back up this appliance's configuration and send the backup to every peer. The command returns"
                            + " when each peer has stored it or is found to be unreachable.",
            footer = {"", "Example: sfo backup now"})
    static final class Now extends Look {
        @Override
        protected Answer run() {
            return await(operations().backups().backupNow());
        }

        @Override
        protected boolean onlyBody() {
            return false;
        }
    }

    @Command(
            name = "list",
            description = "List the backups stored on this appliance and its peers, with their age and validity.",
            footer = {"", "Example: sfo backup list"})
    static final class ListVerb extends Look {
        @Option(names = "--of", paramLabel = "APPLIANCE", description = "Show only the backups of APPLIANCE.")
        String of = "";

        @Override
        protected Answer run() {
            Answer answer = await(operations().backups().listBackups());
            return of.isEmpty() || !(answer.body().orElse(null) instanceof List<?> list)
                    ? answer
                    : answer.with(list.stream()
                            .filter(b -> ((Views.BackupView) b).appliance().equals(of))
                            .toList());
        }
    }

    /** Base class of the commands that select a backup by appliance and number. */
    abstract static class OfOne extends Look {
        @Parameters(index = "0", paramLabel = "APPLIANCE", description = "The appliance that was backed up.")
        String appliance = "";

        final Answer fetch(String number) {
            Names.appliance("appliance", appliance);
            return await(operations().backups().backup(appliance, sequence(number)));
        }
    }

    static long sequence(String number) {
        if (!number.matches("\\d{1,18}")) {
            throw new Invalid("backup", number, "a backup number; see: sfo backup list");
        }
        return Long.parseLong(number);
    }

    @Command(
            name = "show",
            description = "Print the contents of a backup as JSON.",
            footer = {"", "Example: sfo backup show a 17"})
    static final class Show extends OfOne {
        @Parameters(index = "1", paramLabel = "NUMBER", description = "The backup number, as shown by: sfo backup list")
        String number = "";

        @Override
        protected Answer run() {
            return fetch(number);
        }

        @Override
        protected String render(Object body) {
            return Json.MAPPER.valueToTree(body).toPrettyString() + "\n";
        }
    }

    @Command(
            name = "diff",
            description = "Show the differences between two backups of an appliance.",
            footer = {"", "Example: sfo backup diff a 16 17"})
    static final class Diff extends OfOne {
        @Parameters(index = "1", paramLabel = "OLD", description = "The number of the older backup.")
        String older = "";

        @Parameters(index = "2", paramLabel = "NEW", description = "The number of the newer backup.")
        String newer = "";

        @Override
        protected Answer run() {
            Answer one = fetch(older);
            Answer other = fetch(newer);
            if (one.body().isEmpty() || other.body().isEmpty()) {
                return one.body().isEmpty() ? one : other;
            }
            Map<String, String> changes = changes(
                    Json.MAPPER.valueToTree(one.body().get()),
                    Json.MAPPER.valueToTree(other.body().get()));
            return Answer.done(changes.isEmpty() ? "The backups are identical." : "", changes);
        }

        @Override
        protected String render(Object body) {
            StringBuilder text = new StringBuilder();
            ((Map<?, ?>) body)
                    .forEach((path, change) ->
                            text.append(path).append(": ").append(change).append('\n'));
            return text.toString();
        }
    }

    /** Maps each changed JSON pointer to {@code old -> new}. A missing value is shown as {@code (nothing)}. */
    static Map<String, String> changes(JsonNode older, JsonNode newer) {
        Map<String, String> before = new LinkedHashMap<>();
        Map<String, String> after = new LinkedHashMap<>();
        leaves("", older, before);
        leaves("", newer, after);
        Map<String, String> changes = new TreeMap<>();
        for (String path : Sets.union(before.keySet(), after.keySet())) {
            if (!Objects.equals(before.get(path), after.get(path))) {
                changes.put(
                        path, before.getOrDefault(path, "(nothing)") + " -> " + after.getOrDefault(path, "(nothing)"));
            }
        }
        return changes;
    }

    private static void leaves(String path, JsonNode node, Map<String, String> leaves) {
        if (node.isObject()) {
            node.properties().forEach(field -> leaves(path + "/" + field.getKey(), field.getValue(), leaves));
        } else if (node.isArray()) {
            for (int i = 0; i < node.size(); i++) {
                // Key array elements by name if possible, so that inserting a share shows as a single change.
                String name = node.get(i).path("name").asText(String.valueOf(i));
                leaves(path + "/" + name, node.get(i), leaves);
            }
        } else {
            leaves.put(path, node.toString());
        }
    }

    @Command(
            name = "verify",
            description = "Verify the checksum, signature and schema of every stored backup.",
            footer = {"", "Example: sfo backup verify"})
    static final class Verify extends Look {
        @Override
        protected Answer run() {
            return await(operations().backups().verifyBackups());
        }

        @Override
        protected boolean onlyBody() {
            return false;
        }
    }
}
