package sfo.ops.network;

import java.net.InetAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;

/**
 * Tells the wire where a failover address is now, and clients that their old connections are gone: at once, and again in
 * the background, since a first frame is easily lost (a switch port that still learns, a NIC that just got carrier).
 */
final class Announcer implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(Announcer.class);
    private static final List<Long> AGAIN = List.of(100L, 300L, 1000L, 3000L, 10_000L);
    /**
     * An appliance that hung, and goes on, speaks for the address until it lets go: from then on switches look for it there,
     * until its holder speaks, which it may have no other reason to.
     */
    private static final Duration REFRESH = Duration.ofSeconds(5);

    private record Key(Namespace where, String device, String what) {}

    private interface Packet {
        void send() throws HostException;
    }

    /** One announcement that is being repeated; each is itself, so no record. */
    private static final class Running {
        private final List<RawSocket> sockets;
        private final List<Packet> packets;
        private final List<Future<?>> repeats = new ArrayList<>();
        private long refreshed = System.nanoTime();

        Running(List<RawSocket> sockets, List<Packet> packets) {
            this.sockets = sockets;
            this.packets = packets;
        }

        void send() throws HostException {
            for (Packet packet : packets) {
                packet.send();
            }
        }

        synchronized void repeat(Future<?> at) {
            repeats.add(at);
        }

        /** Unless this host hung itself: another one may hold the address now. */
        void refresh() throws HostException {
            long last = refreshed;
            refreshed = System.nanoTime();
            if (refreshed - last < REFRESH.plusSeconds(1).toNanos()) {
                send();
            }
        }

        synchronized void end() {
            repeats.forEach(at -> at.cancel(false));
            sockets.forEach(RawSocket::close);
        }
    }

    private final Map<Key, Running> running = new ConcurrentHashMap<>();
    private final ScheduledExecutorService timer = Executors.newSingleThreadScheduledExecutor(work -> {
        Thread thread = new Thread(work, "announcer");
        thread.setDaemon(true);
        return thread;
    });

    /** As {@link #announce} goes on: for an interface that was opened before this agent began. */
    void refresh(Namespace where, String device, byte[] mac, List<InetAddress> addresses, Call call)
            throws HostException {
        Key key = announcing(where, device);
        Running one = announcement(where, device, mac, addresses, call);
        running.put(key, one);
        refresh(key, one);
    }

    boolean announces(Namespace where, String device) {
        return running.containsKey(announcing(where, device));
    }

    private static Key announcing(Namespace where, String device) {
        return new Key(where, device, "announce");
    }

    /** Gratuitous ARP and unsolicited neighbour advertisements, until it is stopped; the first are sent when this returns. */
    void announce(Namespace where, String device, byte[] mac, List<InetAddress> addresses, Call call)
            throws HostException {
        Key key = announcing(where, device);
        Running one = announcement(where, device, mac, addresses, call);
        start(key, one, call);
        refresh(key, one);
    }

    private static Running announcement(
            Namespace where, String device, byte[] mac, List<InetAddress> addresses, Call call) throws HostException {
        RawSocket socket = RawSocket.sender(where, device, call);
        List<Packet> packets = new ArrayList<>();
        for (InetAddress address : addresses) {
            for (byte[] frame : Frames.announcement(mac, address)) {
                packets.add(() -> socket.trySend(frame));
            }
        }
        return new Running(List.of(socket), packets);
    }

    private void refresh(Key key, Running one) {
        long pause = REFRESH.toMillis();
        // what was due while this host hung is not made up for
        one.repeat(
                timer.scheduleWithFixedDelay(() -> again(key, one, one::refresh), pause, pause, TimeUnit.MILLISECONDS));
    }

    /**
     * Makes clients notice that their connections ended: each gets an acknowledgement that fits nothing, answers with
     * what would fit, and this host, which knows no such connection, resets it.
     */
    void reset(Namespace where, String device, List<Connections.Connection> connections, Call call)
            throws HostException {
        if (connections.isEmpty()) {
            return;
        }
        RawSocket v4 = RawSocket.packets(where, false, call);
        RawSocket v6 = RawSocket.packets(where, true, call);
        List<Packet> packets = new ArrayList<>();
        for (Connections.Connection c : connections) {
            byte[] segment = Frames.segment(c.server(), c.serverPort(), c.client(), c.clientPort());
            RawSocket socket = c.client().getAddress().length == 4 ? v4 : v6;
            packets.add(() -> {
                try {
                    socket.send(segment, c.client());
                } catch (HostException e) {
                    // one client that no route leads to any more must not keep the others from being told
                    LOG.info("failed to reset connection {}: {}", c, e.getMessage());
                }
            });
        }
        Key key = new Key(where, device, "reset");
        Running one = new Running(List.of(v4, v6), packets);
        start(key, one, call);
        long end = AGAIN.get(AGAIN.size() - 1) + 1;
        one.repeat(timer.schedule(() -> stop(key, one), end, TimeUnit.MILLISECONDS));
    }

    private void start(Key key, Running next, Call call) throws HostException {
        call.check("announcing " + key.device());
        Running former = running.put(key, next);
        if (former != null) {
            former.end();
        }
        try {
            next.send();
        } catch (HostException e) {
            stop(key, next);
            throw e;
        }
        for (long millis : AGAIN) {
            next.repeat(timer.schedule(() -> again(key, next, next::send), millis, TimeUnit.MILLISECONDS));
        }
    }

    private void again(Key key, Running one, Packet packet) {
        try {
            packet.send();
        } catch (HostException e) {
            LOG.warn(
                    "stopped sending {} packets on {} in network namespace {} early: {}",
                    key.what(),
                    key.device(),
                    key.where(),
                    e.getMessage());
            stop(key, one);
        }
    }

    /** Ends what goes on for one device. */
    void stop(Namespace where, String device) {
        running.forEach((key, one) -> {
            if (key.where().equals(where) && key.device().equals(device)) {
                stop(key, one);
            }
        });
    }

    /** Ends what goes on in a namespace: an open socket would keep it alive after its name is gone. */
    void stop(Namespace where) {
        running.forEach((key, one) -> {
            if (key.where().equals(where)) {
                stop(key, one);
            }
        });
    }

    private void stop(Key key, Running one) {
        running.remove(key, one);
        one.end();
    }

    @Override
    public void close() {
        running.forEach(this::stop);
        timer.shutdownNow();
    }
}
