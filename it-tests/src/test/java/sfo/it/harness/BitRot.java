package sfo.it.harness;

/** Damages a backing as a faulty disk does: without a write that the appliance could see. */
public final class BitRot {
    private BitRot() {}

    /**
     * Wraps {@code damage} in a script that stops and then kills the write watchers, so that they miss it. The agent
     * starts new ones.
     */
    public static String of(String damage) {
        return "set -e; watchers=$(pgrep -x sfo-watch); kill -STOP $watchers\n" + damage + "\nkill -KILL $watchers";
    }
}
