package sfo.agent.group;

import static java.util.Objects.requireNonNullElse;

/** Turns the exception of a failed stage into text. */
public final class Failures {
    private Failures() {}

    /** The message of the cause. If that has none, as after a timeout, the exception's own message or its class. */
    public static String why(Throwable e) {
        Throwable cause = requireNonNullElse(e.getCause(), e);
        return requireNonNullElse(cause.getMessage(), message(e));
    }

    /** The exception's own message, or else its class. */
    static String message(Throwable e) {
        return requireNonNullElse(e.getMessage(), e.toString());
    }
}
