package sfo.it;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import sfo.agent.membership.HelloClient;
import sfo.agent.tls.Tls;
import sfo.config.load.Settings;
import sfo.config.load.SettingsFile;
import sfo.it.cluster.Node;
import sfo.it.cluster.Scenario;
import sfo.it.cluster.Wait;
import sfo.it.harness.TestAgent;
import sfo.protocol.peer.Hello;
import sfo.testing.LongTest;

/** Agents form one Akka cluster, in whatever order they start, stop and freeze. */
@LongTest
@Execution(ExecutionMode.CONCURRENT)
class MembershipIT extends Scenario {
    private static final String BOTH_UP = "a=up b=up";
    private static final String RESTART = "restarting the actor system";
    private static final String POSTPONED = "will rejoin when the operation in progress has finished";

    private HelloClient helloClient;

    @ParameterizedTest
    @ValueSource(strings = {"a", "b"})
    void eitherAgentStartsAloneAndTheOtherJoinsLeavesAndReturns(String name) {
        createAgents("a", "b");
        Node first = cluster.node(name);
        Node second = cluster.peerOf(first);
        Hello.Cluster formed = startAlone(first);
        second.start();
        awaitMembers(BOTH_UP, a, b);
        assertThat(hello(second).cluster()).contains(formed);
        assertThat(first.log()).doesNotContain(RESTART);

        second.stopAgent();
        assertThat(second.local().exitCode()).isZero();
        awaitMembers(name + "=up", first);
        second.start();
        awaitMembers(BOTH_UP, a, b);
    }

    @Test
    void partitionsMergeWhenTheYoungerOneHasNoOpenSaga() {
        createAgents("a", "b");
        Hello.Cluster older = startAlone(a);
        a.freeze();
        startAlone(b);
        TestAgent.tell(b, "saga open");
        awaitLog(b, "obeyed [saga, open]");
        a.thaw();
        awaitLog(b, POSTPONED);
        assertThat(members(a)).isEqualTo("a=up");
        assertThat(members(b)).isEqualTo("b=up");

        TestAgent.tell(b, "saga closed");
        awaitMembers(BOTH_UP, a, b);
        assertThat(hello(b).cluster()).contains(older);
        assertThat(a.log()).doesNotContain(RESTART);
    }

    @Test
    void frozenMemberRestartsItsActorsOnlyIfItWasDowned() {
        long uid = startBoth().uid();
        b.freeze();
        awaitMembers("a=up b=unreachable", a);
        TestAgent.tell(a, "down-while-heard b");
        awaitLog(a, "obeyed [down-while-heard, b]");
        b.thaw();
        awaitMembers(BOTH_UP, a, b);
        assertThat(a.log() + b.log()).doesNotContain(RESTART);

        b.freeze();
        awaitMembers("a=up b=unreachable", a);
        TestAgent.tell(a, "down b");
        awaitMembers("a=up", a);
        b.thaw();
        awaitLog(b, "no longer includes this appliance");
        awaitMembers(BOTH_UP, a, b);
        assertThat(hello(b).uid()).isNotEqualTo(uid);
        assertDelivers(a, b);
    }

    @Test
    void memberIsDownedOnceUnreachableAndRejoinsAfterItsSaga() {
        long uid = startBoth().uid();
        TestAgent.tell(b, "saga open");
        awaitLog(b, "obeyed [saga, open]");
        TestAgent.tell(a, "down b");
        awaitLog(a, "obeyed [down, b]");
        awaitMembers(BOTH_UP, a);
        b.freeze();
        awaitMembers("a=up", a);
        b.thaw();
        awaitLog(b, POSTPONED);
        assertThat(hello(b).uid()).isEqualTo(uid);

        TestAgent.tell(b, "saga closed");
        awaitMembers(BOTH_UP, a, b);
        assertThat(hello(b).uid()).isNotEqualTo(uid);
    }

    @Test
    void killedAgentIsReplacedAndDoesNotBlockAShutdown() {
        Hello before = startBoth();
        b.killAgent();
        b.start();
        awaitMembers(BOTH_UP, b, a);
        Hello after = hello(b);
        assertThat(after.uid()).isNotEqualTo(before.uid());
        assertThat(after.bootIdentity()).isEqualTo(before.bootIdentity());
        assertThat(hello(a).lists(after.uid())).isTrue();
        assertThat(hello(a).lists(before.uid())).isFalse();

        b.killAgent();
        awaitMembers("a=up b=unreachable", a);
        a.stopAgent();
        assertThat(a.local().exitCode()).isZero();
    }

