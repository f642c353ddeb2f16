package sfo.ops.share.nfs;

import static org.assertj.core.api.Assertions.assertThat;
import static sfo.ops.share.ServerHost.ADDRESS;

import java.io.IOException;
import java.net.InetAddress;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.assertj.core.api.SoftAssertions;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import sfo.ops.Sandbox;
import sfo.ops.api.Adapter;
import sfo.ops.share.ServerHost;
import sfo.protocol.model.NfsExport;
import sfo.protocol.model.ServerSettings;
import sfo.protocol.model.Share;
import sfo.protocol.plan.Facts;
import sfo.protocol.plan.Resource.NfsServer;

/** Who may read and write what through an export. Both NFS-Ganesha and the kernel server must pass. */
abstract class NfsAccessContract extends Sandbox {
    static final Map<String, String> AS_ROOT = Map.of("Squash", "No_Root_Squash");
    private static final Rpc.User USER = new Rpc.User(2001, 3001);

    final ServerHost host = new ServerHost(this, "nfs-cat", "nfs-ls", "setfacl", "setpriv");
    ServerSettings settings = ServerSettings.DEFAULT;

    abstract Adapter<NfsServer> adapter();

    @BeforeEach
    void mountVolume() {
        mountNew("vol", "ext4", 32);
        sh("""
                cd vol; umask 22; mkdir -p .sfo/private luns .snapshots/one/.sfo .zfs data/.sfo data/luns LUNS
                for file in .sfo/private luns .snapshots/one .snapshots/one/.sfo .zfs data/.sfo data/luns LUNS data .; do
                    printf text >$file/file
                done
                """);
        host.open();
    }

    @AfterEach
    void stopServer() throws Exception {
        adapter().revert(server(), Facts.NOTHING, call());
    }

    static Share export(String name, int id, String path, Map<String, String> options) {
        return new Share(name, Share.Protocol.NFS, "tank", path, false, false, List.of("10.98.7.0/24"), id, options);
    }

    final NfsServer server(Share... shares) {
        return new NfsServer(
                host.group, List.of(shares), host.mounts(), host.state(), false, Optional.of(settings), List.of());
    }

    final void serve(Share... shares) throws Exception {
        adapter().apply(server(shares), call());
        host.verify(List.of(shares));
        assertThat(holds(adapter(), server(shares))).isTrue();
    }

    private static String url(String path, int version) {
        return "nfs://" + ADDRESS + "/" + path + "?version=" + version;
    }

    final boolean reads(String path, int version) {
        return host.client("nfs-cat", url(path, version)).out().equals("text");
    }

    /** Sends each request as it is, whereas a stock client would first ask for its rights. */
    final class Version3 implements AutoCloseable {
        private final Rpc nfs = connect(2049);
        private final byte[] root;

        Version3(String export) throws Exception {
            try (Rpc mount = connect(20048)) {
                root = handle(mount.call(100005, 3, 1, new Rpc.Xdr().text("/" + export)));
            }
        }

        private Rpc connect(int port) throws Exception {
            return host.client.call(() -> new Rpc(InetAddress.getByName(ADDRESS), port, 20_000), call());
        }

        private byte[] handle(ByteBuffer reply) throws IOException {
            Nfs4Session.need(Rpc.number(reply));
            return Rpc.opaque(reply);
        }

        Rpc.Xdr file(String path) throws IOException {
            byte[] handle = root;
            for (String name : path.split("/", -1)) {
                handle = handle(
                        nfs.call(100003, 3, 3, new Rpc.Xdr().opaque(handle).text(name)));
            }
            return new Rpc.Xdr().opaque(handle);
        }

        private String granted(String right, int procedure, Rpc.Xdr arguments) throws IOException {
            return Rpc.number(nfs.call(USER, 100003, 3, procedure, arguments)) == 0 ? right : "-";
        }

