package sfo.agent.monitor;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import sfo.agent.membership.HelloClient;
import sfo.agent.membership.PeerEndpoint;
import sfo.config.load.Settings;
import sfo.protocol.peer.Finding;
import sfo.protocol.peer.MemberNews;

/**
 * Exchanges active alerts and the history of commands with the other members. A witness takes no part: it must neither learn the names of files nor
 * suggest commands to an administrator.
 */
final class NewsExchange {
    static final Duration INTERVAL = Duration.ofSeconds(5);
    private static final Logger LOG = LoggerFactory.getLogger(NewsExchange.class);

    private final List<Settings.Peer> peers;
    private final CommandLog commands;
    private final Map<String, List<Finding>> received = new ConcurrentSkipListMap<>();
    private final Set<String> asking = ConcurrentHashMap.newKeySet();

    NewsExchange(Settings settings, CommandLog commands) {
        this.commands = commands;
        peers = settings.peers().stream()
                .filter(peer -> !peer.witness() && !settings.witness())
                .toList();
    }

    PeerEndpoint<MemberNews.Request> endpoint(Supplier<List<Finding>> own) {
        return new PeerEndpoint<>(
                MemberNews.PATH,
                MemberNews.Request.class,
                (caller, request) -> peers.stream()
                                .anyMatch(peer -> peer.appliance().equals(caller))
                        ? new MemberNews(
                                own.get(), request.commands() == commands.digest() ? List.of() : commands.rows())
                        : MemberNews.NONE);
    }

    /** Does not wait. The findings of a peer that does not answer are dropped, because its silence raises its own. */
    void ask(HelloClient client) {
        for (Settings.Peer peer : peers) {
            String name = peer.appliance();
            if (asking.add(name)) {
                var _ = client.post(peer, MemberNews.PATH, new MemberNews.Request(commands.digest()), MemberNews.class)
                        .thenAccept(news -> {
                            received.put(name, List.copyOf(news.findings()));
                            commands.add(news.commands());
                        })
                        .whenComplete((_, error) -> {
                            if (error != null) {
                                LOG.debug("No news from {}: {}", name, HelloClient.describe(error));
                                received.remove(name);
                            }
                            asking.remove(name);
                        });
            }
        }
    }

    List<Finding> findings() {
        return received.values().stream().flatMap(List::stream).toList();
    }
}
