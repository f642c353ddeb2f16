package sfo.protocol.model;

import java.util.List;

/** A value from outside that breaks a rule. The message names the value and what was expected. */
public final class Invalid extends IllegalArgumentException {
    private static final long serialVersionUID = 1L;

    private final transient List<Reason> reasons;

    public Invalid(String what, Object value, String expected) {
        this(what, value, expected, List.of());
    }

    private Invalid(String what, Object value, String expected, List<Reason> reasons) {
        super(what + " \"" + value + "\": expected " + expected);
        this.reasons = reasons;
    }

    /** For the name of a new object that is taken. */
    public static Invalid exists(String what, Object name, String expected) {
        return new Invalid(
                what,
                name,
                expected,
                List.of(ReasonCode.ALREADY_EXISTS.blocks(
                        what + " " + name + " already exists", "change that one, or choose another name")));
    }

    /** For the name of an object that does not exist. */
    public static Invalid notFound(String what, Object name, String expected) {
        return new Invalid(
                what,
                name,
                expected,
                List.of(ReasonCode.NOT_FOUND.blocks(
                        what + " " + name + " does not exist", "check the name, or create it first")));
    }

    /** The coded reasons of an exception, by which a script can tell it from a typing error. */
    public static List<Reason> reasons(Throwable error) {
        return error instanceof Invalid invalid ? invalid.reasons : List.of();
    }
}
