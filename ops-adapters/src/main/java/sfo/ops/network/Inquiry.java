package sfo.ops.network;

import java.net.InetAddress;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import java.util.function.Predicate;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.network.packet.Addresses;
import sfo.ops.network.packet.Frames;
import sfo.protocol.model.Mac;

/** Sends several rounds of probes to a set of addresses, and collects the replies. Not thread-safe. */
final class Inquiry implements AutoCloseable {
    /** The send times and the end of the wait, in milliseconds from the start. */
    record Rhythm(List<Integer> at, int end) {
        static final Rhythm SHORT = new Rhythm(List.of(0, 100, 200), 300);
        static final Rhythm PATIENT = new Rhythm(List.of(0, 20, 100, 250, 500, 1000, 2000), 3000);
    }

    private static final String ECHO_REPLY = "echo reply";

    private static final AtomicInteger IDS =
            new AtomicInteger(ThreadLocalRandom.current().nextInt());

    private interface Ask {
        void now() throws HostException;
    }

    private record Question(InetAddress address, RawSocket by, Ask ask) {}

    private final Map<RawSocket, Function<byte[], Optional<Frames.Owner>>> sockets = new LinkedHashMap<>();
    private final Map<RawSocket, String> broken = new LinkedHashMap<>();
    private final List<Question> questions = new ArrayList<>();
    private final Map<InetAddress, Set<String>> answers = new LinkedHashMap<>();
    private final Set<Question> sent = new LinkedHashSet<>();
    private final Map<InetAddress, String> failures = new LinkedHashMap<>();

    /** Adds ARP or neighbour discovery probes on one device. {@code senders} maps each target to a source address. */
    void neighbours(Namespace where, Ip.Link device, Map<InetAddress, InetAddress> senders, Call call)
            throws HostException {
        neighbours(where, device, new Mac(device.mac()), senders, frame -> true, call);
    }

    /**
     * Adds probes that are sent from the given MAC address, and counts only the replies sent back to it. The probes do
     * not change any host's existing neighbour entries.
     */
    void roundTrip(Namespace where, Ip.Link device, Mac from, Collection<InetAddress> targets, Call call)
            throws HostException {
        byte[] mac = from.octets();
        Map<InetAddress, InetAddress> senders = new LinkedHashMap<>();
        targets.forEach(to ->
                senders.put(to, to.getAddress().length == 16 ? Addresses.linkLocal(mac) : Frames.address(new byte[4])));
        neighbours(where, device, from, senders, frame -> Arrays.equals(frame, 0, 6, mac, 0, 6), call);
    }

    private void neighbours(
            Namespace where,
            Ip.Link device,
            Mac from,
            Map<InetAddress, InetAddress> senders,
            Predicate<byte[]> counts,
            Call call)
            throws HostException {
        byte[] mac = from.octets();
        for (int type : new int[] {RawSocket.ETH_P_ARP, RawSocket.ETH_P_IPV6}) {
            List<InetAddress> targets = senders.keySet().stream()
                    .filter(a -> (a.getAddress().length == 16) == (type == RawSocket.ETH_P_IPV6))
                    .toList();
            if (targets.isEmpty()) {
                continue;
            }
            RawSocket socket = RawSocket.frames(where, device.name(), type, call);
            String how = type == RawSocket.ETH_P_ARP ? "ARP from " : "neighbour advertisement from ";
            sockets.put(
                    socket,
                    frame -> Frames.owner(frame)
                            .filter(owner -> targets.contains(owner.address())
                                    && counts.test(frame)
                                    && !owner.mac().equals(device.mac()))
                            .map(owner -> new Frames.Owner(owner.address(), how + owner.mac())));
            if (!from.value().equals(device.mac())) {
                socket.receiveFor(device.index(), mac);
            }
            for (InetAddress target : targets) {
                byte[] frame = Frames.question(mac, senders.getOrDefault(target, target), target);
                questions.add(new Question(target, socket, () -> socket.send(frame)));
            }
        }
    }

