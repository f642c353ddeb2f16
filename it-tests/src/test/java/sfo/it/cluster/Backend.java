package sfo.it.cluster;

import java.util.Set;
import sfo.it.cluster.installed.InstalledCluster;
import sfo.it.cluster.machine.MachineCluster;

/** The kinds of cluster, the cheapest first. */
public enum Backend {
    EMBEDDED,
    NAMESPACE,
    MACHINE;

    Set<Need> offers() {
        return switch (this) {
            case EMBEDDED -> Set.of(Need.SIMULATED_HOSTS, Need.LOCAL_AGENTS);
            case NAMESPACE -> Set.of(Need.REAL_SERVERS, Need.LOCAL_AGENTS);
            case MACHINE -> Set.of(Need.REAL_SERVERS, Need.OWN_KERNEL, Need.INSTALLED_SYSTEM);
        };
    }

    Cluster create(ClusterSpec spec) throws Exception {
        return switch (this) {
            case EMBEDDED -> new EmbeddedCluster(spec);
            case NAMESPACE -> new NamespaceCluster(spec);
            case MACHINE ->
                spec.needs(Need.INSTALLED_SYSTEM) ? InstalledCluster.create(spec) : new MachineCluster(spec);
        };
    }
}
