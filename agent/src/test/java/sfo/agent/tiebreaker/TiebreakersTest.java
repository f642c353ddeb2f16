package sfo.agent.tiebreaker;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import sfo.agent.membership.PeerEndpoint;
import sfo.config.load.Monitoring;
import sfo.config.load.Settings;
import sfo.protocol.model.Engine;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.Tiebreaker;
import sfo.protocol.peer.TiebreakerRequest;
import sfo.protocol.peer.TiebreakerRequest.Login;
import sfo.protocol.peer.TiebreakerRequest.Reply;

class TiebreakersTest {
    private static final Tiebreaker OWN = Tiebreaker.parse("//nas/sfo", "1", false);
    private static final Tiebreaker FOREIGN = Tiebreaker.parse("//nas/other", "2", false);
    private static final Login LOGIN = new Login("sfo", "", "secret");

    @Test
    void onlyAMemberGetsTheCredentialsOfItsGroup(@TempDir Path data) throws Exception {
        Tiebreakers a = new Tiebreakers(() -> settings(data), () -> {
            throw new IllegalStateException("this agent asks no peer");
        });
        a.logins().store(OWN, LOGIN);
        a.logins().store(FOREIGN, LOGIN);

        assertThat(credentials(a, "b", "g1", OWN)).contains(LOGIN);
        assertThat(credentials(a, "c", "g1", OWN)).isEmpty();
        assertThat(credentials(a, "c", "unknown", OWN)).isEmpty();
        assertThat(credentials(a, "b", "g1", FOREIGN)).isEmpty();
    }

    @SuppressWarnings("unchecked")
    private static Optional<Login> credentials(Tiebreakers of, String caller, String group, Tiebreaker share) {
        GroupDefinition pair = new GroupDefinition("g1", 1, "a", List.of("a", "b"), List.of(), List.of(), List.of());
        GroupDefinition g1 = pair.on(pair.terms().withTiebreaker(Optional.of(OWN)));
        var endpoint = (PeerEndpoint<TiebreakerRequest>)
                of.endpoints(name -> Optional.of(g1).filter(any -> name.equals("g1"))).stream()
                        .filter(one -> one.path().equals(TiebreakerRequest.CREDENTIALS))
                        .findFirst()
                        .orElseThrow();
        return ((Reply) endpoint.handler().apply(caller, new TiebreakerRequest(group, share, "", Optional.empty())))
                .login();
    }

    private static Settings settings(Path data) {
        return new Settings(
                "a",
                data,
                data,
                data.resolve("sock"),
                new Settings.Endpoint("127.0.0.1", 7800, 7801),
                new Settings.Tls(data, data, data),
                List.of(
                        new Settings.Peer("b", "127.0.0.2", 1, 1, "127.0.0.2"),
                        new Settings.Peer("c", "127.0.0.3", 1, 1, "127.0.0.3")),
                List.of(),
                new Settings.Adapters(Optional.empty()),
                "127.0.0.1",
                new Settings.Backups(Duration.ofHours(1), 3, Duration.ofHours(1)),
                false,
                0,
                Settings.SNAPSHOT_EVERY,
                true,
                new Settings.Joining(Optional.empty(), Optional.empty(), Settings.Joining.PORT),
                Monitoring.OFF,
                List.of(),
                Engine.BUILTIN,
                true);
    }
}
