package sfo.it.cluster.machine;

import sfo.it.cluster.Cluster;

/** Encryption of DRBD's link on machines. */
public final class Tunnels {
    public static final String SETTING = "sfo.encrypt-drbd = true";

    private Tunnels() {}

    /** Encrypts the cluster's new DRBD volumes. Call it before the first boot. */
    public static void enable(Cluster cluster) {
        LeaseModules.install(cluster);
        cluster.members().forEach(member -> member.addSettings(SETTING));
    }
}
