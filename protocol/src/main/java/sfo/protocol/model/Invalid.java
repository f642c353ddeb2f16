package sfo.protocol.model;

import java.util.List;
import java.util.Optional;

/** Thrown when an input value is invalid. The message names the value and what was expected. */
public final class Invalid extends IllegalArgumentException {
    private static final long serialVersionUID = 1L;

    private final transient List<Reason> reasons;
    private final transient Problem problem;
    private final String expected;

    public Invalid(String what, Object value, String expected) {
        this(what, value, expected, List.of());
    }

    private Invalid(Problem problem, String expected, List<Reason> reasons) {
        super(problem.message());
        this.problem = problem;
        this.expected = expected;
        this.reasons = reasons;
    }

    private Invalid(String what, Object value, String expected, List<Reason> reasons) {
        this(
                new Problem(what, String.valueOf(value), what + " \"" + value + "\": expected " + expected),
                expected,
                reasons);
    }

    /** Returns the error for a property of a named object. The {@link Problem}'s subject is the property alone. */
    public static Invalid of(String what, String owner, Object value, String expected) {
        String message = what + " of " + owner + " \"" + value + "\": expected " + expected;
        return new Invalid(new Problem(what, String.valueOf(value), message), expected, List.of());
    }

    /** Returns the error for an option whose value is missing or must not be shown. */
    public static Invalid option(String option, String message) {
        return new Invalid(new Problem(option, "", message), message, List.of());
    }

    /** What would have been valid, for a message that already names the value. */
    public String expected() {
        return expected;
    }

    public static Optional<Problem> problem(Throwable error) {
        return error instanceof Invalid invalid ? Optional.of(invalid.problem) : Optional.empty();
    }

    /** Returns the error for a name that is already in use. */
    public static Invalid exists(String what, Object name, String expected) {
        return new Invalid(
                what,
                name,
                expected,
                List.of(ReasonCode.ALREADY_EXISTS.blocks(
                        what + " " + name + " already exists", "change that one, or choose another name")));
    }

    /** Returns the error for a name that does not exist. */
    public static Invalid notFound(String what, Object name, String expected) {
        return new Invalid(
                what,
                name,
                expected,
                List.of(ReasonCode.NOT_FOUND.blocks(
                        what + " " + name + " does not exist", "check the name, or create it first")));
    }

    /**
     * Returns the exception's reason codes, which let a script distinguish this error from a syntax error in the
     * command.
     */
    public static List<Reason> reasons(Throwable error) {
        return error instanceof Invalid invalid ? invalid.reasons : List.of();
    }
}
