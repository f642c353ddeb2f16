package sfo.it.cluster;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.TreeMap;
import sfo.agent.lab.AgentFiles;
import sfo.agent.lab.HostDump;
import sfo.agent.lab.Programs;
import sfo.it.harness.Faults;
import sfo.ops.embedded.World;

/** An appliance on the embedded adapters. Other agents reach it through relays, which a partition closes. */
public final class EmbeddedNode extends LocalNode {
    private static final int PORT = 7800;
    private static final int HELLO = 7801;
    private static final int RELAYED_HELLO = 7809;
    private static final String BIND = "akka.remote.artery.bind.hostname=";

    private final EmbeddedCluster cluster;
    private final World world;
    private String address;
    private int port = PORT;
    private int helloPort = HELLO;
    private List<Cable> cables;
    private boolean unplugged;
    private volatile boolean frozen;
    private int earlierLogLength;

    EmbeddedNode(EmbeddedCluster cluster, AgentFiles files, Programs programs, String network) {
        super(cluster.spec, files, programs, Programs.TETHERED_AGENT);
        this.cluster = cluster;
        world = cluster.world;
        address = network + cluster.spec.number(name());
        String bound = network + (100 + cluster.spec.number(name()));
        agent.properties.add(BIND + bound);
        cables = List.of(
                new Cable(new InetSocketAddress(address, PORT), new InetSocketAddress(bound, PORT)),
                new Cable(new InetSocketAddress(address, RELAYED_HELLO), new InetSocketAddress(address, HELLO)));
    }

    void listenDirectlyOn(AgentFiles.At endpoint) {
        listenDirectlyOn(endpoint.host());
        port = endpoint.port();
        helloPort = endpoint.helloPort();
    }

    void listenDirectlyOn(String newAddress) {
        address = newAddress;
        cables = List.of();
        agent.properties.removeIf(property -> property.startsWith(BIND));
    }

    void writeSettings(List<EmbeddedNode> all, Path keys) throws IOException {
        Map<String, AgentFiles.At> peers = new TreeMap<>();
        all.forEach(peer -> peers.put(
                peer.name(),
                new AgentFiles.At(
                        peer.address,
                        peer.port,
                        peer.cables.isEmpty() ? peer.helloPort : RELAYED_HELLO,
                        peer.storageAddress())));
        peers.remove(name());
        files.write(
                new AgentFiles.At(address, port, helloPort, storageAddress()),
                peers,
                Cluster.WITNESS,
                keys,
                Optional.of(world.root()));
    }

    @Override
    public String address() {
        return address;
    }

    @Override
    public List<String> command(List<String> argv) {
        return argv;
    }

    @Override
    public Path socket() {
        return files.socket();
    }

    @Override
    protected void switchOn() {
        // Only a witness's host needs to be switched on here. A member's agent switches its own host on at startup.
        if (isWitness()) {
            Unchecked.run(() -> world.switchOn(name()));
        }
    }

    @Override
    protected synchronized void startAgent(String... properties) {
        earlierLogLength = log().length();
        frozen = false;
        super.startAgent(properties);
        var _ = process().onExit().thenRun(this::updateRelays);
        updateRelays();
    }

    public String logSinceStart() {
        return log().substring(earlierLogLength);
    }

    private synchronized void updateRelays() {
        cables.forEach(agentRuns() && !unplugged ? Cable::plug : Cable::unplug);
    }

    public synchronized void plug() {
        unplugged = false;
        updateRelays();
    }

    /** No other agent reaches this one until {@link #plug}, even after a restart. Mirrors are not affected. */
    public synchronized void unplug() {
        unplugged = true;
        updateRelays();
    }

    @Override
    public void awaitAgentExit() {
        super.awaitAgentExit();
        updateRelays();
    }

    @Override
    protected Optional<ProcessHandle> jvm() {
        return Optional.of(process().toHandle());
    }

    @Override
    public boolean hasPower() {
        return Unchecked.get(() -> world.power(name()).on());
    }

    /**
     * Cuts the power, and waits until the mirror's peer has recorded the loss, so that the peer's files can be compared
     * afterwards.
     */
    @Override
    public void cutPower() {
        Unchecked.run(() -> world.cutPower(name()));
        killAgent();
        for (Node peer : cluster.members()) {
            if (peer.agentRuns() && !cluster.host(peer).frozen) {
                Wait.until(peer + " notices the power cut", peer.sfo::status, status -> !mirrorsWithThisNode(status));
            }
        }
    }

    private boolean mirrorsWithThisNode(Status peer) {
        JsonNode definition = peer.group().path("definition");
        JsonNode replicas = definition.path(definition.path("replicas").isEmpty() ? "members" : "replicas");
        return replicas.valueStream().anyMatch(member -> member.asText().equals(name()))
                && (peer.replicatesAs("PRIMARY") || peer.replicatesAs("SECONDARY"));
    }

    @Override
    public void freeze() {
        Faults.happened();
        frozen = true;
        signalAgent("STOP");
    }

    @Override
    public void thaw() {
        signalAgent("CONT");
        frozen = false;
    }

    @Override
    public Path faults() {
        return world.appliance(name()).resolve("faults");
    }

    @Override
    public NavigableMap<String, NavigableSet<String>> dump() {
        return Unchecked.get(() -> HostDump.ofFolder(world.appliance(name())));
    }

    @Override
    protected Disk newDisk(String name, int mebibytes) {
        throw new UnsupportedOperationException("disks need Need.REAL_SERVERS");
    }
}
