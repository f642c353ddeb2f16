package sfo.ops.share.nfs;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import sfo.ops.api.Adapter;
import sfo.ops.exec.Bundled;
import sfo.ops.exec.Exec;
import sfo.ops.server.GroupServers;
import sfo.ops.server.Preload;
import sfo.ops.server.TestServers;
import sfo.protocol.plan.Resource.NfsServer;
import sfo.testing.HostTest;

/** Access through NFS-Ganesha. */
@HostTest
class NfsAccessOnHostTest extends NfsAccessContract {
    private GroupServers servers = host.servers("a");

    @BeforeEach
    void requireGanesha() {
        require("ganesha.nfsd");
    }

    @Override
    Adapter<NfsServer> adapter() {
        return new NfsServerAdapter(EXEC, servers);
    }

    @Test
    void anUnmodifiedServerGrantsNoMore() throws Exception {
        settings = settings.withUnmodified(true);
        serve(export("n", 1, "data", AS_ROOT), export("all", 2, ".", AS_ROOT));

        // The grace period of such a server lets only reads of NFSv3 through.
        assertThat(reads("n/file", 3)).isTrue();
        assertThat(reads("all/.sfo/private/file", 3)).isFalse();
        sh("setfacl -m u:2001:- vol/data/file");
        try (Version3 client = new Version3("n")) {
            assertThat(client.rightsOnFile("file")).isEqualTo("---");
        }
        assertThat(NfsFindings.ofAccess(servers, host.group)).isEmpty();
    }

    /** Ubuntu's build is linked like this, and fails the self-test. */
    @Test
    void aBuildThatCallsItsOwnFunctionsDirectlyGrantsNoMore() throws Exception {
        require("readelf");
        String library = sh("""
                library=$(ldd $(which ganesha.nfsd) | awk '/libganesha/ { print $3 }'); cp $library vol/altered
                entry=$(readelf -d $library | awk '/^Dynamic/ { start = $5 } /^ 0x/ { if (/FLAGS\\)/) print start "+" n "*16+8"; n++ }')
                printf '\\12' | dd of=vol/altered bs=1 seek=$(($entry)) conv=notrunc status=none; printf %s $library
                """);
        List<String> altered =
                List.of("sh", "-ec", "mount --bind $0 $1; shift; exec \"$@\"", host.volume + "/altered", library);
        servers = TestServers.in(
                new Exec(argv -> argv.contains("unshare")
                        ? Stream.of(List.of("unshare", "--mount"), altered, argv)
                                .flatMap(List::stream)
                                .toList()
                        : argv),
                dir.resolve("a"));
        serve(export("n", 1, "data", AS_ROOT), export("all", 2, ".", AS_ROOT));

        try (Version3 client = new Version3("n")) {
            sh("chmod 666 vol/data/file");
            assertThat(client.rightsOnFile("file")).isEqualTo("rwt");
            sh("setfacl -m u:2002:- vol/data/file");
            assertThat(client.rightsOnFile("file")).isEqualTo("rwt");
            sh("setfacl -m u:2001:r vol/data/file; setfacl -m u:2001:- vol/data");
            assertThat(client.rightsOnFile("file")).isEqualTo("r--");
            assertThat(client.rightsOnDirectory(".")).isEqualTo("---");
        }
        try (Version3 client = new Version3("all")) {
            assertThat(client.finds("data")).isTrue();
            assertThat(client.finds(".sfo")).isFalse();
        }
    }

    @Test
    void aServerWithoutTheLibraryIsReported() throws Exception {
        Preload.Source unloadable = file -> file.equals(Preload.GANESHA_ACCESS.file) ? new byte[0] : Bundled.read(file);
        servers = new GroupServers(EXEC, dir.resolve("a"), new Preload.Policy(unloadable, kind -> true, List.of()));
        serve(export("n", 1, "data", AS_ROOT));

        assertThat(NfsFindings.ofAccess(servers, host.group))
                .singleElement()
                .satisfies(reason -> assertThat(reason.code()).isEqualTo("NFS-ACL-IGNORED"));
    }
}