        /** The results of READ, WRITE and a truncating SETATTR. */
        String rightsOnFile(String path) throws IOException {
            return granted("r", 6, file(path).numbers(0, 0, 4))
                    + granted("w", 7, file(path).numbers(0, 0, 4, 2).text("text"))
                    + granted("t", 2, file(path).numbers(0, 0, 0, 1, 0, 4, 0, 0, 0));
        }

        /** The results of READDIR, MKDIR and LOOKUP. */
        String rightsOnDirectory(String path) throws IOException {
            String rights = granted("r", 16, file(path).numbers(0, 0, 0, 0, 4096))
                    + granted("w", 9, file(path).text("new").numbers(new int[6]))
                    + granted("x", 3, file(path).text("file"));
            sh("rm -rf vol/data/$0/new", path);
            return rights;
        }

        boolean finds(String path) {
            try {
                file(path);
                return true;
            } catch (IOException refused) {
                return false;
            }
        }

        @Override
        public void close() throws IOException {
            nfs.close();
        }
    }

    /** Each ACL is set while the client knows the file. */
    final void assertAclsAreObeyed() throws Exception {
        sh("cd vol/data; mkdir -p a/b; printf text >a/b/file; chown 2000:3001 . a/b a/b/file");
        SoftAssertions softly = new SoftAssertions();
        try (Version3 client = new Version3("n")) {
            for (String row : List.of(
                    "g::rwx,o::rwx rwx",
                    "u:2001:-,g::rwx,o::rwx ---",
                    "u:2001:rx,g::rwx,o::rwx r-x",
                    "u:2002:rwx,g::-,o::rwx ---",
                    "u:2001:rwx,g::-,o::- rwx",
                    "u:2001:rwx,g::-,m::rx,o::- r-x",
                    "g:3002:rwx,g::rx,o::- r-x")) {
                String acl = "u::rwx," + row.substring(0, row.indexOf(' '));
                String rights = row.substring(row.indexOf(' ') + 1);
                sh("setfacl --set $0 vol/data/a/b/file", acl);
                softly.assertThat(client.rightsOnFile("a/b/file"))
                        .as("file with %s", acl)
                        .isEqualTo(rights.substring(0, 2) + (rights.contains("w") ? "t" : "-"));
                softly.assertThat(host.client("nfs-cat", url("n/a/b/file", 4) + "&uid=2001&gid=3001")
                                .out())
                        .as("NFSv4 file with %s", acl)
                        .isEqualTo(rights.contains("r") ? "text" : "");
                for (String directory : List.of("a/b", ".")) {
                    sh("setfacl --set $0 vol/data/$1", acl, directory);
                    softly.assertThat(client.rightsOnDirectory(directory))
                            .as("directory %s with %s", directory, acl)
                            .isEqualTo(rights);
                    sh("setfacl --set u::rwx,g::rx,o::rx vol/data/$0", directory);
                }
            }
        }
        softly.assertAll();
    }

    @Test
    void obeysAclsThatAreSetWhileItServes() throws Exception {
        serve(export("n", 1, "data", AS_ROOT));
        assertAclsAreObeyed();
    }

    @Test
    void obeysAclsThatClientsAreNotShown() throws Exception {
        serve(export("n", 1, "data", Map.of("Squash", "No_Root_Squash", "Disable_ACL", "true")));
        assertAclsAreObeyed();
    }

    final void assertHidden(String export, String... files) throws Exception {
        try (Version3 client = new Version3(export)) {
            assertThat(client.finds("file")).isTrue();
            assertThat(files).noneMatch(client::finds);
        }
        for (int version : List.of(3, 4)) {
            assertThat(reads(export + "/file", version)).isTrue();
            assertThat(files).noneMatch(file -> reads(export + "/" + file, version));
            assertThat(host.client("nfs-ls", "-R", url(export, version)).out().lines())
                    .anyMatch(line -> line.endsWith(" file"))
                    .noneMatch(line -> List.of(files).contains(line.substring(line.lastIndexOf(' ') + 1)));
        }
    }

