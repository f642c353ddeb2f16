package sfo.agent.history;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.assertj.core.api.InstanceOfAssertFactories;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import sfo.protocol.control.Views.SagaView;
import sfo.protocol.model.Claim;
import sfo.protocol.peer.MemberNews.Position;

class HistoryTest {
    @Test
    void membersEndWithTheSameNewestRowsAndKeepThem(@TempDir Path a, @TempDir Path b) {
        try (History onA = new History("a", a);
                History onB = new History("b", b)) {
            onA.add(rows("a", 700));
            onB.add(rows("b", 700));

            copy(onB, onA);
            copy(onA, onB);

            assertThat(onA.rows()).hasSize(History.KEPT).isEqualTo(onB.rows()).startsWith(row("b", 699), row("a", 699));
        }
        try (History restarted = new History("a", a)) {
            assertThat(restarted.rows()).hasSize(History.KEPT).endsWith(row("a", 200));
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"{\"version\": 1, \"rows\": [{\"id", "{\"version\": 2, \"rows\": []}"})
    void anUnreadableFileIsKeptBesideThePeersRows(String content, @TempDir Path data) throws IOException {
        Files.writeString(data.resolve("history.json"), content);
        try (History log = new History("a", data)) {
            log.add(rows("b", 1));
        }
        try (History restarted = new History("a", data);
                Stream<Path> files = Files.list(data)) {
            assertThat(restarted.rows()).containsExactly(row("b", 0));
            assertThat(files.filter(file -> file.toString().endsWith(".unreadable")))
                    .singleElement(InstanceOfAssertFactories.PATH)
                    .hasContent(content);
        }
    }

    @Test
    void rowsAreStoredAfterAnUnreadableFileWasRemoved(@TempDir Path data) throws IOException {
        Path file = Files.writeString(data.resolve("history.json"), "{");
        try (History history = new History("a", data)) {
            Files.delete(file);
            history.add(rows("a", 1));
        }
        try (History restarted = new History("a", data)) {
            assertThat(restarted.rows()).containsExactly(row("a", 0));
        }
    }

    @Test
    void aRowNeverChangesAndIsSentOnce(@TempDir Path data) {
        try (History history = new History("a", data)) {
            history.add(List.of(row("a", 1)));
            Optional<Position> known =
                    Optional.of(history.after(Optional.empty()).next());
            history.add(List.of(row("a", 1).with("b", List.of()), row("b", 0)));

            assertThat(history.list(List.of())).containsExactly(row("a", 1), row("b", 0));
            assertThat(history.after(known).rows()).containsExactly(row("b", 0));
            assertThat(history.after(Optional.of(new Position("before a restart", 2)))
                            .rows())
                    .hasSize(2);
        }
    }

    private static void copy(History from, History to) {
        History.Page page = from.after(Optional.empty());
        while (!page.rows().isEmpty()) {
            assertThat(page.rows()).hasSizeLessThanOrEqualTo(History.PAGE);
            to.add(page.rows());
            page = from.after(Optional.of(page.next()));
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
                        List.of())
                .with(member, List.of());
    }
}
