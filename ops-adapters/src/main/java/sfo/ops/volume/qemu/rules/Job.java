package sfo.ops.volume.qemu.rules;

/** The state of a core daemon's mirror job. */
public enum Job {
    NONE,
    COPYING,
    /** Every new write is sent to the replica. */
    READY,
    /** The job has ended with an error, and has not been dismissed. QEMU acknowledges writes without the replica. */
    FAILED;

    public boolean runs() {
        return this == COPYING || this == READY;
    }
}
