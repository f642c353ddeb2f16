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
import java.util.function.Predicate;
import java.util.function.Supplier;
import sfo.agent.history.History;
import sfo.agent.membership.HelloClient;
import sfo.agent.membership.PeerEndpoint;
import sfo.agent.rules.alert.Alert;
import sfo.agent.rules.alert.AlertRules;
import sfo.config.load.Settings;
import sfo.protocol.peer.Finding;
import sfo.protocol.peer.MemberNews;

/**
 * Exchanges active alerts and the history with the other members. A witness takes no part: it must neither learn the
 * names of files nor suggest commands to an administrator.
 */
final class NewsExchange {
    static final Duration INTERVAL = Duration.ofSeconds(5);

    private final List<Settings.Peer> peers;
    private final History history;
    private final Map<String, List<Finding>> received = new ConcurrentSkipListMap<>();
    private final Map<String, MemberNews.Position> positions = new ConcurrentHashMap<>();
    private final Map<String, Alert> failures = new ConcurrentSkipListMap<>();
    private final Set<String> asking = ConcurrentHashMap.newKeySet();

    interface Source {
        CompletionStage<MemberNews> ask(Settings.Peer peer, MemberNews.Request request);
    }

    NewsExchange(List<Settings.Peer> peers, History history) {
        this.peers = peers;
        this.history = history;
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

    /**
     * Does not wait. A peer that does not answer keeps its last findings while it is up. Once it is down, its silence
     * raises its own.
     */
    void ask(Source client, Predicate<String> isUp) {
        for (Settings.Peer peer : peers) {
            String name = peer.appliance();
            if (asking.add(name)) {
                var _ = fetch(client, peer).whenComplete((_, error) -> {
                    if (error == null) {
                        failures.remove(name);
                    } else if (!isUp.test(name) || error.getCause() instanceof PeerEndpoint.Unknown) {
                        // The previous release has no such endpoint.
                        failures.remove(name);
                        received.remove(name);
                    } else {
                        failures.put(name, AlertRules.newsFailed(name, HelloClient.describe(error)));
                    }
                    asking.remove(name);
                });
            }
        }
    }

    /** An alert for each peer that is up, but whose own alerts are unknown. */
    List<Alert> failures() {
        return List.copyOf(failures.values());
    }

    private CompletionStage<Boolean> fetch(Source client, Settings.Peer peer) {
        String name = peer.appliance();
        MemberNews.Request request = new MemberNews.Request(Optional.ofNullable(positions.get(name)));
        return client.ask(peer, request).thenCompose(news -> {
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
