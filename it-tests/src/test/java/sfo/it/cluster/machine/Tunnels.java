package sfo.it.cluster.machine;

import sfo.it.cluster.Cluster;
import sfo.it.cluster.Node;

/**
 * Encryption of DRBD's link on machines. Their stock kernel lacks WireGuard, so their settings turn encryption off
 * unless a test enables it. Installed systems keep the product's default.
 */
public final class Tunnels {
    static final String OFF = "sfo.encrypt-drbd = false";

    private Tunnels() {}

    /** Encrypts the cluster's new DRBD volumes. Call it before the first boot. */
    public static void enable(Cluster cluster) {
        LeaseModules.install(cluster);
        cluster.members().forEach(Tunnels::useDefault);
    }

    /** Removes the setting. Takes effect at the agent's next start. */
    public static void useDefault(Node member) {
        member.editSettings(text -> text.replace(OFF, ""));
    }
}
