package sfo.it.harness;

/** Damages a backing as a faulty disk does: without a write that the appliance could see. */
public final class BitRot {
    private BitRot() {}

    /** A script for an appliance that runs {@code damage} unseen. The agent then starts new watchers. */
    public static String of(String damage) {
        return "set -e; watchers=$(pgrep -x sfo-watch); kill -STOP $watchers\n" + damage + "\nkill -KILL $watchers";
    }
}
