package sfo.it.simulate;

import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;

/** Two networks whose links can be cut in each direction. Each connects all appliances and a ping target. */
final class Network {
    /** The network of the agents and clients. Mirrors use {@link #STORAGE}. */
    static final int LAN = 0;

    static final int STORAGE = 1;
    static final int COUNT = 2;
    /** A host that always answers. On the LAN it is the gateway through which clients connect. */
    static final int PING_TARGET = -1;

    private record Link(int network, int from, int to) {}

    private final Set<Link> cut = new HashSet<>();
    private final Map<Link, Long> delays = new HashMap<>();

    /** Delays the agents' messages, as a congested TCP connection does. */
    void delay(int from, int to, long millis) {
        delays.put(new Link(LAN, from, to), millis);
    }

    long delayOf(int from, int to) {
        return delays.isEmpty() ? 0 : delays.getOrDefault(new Link(LAN, from, to), 0L);
    }

    boolean passes(int network, int from, int to) {
        return cut.isEmpty() || !cut.contains(new Link(network, from, to));
    }

    boolean bothWays(int network, int one, int other) {
        return passes(network, one, other) && passes(network, other, one);
    }

    void cut(int network, int from, int to) {
        cut.add(new Link(network, from, to));
    }

    void cutApart(int one, int other) {
        for (int network = 0; network < COUNT; network++) {
            cut(network, one, other);
            cut(network, other, one);
        }
    }

    boolean apart(int one, int other) {
        for (int network = 0; network < COUNT; network++) {
            if (bothWays(network, one, other)) {
                return false;
            }
        }
        return true;
    }

    void isolate(int node, int nodes) {
        for (int other = PING_TARGET; other < nodes; other++) {
            if (other != node) {
                cutApart(node, other);
            }
        }
    }

    void unplug(int network, int node, int nodes) {
        for (int other = PING_TARGET; other < nodes; other++) {
            cut(network, node, other);
            cut(network, other, node);
        }
    }

    void heal() {
        cut.clear();
        delays.clear();
    }
}
