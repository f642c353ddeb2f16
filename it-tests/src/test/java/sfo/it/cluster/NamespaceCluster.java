package sfo.it.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assumptions.assumeThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import sfo.agent.demo.Machine;
import sfo.agent.lab.NamespaceLab;
import sfo.agent.lab.Programs;
import sfo.agent.lab.Workload;
import sfo.it.cluster.client.IscsiWriter;
import sfo.protocol.model.IscsiTarget;

/**
 * Real servers on the demo's switch, with each appliance in namespaces. The MACHINE back end runs the members as
 * virtual machines instead.
 */
public class NamespaceCluster extends Cluster {
    public final NamespaceLab lab;
    protected final Programs programs;
    protected final List<Node> nodes = new ArrayList<>();
    private final Switch network;
    private Optional<ShareServer> nas = Optional.empty();

    public NamespaceCluster(ClusterSpec spec) throws Exception {
        super(spec);
        assumePossible();
        lab = NamespaceLab.make(false, spec.names(), CachedKeys::write);
        lab.closeAtExit();
        programs = Programs.in(lab.folder());
        network = new Switch(lab);
        for (String name : spec.names()) {
            nodes.add(new NamespaceNode(spec, lab, network, programs, name));
        }
    }
    /** Skips the test if this machine cannot create namespaces or lacks a server. */
    public static void assumePossible() throws Exception {
        assumeThat(Machine.noNamespaces()).as("why namespaces are unavailable").isEmpty();
        assumeThat(Machine.missingPackages()).as("missing packages").isEmpty();
    }

    @Override
    public final Path folder() {
        return lab.folder();
    }

    @Override
    public final List<Node> nodes() {
        return nodes;
    }

    @Override
    public final Switch network() {
        return network;
    }

    /** The server for a tie-breaker, which the first call starts. */
    public final synchronized ShareServer nas() {
        nas = nas.or(() -> Optional.of(new ShareServer(this, ShareServer.FIRST)));
        return nas.orElseThrow();
    }

    public final Shell client() {
        return lab.client()::inside;
    }
    /** The interval between two writes of a workload. */
    protected Duration pace() {
        return Duration.ofMillis(20);
    }

    @Override
    public final Workload nfsWriter(String export, String file) {
        return Unchecked.get(() -> lab.nfsClient(export, file, pace()));
    }
    /** Writes each file to the share {@code s} through a new connection. */
    public final Workload smbWriter() {
        return Unchecked.get(lab::clients).stream()
                .filter(client -> client.name().startsWith("SMB"))
                .findFirst()
                .orElseThrow();
    }
    /** @param flushes whether a write counts only after a flush */
    public final Workload iscsiWriter(String target, int lun, boolean flushes) {
        Path files = Unchecked.get(() -> Files.createDirectories(folder().resolve("client/" + target + "-" + lun)));
        String url = "iscsi://" + ADDRESS + "/" + IscsiTarget.iqn(spec.groupName(), target) + "/" + lun;
        return new IscsiWriter(lab.client(), url, files, flushes, pace());
    }

    @Override
    protected void destroy() {
        for (Node node : nodes) {
            if (node instanceof NamespaceNode local) {
                local.endProcesses();
            }
        }
        lab.close();
        assertThat(folder()).doesNotExist();
    }
}
