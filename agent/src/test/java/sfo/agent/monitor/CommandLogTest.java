package sfo.agent.monitor;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import sfo.protocol.control.Views.SagaView;
import sfo.protocol.model.Claim;

class CommandLogTest {
    @Test
    void membersEndWithTheSameNewestRowsAndKeepThem(@TempDir Path a, @TempDir Path b) {
        try (CommandLog onA = new CommandLog(a);
                CommandLog onB = new CommandLog(b)) {
            onA.add(rows("a", 700));
            onB.add(rows("b", 700));
            assertThat(onA.digest()).isNotEqualTo(onB.digest());

            onA.add(onB.rows());
            onB.add(onA.rows());

            assertThat(onA.rows())
                    .hasSize(CommandLog.KEPT)
                    .isEqualTo(onB.rows())
                    .startsWith(row("b", 699), row("a", 699));
            assertThat(onA.digest()).isEqualTo(onB.digest());
        }
        try (CommandLog restarted = new CommandLog(a)) {
            assertThat(restarted.rows()).hasSize(CommandLog.KEPT).endsWith(row("a", 200));
        }
    }

    @Test
    void aDamagedFileIsReplacedByThePeersRows(@TempDir Path data) throws IOException {
        Files.writeString(data.resolve("commands.json"), "{\"version\": 1, \"rows\": [{\"id");
        try (CommandLog log = new CommandLog(data)) {
            log.add(rows("b", 1));
        }
        try (CommandLog restarted = new CommandLog(data)) {
            assertThat(restarted.rows()).containsExactly(row("b", 0));
        }
    }

    private static List<SagaView> rows(String member, int count) {
        return IntStream.range(0, count).mapToObj(second -> row(member, second)).toList();
    }

    private static SagaView row(String member, int second) {
        Instant at = Instant.ofEpochSecond(second);
        return new SagaView(
                member + second,
                "g1",
                "user add",
                Claim.NONE,
                "DONE",
                "root",
                "",
                at,
                Optional.of(at),
                List.of(),
                Optional.empty(),
                List.of(),
                Optional.empty(),
                false,
                false);
    }
}
