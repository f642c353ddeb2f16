package sfo.ops.share.smb;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import java.io.IOException;
import java.net.InetAddress;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import sfo.ops.Sandbox;
import sfo.ops.server.GroupServers;
import sfo.ops.share.ServerHost;
import sfo.protocol.control.OpenFile;
import sfo.protocol.model.ServerSettings;
import sfo.protocol.model.Share;
import sfo.protocol.plan.Resource.SmbServer;
import sfo.testing.HostTest;

@HostTest
class SmbOpenFilesOnHostTest extends Sandbox {
    private static final String CLIENT = "10.98.7.1";
    private static final short CREATE = 5;
    private static final short LOCK = 10;
    private static final int READ_DATA = 1;

    private final ServerHost host = new ServerHost(this, "smbd", "smbclient", "smbstatus");
    private final GroupServers servers = host.servers("a");
    private final SmbOpenFiles files = new SmbOpenFiles(EXEC, servers, host.group, host.mounts());

    @ParameterizedTest
    @CsvSource({"comment, none", "force user, root"})
    void closingAFileDisconnectsOnlyItsHolders(String option, String value) throws Exception {
        assertThat(files.list(call())).as("without a server").isEmpty();
        host.open();
        sh("cd $0; umask 0; mkdir docs docs/sub; touch 'docs/sub/Angebot für $x' docs/other", host.volume);
        SmbServer server = host.smbServer(new Share(
                "docs", Share.Protocol.SMB, "tank", "docs", false, false, List.of(), 1, Map.of(option, value)));
        new SmbServerAdapter(EXEC, servers).apply(server, call());
        for (String user : List.of("daemon", "bin")) {
            new SmbPasswords(EXEC, servers).set(host.group, Path.of(server.state()), user, "secret", call());
        }
        var offer = new OpenFile("tank/docs/sub/Angebot für $x", "daemon", CLIENT, true, false);
        var other = new OpenFile("tank/docs/other", "bin", CLIENT, true, false);

        try (var first = host.openShare("docs", "daemon%secret");
                var second = host.openShare("docs", "bin%secret")) {
            open(first, "sub/Angebot für $x");
            open(second, "other");
            assertThat(files.list(call())).containsExactly(other, offer);

            files.close(offer.path(), call());

            assertThat(files.list(call())).containsExactly(other);
            assertThat(second.ask("ls")).contains("blocks available");
        }
    }

    private static void open(ServerHost.Session session, String file) throws IOException {
        assertThat(new ServerHost.Session(session.process(), "(?s)(.*(fnum|NT_STATUS_).*\n)")
                        .ask("open \"" + file + "\""))
                .contains("fnum");
    }

    @ParameterizedTest
    @CsvSource({"7, false, false", "1, false, true", "7, true, true"})
    void aDenyModeOrALockedRangeCountsAsALock(int sharing, boolean range, boolean locked) throws Exception {
        host.open();
        host.createFiles();
        host.serveSmb(
                ServerSettings.DEFAULT,
                List.of(new Share("one", Share.Protocol.SMB, "tank", "one", false, true, List.of(), 1, Map.of())));

        try (Smb2 client =
                host.client.call(() -> new Smb2(InetAddress.getByName(ServerHost.ADDRESS), 445, 20_000), call())) {
            assertThat(client.tree(ServerHost.ADDRESS, "one")).isZero();
            ByteBuffer opened = client.exchange(
                    CREATE,
                    Smb2File.request("hello", READ_DATA, Smb2File.EXISTING).putInt(32, sharing));
            assertThat(opened.getInt(8)).isZero();
            if (range) {
                // MS-SMB2 2.2.26: one exclusive lock of the first byte.
                ByteBuffer lock = Smb2File.bytes(48)
                        .putShort(0, (short) 48)
                        .putShort(2, (short) 1)
                        .put(8, opened, Smb2.HEADER + 64, 16)
                        .putLong(32, 1)
                        .putInt(40, 0x12);
                assertThat(client.exchange(LOCK, lock).getInt(8)).isZero();
            }

            assertThat(files.list(call()))
                    .extracting(OpenFile::path, OpenFile::address, OpenFile::writes, OpenFile::locked)
                    .containsExactly(tuple("tank/one/hello", CLIENT, false, locked));
        }
    }
}
