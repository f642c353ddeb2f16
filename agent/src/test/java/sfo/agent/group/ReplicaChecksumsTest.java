package sfo.agent.group;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import sfo.ops.api.HostException;
import sfo.protocol.model.Volume;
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
            PeerSums ofTheResync = agents.checksums("a");
            agents.stop("a");
            agents.start("a");
            // An embedded volume has only one piece.
            assertThat(ofTheResync.need("b", "files", TANK, 1, 1)).isEmpty();
        }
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
