package sfo.agent.cli.share;

import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import sfo.agent.cli.command.DryRun;
import sfo.agent.cli.command.OnGroup;
import sfo.agent.cli.command.Session;
import sfo.agent.cli.render.Table;
import sfo.agent.operations.UserOperations.Import;
import sfo.agent.rules.definition.UserImportRules.Row;
import sfo.ops.exec.SecretFile;
import sfo.protocol.control.Answer;
import sfo.protocol.control.ExitCode;
import sfo.protocol.model.GroupUser;
import sfo.protocol.model.ShellWord;

/** {@code sfo user import}. */
@Command(
        name = "import",
        description = {
            "Add the users in a CSV file, all or none.",
            "The file's header names the columns name, groups, password and uid; only name is required. Existing users join the"
                    + " listed Unix groups, and keep their passwords. A user without a password gets a random one."
        },
        footer = {"", "Example: sfo user import g1 staff.csv --dry-run"})
public final class UserImport extends OnGroup {
    private static final SecureRandom RANDOM = new SecureRandom();
    /** Leaves out the characters that are easily mistaken for others. */
    private static final String ALPHABET = "abcdefghjkmnpqrstuvwxyz23456789";

    /**
     * What the import does with a row.
     *
     * @param action add, update or keep
     * @param password kept, set or generated
     */
    record Entry(String name, long uid, List<String> groups, String action, String password) {}

    /** @param passwordsFile empty if no password is generated */
    record View(List<Entry> users, List<String> ignoredColumns, String passwordsFile) {}

    @Parameters(
            index = "1",
            paramLabel = "FILE",
            description = "The CSV file. If it contains passwords, it must have mode 0600.")
    String file = "";

    @Option(
            names = "--save-passwords",
            paramLabel = "FILE",
            description = "The new file for the random passwords. Default: for staff.csv, staff-passwords.csv.")
    @Nullable
    String saveTo;

    @Mixin
    DryRun dryRun = new DryRun();

    public static String defaultPasswordsFile(String file) {
        return file.replaceFirst("(?i)\\.csv$", "") + "-passwords.csv";
    }

    @Override
    protected Answer run() {
        known(group);
        UserSheet sheet = read();
        Answer checked = await(operations().users().checkImport(group, sheet.rows()));
        if (!(checked.body().orElse("") instanceof Import found)) {
            return checked;
        }
        List<GroupUser> changed = found.plan().changed();
        List<Entry> entries = new ArrayList<>();
        Map<GroupUser, String> passwords = new HashMap<>();
        StringBuilder generated = new StringBuilder();
        for (Row row : sheet.rows()) {
            GroupUser user = found.plan().user(row);
            String password = "kept";
            if (!found.withPassword().contains(user.name())) {
                String secret = Objects.requireNonNullElseGet(sheet.passwords().get(row), UserImport::randomPassword);
                passwords.put(user, secret);
                password = sheet.passwords().containsKey(row) ? "set" : "generated";
                generated.append(sheet.passwords().containsKey(row) ? "" : user.name() + "," + secret + "\n");
            }
            boolean isNew = found.plan().before().users().stream()
                    .noneMatch(other -> other.name().equals(user.name()));
            String action = isNew ? "add" : changed.contains(user) || passwords.containsKey(user) ? "update" : "keep";
            entries.add(new Entry(user.name(), user.uid(), user.supplementaryGroups(), action, password));
        }
        String saved = generated.isEmpty() ? "" : Objects.requireNonNullElse(saveTo, defaultPasswordsFile(file));
        View view = new View(entries, sheet.ignored(), saved);
        // The passwords are on disk before any of them is set.
        if (!saved.isEmpty()) {
            save(saved, "name,password\n" + generated);
        }
        if (dryRun.on) {
            return Answer.done(summary(view) + "\nDry run. No changes were made.", view);
        }
        Answer stored = await(operations().users().importUsers(found.plan(), passwords, operator()));
        return stored.exit() == ExitCode.DONE
                ? stored.withText(summary(view)).with(view)
                : stored.withText(stored.text()
                        + (saved.isEmpty()
                                ? ""
                                : "\nKeep " + ShellWord.of(saved)
                                        + " if sfo user list shows its users. Otherwise, delete it."));
    }

    private UserSheet read() {
        Path path = session().console.file(file);
        if (!Files.isRegularFile(path)) {
            throw new Session.Usage(ShellWord.of(file) + ": expected an existing CSV file of at most "
                    + (UserSheet.MAX_BYTES >> 20) + " MiB");
        }
        try (InputStream in = Files.newInputStream(path)) {
            UserSheet sheet = UserSheet.parse(in.readNBytes(UserSheet.MAX_BYTES + 1));
            if (!sheet.passwords().isEmpty() && !SecretFile.isPrivate(path)) {
                throw new Session.Usage("the file contains passwords, and is accessible to other users; run: chmod 600 "
                        + ShellWord.of(file));
            }
            return sheet;
        } catch (IOException e) {
            throw new Session.Usage("cannot read " + ShellWord.of(file) + ": " + e);
        }
    }

    private void save(String name, String text) {
        try {
            if (Files.exists(session().console.file(name), LinkOption.NOFOLLOW_LINKS)) {
                throw new IOException("the file exists");
            }
            if (!dryRun.on) {
                session().console.save(name, text);
            }
        } catch (IOException e) {
            throw new Session.Usage("cannot save the random passwords in " + ShellWord.of(name) + ": " + e.getMessage()
                    + ". Nothing was imported. Name a new file with --save-passwords");
        }
    }

    /** Four groups of four characters, which is 79 bits. */
    private static String randomPassword() {
        return RANDOM.ints(16, 0, ALPHABET.length())
                .mapToObj(at -> ALPHABET.substring(at, at + 1))
                .collect(Collectors.joining())
                .replaceAll("(.{4})(?=.)", "$1-");
    }

    private String summary(View view) {
        Map<String, Long> counts =
                view.users().stream().collect(Collectors.groupingBy(Entry::action, Collectors.counting()));
        return (dryRun.on
                                ? "Users to add: %s, to update: %s, unchanged: %s."
                                : "Users added: %s, updated: %s, unchanged: %s.")
                        .formatted(
                                counts.getOrDefault("add", 0L),
                                counts.getOrDefault("update", 0L),
                                counts.getOrDefault("keep", 0L))
                + (view.passwordsFile().isEmpty()
                        ? ""
                        : "\nThe random passwords " + (dryRun.on ? "would be" : "are") + " in "
                                + ShellWord.of(view.passwordsFile()) + ".")
                + (view.ignoredColumns().isEmpty()
                        ? ""
                        : "\nIgnored columns: " + String.join(", ", view.ignoredColumns()) + ".");
    }

    @Override
    protected String render(Object body) {
        Table table = new Table("").row("USER", "UID", "GROUPS", "ACTION", "PASSWORD");
        for (Entry user : ((View) body).users()) {
            table.row(
                    user.name(),
                    Long.toString(user.uid()),
                    String.join(" ", user.groups()),
                    user.action(),
                    user.password());
        }
        return table.text(width());
    }
}
