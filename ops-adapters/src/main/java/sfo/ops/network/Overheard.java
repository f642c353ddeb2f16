package sfo.ops.network;

import java.net.InetAddress;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;

/**
 * Detects a one-way partition, in which a peer answers no probe but may still serve clients. It listens for frames from
 * the peer, whose agent and mirrors keep trying to reach this appliance: by IP, and by ARP once their neighbour entry
 * expires.
 *
 * <p>IPv4 only. One thread per address waits on a socket that filters for that sender, and wakes at most once a second.
 */
final class Overheard implements AutoCloseable {
    private static final Duration OPEN = Duration.ofSeconds(5);
    private static final long WAIT_MILLIS = 5_000;
    private static final long PAUSE_MILLIS = 1_000;

    private final Map<InetAddress, Listener> listeners = new ConcurrentHashMap<>();
    private volatile boolean closed;

    /**
     * Listens until a few seconds after {@code over} returns true. Does nothing if the address already has a listener.
     */
    synchronized void listen(Namespace where, String device, InetAddress address, BooleanSupplier over) {
        if (address.getAddress().length == 4 && !listeners.containsKey(address)) {
            Listener listener = new Listener(where, device, address, over);
            listeners.put(address, listener);
            listener.start();
        }
    }

    /** The age of the last frame from the address, accurate to a second; empty if there was none. */
    Optional<Duration> since(InetAddress address) {
        return Optional.ofNullable(listeners.get(address))
                .filter(listener -> listener.heard)
                .map(listener -> Duration.ofNanos(System.nanoTime() - listener.at));
    }

    /** The listeners stop within a few seconds. */
    @Override
    public void close() {
        closed = true;
    }

    private final class Listener extends Thread {
        private final Namespace where;
        private final String device;
        private final InetAddress address;
        private final BooleanSupplier over;
        private volatile long at;
        private volatile boolean heard;

        Listener(Namespace where, String device, InetAddress address, BooleanSupplier over) {
            super("overheard");
            this.where = where;
            this.device = device;
            this.address = address;
            this.over = over;
            setDaemon(true);
        }

        @Override
        public void run() {
            Call call = Call.within(OPEN);
            try (RawSocket words = RawSocket.from(where, device, RawSocket.ETH_P_IP, address, call);
                    RawSocket questions = RawSocket.from(where, device, RawSocket.ETH_P_ARP, address, call)) {
                while (!isOver()) {
                    RawSocket.await(List.of(words, questions), WAIT_MILLIS);
                    boolean spoke = drain(words);
                    boolean asked = drain(questions);
                    if (spoke || asked) {
                        at = System.nanoTime();
                        heard = true;
                        TimeUnit.MILLISECONDS.sleep(PAUSE_MILLIS);
                    }
                }
            } catch (HostException | InterruptedException gone) {
                // Usually a NIC failure, which the probes report. The next probe starts a new listener.
            } finally {
                listeners.remove(address, this);
            }
        }

        private boolean isOver() {
            return closed || over.getAsBoolean();
        }

        /** Returns whether any frame was received. */
        private boolean drain(RawSocket socket) throws HostException {
            boolean any = false;
            while (!isOver() && socket.receive().isPresent()) {
                any = true;
            }
            return any;
        }
    }
}
