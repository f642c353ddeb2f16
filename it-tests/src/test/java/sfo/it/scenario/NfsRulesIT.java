package sfo.it.scenario;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import sfo.it.cluster.Node;
import sfo.it.cluster.Scenario;
import sfo.it.cluster.Wait;
import sfo.it.harness.Reply;
import sfo.ops.exec.Exec;
import sfo.testing.LongTest;

/** An imported exports file keeps its rules per client, its names and its mount paths across a failover. */
@LongTest
class NfsRulesIT extends Scenario {
    /** The address of "client" in /etc/hosts. */
    private static final String LISTED = "10.77.0.50";
    /** The address of build.example.com in DNS. */
    private static final String BUILD = "10.77.0.51";
    /** The address of desk.example.com in DNS. */
    private static final String DESK = "10.77.0.52";

    private static final String STRANGER = "10.77.0.53";
    private static final String IMPORTED = "/old/one/deep";

    @Test
    void clientsNoticeNothingAlthoughDnsIsSilentDuringTheFailover() throws Exception {
        serve(localServers().tools("dnsmasq", "nfs-cat", "nfs-cp"));
        startNameServer();
        List.of(BUILD, DESK, STRANGER).forEach(address -> client().sh("ip addr add " + address + "/24 dev eth0"));
        a.sh("cd " + TANK + "; for d in one/deep two; do mkdir -p -m 777 $d; echo $d >$d/hello; done; sync -f .");
        String rules = " *.example.com(ro) client(rw,no_root_squash) build.example.com(rw,anonuid=77)\n";
        Path exports = Files.writeString(cluster.folder().resolve("exports"), IMPORTED + rules);
        a.sfo.must("share import demo " + exports + " --root /old=tank -y");
        a.sfo.must(
                "share create demo two --nfs --path two --mount-path /srv/two --mount-path-v4 /two --client", STRANGER);
        a.sfo.must("share set demo two --client 10.77.0.0/24(ro) --client build.example.com(rw,all_squash,anonuid=5)");
        assertThat(a.sfo.client("share list").out())
                .contains("client(rw,no_root_squash,", "*.example.com(ro,root_squash,", "mount: " + IMPORTED);
        Reply conflict = a.sfo.client("share create demo x --nfs -y --mount-path /srv/two --client 10.77.0.0/24");
        assertThat(conflict.err()).contains("share two is mounted there");
        Reply typo = a.sfo.client("share set demo two --client biuld.example.com");
        assertThat(typo.err()).contains("getent ahosts biuld.example.com");
        namedClientsHaveTheirRights(a);
        wildcardsMatch(a);

        cluster.awaitReady(a);
        lan().sh("kill -STOP $(cat /run/dnsmasq.pid)");
        cluster.failOverTo(b);
        namedClientsHaveTheirRights(b);
        lan().sh("kill -CONT $(cat /run/dnsmasq.pid)");
        wildcardsMatch(b);

        Path hosts = cluster.folder().resolve("hosts");
        Files.writeString(hosts, Files.readString(hosts).replace(LISTED, STRANGER));
        Wait.until("the host's new address is known", () -> access(b, STRANGER, IMPORTED, 3), "writes as 0"::equals);
        assertThat(access(b, LISTED, IMPORTED, 3)).isEqualTo("denied");
    }

    private void namedClientsHaveTheirRights(Node active) {
        for (int version : List.of(3, 4)) {
            assertThat(access(active, LISTED, IMPORTED, version)).isEqualTo("writes as 0");
            assertThat(access(active, BUILD, IMPORTED, version)).isEqualTo("writes as 77");
            String two = version == 3 ? "/srv/two" : "/two";
            assertThat(access(active, BUILD, two, version)).isEqualTo("writes as 5");
            assertThat(access(active, STRANGER, two, version)).isEqualTo("reads");
        }
    }

    private void wildcardsMatch(Node active) {
        for (int version : List.of(3, 4)) {
            assertThat(access(active, DESK, IMPORTED, version)).isEqualTo("reads");
            assertThat(access(active, STRANGER, IMPORTED, version)).isEqualTo("denied");
        }
    }

    /** What root can do from a client address. */
    private String access(Node active, String source, String path, int version) {
        client().sh("ip route replace " + ADDRESS + " dev eth0 src " + source);
        String url = "nfs://" + ADDRESS + path + "/%s?version=" + version;
        Exec.Output read = Wait.until(
                "the grace period has ended",
                () -> client().exec("nfs-cat", url.formatted("hello")),
                output -> !output.err().contains("NFS4ERR_GRACE"));
        if (!read.ok()) {
            return "denied";
        }
        String name = UUID.randomUUID().toString();
        client().exec("nfs-cp", "/etc/hosts", url.formatted(name));
        String owner = active.output("find", TANK + "/" + read.out().strip(), "-name", name, "-printf", "%U");
        return owner.isEmpty() ? "reads" : "writes as " + owner;
    }

    /** The name server runs on the switch. All other hosts share the cluster's resolv.conf. */
    private void startNameServer() throws IOException {
        lan().spawn("""
                dnsmasq --keep-in-foreground --conf-file=/dev/null --no-resolv --no-hosts --user=root \\
                    --log-facility=- --pid-file=/run/dnsmasq.pid --local=/#/ \\
                    --host-record=build.example.com,%s --host-record=desk.example.com,%s
                """.formatted(BUILD, DESK));
        Files.writeString(cluster.folder().resolve("resolv.conf"), "nameserver 10.77.0.254\n");
        until("the name server answers", () -> client().succeeds("getent hosts build.example.com"));
    }
}
