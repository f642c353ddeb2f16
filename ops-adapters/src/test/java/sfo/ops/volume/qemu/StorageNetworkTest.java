package sfo.ops.volume.qemu;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static sfo.ops.volume.qemu.MirrorRig.GROUP;
import static sfo.ops.volume.qemu.MirrorRig.call;
import static sfo.ops.volume.qemu.MirrorRig.claim;
import static sfo.ops.volume.qemu.MirrorRig.write;

import com.fasterxml.jackson.databind.JsonNode;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import sfo.config.load.Settings;
import sfo.ops.exec.Exec;
import sfo.ops.volume.Authority;
import sfo.ops.volume.Mirror;
import sfo.ops.volume.SideBySide;
import sfo.protocol.model.Claim;
import sfo.protocol.model.MirrorState.Sync;
import sfo.protocol.model.ResyncProgress;
import sfo.protocol.model.Target;
import sfo.protocol.model.Volume;
import sfo.protocol.model.Volume.FileSystem;
import sfo.testing.HostTest;

/** Who may speak to a mirror, and how much of the network a resync takes. */
@Timeout(value = 120, unit = TimeUnit.SECONDS, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
@Execution(ExecutionMode.CONCURRENT)
@SideBySide
@HostTest
class StorageNetworkTest {
    private static final Claim FIRST = claim(1, "a");
    private static final long LIMIT = 1 << 20;

    private MirrorRig rig;
    private Volume volume;

    @BeforeEach
    void start() throws Exception {
        rig = new MirrorRig();
        volume = rig.a.volume(FileSystem.EXT4);
    }

    @AfterEach
    void end() throws Exception {
        if (rig != null) {
            rig.end();
        }
    }

    @Test
    void onlyWhoHasKeysOfTheSameAuthorityReachesAReplica() throws Exception {
        rig.serving(volume, FIRST);
        write(rig.a.point().resolve("data/file"), 8);
        Settings.Tls strange = new Authority(rig.exec, rig.folder.resolve("strange")).keys("a");
        Settings.Tls pretended = new Settings.Tls(strange.key(), strange.certificate(), rig.a.keys.authority());

        assertThat(asksForTheReplica(rig.a.keys).ok()).isTrue();
        assertThat(asksForTheReplica(pretended).ok()).isFalse();
        assertThat(rig.b.mirror.side(GROUP, "v1").coreDaemon.lastWords())
                .containsAnyOf("Verify failed", "known issuer");
        assertThat(asksInPlain().err()).contains("TLS negotiation required");

        assertThat(rig.a.state(volume).sync()).isEqualTo(Sync.REPLICATING);
        rig.a.unmount(volume, FIRST);
        assertThat(rig.mismatch()).isEqualTo(-1);
    }

    private Exec.Output asksInPlain() throws Exception {
        return rig.a.in(() -> rig.exec.run(call(), "qemu-img", "info", "--image-opts", replica()));
    }

    /** As a stranger would, past what QEMU itself checks of the keys that it is given. */
    private Exec.Output asksForTheReplica(Settings.Tls keys) throws Exception {
        Path folder = Files.createTempDirectory(rig.folder, "client");
        Files.createSymbolicLink(folder.resolve("ca-cert.pem"), keys.authority());
        Files.createSymbolicLink(folder.resolve("client-cert.pem"), keys.certificate());
        Files.createSymbolicLink(folder.resolve("client-key.pem"), keys.key());
        return rig.a.in(() -> rig.exec.run(
                call(),
                "qemu-img",
                "info",
                "--object",
                "tls-creds-x509,id=keys,endpoint=client,sanity-check=off,dir=" + folder,
                "--image-opts",
                replica() + ",tls-creds=keys,tls-hostname=" + Settings.Tls.MEMBER));
    }

    private String replica() throws Exception {
        String export = rig.a
                .mirror
                .side(GROUP, "v1")
                .needRecord()
                .target()
                .orElseThrow()
                .export();
        return "driver=nbd,server.type=inet,server.host=" + rig.b.address + ",server.port=" + MirrorRig.PORT
                + ",export=" + export;
    }

    @Test
    void whatKeepsTheSidesFromTrustingOneAnotherIsSaid() throws Exception {
        for (MirrorRig.Appliance each : List.of(rig.a, rig.b)) {
            each.mirror.create(GROUP, volume, call());
        }
        rig.a.promote(volume, FIRST);
        rig.authority.expire("b");
        assertThatThrownBy(() -> rig.begin(rig.a, rig.b, volume, FIRST))
                .hasMessageContaining(rig.b.keys.certificate() + " has expired")
                .hasMessageContaining("sfo agent keys");

        rig.authority.keys("b");
        Target target = rig.b.in(() -> rig.b.mirror.openTarget(GROUP, volume, FIRST, false, call()));
        rig.authority.expire("a");
        assertThatThrownBy(() -> connect(target)).hasMessageContaining(rig.a.keys.certificate() + " has expired");

        rig.authority.keys("a");
        exportAsAnOlderAgentDid(target);
        assertThatThrownBy(() -> connect(target))
                .hasMessageContaining("cannot connect to " + rig.b.address)
                .hasMessageContaining("older agent without TLS");

        rig.mirror(rig.a, rig.b, volume, FIRST);
    }

    private void connect(Target target) throws Exception {
        rig.a.in(() -> {
            Mirror.OtherSide other = MirrorRig.other(rig.b, volume, FIRST, target);
            rig.a.mirror.connect(GROUP, volume, FIRST, target, false, other, call());
            return 0;
        });
    }

    private void exportAsAnOlderAgentDid(Target target) throws Exception {
        rig.b.mirror.with(GROUP, "v1", side -> {
            side.core.stopExport(call());
            Map<String, String> at = Map.of("host", target.host(), "port", String.valueOf(target.port()));
            side.coreDaemon.execute(call(), "nbd-server-start", Map.of("addr", Map.of("type", "inet", "data", at)));
            side.coreDaemon.execute(
                    call(),
                    "block-export-add",
                    Map.of("type", "nbd", "id", "to-primary", "node-name", CoreDaemon.NODE, "name", target.export()));
        });
    }

    @Test
    void aResyncKeepsToItsLimitAndClientsAreNeverHeldBackByIt() throws Exception {
        rig.limitResyncs(LIMIT);
        for (MirrorRig.Appliance each : List.of(rig.a, rig.b)) {
            each.mirror.create(GROUP, volume, call());
        }
        rig.a.promote(volume, FIRST);
        rig.a.mirror.format(GROUP, volume, call());
        rig.a.mount(volume, FIRST);
        write(rig.a.point().resolve("data/file"), 16);
        rig.begin(rig.a, rig.b, volume, FIRST);
        assertThat(job("mirror").path("speed").asLong()).isEqualTo(LIMIT);
        assertThat(job("mirror").path("ready").asBoolean()).isFalse();
        assertThat(advancingCopy().totalBytes()).as("the full copy").isGreaterThanOrEqualTo(volume.bytes());

        rig.limitResyncs(1000 * LIMIT);
        rig.mirror(rig.a, rig.b, volume, FIRST);
        assertThat(job("mirror").path("speed").asLong()).as("once in sync").isZero();
        assertThat(rig.a.state(volume).resync()).isEmpty();

        rig.limitResyncs(LIMIT);
        rig.b.in(() -> {
            rig.b.mirror.closeTarget(GROUP, volume, false, call());
            return 0;
        });
        rig.a.await(volume, Sync.SOLO);
        write(rig.a.point().resolve("data/file"), 16);
        rig.begin(rig.a, rig.b, volume, FIRST);
        Awaitility.await("what changed is copied")
                .until(() -> job("copy").path("speed").asLong() == LIMIT);
        assertThat(advancingCopy().totalBytes()).as("only the changes").isBetween(16L << 20, volume.bytes() - 1);
        rig.a.in(() -> {
            rig.a.mirror.disconnect(GROUP, volume, call());
            return 0;
        });
    }

    /** Waits until the primary has reported two different stages of an unfinished copy. */
    private ResyncProgress advancingCopy() {
        return copiedMoreThan(copiedMoreThan(0).doneBytes());
    }

    private ResyncProgress copiedMoreThan(long bytes) {
        return Awaitility.await("more than " + bytes + " bytes are copied")
                .atMost(60, TimeUnit.SECONDS)
                .until(
                        () -> rig.a.state(volume).resync().orElseThrow(),
                        now -> now.phase().equals(ResyncProgress.COPYING)
                                && now.doneBytes() > bytes
                                && now.remainingBytes() > 0);
    }

    /** As the primary's daemon tells of it; missing if there is none. */
    private JsonNode job(String id) throws Exception {
        JsonNode[] found = new JsonNode[1];
        rig.a.mirror.with(
                GROUP, "v1", side -> found[0] = side.coreDaemon.execute(call(), "query-block-jobs", Map.of()));
        for (JsonNode job : found[0]) {
            if (job.path("device").asText().equals(id)) {
                return job;
            }
        }
        return found[0].path("none");
    }
}
