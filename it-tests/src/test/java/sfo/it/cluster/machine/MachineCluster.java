package sfo.it.cluster.machine;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import sfo.agent.lab.Programs;
import sfo.it.cluster.ClusterSpec;
import sfo.it.cluster.NamespaceCluster;
import sfo.it.cluster.Node;

/**
 * A cluster whose members are user-mode Linux machines. The witness needs no separate kernel, so it runs in namespaces
 * on this host.
 */
public class MachineCluster extends NamespaceCluster {
    public MachineCluster(ClusterSpec spec) throws Exception {
        this(spec, (cluster, name) -> {
            Node member = new MachineNode(cluster, name);
            member.addSettings(Tunnels.OFF);
            return member;
        });
    }

    /** @param newMember creates a member, given its name */
    @SuppressWarnings("this-escape")
    public MachineCluster(ClusterSpec spec, BiFunction<MachineCluster, String, Node> newMember) throws Exception {
        super(spec);
        try {
            nodes.replaceAll(node -> node.isWitness() ? node : newMember.apply(this, node.name()));
        } catch (RuntimeException | AssertionError e) {
            lab.close();
            throw e;
        }
    }

    public final Programs programs() {
        return programs;
    }

    /** Boots the members together, without starting their agents. */
    public final void boot() {
        CompletableFuture.allOf(members().stream()
                        .filter(member -> !member.hasPower())
                        .map(member -> CompletableFuture.runAsync(
                                member::boot, work -> new Thread(work, "boot of " + member).start()))
                        .toArray(CompletableFuture<?>[]::new))
                .join();
    }

    @Override
    public void start() {
        boot();
        super.start();
    }

    /** System calls are slow in user-mode Linux, and a faster client would starve the agent. */
    @Override
    protected Duration pace() {
        return Duration.ofMillis(500);
    }
}
