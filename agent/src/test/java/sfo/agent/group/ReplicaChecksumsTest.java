package sfo.agent.group;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import sfo.agent.rules.member.core.OperatorRequest;
import sfo.ops.api.HostException;
import sfo.protocol.control.Requests;
import sfo.protocol.model.Claim;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.Volume;
import sfo.protocol.peer.GroupMessage;
import sfo.protocol.peer.MirrorMessage;
import sfo.protocol.peer.PeerMessage;

@Timeout(60)
class ReplicaChecksumsTest {
    private static final Volume TANK = new Volume(
            "tank",
            40L << 20,
            Volume.FileSystem.EXT4,
            Volume.Mode.SYNCHRONOUS,
            Volume.LinkLoss.SOLO,
            7810,
            Map.of("a", "", "b", ""));

    @Test
    void aResyncGetsItsChecksumsAfterTheActorsHaveRestarted(@TempDir Path folder) throws Exception {
        try (InProcessAgents agents = new InProcessAgents(folder)) {
            createGroup(agents);
            PeerSums ofTheResync = agents.checksums("a");
            agents.stop("a");
            agents.start("a");
            // An embedded volume has only one piece.
            assertThat(ofTheResync.need("b", "files", TANK, 1, 1)).isEmpty();
        }
    }

    @Test
    void onlyAMemberGetsChecksums(@TempDir Path folder) throws Exception {
        try (InProcessAgents agents = new InProcessAgents(folder)) {
            createGroup(agents);
            List<String> answered = answers(agents, MirrorMessage.Sums.class);

            for (String caller : List.of("w", "c", "a")) {
                agents.deliver("b", new MirrorMessage.AskSums(caller, "files", TANK, caller, 1, 1));
            }
            agents.checksums("a").need("b", "files", TANK, 1, 1);

            await().until(() -> answered.size() >= 2);
            assertThat(answered).containsOnly("a");
        }
    }

    @Test
    void aWitnessCannotMakeItselfAMemberOrPrepareADisk(@TempDir Path folder) throws Exception {
        try (InProcessAgents agents = new InProcessAgents(folder)) {
            List<String> answered = answers(agents, MirrorMessage.ReplicaCreated.class);
            GroupDefinition own =
                    new GroupDefinition("files", 1, "w", List.of("w", "b"), List.of(), List.of(), List.of());

            agents.deliver("b", new GroupMessage.Definition("w", "files", own, new Claim(1, "w", "id")));
            for (String caller : List.of("w", "a")) {
                agents.deliver(
                        "b",
                        new MirrorMessage.PrepareReplica(
                                caller, "files", TANK, MirrorMessage.PrepareReplica.Action.CHECK, Optional.empty()));
            }

            await().until(() -> answered.contains("a"));
            assertThat(agents.known("b").state().definition()).isEmpty();
            assertThat(answered).containsOnly("a");
        }
    }

    /** Collects the addressees of the messages of one type. */
    private static List<String> answers(InProcessAgents agents, Class<?> type) {
        List<String> addressees = new CopyOnWriteArrayList<>();
        agents.sent = (to, message) -> {
            if (type.isInstance(message)) {
                addressees.add(to);
            }
        };
        return addressees;
    }

    private static void createGroup(InProcessAgents agents) throws Exception {
        agents.request("a", new OperatorRequest.Create(InProcessAgents.group(), new Requests.Operator(0, "root", "")));
        await().until(() -> agents.known("b").state().claim().appliance().equals("a"));
    }

    @Test
    void anAnswerCompletesOnlyItsOwnRequest() {
        List<PeerMessage> sent = new ArrayList<>();
        ReplicaChecksums checksums = new ReplicaChecksums("a", (to, message) -> sent.add(message));
        CompletableFuture<List<Long>> first = checksums.ask("b", "files", TANK, 0, 1);
        String firstId = ((MirrorMessage.AskSums) sent.get(0)).id();
        CompletableFuture<List<Long>> second = checksums.ask("b", "files", TANK, 1, 1);
        String secondId = ((MirrorMessage.AskSums) sent.get(1)).id();

        checksums.onAnswer(new MirrorMessage.Sums("b", "files", secondId, List.of(7L), Optional.empty()));
        assertThat(second).isCompletedWithValue(List.of(7L));
        assertThat(first).isNotDone();

        checksums.onAnswer(new MirrorMessage.Sums("b", "files", firstId, List.of(), Optional.of("I/O error")));
        assertThatThrownBy(first::join).hasCauseInstanceOf(HostException.class);
    }
}
