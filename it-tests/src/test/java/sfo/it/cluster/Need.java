package sfo.it.cluster;

/** What a scenario can require of a back end. */
public enum Need {
    /** Hosts that the embedded adapters simulate as directories, so that the scenario can inspect them. */
    SIMULATED_HOSTS,
    /** The scenario handles the agents' processes or the appliances' files directly, or needs NICs to lose their carrier. */
    LOCAL_AGENTS,
    /** Real file systems, servers and networks. */
    REAL_SERVERS,
    /** A kernel for each member, as DRBD, LIO and the kernel's NFS server need. */
    OWN_KERNEL,
    /** Debian with systemd, udev and the product's package. */
    INSTALLED_SYSTEM
}
