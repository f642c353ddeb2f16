package sfo.ops.volume.qemu;

import static org.assertj.core.api.Assertions.assertThat;
import static sfo.ops.Samples.GROUP;
import static sfo.ops.Samples.claim;

import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import sfo.ops.Sandbox;
import sfo.ops.volume.RecordWriter;
import sfo.ops.volume.qemu.daemon.DaemonKeys;
import sfo.protocol.model.Claim;
import sfo.protocol.model.MirrorState.Sync;
import sfo.protocol.model.Reason;
import sfo.protocol.model.Volume;
import sfo.protocol.model.Volume.FileSystem;
import sfo.testing.HostTest;

/**
 * Tests that a volume's daemons pick up renewed certificate files while a client writes. The volume's link-loss policy
 * is BLOCK.
 */
@HostTest
@Order(1) // Starts first, because it spends most of its time waiting.
class KeyRenewalTest extends Sandbox {
    private static final Claim FIRST = claim(1, "a");

    private final MirrorPair pair = new MirrorPair(this);
    private final Volume volume = MirrorPair.volume(FileSystem.EXT4, Volume.Mode.SYNCHRONOUS, Volume.LinkLoss.BLOCK);
    private RecordWriter client;

    @BeforeEach
    void start() throws Exception {
        pair.serve(volume, FIRST);
        client = pair.startWriter();
    }

    @Test
    void thePrimaryChangesItsConnectionWithoutLeavingTheReplicaBehind() throws Exception {
        List<String> changes = new CopyOnWriteArrayList<>();
        pair.a.mirror.watch((group, name) -> changes.add("a"));
        pair.b.mirror.watch((group, name) -> changes.add("b"));

        for (String link : List.of("link-1", "link-0", "link-1")) {
            renew(pair.a, "a");
            until(() -> links().equals(List.of(link)));
            client.awaitWrites();
        }

        assertThat(changes).as("appliances whose mirror changed its state").isEmpty();
        assertReplicaIsEqual();
    }

    @Test
    void theReplicaChangesItsCertificateWhenTheLinkIsDown() throws Exception {
        DaemonKeys keys = pair.b.side().find(DaemonKeys.class);
        renew(pair.b, "b");
        client.awaitWrites();
        assertThat(keys.holdsCurrent(DaemonKeys.SERVER)).isFalse();

        pair.cut();
        until(() -> keys.holdsCurrent(DaemonKeys.SERVER));
        pair.heal();

        pair.a.await(volume, Sync.REPLICATING);
        pair.b.await(volume, Sync.REPLICATING);
        client.awaitWrites();
        assertReplicaIsEqual();
    }

    @Test
    void aCertificateThatTheDaemonRefusesLeavesTheLinkUpAndIsReported() throws Exception {
        VolumeParts.locked(pair.a.mirror, GROUP, "v1", side -> pair.authority.expire("a"));

        until(() -> !pair.a.mirror.findings(GROUP, volume, call()).isEmpty());

        Reason finding = pair.a.mirror.findings(GROUP, volume, call()).get(0);
        assertThat(finding.code()).isEqualTo("CERTIFICATE-EXPIRING");
        assertThat(finding.text()).contains("has expired");
        assertThat(links()).containsExactly("link-0");
        client.awaitWrites();
        assertReplicaIsEqual();
    }

    /** Renews the keys with the volume locked, so that the daemon cannot read a mix of old and new files. */
    private void renew(MirrorPair.Appliance appliance, String name) throws Exception {
        VolumeParts.locked(appliance.mirror, GROUP, "v1", side -> pair.authority.keys(name));
    }

    private List<String> links() throws Exception {
        return pair
                .a
                .side()
                .core
                .execute(call(), "query-named-block-nodes", Map.of("flat", true))
                .findValuesAsText("node-name")
                .stream()
                .filter(name -> name.startsWith("link-"))
                .toList();
    }

    private void assertReplicaIsEqual() throws Exception {
        client.finish();
        assertThat(pair.a.state(volume).sync()).isEqualTo(Sync.REPLICATING);
        pair.a.unmount(volume, FIRST);
        assertThat(pair.mismatch()).isEqualTo(-1);
    }
}
