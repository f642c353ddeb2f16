package sfo.protocol.peer;

import java.util.List;

/**
 * A read-only command for another agent, posted as JSON to its hello port. Fields are append-only.
 *
 * @param width the width of the caller's terminal, in columns
 */
public record RemoteCommand(List<String> arguments, int width) {
    public static final String PATH = "/command";

    public RemoteCommand {
        arguments = List.copyOf(arguments);
    }

    /** The exit code, standard output and standard error. */
    public record Output(int exit, String out, String err) {}
}
