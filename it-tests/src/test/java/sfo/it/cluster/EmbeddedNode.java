package sfo.it.cluster;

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
import sfo.it.harness.Cable;
import sfo.it.harness.Faults;
import sfo.ops.embedded.World;

/** An appliance on the embedded adapters. Other agents reach it through relays, which a partition closes. */
public final class EmbeddedNode extends LocalNode {
    private static final int PORT = 7800;
    private static final int HELLO = 7801;
    private static final int RELAYED_HELLO = 7809;

    private final World world;
    private final String address;
    private final List<Cable> cables;

    EmbeddedNode(ClusterSpec spec, AgentFiles files, Programs programs, World world, String network) {
        super(spec, files, programs, Programs.TETHERED_AGENT);
        this.world = world;
        address = network + spec.number(name());
        String bound = network + (100 + spec.number(name()));
        agent.properties.add("akka.remote.artery.bind.hostname=" + bound);
        cables = List.of(
                new Cable(new InetSocketAddress(address, PORT), new InetSocketAddress(bound, PORT)),
                new Cable(new InetSocketAddress(address, RELAYED_HELLO), new InetSocketAddress(address, HELLO)));
    }

    void writeSettings(List<EmbeddedNode> all, Path keys) throws IOException {
        Map<String, AgentFiles.At> peers = new TreeMap<>();
        all.forEach(peer ->
                peers.put(peer.name(), new AgentFiles.At(peer.address, PORT, RELAYED_HELLO, peer.storageAddress())));
        peers.remove(name());
        files.write(
                new AgentFiles.At(address, PORT, HELLO, storageAddress()),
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
        // An embedded agent switches its own host on.
    }

    @Override
    protected synchronized void startAgent(String... properties) {
        super.startAgent(properties);
        var unused = process().onExit().thenRun(this::unplugIfExited);
        plug();
    }

    private synchronized void unplugIfExited() {
        if (!agentRuns()) {
            unplug();
        }
    }

    public synchronized void plug() {
        if (agentRuns()) {
            cables.forEach(Cable::plug);
        }
    }

    public void unplug() {
        cables.forEach(Cable::unplug);
    }

    @Override
    public void awaitAgentExit() {
        super.awaitAgentExit();
        unplugIfExited();
    }

    @Override
    protected Optional<ProcessHandle> jvm() {
        return Optional.of(process().toHandle());
    }

    @Override
    public boolean hasPower() {
        return Unchecked.get(() -> world.power(name()).on());
    }

    @Override
    public void cutPower() {
        Unchecked.run(() -> world.cutPower(name()));
        killAgent();
    }

    @Override
    public void freeze() {
        Faults.happened();
        signalAgent("STOP");
    }

    @Override
    public void thaw() {
        signalAgent("CONT");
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
