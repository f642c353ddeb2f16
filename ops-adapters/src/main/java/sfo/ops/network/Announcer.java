package sfo.ops.network;

import java.net.InetAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.network.packet.Frames;

/**
 * Announces failover addresses and resets clients' old connections. Both are repeated in the background, because the
 * first frame is easily lost on a switch port that is still learning or a NIC that has just gained carrier.
 */
final class Announcer implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(Announcer.class);
    private static final List<Long> AGAIN = List.of(100L, 300L, 1000L, 3000L, 10_000L);
    /**
     * The interval of periodic announcements. If a formerly active appliance wakes from a hang, it briefly sends from
     * the failover MAC. Switches then forward clients' traffic to the wrong appliance until the next announcement or
     * other frame from the active one.
     */
    private static final Duration REFRESH = Duration.ofSeconds(5);

    private record Key(Namespace where, String device, String what) {}

    private interface Packet {
        void send() throws HostException;
    }

    /** An announcement that is being repeated. Not a record, because instances are compared by identity. */
    private static final class Running {
        private final List<RawSocket> sockets;
        private final List<Packet> packets;
        /** The announced MAC address; empty for resets. */
        private final byte[] mac;

        private final List<Future<?>> repeats = new ArrayList<>();
        private long refreshed = System.nanoTime();

        Running(List<RawSocket> sockets, List<Packet> packets, byte[] mac) {
            this.mac = mac;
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

        /** Skips the announcement if this host has just hung, because another appliance may now own the address. */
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
    private final ScheduledExecutorService timer = Executors.newSingleThreadScheduledExecutor(
            Thread.ofPlatform().daemon().name("announcer").factory());

    /** Starts only the periodic announcements, unless they are already running with this MAC address. */
    void refresh(Namespace where, String device, byte[] mac, List<InetAddress> addresses, Call call)
            throws HostException {
        Key key = announcing(where, device);
        Running former = running.get(key);
        if (former != null && Arrays.equals(former.mac, mac)) {
            return;
        }
        Running one = announcement(where, device, mac, addresses, call);
        Optional.ofNullable(running.put(key, one)).ifPresent(Running::end);
        refresh(key, one);
    }

    boolean announces(Namespace where, String device) {
        return running.containsKey(announcing(where, device));
    }

    private static Key announcing(Namespace where, String device) {
        return new Key(where, device, "announce");
    }

    /** Sends gratuitous ARP and unsolicited neighbour advertisements now, and repeats them until stopped. */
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
        return new Running(List.of(socket), packets, mac);
    }

    private void refresh(Key key, Running one) {
        long pause = REFRESH.toMillis();
        // Use a fixed delay, not a fixed rate, so that the runs missed during a hang are not made up afterwards.
        one.repeat(
                timer.scheduleWithFixedDelay(() -> again(key, one, one::refresh), pause, pause, TimeUnit.MILLISECONDS));
    }

    /**
     * Resets clients' connections with a "tickle ACK", an ACK with invalid sequence numbers. The client replies with
     * the valid numbers. This host does not know the connection, so it answers with a reset that the client accepts.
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
                    // One unreachable client must not prevent the other resets.
                    LOG.info("failed to reset connection {}: {}", c, e.getMessage());
                }
            });
        }
        Key key = new Key(where, device, "reset");
        Running one = new Running(List.of(v4, v6), packets, new byte[0]);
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

    /** Stops the announcements and resets on one device. */
    void stop(Namespace where, String device) {
        running.forEach((key, one) -> {
            if (key.where().equals(where) && key.device().equals(device)) {
                stop(key, one);
            }
        });
    }

    /** Stops all announcements and resets in a namespace. An open socket would keep it alive after its deletion. */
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
