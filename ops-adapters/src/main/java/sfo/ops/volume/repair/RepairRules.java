package sfo.ops.volume.repair;

import sfo.ops.volume.state.Evidence;

/** Decides which copy of a block wins. */
public final class RepairRules {
    public enum Action {
        NONE,
        /** Writes the replica's content through the mirror. */
        TAKE_REPLICA,
        /** Writes the local content through the mirror, which repairs the replica. */
        REWRITE,
        /** The replica may have the only good copy, so nothing may overwrite it. */
        WAIT,
        LOST
    }

    private RepairRules() {}

    /**
     * @param local whether the local disk returns content that matches the checksum
     * @param replica the same for the replica; unknown if it was not read
     */
    public static Action decide(boolean local, Evidence replica) {
        return switch (replica) {
            case YES -> local ? Action.NONE : Action.TAKE_REPLICA;
            case NO -> local ? Action.REWRITE : Action.LOST;
            case UNKNOWN -> local ? Action.NONE : Action.WAIT;
        };
    }
}