    @Test
    void anExportOfTheRootHidesTheAgentsDirectoriesEvenFromRoot() throws Exception {
        serve(export("n", 1, "data", AS_ROOT));
        serve(export("n", 1, "data", AS_ROOT), export("all", 2, ".", AS_ROOT));

        assertHidden("all", ".sfo/private/file", "luns/file", ".snapshots/one/file", ".zfs/file");
        assertThat(List.of("all/data/.sfo/file", "all/data/luns/file", "all/LUNS/file", "n/.sfo/file", "n/luns/file"))
                .as("a user's directories of the same names")
                .allMatch(file -> reads(file, 3) && reads(file, 4));
        assertThat(sh("stat -c %a vol/.sfo")).isEqualTo("700");
    }

    @Test
    void theFirstLunIsHiddenToo() throws Exception {
        sh("rm -r vol/luns");
        serve(export("all", 1, ".", AS_ROOT));
        sh("mkdir -p vol/luns; printf text >vol/luns/file");

        assertHidden("all", "luns/file");
    }

    @Test
    void servesAHiddenDirectoryThatIsExportedByName() throws Exception {
        Share all = export("all", 1, ".", AS_ROOT);
        serve(all, export("disks", 2, "luns", AS_ROOT), export("old", 3, ".snapshots", AS_ROOT));
        assertThat(List.of("disks/file", "old/one/file")).allMatch(file -> reads(file, 3) && reads(file, 4));
        assertHidden("all", "luns/file");

        serve(all, export("nested", 4, "luns", Map.of(NfsExport.MOUNT_PATH, "/all/luns")));
        assertThat(reads("all/luns/file", 3)).isTrue();
        assertThat(reads("all/.sfo/private/file", 3)).isFalse();
    }

    @Test
    void anExportThatIsNestedInAHiddenDirectoryStaysReachable() throws Exception {
        serve(export("all", 1, ".", AS_ROOT), export("nested", 2, "luns", Map.of(NfsExport.MOUNT_PATH, "/all/luns")));

        assertThat(reads("all/luns/file", 4)).isTrue();
        assertHidden("all", ".sfo/private/file");
    }

    @Test
    void anExportOfSnapshotsHidesTheStateInThem() throws Exception {
        mountNew("snapshot", "ext4", 16);
        sh(
                "one=vol/.snapshots/one; chmod 700 $one/.sfo; cp -a $one/. snapshot; mount --bind snapshot $one; umount snapshot");
        serve(export("old", 1, ".snapshots", AS_ROOT), export("one", 2, ".snapshots/one", AS_ROOT));

        assertHidden("one", ".sfo/file");
        assertThat(reads("old/one/.sfo/file", 3)).isFalse();
        assertThat(reads("old/one/.sfo/file", 4)).isFalse();
    }

    @Test
    void aSecureExportAdmitsOnlyReservedPortsAndAnswersEveryProbe() throws Exception {
        Share plain = export("plain", 1, "data", Map.of("PrivilegedPort", "true"));
        Share ruled = export("ruled", 2, "data", Map.of("PrivilegedPort", "true", NfsExport.RULES, "10.98.7.0/24(rw)"));
        Share former = export("former", 3, "data", Map.of());
        serve(plain, ruled, former);

        for (int version : List.of(3, 4)) {
            for (String name : List.of("plain", "ruled", "former")) {
                assertThat(reads(name + "/file", version)).isTrue();
                assertThat(host.client("setpriv", "--reuid=2001", "nfs-cat", url(name + "/file", version))
                                .out())
                        .as("%s with version %s, from an ordinary port", name, version)
                        .isEqualTo(name.equals("former") ? "text" : "");
            }
        }
        // These probes make more connections than there are reserved ports.
        for (int probe = 0; probe < 120; probe++) {
            assertThat(NfsProbe.ask(host.group, ADDRESS, List.of(plain), call()))
                    .containsEntry("plain", "");
        }
    }
}
