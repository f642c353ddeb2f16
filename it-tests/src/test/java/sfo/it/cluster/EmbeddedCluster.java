package sfo.it.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import sfo.agent.lab.AgentFiles;
import sfo.agent.lab.EmbeddedLab;
import sfo.agent.lab.EmbeddedWriter;
import sfo.agent.lab.LabDirectory;
import sfo.agent.lab.Programs;
import sfo.agent.lab.Workload;
import sfo.it.harness.CachedKeys;
import sfo.it.harness.Faults;
import sfo.ops.embedded.World;
import sfo.protocol.model.Share;

/** Real agents on the embedded adapters, whose hosts are directories. It needs no privileges. */
public final class EmbeddedCluster extends Cluster implements Network {
    public final World world;
    private final LabDirectory folder = LabDirectory.make(false);
    private final List<EmbeddedNode> nodes = new ArrayList<>();

    EmbeddedCluster(ClusterSpec spec) throws IOException {
        super(spec);
        world = World.at(folder.resolve("world"));
        CachedKeys.write(folder.resolve("keys"), spec.names());
        Programs programs = Programs.in(folder.path());
        String network = EmbeddedLab.loopbackNetwork();
        for (String name : spec.names()) {
            Path home = folder.resolve(name);
            nodes.add(
                    new EmbeddedNode(spec, new AgentFiles(name, home, home.resolve("run")), programs, world, network));
        }
        for (EmbeddedNode node : nodes) {
            node.writeSettings(nodes, folder.resolve("keys"));
        }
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
    /** The relays cannot tell senders apart, so neither agent hears a third one either. */
    @Override
    public void partition(Node one, Node other) {
        Faults.happened();
        Unchecked.run(() -> world.cutLink(one.name(), other.name()));
        ((EmbeddedNode) one).unplug();
        ((EmbeddedNode) other).unplug();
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
    /** The agents hear one another again, and the mirrors stay cut. */
    public void healAgentsOnly() {
        nodes.forEach(EmbeddedNode::plug);
    }

    @Override
    public Workload nfsWriter(String export, String file) {
        return new EmbeddedWriter(world, "NFS", Share.Protocol.NFS, export, file, Duration.ofMillis(20));
    }

    @Override
    protected void destroy() {
        try (folder) {
            nodes.forEach(Node::killAgent);
        }
    }
}
