package sfo.it.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Collectors;
import sfo.agent.lab.Lab;
import sfo.agent.lab.NamespaceLab;
import sfo.agent.lab.Workload;
import sfo.it.harness.Reply;
import sfo.protocol.model.Engine;

/** Appliances, their network and their clients. Closing a cluster removes all of its processes and files. */
public abstract class Cluster implements AutoCloseable {
    public static final String GROUP = Lab.GROUP;
    public static final String ADDRESS = Lab.ADDRESS;
    public static final String WITNESS = NamespaceLab.WITNESS;
    public static final String VOLUME = "tank";

    /** Where a real host mounts the first volume. */
    public static final String TANK = "/srv/sfo/demo/tank";

    public final ClusterSpec spec;
    private final List<AutoCloseable> resources = new CopyOnWriteArrayList<>();

    protected Cluster(ClusterSpec spec) {
        this.spec = spec;
    }

    public abstract Path folder();

    public abstract List<Node> nodes();

    public abstract Network network();
    /** A client, not yet started, that keeps a new file of an NFS export open and writes records to it. */
    public abstract Workload nfsWriter(String export, String file);

    protected abstract void destroy();
    /** For scenarios with {@link Need#REAL_SERVERS}. */
    public final NamespaceCluster real() {
        return (NamespaceCluster) this;
    }
    /** For scenarios with {@link Need#SIMULATED_HOSTS}. */
    public final EmbeddedCluster embedded() {
        return (EmbeddedCluster) this;
    }

    public final Node node(String name) {
        return nodes().get(spec.names().indexOf(name));
    }
    /** The appliances that can serve, the home first. */
    public final List<Node> members() {
        return nodes().stream().filter(node -> !node.isWitness()).toList();
    }

    public final Node home() {
        return nodes().get(0);
    }
    /** The second appliance if {@code member} is the home, and otherwise the home. */
    public final Node peerOf(Node member) {
        return nodes().get(member.equals(home()) ? 1 : 0);
    }
    /** A member that reports that it serves the group. */
    public final Optional<Node> active() {
        return members().stream().filter(member -> member.sfo.status().serves()).findFirst();
    }
    /** Starts every appliance and agent that is not running, and waits until all agents see one another. */
    public void start() {
        for (Node node : nodes()) {
            if (!node.agentRuns()) {
                node.start();
            }
        }
        awaitAllUp();
    }
    /** Starts the appliances, creates what the specification describes, and waits until a failover would be possible. */
    public final void serve() {
        start();
        createGroup();
        spec.volumeOptions.ifPresent(this::createVolumeAndShares);
        awaitReady(home());
    }

    public final void createGroup() {
        String appliances = nodes().stream()
                .map(node -> node.isWitness() ? " --witness " + node : " --member " + node + " --nic " + node + "=eth0")
                .collect(Collectors.joining());
        home().sfo
                .must("group create %s --home %s --address %s/24 --gateway 10.77.0.254 -y %s %s"
                                .formatted(spec.groupName(), home(), ADDRESS, appliances, spec.groupOptions)
                        + (spec.tiebreaker ? real().nas().options("sfo") : ""));
    }

    public final void createVolume(String options) {
        String backings = spec.diskMebibytes() == 0
                ? ""
                : members().stream()
                        .map(member ->
                                " --backing " + member + "=" + member.disk().device())
                        .collect(Collectors.joining());
        home().sfo
                .must("cdp create " + spec.groupName() + "/tank " + options + backings
                        + (spec.engine() == Engine.DRBD ? " --engine drbd" : ""));
    }

    public final void createVolumeAndShares(String options) {
        createVolume(options);
        String group = spec.groupName();
        home().sfo.must("share create " + group + " n --nfs --volume tank " + spec.shareOptions);
        home().sfo.must("share create " + group + " s --smb --guest --volume tank " + spec.shareOptions);
    }
    /**
     * Waits until every agent reports all members as up. Asking one agent is not enough, because the others see a
     * returning member as up before it receives their messages.
     */
    public final void awaitAllUp() {
        nodes().forEach(node -> node.sfo.await("all agents are up", status -> status.membersUp() == nodes().size()));
    }

    public final void awaitMirrors(Node primary, Node secondary) {
        primary.sfo.await("every volume is mirrored", status -> status.replicatesAs("PRIMARY"));
        secondary.sfo.await("every replica is up to date", status -> status.replicatesAs("SECONDARY"));
    }
    /** Waits until a member serves, and its peer could take over. */
    public final void awaitReady(Node active) {
        awaitReady(active, peerOf(active));
    }

