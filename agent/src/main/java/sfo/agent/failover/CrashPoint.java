package sfo.agent.failover;

/**
 * Lets crash tests halt the agent at a chosen point, as a power cut would. The system property {@code sfo.crash} names
 * a point and a step, for example {@code after-act:storage.mount.tank}. With the prefix {@code undo-}, the agent halts
 * while reverting that step. The property is not set in production.
 */
public enum CrashPoint {
    BEFORE_INTENT("before-intent"),
    AFTER_INTENT("after-intent"),
    AFTER_ACT("after-act"),
    AFTER_SUCCESS("after-success");

    private static final String AT = System.getProperty("sfo.crash", "");

    private final String point;

    CrashPoint(String point) {
        this.point = point;
    }

    void pass(String step, boolean inverse) {
        if (!AT.isEmpty() && AT.equals((inverse ? "undo-" : "") + point + ":" + step)) {
            Runtime.getRuntime().halt(137);
        }
    }
}
