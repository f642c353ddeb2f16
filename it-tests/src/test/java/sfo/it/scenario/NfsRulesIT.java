package sfo.it.scenario;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.UUID;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import sfo.agent.lab.Lab;
import sfo.it.harness.Labs;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.exec.Exec;
import sfo.testing.LongTest;

/** An imported exports file keeps its rights per client, its names and its mount paths across a failover. */
@LongTest
class NfsRulesIT extends LabStories {
    /** In /etc/hosts as "client". */
    private static final String LISTED = "10.77.0.50";
    /** In DNS as build.example.com. */
    private static final String BUILD = "10.77.0.51";
    /** In DNS as desk.example.com. */
    private static final String DESK = "10.77.0.52";

    private static final String STRANGER = "10.77.0.53";
    private static final String VOLUME = "/srv/sfo/demo/tank";

    private @Nullable Process nameServer;

    @BeforeAll
    static void withANameServer() throws Exception {
        Labs.assumePossible("dnsmasq", "nfs-cat", "nfs-cp");
    }

    @AfterEach
    void stopTheNameServer() {
        if (nameServer != null) {
            nameServer.destroyForcibly();
        }
    }

    @Test
    void clientsNoticeNothingAlthoughDnsIsSilentDuringTheFailover() throws Exception {
        startNameServer();
        for (String address : List.of(BUILD, DESK, STRANGER)) {
            assertThat(atClient("ip", "addr", "add", address + "/24", "dev", "eth0")
                            .ok())
                    .isTrue();
        }
        inside(
                "a",
                "sh",
                "-ec",
                "cd $0; for d in one/deep two; do mkdir -p $d; chmod 777 $d; echo $d >$d/hello; done; sync",
                VOLUME);
        Path exports = Files.writeString(
                lab.folder().resolve("exports"),
                "/old/one/deep *.example.com(ro) client(rw,no_root_squash) build.example.com(rw,anonuid=77)\n");
        onA("share import demo " + exports + " --root /old=tank --yes");
        onA("share create demo two --nfs --path two --mount-path /srv/two --mount-path-v4 /two --client " + STRANGER);
        onA("share set demo two --client 10.77.0.0/24(ro) --client build.example.com(rw,all_squash,anonuid=5)");
        assertThat(sfo.must("a", "share", "list"))
                .contains("client(rw,no_root_squash,", "*.example.com(ro,root_squash,", "mount: /old/one/deep");
        Exec.Output conflict = type("a", "share", "create", "demo", "x", "--nfs", "--yes", "--mount-path", "/srv/two");
        assertThat(conflict.err()).contains("share two is mounted there");
        Exec.Output typo = type("a", "share", "set", "demo", "two", "--client", "biuld.example.com");
        assertThat(typo.err()).contains("getent ahosts biuld.example.com");
        namedClientsHaveTheirRights("a");
        wildcardsMatch("a");
        sfo.await("b", "b knows the rules", LIMIT, status -> status.toString().contains("anonuid=5"));

        signalNameServer("-STOP");
        lab.cutPower("a");
        mustFailover("--reason", "a lost its power");
        namedClientsHaveTheirRights("b");
        signalNameServer("-CONT");
        wildcardsMatch("b");

        Path hosts = lab.folder().resolve("hosts");
        Files.writeString(hosts, Files.readString(hosts).replace(LISTED, STRANGER));
        until(
                "the new address of a host name",
                () -> access("b", STRANGER, "/old/one/deep", 3).equals("writes as 0"));
        assertThat(access("b", LISTED, "/old/one/deep", 3)).isEqualTo("denied");
    }

    private void namedClientsHaveTheirRights(String active) throws Exception {
        for (int version : List.of(3, 4)) {
            assertThat(access(active, LISTED, "/old/one/deep", version)).isEqualTo("writes as 0");
            assertThat(access(active, BUILD, "/old/one/deep", version)).isEqualTo("writes as 77");
            String two = version == 3 ? "/srv/two" : "/two";
            assertThat(access(active, BUILD, two, version)).isEqualTo("writes as 5");
            assertThat(access(active, STRANGER, two, version)).isEqualTo("reads");
        }
    }

    private void wildcardsMatch(String active) throws Exception {
        for (int version : List.of(3, 4)) {
            assertThat(access(active, DESK, "/old/one/deep", version)).isEqualTo("reads");
            assertThat(access(active, STRANGER, "/old/one/deep", version)).isEqualTo("denied");
        }
    }

    /** What root on the client can do. */
    private String access(String active, String client, String path, int version) throws Exception {
        assertThat(atClient("ip", "route", "replace", Lab.ADDRESS, "dev", "eth0", "src", client)
                        .ok())
                .isTrue();
        String url = "nfs://" + Lab.ADDRESS + path + "/%s?version=" + version;
        until(
                "the end of the grace period",
                () -> !atClient("nfs-cat", url.formatted("hello")).err().contains("NFS4ERR_GRACE"));
        Exec.Output read = atClient("nfs-cat", url.formatted("hello"));
        if (!read.ok()) {
            return "denied";
        }
        String name = UUID.randomUUID().toString();
        var unused = atClient("nfs-cp", "/etc/hosts", url.formatted(name));
        String owner = inside(active, "find", VOLUME + "/" + read.out().strip(), "-name", name, "-printf", "%U");
        return owner.isEmpty() ? "reads" : "writes as " + owner;
    }

    private Exec.Output atClient(String... argv) throws HostException {
        return exec.run(Call.within(LIMIT), lab.atClient(List.of(argv)), "");
    }

    /** The name server runs on the switch, and the appliances' resolv.conf is the lab's file. */
    private void startNameServer() throws Exception {
        Path pid = lab.folder().resolve("dnsmasq.pid");
        nameServer = new ProcessBuilder(lab.atSwitch(List.of(
                        "dnsmasq",
                        "--keep-in-foreground",
                        "--conf-file=/dev/null",
                        "--no-resolv",
                        "--no-hosts",
                        "--user=root",
                        "--log-facility=-",
                        "--pid-file=" + pid,
                        "--local=/#/",
                        "--host-record=build.example.com," + BUILD,
                        "--host-record=desk.example.com," + DESK)))
                .redirectErrorStream(true)
                .redirectOutput(lab.folder().resolve("dnsmasq.log").toFile())
                .start();
        Files.writeString(lab.folder().resolve("resolv.conf"), "nameserver 10.77.0.254\n");
        until(
                "the name server",
                () -> atClient("getent", "hosts", "build.example.com").ok());
    }

    private void signalNameServer(String signal) throws Exception {
        String pid = Files.readString(lab.folder().resolve("dnsmasq.pid")).strip();
        exec.need(Call.within(LIMIT), lab.atSwitch(List.of("kill", signal, pid)), "");
    }
}
