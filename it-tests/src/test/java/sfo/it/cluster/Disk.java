package sfo.it.cluster;

import sfo.testing.SimulatedDisk;

/** An appliance's block device. It has a volatile write cache, so a power cut loses what was not flushed. */
public interface Disk {
    /** The device's path on the appliance. */
    String device();

    /** Called after every boot. */
    void attach();

    /** The drive behind the device, which can also fail in part, flush slowly and count its flushes. */
    SimulatedDisk drive();

    default void failWrites() {
        drive().failWrites();
    }

    default void failReadsAndWrites() {
        drive().failWrites();
        drive().failReads();
    }

    /** Requests neither complete nor fail. */
    default void hang() {
        drive().hang();
    }

    /** Ends all faults. */
    default void repair() {
        drive().repair();
    }
}
