package sfo.agent.cli.command;

import java.nio.file.Path;
import java.util.Optional;
import java.util.concurrent.CompletionStage;

/** The user's terminal for one command. Any method may block on a slow reader, so actors must not call them. */
public interface Console {
    /** Whether there is somebody to answer a question. */
    boolean canAsk();

    /** Whether the command runs in the operator's own process, and not in an agent. */
    default boolean isLocal() {
        return false;
    }

    /** Whether the output should say how long an operation took. Without that, equal results have equal texts. */
    default boolean showsDuration() {
        return true;
    }

    /** Whether lines can be redrawn. */
    boolean terminal();

    /** Columns. */
    int width();

    /** Where the operator is: relative names of files count from there. */
    Path folder();

    /** Where this agent can read a file that the operator has named. It need not exist. */
    default Path file(String name) {
        return folder().resolve(name);
    }

    void out(String text);

    void err(String text);

    /** Replaces the lines of the last call, if nothing else was printed since. */
    void live(String lines);

    /** The answer without its line feed; empty if the input has ended. */
    Optional<String> ask(String question);

    /** The same, without showing what is typed. */
    default Optional<String> askSecret(String question) {
        return ask(question);
    }

    /** What the operator is told on leaving before the end. */
    void onDetach(String text);

    /** Completes when the operator has left. */
    CompletionStage<Void> gone();

    /** The operator has left, or reads nothing any more: the command's work here is over. */
    final class Gone extends RuntimeException {
        private static final long serialVersionUID = 1L;

        public Gone(String why) {
            super(why);
        }
    }
}
