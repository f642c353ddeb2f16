package sfo.agent.monitor;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import sfo.agent.history.History;
import sfo.agent.membership.HelloClient;
import sfo.agent.membership.PeerEndpoint;
import sfo.config.load.Settings;
import sfo.protocol.peer.Finding;
import sfo.protocol.peer.MemberNews;

/**
 * Exchanges active alerts and the history with the other members. A witness takes no part: it must neither learn the
 * names of files nor suggest commands to an administrator.
 */
final class NewsExchange {
    static final Duration INTERVAL = Duration.ofSeconds(5);
    private static final Logger LOG = LoggerFactory.getLogger(NewsExchange.class);

    private final List<Settings.Peer> peers;
    private final History history;
    private final Map<String, List<Finding>> received = new ConcurrentSkipListMap<>();
    private final Map<String, MemberNews.Position> positions = new ConcurrentHashMap<>();
    private final Set<String> asking = ConcurrentHashMap.newKeySet();

    NewsExchange(Settings settings, History history) {
        this.history = history;
        peers = settings.peers().stream()
                .filter(peer -> !peer.witness() && !settings.witness())
                .toList();
    }

    PeerEndpoint<MemberNews.Request> endpoint(Supplier<List<Finding>> own) {
        return new PeerEndpoint<>(MemberNews.PATH, MemberNews.Request.class, (caller, request) -> {
            if (peers.stream().noneMatch(peer -> peer.appliance().equals(caller))) {
                return MemberNews.NONE;
            }
            History.Page page = history.after(request.after());
            return new MemberNews(own.get(), page.rows(), Optional.of(page.next()));
        });
    }

    /** Does not wait. The findings of a peer that does not answer are dropped, because its silence raises its own. */
    void ask(HelloClient client) {
        for (Settings.Peer peer : peers) {
            String name = peer.appliance();
            if (asking.add(name)) {
                var _ = fetch(client, peer).whenComplete((_, error) -> {
                    if (error != null) {
                        LOG.debug("No news from {}: {}", name, HelloClient.describe(error));
                        received.remove(name);
                    }
                    asking.remove(name);
                });
            }
        }
    }

    private CompletionStage<Boolean> fetch(HelloClient client, Settings.Peer peer) {
        String name = peer.appliance();
        MemberNews.Request request = new MemberNews.Request(Optional.ofNullable(positions.get(name)));
        return client.post(peer, MemberNews.PATH, request, MemberNews.class).thenCompose(news -> {
            received.put(name, List.copyOf(news.findings()));
            history.add(news.history());
            news.next().ifPresent(next -> positions.put(name, next));
            return news.history().size() < History.PAGE ? CompletableFuture.completedFuture(true) : fetch(client, peer);
        });
    }

    List<Finding> findings() {
        return received.values().stream().flatMap(List::stream).toList();
    }
}
