package sfo.it.harness;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;
import sfo.it.cluster.Node;
import sfo.it.cluster.Unchecked;

/** Samples every two milliseconds which embedded appliances answer on the failover address. */
public final class WireWatch implements AutoCloseable {
    private final Supplier<List<Node>> answering;
    private final Set<List<Node>> samples = ConcurrentHashMap.newKeySet();
    private final Thread thread = new Thread(this::watch, "wire watch");
    private volatile boolean closed;

    private WireWatch(Supplier<List<Node>> answering) {
        this.answering = answering;
    }

    public static WireWatch start(Supplier<List<Node>> answering) {
        WireWatch watch = new WireWatch(answering);
        watch.sample();
        watch.thread.setDaemon(true);
        watch.thread.start();
        return watch;
    }

    private void watch() {
        while (!closed) {
            sample();
            LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(2));
        }
    }

    private void sample() {
        List<Node> nodes = answering.get();
        // The appliances are read one after the other, so a handover can look like an overlap. Read again to confirm
        // it.
        samples.add(nodes.size() > 1 ? answering.get() : nodes);
    }

    private Set<List<Node>> finish() {
        assertThat(thread.isAlive()).as("the sampling thread is running").isTrue();
        close();
        sample();
        return samples;
    }

    /** Ends the watch, and asserts that only the allowed appliances answered, and never two at once. */
    public void assertOneAtATime(Node... allowed) {
        assertThat(finish())
                .allMatch(nodes -> nodes.size() <= 1 && List.of(allowed).containsAll(nodes));
        assertThat(samples).as("an appliance has answered").anyMatch(nodes -> !nodes.isEmpty());
    }

    /** Ends the watch, and asserts that this appliance and no other answered in every sample. */
    public void assertUninterrupted(Node active) {
        assertThat(finish()).containsExactly(List.of(active));
    }

    /** Ends the watch, and asserts that no appliance answered. */
    public void assertSilent() {
        assertThat(finish()).containsExactly(List.of());
    }

    @Override
    public void close() {
        closed = true;
        Unchecked.run(thread::join);
    }
}
