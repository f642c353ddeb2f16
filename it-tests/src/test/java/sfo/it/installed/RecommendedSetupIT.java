package sfo.it.installed;

import static org.assertj.core.api.Assertions.assertThat;
import static sfo.it.cluster.client.ClientError.Event.FAILOVER;
import static sfo.it.cluster.client.ClientError.Event.HANDOVER;

import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import sfo.it.cluster.ClusterSpec;
import sfo.it.cluster.Need;
import sfo.it.cluster.Node;
import sfo.it.cluster.Scenario;
import sfo.it.cluster.ShareServer;
import sfo.it.cluster.Status;
import sfo.it.cluster.Wait;
import sfo.it.cluster.client.Applications;
import sfo.it.cluster.client.ClientError;
import sfo.it.cluster.client.KernelClient;
import sfo.it.cluster.client.Pings;
import sfo.it.cluster.client.Program;
import sfo.it.cluster.client.Protocol;
import sfo.it.cluster.client.StockClients;
import sfo.it.cluster.installed.ChatService;
import sfo.it.cluster.installed.InstalledCluster;
import sfo.it.cluster.installed.InstalledNode;
import sfo.it.cluster.installed.ManualPage;
import sfo.it.cluster.installed.RemoteDashboard;
import sfo.testing.LongTest;

/**
 * Executes the manual's production setup with encrypted DRBD on Debian 13 while kernel clients use it. Prints how long
 * the clients wait at each event. Those times do not decide the test: see {@link ClientError}.
 */
@Tag("I4")
@LongTest
class RecommendedSetupIT extends Scenario {
    private final Applications writers = new Applications();

    @Test
    void losesNothingInMoveRebootsIsolationPowerCutAndUndo() {
        boot("a", "b", "w");
        ChatService chat = new ChatService(cluster);
        KernelClient idle = KernelClient.boot(cluster, 2);
        RemoteDashboard dashboard = followPage(ManualPage.productionWithWitness(), chat, idle);

        addExportAndTarget();
        String idleMount = idle.mount(Protocol.NFS4, "export").path();
        idle.sh("echo hello >" + idleMount + "/idle");
        Pings pings = new Pings(cluster, Duration.ofMillis(100));
        startWriters(KernelClient.boot(cluster, 1));
        cluster.awaitReady(a);

        survive("a move to b", HANDOVER, b, pings, () -> a.sfo.whenReady("move g1 --to b"));
        survive("a reboot of b", HANDOVER, a, pings, InstalledNode.of(b)::reboot);
        survive("a reboot of a", HANDOVER, b, pings, InstalledNode.of(a)::reboot);
        survive("an isolation of b", FAILOVER, a, pings, () -> {
            lan().isolate(b);
            a.sfo.awaitServing();
            writers.awaitChanges();
            lan().heal();
        });
        // An alert that is still firing is not sent again.
        for (Node voter : List.of(b, cluster.node("w"))) {
            Wait.until(
                    "the alerts about the isolation have cleared",
                    () -> voter.sfo.run("alert list").json().findValuesAsText("kind"),
                    kinds -> !kinds.contains("APPLIANCE_DOWN"));
        }
        survive("a power cut of a", FAILOVER, b, pings, () -> cutPowerOfHome(chat));
        survive("an undo on the dashboard", HANDOVER, a, pings, () -> {
            b.sfo.awaitDryRun("undo g1");
            dashboard.act(b, "\"action\": \"undo\", \"group\": \"g1\"");
        });

        dashboard.await(a.address(), "api/v1/status", "g1");
        // The isolation and the power cut were two automatic failovers within an hour.
        dashboard.await(a.address(), "api/v1/outlook", "Automatic failover of group g1 has stopped");
        dashboard.await(b.address(), "api/v1/charts/g1/tank", "latencyMillis");
        dashboard.await(b.address(), "api/v1/cluster", "https://" + a.address());
        dashboard.await(b.address(), "api/v1/cluster/lists", "\"service\":\"daily\"");
        writers.assertNothingLost();
        assertThat(idle.sh("cat " + idleMount + "/idle")).isEqualTo("hello\n");
    }

    @Test
    void twoServersWithAFileShareLoseNothing() {
        boot("a", "b");
        ShareServer nas = cluster.real().nas();
        a.sh("umask 077; printf '" + ShareServer.LOGIN + "' >/root/nas.login");
        KernelClient client = KernelClient.boot(cluster, 1);
        followPage(ManualPage.productionWithTiebreaker(), new ChatService(cluster), client);
        addExportAndTarget();
        Pings pings = new Pings(cluster, Duration.ofMillis(100));
        startWriters(client);
        cluster.awaitReady(a);

        survive("a reboot of the share's server", HANDOVER, a, pings, () -> {
            nas.cutPowerAndForget();
            a.sfo.awaitReason("AUTO-FAILOVER-UNAVAILABLE");
            writeOn(a, nas::repair);
        });
        survive("a partition", HANDOVER, a, pings, () -> {
            lan().partition(a, b);
            b.sfo.awaitReason("AUTO-FAILOVER-UNAVAILABLE");
            writeOn(a, lan()::heal);
        });
        survive("a power cut of b", HANDOVER, a, pings, () -> {
            b.cutPower();
            writeOn(a, b::boot);
        });
        survive("a power cut of a", FAILOVER, b, pings, () -> {
            a.cutPower();
            writeOn(b, a::boot);
        });
        survive("an isolation of b", FAILOVER, a, pings, () -> {
            lan().isolate(b);
            writeOn(a, lan()::heal);
        });
        survive("a move to b", HANDOVER, b, pings, () -> a.sfo.whenReady("move g1 --to b"));
        survive("a site power cut", FAILOVER, b, pings, () -> {
            nas.cutPower();
            cluster.members().forEach(Node::cutPower);
            InstalledCluster.bootAll(cluster);
            b.sfo.awaitServing();
            nas.repair();
        });
        writers.assertNothingLost();
    }

