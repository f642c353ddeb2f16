package sfo.it.cluster;

/** An appliance's block device. It has a volatile write cache, so a power cut loses what was not flushed. */
public interface Disk {
    /** The device's path on the appliance. */
    String device();
    /** Called after every boot. */
    void attach();

    void failWrites();

    void failReadsAndWrites();
    /** Requests neither complete nor fail. */
    void hang();
    /** Ends all faults. */
    void repair();
}
