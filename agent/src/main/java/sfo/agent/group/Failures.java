package sfo.agent.group;

/** Turns the exception of a failed stage into text. */
public final class Failures {
    private Failures() {}

    public static String why(Throwable e) {
        return String.valueOf((e.getCause() == null ? e : e.getCause()).getMessage());
    }
}