    /**
     * Adds ICMP echo probes, which follow the routing table unless {@code device} is given.
     *
     * @param size the minimum size of each IP packet, in bytes
     */
    void echo(Namespace where, Optional<String> device, Collection<InetAddress> targets, int size, Call call)
            throws HostException {
        for (boolean v6 : new boolean[] {false, true}) {
            List<InetAddress> asked = targets.stream()
                    .filter(a -> (a.getAddress().length == 16) == v6)
                    .toList();
            if (asked.isEmpty()) {
                continue;
            }
            int id = IDS.incrementAndGet() & 0xffff;
            RawSocket socket = RawSocket.icmp(where, v6, device, call);
            sockets.put(socket, packet -> {
                OptionalInt sequence = Frames.echoReply(v6, packet, id);
                return sequence.isPresent() && sequence.getAsInt() < asked.size()
                        ? Optional.of(new Frames.Owner(asked.get(sequence.getAsInt()), ECHO_REPLY))
                        : Optional.empty();
            });
            for (int i = 0; i < asked.size(); i++) {
                byte[] header = Frames.echo(v6, id, i);
                // Padding with zeros leaves the checksum valid.
                byte[] packet = Arrays.copyOf(header, Math.max(header.length, size - (v6 ? 40 : 20)));
                InetAddress target = asked.get(i);
                questions.add(new Question(target, socket, () -> socket.send(packet, target)));
            }
        }
    }

    boolean hasEchoed(InetAddress address) {
        return answers.getOrDefault(address, Set.of()).contains(ECHO_REPLY);
    }

    /**
     * Why no probe could be sent to the address; empty if one was sent. Without a probe, a missing reply proves
     * nothing.
     */
    Optional<String> failure(InetAddress address) {
        boolean asked = sent.stream().anyMatch(q -> q.address().equals(address) && !broken.containsKey(q.by()));
        return asked ? Optional.empty() : Optional.of(failures.getOrDefault(address, "no probe was sent"));
    }

    /**
     * Sends the probes until the replies are {@code enough} or the time is up.
     *
     * @return the replies by address; for a missing address, check {@link #failure}
     */
    Map<InetAddress, Set<String>> run(Rhythm rhythm, Predicate<Set<InetAddress>> enough, Call call)
            throws HostException {
        long start = System.nanoTime();
        long end = Math.min(rhythm.end(), call.left().toMillis());
        int asked = 0;
        for (long now = 0; now < end && !questions.isEmpty() && !enough.test(answers.keySet()); now = since(start)) {
            if (asked < rhythm.at().size() && now >= rhythm.at().get(asked)) {
                asked++;
                ask();
            }
            long next = asked < rhythm.at().size() ? rhythm.at().get(asked) : end;
            List<RawSocket> sound = sockets.keySet().stream()
                    .filter(socket -> !broken.containsKey(socket))
                    .toList();
            RawSocket.await(sound, Math.max(1, Math.min(next, end) - since(start)));
            for (RawSocket socket : sound) {
                drain(socket);
            }
        }
        return answers;
    }

    private void ask() {
        for (Question question : questions) {
            try {
                question.ask().now();
                sent.add(question);
            } catch (HostException e) {
                failures.put(question.address(), String.valueOf(e.getMessage()));
            }
        }
    }

    private void drain(RawSocket socket) {
        Function<byte[], Optional<Frames.Owner>> reader = sockets.getOrDefault(socket, packet -> Optional.empty());
        try {
            for (Optional<byte[]> in = socket.receive(); in.isPresent(); in = socket.receive()) {
                reader.apply(in.get())
                        .ifPresent(owner -> answers.computeIfAbsent(owner.address(), a -> new LinkedHashSet<>())
                                .add(owner.mac()));
            }
        } catch (HostException e) {
            // For example, this socket's NIC went down. Replies on the other sockets still count.
            broken.put(socket, String.valueOf(e.getMessage()));
            questions.stream()
                    .filter(q -> q.by().equals(socket))
                    .forEach(q -> failures.put(q.address(), String.valueOf(e.getMessage())));
        }
    }

    private static long since(long start) {
        return (System.nanoTime() - start) / 1_000_000;
    }

    @Override
    public void close() {
        sockets.keySet().forEach(RawSocket::close);
    }
}
