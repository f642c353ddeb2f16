package sfo.it.cluster;

import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.Consumer;

/** A pool of running clusters that scenarios reuse. A cluster on which a scenario failed is discarded. */
public final class ClusterPool implements AutoCloseable {
    private final Queue<Cluster> idle = new ConcurrentLinkedQueue<>();
    private final ClusterSpec spec;

    public ClusterPool(ClusterSpec spec) {
        this.spec = spec;
    }

    public void run(Consumer<Cluster> scenario) {
        giveBack(ClusterSpec.closeOnFailure(take(), scenario.andThen(Cluster::assertNoUnexpectedRollback)));
    }

    Cluster take() {
        Cluster cluster = idle.poll();
        return cluster == null ? spec.serve() : ClusterSpec.closeOnFailure(cluster, Cluster::restore);
    }

    void giveBack(Cluster cluster) {
        idle.add(ClusterSpec.closeOnFailure(cluster, Cluster::endScenario));
    }

    @Override
    public void close() {
        idle.forEach(Cluster::close);
    }
}
