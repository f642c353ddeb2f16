package sfo.ops.network;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.exec.Exec;
import sfo.ops.network.packet.Addresses;
import sfo.ops.network.packet.Frames;
import sfo.protocol.json.Json;
import sfo.protocol.model.Cidr;
import sfo.protocol.model.Mac;
import sfo.protocol.model.Nic;

/** Runs {@code ip} in batch mode, with one process for any number of queries or changes. */
public record Ip(Exec exec) {
    /**
     * A device as {@code ip} reports it.
     *
     * @param carrier whether it is up and has a link
     * @param kind such as {@code macvlan}; empty for hardware
     * @param parent the lower device's index; 0 if there is none, or it is not reported by index
     * @param parentName the lower device's name, if it is in the same namespace
     * @param masterKind the kind of its master, such as {@code bridge}
     */
    public record Link(
            int index,
            String name,
            String mac,
            boolean up,
            boolean carrier,
            boolean ethernet,
            String kind,
            String master,
            int parent,
            String parentName,
            List<Cidr> addresses,
            int mtu,
            String masterKind) {

        /** Whether this is a port of a bridge or bond. */
        boolean isPort() {
            return !master.isEmpty() && !masterKind.equals("vrf");
        }

        /** Whether this is a macvlan or an ipvlan. A NIC can carry only one of the two kinds at a time. */
        boolean isSubinterface() {
            return kind.equals("macvlan") || kind.equals("ipvlan");
        }

        /** The state of a newly created macvlan or ipvlan. */
        static Link fresh(String name, String kind, Optional<Mac> mac) {
            String address = mac.map(Mac::value).orElse("");
            return new Link(0, name, address, false, false, true, kind, "", 0, "", List.of(), 0, "");
        }

        /** The configured addresses, without the IPv6 link-local ones that the kernel generates. */
        List<Cidr> given() {
            return addresses.stream()
                    .filter(a -> !(a.isV6() && a.address().isLinkLocalAddress()))
                    .toList();
        }

        /**
         * The source address for a probe. This is an address of the device that is in the target's network or is
         * link-local. If there is none, it is the unspecified address.
         */
        public InetAddress senderFor(InetAddress target) {
            boolean v6 = target.getAddress().length == 16;
            return addresses.stream()
                    .filter(a -> a.isV6() == v6)
                    .filter(a ->
                            Addresses.contains(a, target) || (v6 && a.address().isLinkLocalAddress()))
                    .map(Cidr::address)
                    .findFirst()
                    .orElse(Frames.address(new byte[v6 ? 16 : 4]));
        }
    }

    static String kind(Nic nic) {
        return nic.ipvlan() ? "ipvlan" : "macvlan";
    }

    /** The end of the command that creates a macvlan or an ipvlan. */
    static String type(String kind) {
        return " type " + kind + (kind.equals("ipvlan") ? " mode l2 bridge" : " mode bridge");
    }

    /** All devices of a namespace with their addresses. */
    public List<Link> links(Namespace where, Call call) throws HostException {
        return links(ask(where, List.of("addr show"), call).get(0));
    }

    public Optional<Link> link(Namespace where, String device, Call call) throws HostException {
        return links(where, call).stream().filter(l -> l.name().equals(device)).findFirst();
    }

    /** Returns one result per query, in order. Fails if any query does. */
    List<JsonNode> ask(Namespace where, List<String> questions, Call call) throws HostException {
        List<JsonNode> answers = parse(exec.need(call, argv(where, "-j", "-d", "-batch", "-"), lines(questions)));
        if (answers.size() != questions.size()) {
            throw new HostException("ip answered " + answers.size() + " of " + questions.size() + " queries ("
                    + String.join("; ", questions) + "): iproute2 5.0 or newer is needed");
        }
        return answers;
    }

    /** Runs one query for one address family ({@code -4} or {@code -6}). */
    JsonNode askOne(Namespace where, String family, String question, Call call) throws HostException {
        List<String> argv = argv(where, "-j", family);
        argv.addAll(List.of(question.split(" ")));
        List<JsonNode> answers = parse(exec.need(call, argv, ""));
        return answers.isEmpty() ? Json.MAPPER.createArrayNode() : answers.get(0);
    }

    /** Returns the results of the queries that succeed. */
    List<JsonNode> askAny(Namespace where, List<String> questions, Call call) throws HostException {
        return parse(exec.run(call, argv(where, "-j", "-d", "-force", "-batch", "-"), lines(questions))
                .out());
    }

    /** Carries out the lines in their order, up to the first that fails. */
    void act(Namespace where, List<String> lines, Call call) throws HostException {
        act(where, argv(where, "-batch", "-"), lines, call);
    }

    /** Runs the lines for one address family ({@code -4} or {@code -6}), and stops at the first failure. */
    void act(Namespace where, String family, List<String> lines, Call call) throws HostException {
        act(where, argv(where, family, "-batch", "-"), lines, call);
    }

    private void act(Namespace where, List<String> argv, List<String> lines, Call call) throws HostException {
        if (lines.isEmpty()) {
            return;
        }
        Exec.Output output = exec.run(call, argv, lines(lines));
        // A successful batch prints nothing.
        if (!output.ok() || !output.out().isEmpty()) {
            throw new HostException("ip failed in network namespace " + where + " while running \""
                    + String.join("; ", lines) + "\": " + (output.err() + output.out()).strip());
        }
    }

    static List<String> argv(Namespace where, String... words) {
        List<String> argv = new ArrayList<>(List.of("ip"));
        where.name().ifPresent(name -> argv.addAll(List.of("-n", name)));
        argv.addAll(List.of(words));
        return argv;
    }

    private static String lines(List<String> lines) {
        return String.join("\n", lines) + "\n";
    }

    /** Parses one JSON array per query. Jackson's readValues would mistake the first array for the whole sequence. */
    private static List<JsonNode> parse(String out) throws HostException {
        List<JsonNode> answers = new ArrayList<>();
        try (JsonParser parser = Json.MAPPER.createParser(out)) {
            while (parser.nextToken() != null) {
                answers.add(parser.<JsonNode>readValueAsTree());
            }
            return answers;
        } catch (IOException e) {
            throw new HostException("ip did not return valid JSON: " + e.getMessage(), e);
        }
    }

    static List<Link> links(JsonNode array) {
        return array.valueStream()
                .filter(node -> node.hasNonNull("ifname"))
                .map(Ip::link)
                .toList();
    }

    private static Link link(JsonNode node) {
        List<String> flags = new ArrayList<>();
        node.path("flags").forEach(flag -> flags.add(flag.asText()));
        List<Cidr> addresses = new ArrayList<>();
        for (JsonNode address : node.path("addr_info")) {
            if (address.hasNonNull("local")) {
                addresses.add(Cidr.parse(address.path("local").asText() + "/"
                        + address.path("prefixlen").asInt()));
            }
        }
        return new Link(
                node.path("ifindex").asInt(),
                node.path("ifname").asText(),
                node.path("address").asText(),
                flags.contains("UP"),
                flags.contains("LOWER_UP"),
                node.path("link_type").asText().equals("ether"),
                node.path("linkinfo").path("info_kind").asText(),
                node.path("master").asText(),
                node.path("link_index").asInt(),
                node.path("link").asText(),
                addresses,
                node.path("mtu").asInt(),
                node.path("linkinfo").path("info_slave_kind").asText());
    }
}