    @Test
    void actorSystemRestartsWithinTheJvmEvenIfThePeerIsFrozen() {
        startBoth();
        restartActors(b);
        awaitMembers(BOTH_UP, b, a);

        // The restart must complete while appliance a is frozen. By default, Akka would wait for its TCP connections to
        // the frozen appliance to time out.
        a.freeze();
        awaitMembers("a=unreachable b=up", b);
        restartActors(b);
        awaitMembers("b=up", b);
    }

    @Test
    void threeAgentsThatStartAtOnceFormOneCluster() {
        createAgents("a", "b", "c");
        Node c = cluster.node("c");
        List.of(c, a, b).forEach(Node::start);
        awaitMembers("a=up b=up c=up", a, b, c);
        assertThat(hello(a).cluster()).isPresent().isEqualTo(hello(b).cluster()).isEqualTo(hello(c).cluster());
    }

    @Test
    void messagesArriveWhileADeadMemberBlocksJoining() {
        createAgents("a", "b", "c");
        Node c = cluster.node("c");
        startAlone(a);
        b.start();
        c.start();
        awaitMembers("a=up b=up c=up", a, b, c);
        c.killAgent();
        awaitMembers("a=up b=up c=unreachable", a);
        b.killAgent();
        b.start();
        awaitLog(b, "joining the cluster of a");
        assertDelivers(b, a);
        assertDelivers(a, b);

        TestAgent.tell(a, "down c");
        awaitMembers(BOTH_UP, a, b);
    }

    @Test
    void renumberedApplianceReplacesItsFormerAddress() {
        startBoth();
        b.killAgent();
        embedded().renumber(b);
        b.start();
        awaitLog(b, "member b at");
        a.killAgent();
        a.start();
        awaitMembers(BOTH_UP, a, b);
    }

    private void createAgents(String... names) {
        create(simulatedHosts().nodes(names));
        embedded().removeRelays();
        cluster.nodes().forEach(node -> node.agent.useMain(TestAgent.class));
        helloClient = cluster.closeAtEnd(
                new HelloClient(Tls.context(SettingsFile.load(a.settings()).tls())));
    }

    private Hello.Cluster startAlone(Node node) {
        node.start();
        awaitMembers(node + "=up", node);
        return hello(node).cluster().orElseThrow();
    }

    /** Starts both agents, waits until they form a cluster, and returns b's hello. */
    private Hello startBoth() {
        createAgents("a", "b");
        startAlone(a);
        b.start();
        awaitMembers(BOTH_UP, a, b);
        return hello(b);
    }

    private void restartActors(Node node) {
        long uid = hello(node).uid();
        TestAgent.tell(node, "restart");
        until("the actor system has restarted", () -> hello(node).uid() != uid);
    }

    private void assertDelivers(Node from, Node to) {
        TestAgent.tell(from, "say " + to + " ping");
        awaitLog(to, "heard ping from " + from);
    }

    private Hello hello(Node node) {
        Settings.Peer peer = new Settings.Peer(node.name(), node.address(), 7800, 7801, node.storageAddress());
        Callable<Optional<Hello>> ask = () -> {
            assertThat(node.agentRuns()).as("the agent of %s runs", node).isTrue();
            return helloClient
                    .ask(peer)
                    .handle((hello, error) -> Optional.ofNullable(hello))
                    .join();
        };
        return Wait.until(node + " answers a hello", ask, Optional::isPresent).orElseThrow();
    }

    private String members(Node node) {
        return hello(node).members().stream()
                .map(member -> member.appliance() + "=" + member.state())
                .sorted()
                .collect(Collectors.joining(" "));
    }

    private void awaitMembers(String expected, Node... observers) {
        for (Node node : observers) {
            Wait.until(node + " sees " + expected, () -> members(node), expected::equals);
        }
    }

    private void awaitLog(Node node, String text) {
        until(
                node + " logs " + text,
                () -> embedded().host(node).logSinceStart().contains(text));
    }
}
