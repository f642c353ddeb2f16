package sfo.it.harness;

/** Simulates silent corruption of a volume's backing storage: the data changes, but the appliance sees no write. */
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
