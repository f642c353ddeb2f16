package sfo.ops.share.nfs;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import sfo.ops.share.nfs.NameService.Host;
import sfo.protocol.model.NfsClient;
import sfo.protocol.model.NfsExport;
import sfo.protocol.model.Share;
import sfo.protocol.plan.Resource.NfsServer;

/** Tests how per-client rules and mount paths are rendered for both servers. */
class NfsRulesTest {
    private static final Map<String, List<Host>> ADDRESSES = Map.of(
            "build", List.of(new Host("10.0.0.5", "build.example.com")),
            "@lab", List.of(new Host("10.1.0.1", "one.example.com"), new Host("10.1.0.2", "two.example.org")));

    static Share share(int id, String path, String rules, String... options) {
        Map<String, String> all = new HashMap<>();
        for (int i = 0; i < options.length; i += 2) {
            all.put(options[i], options[i + 1]);
        }
        List<String> clients = List.of();
        if (!rules.isEmpty()) {
            all.put(NfsExport.RULES, rules);
            clients = Stream.of(rules.split(" ", -1))
                    .map(rule -> NfsClient.parse(rule).host())
                    .toList();
        }
        return new Share("s" + id, Share.Protocol.NFS, "tank", path, false, false, clients, id, all);
    }

    private static NfsServer server(Share... shares) {
        return new NfsServer("office", List.of(shares), Map.of("tank", "/tank"), "/tank/.sfo");
    }

    @Test
    void ganeshaGetsAddressesInsteadOfNamesAndTheProbeFirst() throws Exception {
        String config = NfsConf.rendered(
                        server(share(1, "a", "build(ro,secure) gone fd00::1/128 ?.b(none) @lab")), ADDRESSES)
                .config()
                .text();
        assertThat(config.replaceAll("\\s+", " "))
                .contains("Access_Type = None;"
                        + " CLIENT { Clients = 127.0.0.1; Access_Type = RO; }"
                        + " CLIENT { Clients = 10.0.0.5; Access_Type = RO; PrivilegedPort = true; }"
                        + " CLIENT { Clients = fd00::1; Access_Type = RW; }"
                        + " CLIENT { Clients = [0-9a-zA-Z].b; Access_Type = None; }"
                        + " CLIENT { Clients = 10.1.0.1, 10.1.0.2; Access_Type = RW; } FSAL");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            build(rw) 10.0.0.0/24(ro) | 10.0.0.5(rw 10.0.0.0/24(ro
            10.0.0.0/24(ro) build(rw) 10.0.0.6(rw) | 10.0.0.0/24(ro
            *.example.com(ro) @lab(rw) | *.example.com(ro 10.1.0.2(rw
            *(ro) build(rw) | *(ro
            """)
    void theKernelAppliesTheFirstMatchingRuleToo(String rules, String expected) throws Exception {
        String exports =
                KernelExports.of(server(share(1, "a", rules)), ADDRESSES).exports();
        assertThat(exports.replaceAll(",[^)]*\\)", "")).isEqualTo("/s1 127.0.0.1(ro " + expected + "\n");
    }

    @Test
    void aShareOfTheFirstReleaseIsExportedAsBefore() throws Exception {
        Share share = new Share(
                "a", Share.Protocol.NFS, "tank", "x", false, false, List.of("10.0.0.0/24"), 3, Map.of("Squash", "all"));
        String rights = ",sync,no_subtree_check,fsid=3,insecure,all_squash)";
        assertThat(KernelExports.of(server(share)).text())
                .isEqualTo("a\t/tank/x\t10.0.0.0/24(rw" + rights + " 127.0.0.1(ro" + rights + "\n");
    }

    @Test
    void theKernelBindsOnlyOuterExports() throws Exception {
        KernelExports exports = KernelExports.of(server(
                share(1, "top", "", NfsExport.MOUNT_PATH, "/my top"),
                share(2, "top/in", "", NfsExport.MOUNT_PATH, "/my top/in")));
        assertThat(exports.binds(new KernelExports(List.of())))
                .isEqualTo("/tank/top /run/exported/my\\040top none bind,X-mount.mkdir 0 0\n");
        assertThat(exports.names()).isEqualTo("my\\040top my\\040top/in");
    }

    @Test
    void ganeshaRestartsOnlyIfAnExportMovesInItsTree() throws Exception {
        Share outer = share(1, "top", "", NfsExport.MOUNT_PATH, "/top");
        Share inner = share(2, "top/in", "", NfsExport.MOUNT_PATH, "/top/in");
        String both = NfsConf.render(server(outer, inner));
        assertThat(NfsConf.isReloadable(NfsConf.render(server(outer)), both)).isTrue();
        assertThat(NfsConf.isReloadable(both, NfsConf.render(server(outer)))).isTrue();
        assertThat(NfsConf.isReloadable(NfsConf.render(server(inner)), both)).isFalse();
        assertThat(NfsConf.isReloadable(both, NfsConf.render(server(outer, share(2, "top/in", "")))))
                .isFalse();
    }

    @Test
    void theServerGetsTheNameServersBehindALocalStub() {
        assertThat(ServerResolver.render(
                        "nameserver 127.0.0.53\nsearch a\n", "# upstream\nnameserver 10.0.0.2\nsearch b\n"))
                .isEqualTo("nameserver 10.0.0.2\nsearch b\noptions timeout:2 attempts:2\n");
        assertThat(ServerResolver.render("nameserver ::1\n", "")).isEmpty();
    }
}
