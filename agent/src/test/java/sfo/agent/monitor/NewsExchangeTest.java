package sfo.agent.monitor;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import sfo.agent.history.History;
import sfo.agent.rules.alert.Alert;
import sfo.config.load.Settings;
import sfo.protocol.peer.Finding;
import sfo.protocol.peer.MemberNews;

class NewsExchangeTest {
    private static final Finding FULL =
            new Finding("VOLUME_FULL", "g1/tank", "CRITICAL", "full", "", "sfo status", Instant.EPOCH, "b", false);

    private final History history;
    private final NewsExchange exchange;

    NewsExchangeTest(@TempDir Path data) {
        history = new History("a", data);
        exchange = new NewsExchange(List.of(new Settings.Peer("b", "b", 1, 2, "b", false, Optional.empty())), history);
        exchange.ask((_, _) -> completedFuture(new MemberNews(List.of(FULL), List.of(), Optional.empty())), _ -> true);
    }

    @AfterEach
    void close() {
        history.close();
    }

    @Test
    void aMemberThatIsUpButGivesNoNewsKeepsItsAlertsAndRaisesAnother() {
        exchange.ask((_, _) -> failedFuture(new IOException("HTTP status 500")), _ -> true);

        assertThat(exchange.findings()).containsExactly(FULL);
        assertThat(exchange.failures()).extracting(Alert::summary).containsExactly("the alerts of b are unknown");

        exchange.ask((_, _) -> completedFuture(MemberNews.NONE), _ -> true);

        assertThat(exchange.findings()).isEmpty();
        assertThat(exchange.failures()).isEmpty();
    }

    @Test
    void aMemberThatIsDownIsLeftToItsOwnAlert() {
        exchange.ask((_, _) -> failedFuture(new IOException("refused")), _ -> true);
        exchange.ask((_, _) -> failedFuture(new IOException("refused")), _ -> false);

        assertThat(exchange.findings()).isEmpty();
        assertThat(exchange.failures()).isEmpty();
    }
}
