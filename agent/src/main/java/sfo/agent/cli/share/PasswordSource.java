package sfo.agent.cli.share;

import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;
import sfo.agent.cli.command.Session;
import sfo.ops.api.HostException;
import sfo.ops.exec.SecretFile;
import sfo.protocol.model.Invalid;
import sfo.protocol.model.SavedText;

/** The option that says where to read a new password from. The password itself is never passed on the command line. */
final class PasswordSource {
    /** Samba's limit on the length of a password. */
    static final int MAX_BYTES = 255;

    @Option(
            names = "--password",
            paramLabel = "FILE",
            description =
                    "Read the password from the first line of FILE, which must have mode 0600, or from standard input if"
                            + " FILE is -. By default, the command prompts for it.")
    @Nullable
    String file;

    /** For a dry run, which does not prompt. */
    void checkIfGiven(Session session, String user) {
        if (file != null) {
            read(session, user);
        }
    }

    String read(Session session, String user) {
        if (file == null) {
            return prompt(session, user);
        }
        if (file.equals("-")) {
            return unpadded(session.console.askSecret("").orElse(""));
        }
        Path path = session.console.file(file);
        if (!Files.exists(path)) {
            // Do not echo the value, because it may be the password itself.
            throw new Session.Usage(
                    "--password: expected the name of an existing file that contains the password, or -");
        }
        try {
            return unpadded(SecretFile.lines(path).stream().findFirst().orElse(""));
        } catch (HostException e) {
            throw new Session.Usage("--password: " + e.getMessage());
        }
    }

    private static String prompt(Session session, String user) {
        if (!session.console.canAsk()) {
            throw new Session.Usage(
                    "cannot prompt for a password without a terminal; add --password FILE or --password -");
        }
        String first = valid(
                session.console.askSecret("New password for " + user + ": ").orElse(""));
        if (!session.console.askSecret("Repeat the password: ").equals(Optional.of(first))) {
            throw new Session.Usage("the passwords do not match. No changes were made.");
        }
        return first;
    }

    /** On Windows, {@code echo PASSWORD > FILE} adds a space, and nobody could then log on with that password. */
    private static String unpadded(String line) {
        String password = valid(line);
        if (password.endsWith(" ")) {
            throw Invalid.option(
                    "--password",
                    "the password ends with a space; remove the space. To keep it, leave out --password and type the password. No changes were made.");
        }
        return password;
    }

    /** Removes a byte order mark and a carriage return. Spaces are part of the password. */
    private static String valid(String line) {
        String password = SavedText.clean(line).replaceFirst("\n$", "");
        if (!isValid(password)) {
            throw Invalid.option(
                    "--password",
                    "expected a password of 1 to " + MAX_BYTES
                            + " bytes without control characters. No changes were made.");
        }
        return password;
    }

    static boolean isValid(String password) {
        return !password.isEmpty()
                && password.getBytes(StandardCharsets.UTF_8).length <= MAX_BYTES
                && password.chars().noneMatch(Character::isISOControl);
    }
}
