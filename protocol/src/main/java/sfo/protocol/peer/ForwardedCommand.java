package sfo.protocol.peer;

import com.fasterxml.jackson.annotation.JsonInclude;
import java.util.List;
import java.util.Optional;
import sfo.protocol.model.Problem;

/**
 * A request from the agent that forwards a command to the agent that runs it. It is posted as JSON to the hello port.
 * The first request only registers the command, and the second starts it. Any request can be repeated. Fields are
 * append-only.
 *
 * @param id random, and the same in all requests of one command
 * @param start present in the first request only
 * @param received how many events the caller has shown or answered
 * @param reply the answer to the last of those events, if it was a question
 * @param detach whether the operator has detached from the command
 */
public record ForwardedCommand(String id, Optional<Start> start, long received, Optional<Reply> reply, boolean detach) {
    public static final String PATH = "/forwarded";

    /** @param directory the operator's working directory */
    public record Start(
            List<String> arguments,
            int uid,
            String user,
            String directory,
            boolean canAsk,
            boolean terminal,
            int width) {}

    /**
     * @param text the operator's answer, or a file's content as Base64; empty if there is none
     * @param permissions of that file, such as {@code rw-------}
     */
    public record Reply(Optional<String> text, String permissions) {}

    public enum Kind {
        OUT,
        ERR,
        LIVE,
        ON_DETACH,
        ASK,
        ASK_SECRET,
        /** Asks for the file whose absolute path is the event's text. */
        FILE,
        /**
         * Asks to create a secret file. The text is its absolute path, a zero and its content. The reply's text is the
         * error, or an empty string. Only commands that the previous release lacks can use this.
         */
        SAVE,
        /** The last event. Its text is the exit code. */
        EXIT
    }

    /** @param problem with {@link Kind#EXIT}, the argument that was invalid */
    public record Event(
            Kind kind,
            String text,
            @JsonInclude(JsonInclude.Include.NON_ABSENT) Optional<Problem> problem) {
        public Event(Kind kind, String text) {
            this(kind, text, Optional.empty());
        }
    }

    /**
     * The response.
     *
     * @param events the events that the caller has not received yet
     * @param refusal the error if the agent does not know the command or refuses to run it; otherwise empty
     */
    public record Events(List<Event> events, String refusal) {
        public static Events refused(String why) {
            return new Events(List.of(), why);
        }
    }
}
