package sfo.agent.cli.command;

import java.io.IOException;
import java.nio.file.FileSystemException;
import java.nio.file.Path;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import sfo.ops.exec.SecretFile;

/** The user's terminal for one command. Any method may block on a slow reader, so actors must not call them. */
public interface Console {
    /** Whether the console can prompt the user. */
    boolean canAsk();

    /** Whether the command runs in the operator's own process, and not in an agent. */
    default boolean isLocal() {
        return false;
    }

    /** Whether the output includes an operation's duration. Omitting it makes the output repeatable. */
    default boolean showsDuration() {
        return true;
    }

    /** Whether lines can be redrawn. */
    boolean terminal();

    /** The width in columns. */
    int width();

    /** The operator's working directory, against which relative file names are resolved. */
    Path folder();

    /** The local path of a file that the operator has named. The file need not exist. */
    default Path file(String name) {
        return folder().resolve(name);
    }

    /** Creates a file with mode 0600 where the operator typed the command. Never overwrites one. */
    default void save(String name, String secret) throws IOException {
        try {
            SecretFile.create(file(name), secret);
        } catch (FileSystemException e) {
            // The message of some is only the path.
            throw new IOException(e.toString(), e);
        }
    }

    void out(String text);

    void err(String text);

    /** Prints lines that overwrite those from the previous call, unless other output was printed in between. */
    void live(String lines);

    /** Prompts the user and returns the answer without its line feed; empty if the input has ended. */
    Optional<String> ask(String question);

    /** Like {@link #ask}, but does not echo the answer. */
    default Optional<String> askSecret(String question) {
        return ask(question);
    }

    /** Sets the message to show if the operator detaches before the command ends. */
    void onDetach(String text);

    /** Completes when the operator has disconnected. */
    CompletionStage<Void> gone();

    /** Thrown to end a command whose operator has disconnected or stopped reading. */
    final class Gone extends RuntimeException {
        private static final long serialVersionUID = 1L;

        public Gone(String why) {
            super(why);
        }
    }
}
