package sfo.ops.share.smb;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import sfo.ops.Sandbox;
import sfo.ops.share.ServerHost;
import sfo.protocol.model.Share;
import sfo.testing.HostTest;

/**
 * Tests how configuration changes and a drain affect connected clients. smbclient never reconnects, so the tests notice
 * every dropped connection.
 */
@HostTest
class SmbClientsOnHostTest extends Sandbox {
    private final ServerHost host = new ServerHost(this, "smbd", "smbclient", "smbstatus");
    private final SmbPasswords passwords = new SmbPasswords(EXEC, host.servers("a"));

    @BeforeEach
    void prepare() {
        host.createFiles();
        host.open();
    }

    private void serve(boolean guest, Map<String, String> options, String... clients) throws Exception {
        Share share = new Share("one", Share.Protocol.SMB, "tank", "one", false, guest, List.of(clients), 1, options);
        new SmbServerAdapter(EXEC, host.servers("a")).apply(host.smbServer(share), call());
    }

    private ServerHost.Session logIn(String user) throws Exception {
        passwords.set(host.group, Path.of(host.state()), user, "secret", call());
        return host.openShare("one", user + "%secret");
    }

    private static void assertServed(ServerHost.Session... sessions) throws IOException {
        for (ServerHost.Session session : sessions) {
            assertThat(session.ask("ls hello")).contains(" hello ");
        }
    }

    private static void assertDisconnected(ServerHost.Session session) throws IOException {
        assertThat(session.ask("ls hello")).contains("NT_STATUS_CONNECTION_");
    }

    @Test
    void aChangeDisconnectsOnlyThoseWhoseAccessChanges() throws Exception {
        serve(true, Map.of());
        try (var guest = host.openShare("one");
                var root = logIn("root");
                var daemon = logIn("daemon");
                var bin = logIn("bin")) {
            assertServed(guest, root, daemon, bin);
            serve(true, Map.of("comment", "Documents"), "10.98.7.0/24");
            assertServed(guest, root, daemon, bin);

            serve(false, Map.of());
            assertDisconnected(guest);
            assertServed(root, daemon, bin);

            serve(false, Map.of("valid users", "@root bin"));
            assertDisconnected(daemon);
            assertServed(root, bin);

            passwords.remove(host.group, Path.of(host.state()), "bin", call());
            assertDisconnected(bin);
            serve(false, Map.of());
            assertServed(root);
            assertThat(host.smb("one", "daemon%secret", "ls")).contains(" hello ");

            serve(false, Map.of(), "10.98.7.2");
            assertDisconnected(root);
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void anAnonymousGuestCanWriteToWhatGuestsCreated(boolean guestFromTheStart) throws Exception {
        serve(guestFromTheStart, Map.of());
        serve(true, Map.of());
        String put = "put " + Files.writeString(dir.resolve("local"), "text") + " sub/file";

        assertThat(host.smb("one", "%", "mkdir sub; " + put)).doesNotContain("NT_STATUS");
        // List the shares, because that starts Samba helpers that use the same ID mapping cache.
        host.client("smbclient", "-s/dev/null", "-U%", "-L", ServerHost.ADDRESS);
        assertThat(host.smb("one", "visitor%none", put)).doesNotContain("NT_STATUS");
        assertThat(host.smb("one", "%", put)).doesNotContain("NT_STATUS");
    }

    @Test
    void clientsAreServedAgainIfNothingFollowsADrain() throws Exception {
        serve(true, Map.of());
        try (var guest = host.openShare("one")) {
            assertServed(guest);
            new SmbClients(EXEC, host.servers("a")).drain(host.group, () -> false, call());
            assertDisconnected(guest);
        }
        until(() -> host.smb("one", "%", "ls").contains(" hello "));
    }
}
