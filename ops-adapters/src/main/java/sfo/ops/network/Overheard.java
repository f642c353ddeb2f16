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

    /** The addresses that have a listener, each with the time of its last frame. */
    private final Map<InetAddress, Optional<Long>> lastHeard = new ConcurrentHashMap<>();

    private volatile boolean closed;

    /**
     * Listens until a few seconds after {@code over} returns true. Does nothing if the address already has a listener.
     */
    void listen(Namespace where, String device, InetAddress address, BooleanSupplier over) {
        if (address.getAddress().length == 4 && lastHeard.putIfAbsent(address, Optional.empty()) == null) {
            Thread.ofPlatform()
                    .daemon()
                    .name("overheard")
                    .start(() -> run(where, device, address, () -> closed || over.getAsBoolean()));
        }
    }

    /** The age of the last frame from the address, accurate to a second; empty if there was none. */
    Optional<Duration> since(InetAddress address) {
        return lastHeard.getOrDefault(address, Optional.empty()).map(at -> Duration.ofNanos(System.nanoTime() - at));
    }

    /** The listeners stop within a few seconds. */
    @Override
    public void close() {
        closed = true;
    }

    private void run(Namespace where, String device, InetAddress address, BooleanSupplier over) {
        Call call = Call.within(OPEN);
        try (RawSocket words = RawSocket.from(where, device, RawSocket.ETH_P_IP, address, call);
                RawSocket questions = RawSocket.from(where, device, RawSocket.ETH_P_ARP, address, call)) {
            while (!over.getAsBoolean()) {
                RawSocket.await(List.of(words, questions), WAIT_MILLIS);
                boolean spoke = drain(words, over);
                boolean asked = drain(questions, over);
                if (spoke || asked) {
                    lastHeard.put(address, Optional.of(System.nanoTime()));
                    TimeUnit.MILLISECONDS.sleep(PAUSE_MILLIS);
                }
            }
        } catch (HostException | InterruptedException gone) {
            // Usually a NIC failure, which the probes report. The next probe starts a new listener.
        } finally {
            lastHeard.remove(address);
        }
    }

    /** Returns whether any frame was received. */
    private static boolean drain(RawSocket socket, BooleanSupplier over) throws HostException {
        boolean any = false;
        while (!over.getAsBoolean() && socket.receive().isPresent()) {
            any = true;
        }
        return any;
    }
}
