package sfo.ops.share.smb;

import static org.assertj.core.api.Assertions.assertThat;
import static sfo.ops.Samples.nfs;
import static sfo.ops.Samples.smb;
import static sfo.ops.share.ServerHost.ADDRESS;

import java.net.InetAddress;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import sfo.ops.Samples;
import sfo.ops.Sandbox;
import sfo.ops.share.ServerHost;
import sfo.protocol.model.ServerSettings;
import sfo.protocol.model.Share;
import sfo.testing.HostTest;

/**
 * Tests that clients do not cache files that are shared over both SMB and NFS, because the other protocol can change
 * them.
 */
@HostTest
class MixedSharesOnHostTest extends Sandbox {
    private final ServerHost host = new ServerHost(this, "smbd", "smbclient", "ganesha.nfsd", "nfs-cat");

    private int leases;

    @BeforeEach
    void prepare() throws Exception {
        for (String share : List.of("both", "alone")) {
            Path directory = Files.createDirectories(dir.resolve("vol/" + share + "/directory"))
                    .resolveSibling("");
            ServerHost.forEveryone(directory);
            ServerHost.forEveryone(Files.writeString(directory.resolve("file"), "old"));
        }
        host.open();
    }

    private void serveSmb(String... mixed) throws Exception {
        // Even an explicit "oplocks = yes" must not re-enable leases.
        Share both = Samples.guestShare("both", 1, "both", Map.of("oplocks", "yes"));
        List<Share> shares = List.of(both, smb("alone", 2, "alone"));
        host.serveSmb(ServerSettings.DEFAULT, shares, mixed);
    }

    @Test
    void aShareGrantsNoLeaseOnceAnExportOverlapsIt() throws Exception {
        serveSmb();
        assertThat(isLeased("both", "file")).isTrue();
        assertThat(isLeased("both", "directory")).isEqualTo(InstalledModules.hasDirectoryLeases());
        try (Smb2 bystander = connect("alone")) {
            serveSmb("both");

            assertThat(isLeased("both", "file")).isFalse();
            assertThat(isLeased("both", "directory")).isFalse();
            assertThat(isLeased("alone", "file")).isTrue();
            assertThat(bystander.lookUp("file")).isZero();
        }
    }

    @Test
    void nfsClientsSeeWhatSmbClientsChanged() throws Exception {
        serveSmb("both");
        host.serveMixedNfs(ServerSettings.DEFAULT, nfs("n", 3, "both"));
        String export = "nfs://" + ADDRESS + "/n";
        assertThat(host.client("nfs-cat", export + "/file").out()).isEqualTo("old");
        assertThat(host.client("nfs-ls", export).out()).doesNotContain("added");

        Path local = Files.writeString(dir.resolve("local"), "overwritten");
        host.smb("both", "%", "put " + local + " file");
        assertThat(host.client("nfs-cat", export + "/file").out()).isEqualTo("overwritten");

        Files.writeString(local, "replaced by a rename");
        host.smb("both", "%", "put " + local + " added; put " + local + " draft; rename draft file -f");
        assertThat(host.client("nfs-cat", export + "/file").out()).isEqualTo("replaced by a rename");
        assertThat(host.client("nfs-ls", export).out()).contains("added");
    }

    private Smb2 connect(String share) throws Exception {
        Smb2 client = host.client.call(() -> new Smb2(InetAddress.getByName(ADDRESS), 445, 20_000), call());
        assertThat(client.tree(ADDRESS, share)).isZero();
        return client;
    }

    /** Opens the file for reading with a request for a version 2 lease (MS-SMB2 2.2.13.2.10). */
    private boolean isLeased(String share, String name) throws Exception {
        byte[] path = name.getBytes(StandardCharsets.UTF_16LE);
        int context = 56 + 32;
        ByteBuffer create = ByteBuffer.allocate(context + 24 + 52).order(ByteOrder.LITTLE_ENDIAN);
        create.putShort(0, (short) 57).put(3, (byte) 0xff).putInt(4, 2);
        create.putInt(24, 0x120089).putInt(32, 7).putInt(36, 1);
        create.putShort(44, (short) (64 + 56)).putShort(46, (short) path.length).put(56, path);
        create.putInt(48, 64 + context).putInt(52, 24 + 52);
        create.putShort(context + 4, (short) 16).putShort(context + 6, (short) 4);
        create.putShort(context + 10, (short) 24).putInt(context + 12, 52);
        create.put(context + 16, "RqLs".getBytes(StandardCharsets.US_ASCII));
        // Use a new lease key, and request read caching.
        create.putInt(context + 24, ++leases).putInt(context + 40, 1);
        try (Smb2 client = connect(share)) {
            ByteBuffer reply = client.exchange((short) 5, create);
            assertThat(reply.getInt(8)).isZero();
            int granted = StandardCharsets.ISO_8859_1
                    .decode(reply.duplicate())
                    .toString()
                    .indexOf("RqLs");
            return granted >= 0 && reply.getInt(granted + 24) != 0;
        }
    }
}