    public final void awaitReady(Node active, Node standby) {
        awaitAllUp();
        if (!active.sfo.awaitServing().group().at("/definition/volumes").isEmpty()) {
            awaitMirrors(active, standby);
        }
        // Accept NO-MAJORITY in a pair: with a lease and no witness, the standby alone is never a majority.
        standby.sfo.awaitCheck(check -> !check.codes().contains("SELF-TEST-PENDING")
                && (check.exit() == 0
                        || (nodes().size() == 2 && check.blockers().equals(List.of("NO-MAJORITY")))));
        if (active.sfo.status().group().path("definition").has("tiebreaker")) {
            for (Node member : List.of(active, standby)) {
                member.sfo.await(
                        "the tie-breaker is prepared", status -> !status.codes().contains("AUTO-FAILOVER-UNAVAILABLE"));
            }
            standby.sfo.awaitCheck();
        }
    }
    /** Waits until a standby with real servers has brought that many to the point at which they need the volume. */
    public final void awaitPrepared(Node standby, int servers) {
        Wait.until(
                standby + " has prepared its servers",
                () -> standby.sh("pgrep -cxf 'flock --shared 9' || :").strip(),
                Integer.toString(servers)::equals);
    }

    /** Cuts the power of the survivor's peer, and fails over. */
    public final Reply failOverTo(Node survivor, String... options) {
        peerOf(survivor).cutPower();
        return survivor.sfo.whenReady("failover " + spec.groupName(), options);
    }
    /** Starts any stopped appliance or agent, and returns the group from the active appliance to its home. */
    public final void failBack(Node active, String... options) {
        start();
        active.sfo.whenReady("undo " + spec.groupName(), options);
        awaitReady(home());
    }
    /** Ends all faults and returns the group to its home, so that another scenario can use the cluster. */
    public final void restore() {
        network().heal();
        for (Node node : nodes()) {
            node.clearStepFaults();
            if (node.hasPower()) {
                node.thaw();
            }
        }
        start();
        Node active = Wait.until("the group is served", this::active, Optional::isPresent)
                .orElseThrow();
        if (active.equals(home())) {
            awaitReady(active);
        } else {
            failBack(active, "--accept-loss");
        }
        home().sfo.awaitState("NORMAL");
        peerOf(home()).sfo.awaitState("STANDING_BY");
    }
    /** Starts a client, which runs until the scenario ends. */
    public final RunningClient startWriter(Workload workload) {
        Unchecked.run(closeAtEnd(workload)::start);
        return new RunningClient(workload);
    }
    /** Starts a client of the export {@code n}. */
    public final RunningClient startWriter(String file) {
        return startWriter(nfsWriter("n", file));
    }

    public final <T extends AutoCloseable> T closeAtEnd(T resource) {
        resources.add(resource);
        return resource;
    }
    /**
     * Allows takeovers to be rolled back in this scenario. Calling {@link Operator#attempt} or expecting exit code 4
     * has the same effect.
     */
    public final void expectRollbacks() {
        home().rollbackExpected = true;
    }
    /**
     * Fails if a takeover was rolled back unexpectedly. This catches rollbacks that no command reported, as when an
     * automatic failover succeeded only on a retry.
     */
    final void assertNoUnexpectedRollback() {
        List<JsonNode> rollbacks = members().stream()
                .flatMap(member -> member.sfo.newRollbacks().stream())
                .toList();
        if (nodes().stream().noneMatch(node -> node.rollbackExpected)) {
            assertThat(rollbacks).as("takeovers that were rolled back").isEmpty();
        }
        nodes().forEach(node -> node.rollbackExpected = false);
    }
    /** Closes the scenario's resources in reverse order of opening. */
    final void endScenario() {
        while (!resources.isEmpty()) {
            Unchecked.run(resources.remove(resources.size() - 1)::close);
        }
    }

    final void attachLogs(Throwable failure) {
        for (Node node : nodes()) {
            Exception log = new Exception("the log of " + node + " ends:\n" + node.endOfLog());
            log.setStackTrace(new StackTraceElement[0]);
            failure.addSuppressed(log);
        }
    }

    @Override
    public final void close() {
        try {
            endScenario();
        } finally {
            destroy();
        }
    }
}
