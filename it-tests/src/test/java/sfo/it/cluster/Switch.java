package sfo.it.cluster;

import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import sfo.agent.lab.NamespaceLab;
import sfo.it.cluster.host.Capture;
import sfo.it.harness.Faults;

/**
 * The switch of a cluster with real networks. Bridge {@code br0} is the clients' network and {@code br1} the storage network.
 * Appliance {@code a} is on the ports {@code p0a} and {@code p1a}.
 */
public final class Switch implements Network, Shell {
    /** A wildcard that matches every port and the gateway. */
    public static final String ANY = "*";

    private final NamespaceLab lab;
    private final Set<Node> affected = ConcurrentHashMap.newKeySet();

    public Switch(NamespaceLab lab) {
        this.lab = lab;
    }

    public static String front(Node node) {
        return "p0" + node;
    }

    public static String storage(Node node) {
        return "p1" + node;
    }

    public static String ports(Node node) {
        return front(node) + ", " + storage(node);
    }

    @Override
    public List<String> command(List<String> argv) {
        return lab.atSwitch(argv);
    }

    @Override
    public void partition(Node one, Node other) {
        block(one, ports(one), ports(other));
    }

    @Override
    public void isolate(Node node) {
        block(node, ports(node), ANY);
    }
    /** The ping targets are the bridges themselves. They still answer ARP, as a switch with proxy ARP would. */
    public void hidePingTargets(Node node) {
        add(
                node,
                "chain input { type filter hook input priority 0; %s ether type ip drop; }%n"
                        .formatted(matching("iifname", ports(node))));
    }

    public void showPingTargets(Node node) {
        output("nft", "flush chain bridge cut_%s input".formatted(node));
    }

    /** Drops frames in both directions between two lists of ports, until the appliance is healed. */
    public void block(Node node, String ports, String others) {
        add(node, dropping(ports, others) + dropping(others, ports));
    }
    /** Drops frames in one direction. A capture still sees them arrive. */
    public void drop(Node node, String from, String to) {
        add(node, dropping(from, to));
    }
    /**
     * Drops the frames that an appliance sends to the clients' network, unless their source is its NIC's own MAC
     * address. The filter stays until the appliance is healed.
     */
    public void filterMacs(Node node) {
        add(
                node,
                "chain macs { type filter hook prerouting priority 0; iifname %s ether saddr != %s drop; }%n"
                        .formatted(
                                front(node),
                                node.sh("ip -br link show eth0 | awk '{print $3}'")
                                        .strip()));
    }

    /** Isolates an appliance as soon as it has sent a frame that matches an nft expression, before anyone can answer. */
    public void isolateAfter(Node node, String frame) {
        // All frames have the mark 0, so adding that mark to the set drops all further frames.
        add(node, """
                set cut { type mark; flags dynamic; size 2; }
                chain in {
                  type filter hook prerouting priority -300
                  iifname { %1$s } meta mark @cut drop
                  iifname %2$s %3$s add @cut { meta mark }
                }
                chain out { type filter hook postrouting priority 300; oifname { %1$s } meta mark @cut drop; }
                """.formatted(ports(node), front(node), frame));
    }

    private static String dropping(String from, String to) {
        // A rule that names both ports needs the forward hook, because no other hook sees both.
        String hook = to.equals(ANY) ? "prerouting" : from.equals(ANY) ? "postrouting" : "forward";
        return "chain %s { type filter hook %s priority 0; %s %s drop; }%n"
                .formatted(hook, hook, matching("iifname", from), matching("oifname", to));
    }

    private static String matching(String key, String ports) {
        return ports.equals(ANY) ? "" : key + " { " + ports + " }";
    }

    private void add(Node node, String chains) {
        Faults.happened();
        affected.add(node);
        output("nft", "table bridge cut_" + node + " {\n" + chains + "}");
    }
    /** Unplugs both of an appliance's NICs, so that they lose carrier. */
    public void unplug(Node node) {
        unplug(node, front(node));
        unplug(node, storage(node));
    }

    public void unplug(Node node, String port) {
        affected.add(node);
        output("ip", "link", "set", port, "down");
    }

    public void plug(Node node) {
        sh("ip link set %s up; ip link set %s up".formatted(front(node), storage(node)));
    }

    @Override
    public void heal() {
        affected.forEach(this::heal);
    }

    public void heal(Node node) {
        affected.remove(node);
        output("nft", "add table bridge cut_%s; delete table bridge cut_%s".formatted(node, node));
        if (node.hasPower()) {
            plug(node);
        }
    }
    /** Starts recording the frames of all ports that match a tcpdump filter. */
    public Capture capture(String filter) {
        return Unchecked.get(() -> Capture.start(this, filter));
    }

    @Override
    public String toString() {
        return "the switch";
    }
}
