package sfo.it.cluster.installed;

import static org.assertj.core.api.Assumptions.assumeThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import sfo.it.cluster.Cluster;
import sfo.it.cluster.ClusterSpec;
import sfo.it.cluster.Node;
import sfo.it.cluster.Unchecked;
import sfo.it.cluster.machine.MachineCluster;
import sfo.it.cluster.machine.UserModeLinux;
import sfo.ops.exec.Exec;

/** A cluster of {@link InstalledNode}s, including the witness. Their journals are kept in {@code it-tests/target/journals}. */
public final class InstalledCluster extends MachineCluster {
    private InstalledCluster(ClusterSpec spec) throws Exception {
        super(spec, InstalledNode::new);
        nodes.replaceAll(node -> node.isWitness() ? new InstalledNode(this, node.name()) : node);
    }

    public static InstalledCluster create(ClusterSpec spec) throws Exception {
        UserModeLinux.assumePossible();
        assumeThat(Exec.find("debootstrap")).as("debootstrap").isPresent();
        Distribution.assumeBuilt();
        return new InstalledCluster(spec);
    }

    /** Boots all machines together, and installs nothing. */
    public static void bootAll(Cluster cluster) {
        together(cluster.nodes(), Node::boot);
    }

    @Override
    public void start() {
        together(nodes.stream().filter(node -> !node.agentRuns()).toList(), Node::start);
        awaitAllUp();
    }

    static <T> void together(List<T> items, Consumer<T> action) {
        CompletableFuture.allOf(items.stream()
                        .map(item -> CompletableFuture.runAsync(
                                () -> action.accept(item), work -> new Thread(work, item.toString()).start()))
                        .toArray(CompletableFuture<?>[]::new))
                .join();
    }

    static void keepJournal(Node node) {
        Path kept = UserModeLinux.TARGET
                .resolve("journals")
                .resolve(node.home().resolveSibling("").getFileName());
        Unchecked.run(() -> Files.writeString(Files.createDirectories(kept).resolve(node + ".log"), node.log()));
    }

    @Override
    protected void destroy() {
        try {
            nodes.forEach(InstalledCluster::keepJournal);
        } finally {
            super.destroy();
        }
    }
}
