package sfo.it.cluster.host;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import sfo.it.cluster.Cluster;
import sfo.it.cluster.Node;

/** Records on the switch which appliances send frames from the failover IP or MAC address, and when. */
public final class AddressWatch implements AutoCloseable {
    /** Leaves out the bulk of the traffic: the storage network, the client, the gateway and the first two agents. */
    private static final String FILTER = "inbound and (arp or icmp6 or not (src net 10.78.0.0/24 or src host 10.77.0.50"
            + " or src host 10.77.0.11 or src host 10.77.0.12 or src host 10.77.0.254))";

    private static final String IP = Pattern.quote(Cluster.ADDRESS);
    private static final Predicate<String> ASKS_FOR_ANOTHER_HOST =
            Pattern.compile("Request who-has (?!" + IP + "\\b)").asPredicate();

    private final Cluster cluster;
    private final Capture capture;
    private final Predicate<String> usesAddress;

    private AddressWatch(Cluster cluster, String mac) {
        this.cluster = cluster;
        capture = cluster.real().network().capture(FILTER);
        usesAddress = Pattern.compile("ifindex \\d+ %s |: %s[. ]|(tell|Reply) %2$s\\b".formatted(mac, IP))
                .asPredicate();
    }

    /** Records until it is closed or the scenario ends. The group must be served. */
    public static AddressWatch start(Cluster cluster) {
        return start(cluster, mac(cluster));
    }

    public static AddressWatch start(Cluster cluster, String mac) {
        return cluster.closeAtEnd(new AddressWatch(cluster, mac));
    }

    /** The MAC address from which the group answers a client. */
    public static String mac(Cluster cluster) {
        String neighbour =
                cluster.real().client().sh("ping -c1 -W5 %1$s; ip neigh show %1$s".formatted(Cluster.ADDRESS));
        return neighbour.split("lladdr ")[1].split(" ")[0];
    }

    /** The times at which the switch received a frame that this appliance sent from the failover IP or MAC address. */
    public List<Instant> times(Node node) {
        return times(node, usesAddress);
    }

    /** As {@link #times}, without the ARP requests with which an appliance checks its link before it serves. */
    public List<Instant> answers(Node node) {
        return times(node, usesAddress.and(ASKS_FOR_ANOTHER_HOST.negate()));
    }

    private List<Instant> times(Node node, Predicate<String> wanted) {
        return capture.from(node.name()).stream()
                .filter(wanted)
                .map(line -> line.split("[. ]", 3))
                .map(time -> Instant.ofEpochSecond(Long.parseLong(time[0]), Long.parseLong(time[1]) * 1000))
                .toList();
    }

    /**
     * The appliances that used the address, in order, with consecutive repeats merged. For example, a failover and its
     * undo give {@code a, b, a}.
     */
    public List<Node> turns() {
        Map<Instant, Node> senders = new TreeMap<>();
        cluster.members().forEach(member -> times(member).forEach(time -> senders.put(time, member)));
        List<Node> turns = new ArrayList<>();
        for (Node sender : senders.values()) {
            if (turns.isEmpty() || !turns.get(turns.size() - 1).equals(sender)) {
                turns.add(sender);
            }
        }
        assertThat(turns).as("appliances that used the failover address").isNotEmpty();
        return turns;
    }

    @Override
    public void close() {
        capture.close();
    }
}
