package sfo.it.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import sfo.agent.lab.AgentFiles;
import sfo.agent.lab.EmbeddedWriter;
import sfo.agent.lab.LabDirectory;
import sfo.agent.lab.LoopbackPorts;
import sfo.agent.lab.Programs;
import sfo.agent.lab.Workload;
import sfo.it.harness.CrashRound;
import sfo.it.harness.Faults;
import sfo.it.harness.Reply;
import sfo.it.harness.Tree;
import sfo.it.harness.WireWatch;
import sfo.ops.embedded.EmbeddedClient;
import sfo.ops.embedded.World;
import sfo.protocol.model.Share;
import sfo.testing.Ports;

/** Real agents on the embedded adapters, whose hosts are directories. It needs no privileges. */
public final class EmbeddedCluster extends Cluster implements Network {
    /** The file that {@link #write(String)} and {@link #assertServes} use. */
    public static final String FILE = "records";

    public final World world;
    private final String network = Ports.loopbackNetwork();
    private final LabDirectory folder = LabDirectory.make(false);
    private final List<EmbeddedNode> nodes = new ArrayList<>();

    EmbeddedCluster(ClusterSpec spec) throws IOException {
        super(spec);
        world = World.at(folder.resolve("world"));
        CachedKeys.write(folder.resolve("keys"), spec.names());
        Programs programs = Programs.in(folder.path());
        for (String name : spec.names()) {
            Path home = folder.resolve(name);
            nodes.add(new EmbeddedNode(this, new AgentFiles(name, home, home.resolve("run")), programs, network));
        }
        writeSettings();
    }

    private void writeSettings() {
        nodes.forEach(node -> Unchecked.run(() -> node.writeSettings(nodes, folder.resolve("keys"))));
    }

    /** Lets the agents connect directly, so that they cannot be partitioned. Rewrites all settings files. */
    public void removeRelays() {
        nodes.forEach(node -> node.listenDirectlyOn(node.address()));
        writeSettings();
    }

    /** Like {@link #removeRelays}, but with all agents on 127.0.0.1. The quick tier may use no other address. */
    public static void useOneAddress(Cluster cluster) {
        if (cluster instanceof EmbeddedCluster embedded) {
            LoopbackPorts ports = embedded.closeAtEnd(Unchecked.get(LoopbackPorts::reserve));
            embedded.nodes.forEach(
                    node -> node.listenDirectlyOn(ports.endpoint(embedded.nodes.indexOf(node), node.storageAddress())));
            embedded.writeSettings();
        }
    }

    /** Gives a stopped appliance another address in all settings files. Running agents still use the old one. */
    public void renumber(Node node) {
        host(node).listenDirectlyOn(network + (50 + spec.number(node.name())));
        writeSettings();
    }

    public EmbeddedNode host(Node node) {
        return (EmbeddedNode) node;
    }

    @Override
    public Path folder() {
        return folder.path();
    }

    @Override
    public List<Node> nodes() {
        return List.copyOf(nodes);
    }

    @Override
    public Network network() {
        return this;
    }
    /**
     * Partitions two appliances. The relays cannot tell senders apart, so both also stop receiving from any third
     * agent.
     */
    @Override
    public void partition(Node one, Node other) {
        Faults.happened();
        Unchecked.run(() -> world.cutLink(one.name(), other.name()));
        host(one).unplug();
        host(other).unplug();
    }

    @Override
    public void isolate(Node node) {
        assertThat(nodes).as("the relays can isolate only one of two agents").hasSize(2);
        Unchecked.run(() -> world.cutLink(node.name(), World.SWITCH));
        partition(node, peerOf(node));
    }

    @Override
    public void heal() {
        Unchecked.run(() -> {
            for (String one : spec.names()) {
                world.mendLink(one, World.SWITCH);
                for (String other : spec.names()) {
                    world.mendLink(one, other);
                }
            }
        });
        healAgentsOnly();
    }
    /** Restores contact between the agents, but leaves the mirror links cut. */
    public void healAgentsOnly() {
        nodes.forEach(EmbeddedNode::plug);
    }

    @Override
    public Workload nfsWriter(String export, String file) {
        return new EmbeddedWriter(world, "NFS", Share.Protocol.NFS, export, file, Duration.ofMillis(20));
    }

    /**
     * The appliances that answer on the failover address. Read from the simulated network, without asking the agents.
     */
    public List<Node> answering() {
        return answering(ADDRESS);
    }

    public List<Node> answering(String address) {
        return Unchecked.get(() -> world.holders(address)).stream()
                .map(wire -> node(wire.appliance()))
                .toList();
    }

    /** Samples the failover address until the scenario ends. */
    public WireWatch watch() {
        return closeAtEnd(WireWatch.start(this::answering));
    }

    public Tree tree(Node node) {
        return Tree.of(world.appliance(node.name()));
    }

    public void write(String text) {
        write(FILE, text);
    }

    /**
     * Replaces a file's text on the export {@code n}. Pads the text with spaces to overwrite any longer previous
     * content.
     */
    public void write(String file, String text) {
        Unchecked.run(() -> open(file).write(0, "%-512s".formatted(text).getBytes(StandardCharsets.UTF_8)));
    }

    public String read(String file) {
        return new String(Unchecked.get(open(file)::readAll), StandardCharsets.UTF_8).strip();
    }

    private EmbeddedClient.Handle open(String file) {
        return new EmbeddedClient(world).open(ADDRESS, Share.Protocol.NFS, "n", file);
    }

    /** Asserts that only this appliance answers, and that a client reads this text. */
    public void assertServes(Node node, String text) {
        assertThat(answering()).as("appliances that serve \"%s\"", text).containsExactly(node);
        assertThat(read(FILE)).isEqualTo(text);
    }

    /** Cuts the home's power, and fails over to its peer without waiting for a dry run. */
    public Reply failOver(String... options) {
        home().cutPower();
        return peerOf(home()).sfo.must("failover " + spec.groupName(), options);
    }

    /** Starts any stopped appliance or agent, and waits until an undo on the home's peer would need no resync. */
    public void prepareUndo() {
        start();
        awaitMirrors(peerOf(home()), home());
        peerOf(home()).sfo.awaitDryRun("undo " + spec.groupName());
    }

    /** Waits until the home serves without findings, and its peer could take over. */
    public void awaitNormal() {
        awaitReady(home());
        home().sfo.awaitState("NORMAL");
        peerOf(home()).sfo.awaitState("STANDING_BY");
    }

    /** Waits until one member of a pair serves, the other stands by, and no operation runs. Returns the active one. */
    public Node awaitSettled() {
        return Wait.until(
                        "one appliance serves and the other stands by",
                        () -> active().filter(this::isSettled),
                        Optional::isPresent)
                .orElseThrow();
    }

    private boolean isSettled(Node active) {
        Status standby = peerOf(active).sfo.status();
        return active.sfo.status().state().matches("NORMAL|DEGRADED|FAILED_OVER")
                && standby.state().equals("STANDING_BY")
                && !standby.serves();
    }

    /**
     * Waits until an agent has died at its {@code sfo.crash} point. Also cuts the power if {@code loss} is APPLIANCE.
     */
    public void awaitCrash(Node node, CrashRound.Loss loss) {
        assertThat(node.local().exitCode())
                .as("exit code of the agent of %s", node)
                .isEqualTo(137);
        Faults.happened();
        if (loss == CrashRound.Loss.APPLIANCE) {
            node.cutPower();
        }
    }

    @Override
    protected void destroy() {
        try (folder) {
            nodes.forEach(Node::killAgent);
        }
    }
}
