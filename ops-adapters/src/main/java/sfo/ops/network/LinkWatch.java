package sfo.ops.network;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.exec.Exec;

/** Follows the kernel's link events, and caches the list of the host's links until the next event. */
final class LinkWatch implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(LinkWatch.class);
    private static final Duration WAIT = Duration.ofSeconds(10);

    /** If the agent starts this soon after a boot, every link may have just come up. */
    private static final Duration BOOTING = Duration.ofMinutes(5);

    // The offsets in a link message of rtnetlink, and its flag IFF_LOWER_UP.
    private static final int INDEX = 20;
    private static final int FLAGS = 24;
    private static final int CARRIER = 0x10000;

    private final SwitchPorts ports;
    /** The indexes of the devices that have carrier. */
    private final Set<Integer> connected = ConcurrentHashMap.newKeySet();

    private final Ip ip;
    private final Namespace host;
    private List<Ip.Link> links = List.of();
    private volatile boolean closed;

    LinkWatch(Ip ip, Namespace host, SwitchPorts ports) {
        this.ports = ports;
        this.ip = ip;
        this.host = host;
    }

    /** After each event, {@code listener} is called for every group that has a namespace here. */
    void start(Consumer<String> listener) {
        Thread.ofPlatform().daemon().name("link-watch").start(() -> run(listener));
    }

    private void run(Consumer<String> listener) {
        while (!closed) {
            try (RawSocket events = RawSocket.linkEvents(host, Call.within(WAIT))) {
                readCarriers();
                changed(listener); // Notify now, because events may have been missed before the socket opened.
                while (!closed) {
                    RawSocket.await(List.of(events), WAIT.toMillis());
                    Optional<byte[]> event = events.receive();
                    if (event.isPresent()) {
                        ByteBuffer message = ByteBuffer.wrap(event.get()).order(ByteOrder.nativeOrder());
                        onCarrier(message.getInt(INDEX), (message.getInt(FLAGS) & CARRIER) != 0, true);
                        changed(listener);
                    }
                }
            } catch (HostException e) {
                LOG.warn("cannot follow link events, retrying: {}", e.getMessage());
                LockSupport.parkNanos(WAIT.toNanos());
            }
        }
    }

    private void readCarriers() throws HostException {
        if (Exec.find("ip").isEmpty()) {
            return; // A witness does not need the ip command, and a member reports its absence elsewhere.
        }
        // On Linux, System.nanoTime() is the time since boot.
        boolean recent = !connected.isEmpty() || System.nanoTime() < BOOTING.toNanos();
        ip.links(host, Call.within(WAIT)).forEach(link -> onCarrier(link.index(), link.carrier(), recent));
    }

    private void onCarrier(int index, boolean carrier, boolean recent) {
        if (!carrier) {
            connected.remove(index);
        } else if (connected.add(index) && recent) {
            ports.onLinkUp(index);
        }
    }

    private void changed(Consumer<String> listener) throws HostException {
        synchronized (this) {
            links = List.of();
        }
        Namespace.groupHosts().forEach(group -> listener.accept(group.argument().substring(Namespace.PREFIX.length())));
    }

    synchronized List<Ip.Link> links(Call call) throws HostException {
        if (links.isEmpty()) {
            links = ip.links(host, call);
        }
        return links;
    }

    @Override
    public void close() {
        closed = true;
    }
}
