package sfo.it.installed;

import java.util.List;
import sfo.it.cluster.Cluster;
import sfo.it.cluster.Node;
import sfo.it.cluster.RunningClient;
import sfo.it.cluster.Scenario;
import sfo.it.cluster.client.KernelClient;
import sfo.it.cluster.client.Program;
import sfo.it.cluster.client.Protocol;
import sfo.it.cluster.installed.ContainerNode;
import sfo.it.cluster.installed.ManualPage;

/**
 * The base of scenarios that set up Debian containers by following a page of the manual, while a kernel client writes
 * to the share.
 */
@SuppressWarnings("NullAway.Init")
abstract class ContainerScenario extends Scenario {
    static final String GETTING_STARTED = "start/getting-started.md";

    ManualPage page;
    RunningClient writer;

    /**
     * Boots a and b with only the packages that the page lists. If a third Debian version is given, also creates a
     * witness and leaves it powered off.
     */
    final void open(String path, int... debianVersions) {
        ManualPage manual = ManualPage.read(path);
        open(manual, manual.packages(), debianVersions);
    }

    final void open(ManualPage manual, String packages, int... debianVersions) {
        page = manual;
        create(ContainerNode.cluster(packages, debianVersions).groupName("g1"));
        cluster.members().forEach(Node::boot);
    }

    /** Runs the manual page's commands until appliance a serves its share, and starts the writer. */
    final void createShare() {
        page.runThrough("sfo share create", cluster, client());
        writer = KernelClient.boot(cluster, 1)
                .mount(Protocol.SMB, "docs", ManualPage.LOGIN)
                .start(Program.CREATE);
        awaitWriteOn(a);
    }

    /**
     * Waits until {@code active} serves, its standby could take over, and the client has completed a write. Unlike
     * {@link Cluster#awaitReady}, this method ignores a witness that is switched off.
     */
    final void awaitWriteOn(Node active) {
        List<Node> running = cluster.nodes().stream().filter(Node::hasPower).toList();
        running.forEach(node -> node.sfo.await("all agents are up", status -> status.membersUp() == running.size()));
        active.sfo.awaitServing();
        cluster.awaitMirrors(active, cluster.peerOf(active));
        cluster.peerOf(active).sfo.awaitCheck();
        writer.awaitWrite();
    }
}