    /** Repairs a fault only after every client has written in spite of it. */
    private void writeOn(Node active, Runnable repair) {
        active.sfo.awaitServing();
        writers.awaitChanges();
        repair.run();
    }

    private void boot(String... appliances) {
        create(ClusterSpec.needing(Need.INSTALLED_SYSTEM)
                .nodes(appliances)
                .groupName("g1")
                .disks(288));
        InstalledCluster.bootAll(cluster);
    }

    private void addExportAndTarget() {
        a.sfo.must("share create g1 export --nfs --volume tank --client 10.77.0.0/24");
        assertThat(a.sfo.run("target create g1 vm --volume tank --size 100G --client 10.77.0.0/24 --dry-run")
                        .out())
                .contains("not enough space");
        a.sfo.must("target create g1 vm --volume tank --size 32M --client 10.77.0.0/24");
    }

    private RemoteDashboard followPage(ManualPage page, ChatService chat, KernelClient client) {
        page.runThrough("mount -t", cluster, client);
        client.sh("grep ' /mnt cifs ' /proc/mounts; echo hello >/mnt/hello; umount /mnt");
        RemoteDashboard dashboard = new RemoteDashboard(cluster, page.runThrough("sfo dashboard set", cluster, client));
        cluster.awaitReady(a);
        page.runThrough("sfo check", cluster, client);
        assertThat(page.steps()).as("steps that did not run").isEmpty();

        a.sfo.must("auto run g1 daily");
        assertThat(StockClients.of(cluster)
                        .smb("docs", "allinfo hello", "-Uann%" + ManualPage.PASSWORD)
                        .out())
                .as("Previous Versions")
                .contains("@GMT-");
        String snapshot = b.sfo.must("snapshot list g1").json().at("/0/name").asText();
        assertThat(b.sfo.must("snapshot browse g1 " + snapshot).json().path("entries"))
                .isNotEmpty();
        assertThat(a.sh("cat /proc/drbd")).contains("ro:Primary/Secondary");
        assertThat(a.sh("wg show all endpoints")).contains(b.address() + ":10809");
        assertThat(a.sh("ip netns exec sfo-g1 nft list tables")).contains("netdev lease_");
        assertThat(chat.webhooks()).containsIgnoringCase("test");
        cluster.members().forEach(member -> dashboard.await(member.address(), "metrics", "\nsfo_"));
        // Remove a plugin that is not installed, so that apt needs no package mirror.
        dashboard.act(b, "\"action\": \"plugin-remove\", \"plugin\": \"ImportedPool\"");
        dashboard.await(b.address(), "api/v1/actions", "\"state\":\"DONE\"");
        return dashboard;
    }

    private void startWriters(KernelClient busy) {
        writers.add(busy.mount(Protocol.ISCSI, "vm").start(Program.APPEND));
        writers.add(busy.mount(Protocol.NFS3, "export").start(Program.APPEND));
        writers.add(busy.mount(Protocol.NFS4, "export").start(Program.CREATE));
        // A drain closes an SMB connection that has been quiet for 0.2 s, and fails a request that crosses the close.
        // The default pause would end at about that moment.
        writers.add(busy.mount(Protocol.SMB, "docs", ManualPage.LOGIN).start(Program.CREATE, Duration.ofMillis(100)));
    }

    private void cutPowerOfHome(ChatService chat) {
        int earlier = chat.webhooks().length();
        a.cutPower();
        b.sfo.awaitServing();
        Wait.until(
                "b and w report the failure",
                () -> chat.webhooks().substring(earlier),
                alerts -> reportsHomeDown(alerts, "b") && reportsHomeDown(alerts, "w"));
        a.boot();
    }

    private static boolean reportsHomeDown(String webhooks, String reporter) {
        return webhooks.lines()
                .anyMatch(alert -> Stream.of(
                                "\"appliance\":\"" + reporter + "\"",
                                "\"kind\":\"APPLIANCE_DOWN\"",
                                "\"subject\":\"a\"",
                                "\"state\":\"FIRING\"")
                        .allMatch(alert::contains));
    }

    /** Waits until every client writes on the new active appliance, and its peer could take over again. */
    private void survive(String description, ClientError.Event kind, Node active, Pings pings, Runnable event) {
        long since = System.nanoTime();
        try {
            writers.observe(description, System.out::println, () -> {
                event.run();
                active.sfo.awaitServing();
                cluster.awaitReady(active);
                active.sfo.await("the replica vote is in force", Status::holdsWrites);
            });
            System.out.printf(Locale.ROOT, "  The address was down for %.1f s%n", pings.outage(since) / 1e3);
        } finally {
            // Also after a timeout, which CI would repeat: a program that only gets errors causes one.
            assertThat(writers.errors(since, pings))
                    .as("client errors in %s", description)
                    .allMatch(error -> error.isAllowedIn(kind), "allowed by the manual");
        }
    }
}
