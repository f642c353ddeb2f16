package sfo.agent.group;

/** Turns the exception of a failed stage into text. */
final class Failures {
private Failures() {}


    static String why(Throwable e) {
        return String.valueOf((e.getCause() == null ? e : e.getCause()).getMessage());
    }
}
