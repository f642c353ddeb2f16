package sfo.ops.volume.qemu;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static sfo.ops.volume.qemu.MirrorRig.GROUP;
import static sfo.ops.volume.qemu.MirrorRig.call;
import static sfo.ops.volume.qemu.MirrorRig.claim;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import sfo.ops.volume.Appender;
import sfo.ops.volume.SideBySide;
import sfo.ops.volume.qemu.daemon.DaemonKeys;
import sfo.protocol.model.Claim;
import sfo.protocol.model.MirrorState.Sync;
import sfo.protocol.model.Reason;
import sfo.protocol.model.Volume;
import sfo.testing.HostTest;

/** The daemons of a volume with the policy BLOCK follow their certificate files while a client writes. */
@Timeout(value = 120, unit = TimeUnit.SECONDS, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
@SideBySide
@HostTest
class KeyRenewalTest {
    private static final Claim FIRST = claim(1, "a");
    private static final Duration LIMIT = Duration.ofSeconds(30);

    private MirrorRig rig;
    private Volume volume;
    private Appender appender;

    @BeforeEach
    void start() throws Exception {
        rig = new MirrorRig();
        volume = rig.a.volume(Volume.FileSystem.EXT4, Volume.Mode.SYNCHRONOUS, Volume.LinkLoss.BLOCK);
        rig.serving(volume, FIRST);
        appender = new Appender(rig.a.point().resolve("data/records"));
        rig.atEnd(appender::finish);
        awaitWrites();
    }

    @AfterEach
    void end() throws Exception {
        if (rig != null) {
            rig.end();
        }
    }

    @Test
    void thePrimaryChangesItsConnectionWithoutLeavingTheReplicaBehind() throws Exception {
        List<String> changes = new CopyOnWriteArrayList<>();
        rig.a.mirror.watch((group, name) -> changes.add("a"));
        rig.b.mirror.watch((group, name) -> changes.add("b"));

        for (String link : List.of("link-1", "link-0", "link-1")) {
            renew(rig.a, "a");
            await().atMost(LIMIT).until(() -> links().equals(List.of(link)));
            awaitWrites();
        }

        assertThat(changes).as("appliances whose mirror changed its state").isEmpty();
        assertReplicaIsEqual();
    }

    @Test
    void theReplicaChangesItsCertificateWhenTheLinkIsDown() throws Exception {
        DaemonKeys keys = rig.b.mirror.side(GROUP, "v1").core.keys();
        renew(rig.b, "b");
        awaitWrites();
        assertThat(keys.holdsCurrent(DaemonKeys.SERVER)).isFalse();

        rig.cut();
        await().atMost(LIMIT).until(() -> keys.holdsCurrent(DaemonKeys.SERVER));
        rig.heal();

        rig.a.await(volume, Sync.REPLICATING);
        rig.b.await(volume, Sync.REPLICATING);
        awaitWrites();
        assertReplicaIsEqual();
    }

    @Test
    void aCertificateThatTheDaemonRefusesLeavesTheLinkUpAndIsReported() throws Exception {
        rig.a.mirror.with(GROUP, "v1", side -> rig.authority.expire("a"));

        await().atMost(LIMIT)
                .until(() -> !rig.a.mirror.findings(GROUP, volume, call()).isEmpty());

        Reason finding = rig.a.mirror.findings(GROUP, volume, call()).get(0);
        assertThat(finding.code()).isEqualTo("CERTIFICATE-EXPIRING");
        assertThat(finding.text()).contains("has expired");
        assertThat(links()).containsExactly("link-0");
        awaitWrites();
        assertReplicaIsEqual();
    }

    /** The lock keeps the daemon from reading half of the new files. */
    private void renew(MirrorRig.Appliance appliance, String name) throws Exception {
        appliance.mirror.with(GROUP, "v1", side -> rig.authority.keys(name));
    }

    private List<String> links() throws Exception {
        return rig
                .a
                .mirror
                .side(GROUP, "v1")
                .coreDaemon
                .execute(call(), "query-named-block-nodes", Map.of("flat", true))
                .findValuesAsText("node-name")
                .stream()
                .filter(name -> name.startsWith("link-"))
                .toList();
    }

    private void awaitWrites() {
        int then = appender.acknowledged();
        await().atMost(LIMIT).until(() -> appender.acknowledged() > then + 20);
    }

    private void assertReplicaIsEqual() throws Exception {
        appender.finish();
        assertThat(rig.a.state(volume).sync()).isEqualTo(Sync.REPLICATING);
        rig.a.unmount(volume, FIRST);
        assertThat(rig.mismatch()).isEqualTo(-1);
    }
}
