package sfo.agent.membership;

import static org.assertj.core.api.Assertions.assertThat;

import akka.actor.testkit.typed.javadsl.ActorTestKit;
import akka.serialization.SerializationExtension;
import com.typesafe.config.ConfigFactory;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import java.util.Optional;
import javax.net.ssl.SSLContext;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import sfo.config.load.Monitoring;
import sfo.config.load.Settings;
import sfo.protocol.model.Engine;
import sfo.protocol.peer.GroupMessage;
import sfo.protocol.peer.PeerMessage;
import sfo.protocol.peer.Relay;

class DetourTest {
    private static final Path UNUSED = Path.of("unused");
    private static final Settings SETTINGS = new Settings(
            "a",
            UNUSED,
            UNUSED,
            UNUSED,
            new Settings.Endpoint("127.0.0.1", 1234, 1235),
            new Settings.Tls(UNUSED, UNUSED, UNUSED),
            List.of(new Settings.Peer("b", "127.0.0.2", 1234, 1235, "127.0.1.2")),
            List.of(),
            new Settings.Adapters(Optional.empty()),
            "127.0.1.1",
            new Settings.Backups(Duration.ofMinutes(5), 20, Duration.ofHours(1)),
            false,
            0,
            Settings.SNAPSHOT_EVERY,
            true,
            new Settings.Joining(Optional.empty(), Optional.empty(), Settings.Joining.PORT),
            Monitoring.OFF,
            List.of(),
            Engine.BUILTIN,
            true);

    private final ActorTestKit kit = ActorTestKit.create(ConfigFactory.load("serialization.conf"));

    @AfterEach
    void stop() {
        kit.shutdownTestKit();
    }

    @Test
    void deliversTheMessagesAfterAnUnreadableOne() throws Exception {
        PeerMessage message = new GroupMessage.AskDefinition("b", "g1");
        String type = message.getClass().getName();
        byte[] bytes =
                SerializationExtension.get(kit.system()).serialize(message).get();
        Relay batch = new Relay(
                false,
                List.of(
                        envelope(type, Arrays.copyOf(bytes, bytes.length / 2)),
                        envelope(type + "OfALaterRelease", bytes),
                        envelope(type, bytes)));
        List<PeerMessage> received = new ArrayList<>();
        try (HelloClient client = new HelloClient(SSLContext.getDefault())) {
            Detour detour = new Detour(SETTINGS, client, () -> Optional.of(kit.system()));
            assertThat(detour.endpoint(received::add).handler().apply("b", batch))
                    .isEqualTo(true);
        }
        assertThat(received).containsExactly(message);
    }

    private static Relay.Envelope envelope(String type, byte[] bytes) {
        return new Relay.Envelope(type, Base64.getEncoder().encodeToString(bytes));
    }
}
