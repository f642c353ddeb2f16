package sfo.it.cluster;

import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.TestInfo;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.RegisterExtension;

/** The base of cluster tests. It closes a test's cluster, and attaches the agents' logs to a failure. */
@Timeout(value = 25, unit = TimeUnit.MINUTES)
@SuppressWarnings("NullAway.Init")
public abstract class Scenario {
    protected static final String GROUP = Cluster.GROUP;
    protected static final String ADDRESS = Cluster.ADDRESS;
    protected static final String TANK = Cluster.TANK;
    private static final Map<Class<?>, ClusterPool> POOLS = new ConcurrentHashMap<>();

    protected Cluster cluster;

    /** The first two appliances. */
    protected Node a;

    protected Node b;
    private boolean open;
    private Consumer<Cluster> release = Cluster::close;

    @RegisterExtension
    final AfterEachCallback cleanUp = context -> end(context.getExecutionException());

    /** A specification that every back end can run. */
    protected static ClusterSpec anyCluster() {
        return ClusterSpec.needing();
    }

    protected static ClusterSpec simulatedHosts() {
        return ClusterSpec.needing(Need.SIMULATED_HOSTS);
    }

    protected static ClusterSpec realServers() {
        return ClusterSpec.needing(Need.REAL_SERVERS);
    }
    /**
     * A specification with real servers on this machine, so that the scenario can access their processes and files
     * directly.
     */
    protected static ClusterSpec localServers() {
        return ClusterSpec.needing(Need.REAL_SERVERS, Need.LOCAL_AGENTS);
    }

    protected static ClusterSpec ownKernels() {
        return ClusterSpec.needing(Need.REAL_SERVERS, Need.OWN_KERNEL);
    }
    /** Gives the test a new cluster whose appliances are all powered off. */
    protected final void create(ClusterSpec spec) {
        use(spec::create, Cluster::close);
    }
    /** Gives the test a new cluster that already serves the group. */
    protected final void serve(ClusterSpec spec) {
        use(spec::serve, Cluster::close);
    }
    /**
     * Gives the test a serving cluster that it shares with the other tests of its class. All of those tests must pass
     * the same specification.
     */
    protected final void reuse(ClusterSpec spec) {
        ClusterPool pool = POOLS.computeIfAbsent(getClass(), owner -> new ClusterPool(spec));
        use(pool::take, pool::giveBack);
    }

    private void use(Supplier<Cluster> source, Consumer<Cluster> afterSuccess) {
        end(Optional.empty());
        cluster = source.get();
        open = true;
        release = afterSuccess;
        a = cluster.home();
        b = cluster.peerOf(a);
    }

    private void end(Optional<Throwable> failure) {
        if (!open) {
            return;
        }
        open = false;
        if (failure.isEmpty()) {
            release.accept(ClusterSpec.closeOnFailure(cluster, Cluster::assertNoUnexpectedRollback));
        } else {
            try (Cluster failed = cluster) {
                failed.attachLogs(failure.get());
            }
        }
    }

    @AfterAll
    static void closeSharedClusters(TestInfo test) {
        test.getTestClass().map(POOLS::remove).ifPresent(ClusterPool::close);
    }

    protected final EmbeddedCluster embedded() {
        return cluster.embedded();
    }

    protected final Switch lan() {
        return cluster.real().network();
    }
    /** The host that runs user-space client programs. */
    protected final Shell client() {
        return cluster.real().client();
    }

    protected static void until(String description, Callable<Boolean> condition) {
        Wait.until(description, condition);
    }
}
