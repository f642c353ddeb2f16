package sfo.ops.volume.qemu;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static sfo.ops.Samples.GROUP;
import static sfo.ops.Samples.claim;

import com.fasterxml.jackson.databind.JsonNode;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;
import sfo.config.load.Settings;
import sfo.ops.Samples;
import sfo.ops.Sandbox;
import sfo.ops.exec.Exec;
import sfo.ops.volume.CertificateAuthority;
import sfo.ops.volume.RecordWriter;
import sfo.ops.volume.qemu.daemon.CoreDaemon;
import sfo.protocol.model.Claim;
import sfo.protocol.model.MirrorState.Sync;
import sfo.protocol.model.ResyncProgress;
import sfo.protocol.model.Target;
import sfo.protocol.model.Volume;
import sfo.protocol.model.Volume.FileSystem;
import sfo.testing.HostTest;

/** Authentication of mirror connections, and the bandwidth limit of a resync. */
@HostTest
class StorageNetworkTest extends Sandbox {
    private static final Claim FIRST = claim(1, "a");
    private static final long LIMIT = 1 << 20;

    private final MirrorPair pair = new MirrorPair(this);
    private final Volume volume = MirrorPair.volume(FileSystem.EXT4);

    @Test
    void aReplicaAcceptsOnlyCertificatesOfItsAuthority() throws Exception {
        pair.serve(volume, FIRST);
        writeRandom(pair.a.point().resolve("data/file"), 8);
        Settings.Tls strange = new CertificateAuthority(dir.resolve("strange")).keys("a");
        Settings.Tls pretended = new Settings.Tls(strange.key(), strange.certificate(), pair.a.keys.authority());

        assertThat(asksForTheReplica(pair.a.keys).ok()).isTrue();
        assertThat(asksForTheReplica(pretended).ok()).isFalse();
        assertThat(pair.b.side().core.lastWords()).containsAnyOf("Verify failed", "known issuer");
        assertThat(asksInPlain().err()).contains("TLS negotiation required");

        assertThat(pair.a.state(volume).sync()).isEqualTo(Sync.REPLICATING);
        pair.a.unmount(volume, FIRST);
        assertThat(pair.mismatch()).isEqualTo(-1);
    }

    @Test
    void aReplicaAdmitsOnlyItsPrimary() throws Exception {
        pair.serve(volume, FIRST);
        for (String other : List.of("w", "b", "aa", "ba")) {
            assertThat(asksForTheReplica(pair.authority.keys(other)).ok())
                    .as(other)
                    .isFalse();
        }
        assertThat(pair.b.side().core.lastWords()).contains("authz check for CN=ba is denied");
        assertThat(asksForTheReplica(pair.authority.keys("other", "/O=Example/CN=a/OU=Storage"))
                        .ok())
                .isTrue();

        pair.a.unmount(volume, FIRST);
        pair.a.disconnect(volume);
        pair.b.await(volume, Sync.LOST);
        Target next = pair.b.openTarget(volume, claim(2, "c"), false);

        assertThat(asksFor(next, pair.authority.keys("c")).ok()).isTrue();
        assertThat(asksFor(next, pair.a.keys).ok()).as("the former primary").isFalse();
    }

    @Test
    void anAdoptedReplicaKeepsItsLinkAndRefusesNewConnections() throws Exception {
        Settings.Tls witness = serveAndUpgrade(volume);
        String link = pair.a.state(volume).link();

        until("the witness is refused", () -> !asksForTheReplica(witness).ok());

        writeRandom(pair.a.point().resolve("data/file"), 8);
        assertThat(pair.a.state(volume).sync()).isEqualTo(Sync.REPLICATING);
        assertThat(pair.a.state(volume).link()).isEqualTo(link);
        pair.b.closeTarget(volume, false);
        pair.a.await(volume, Sync.SOLO);
        pair.mirror(pair.a, pair.b, volume, FIRST);
        assertThat(asksForTheReplica(witness).ok()).isFalse();
        pair.a.unmount(volume, FIRST);
        assertThat(pair.mismatch()).isEqualTo(-1);
    }

    @Test
    void anAdoptedReplicaThatBlocksAdmitsItsPrimaryAgainAfterALinkLoss() throws Exception {
        Volume blocking = MirrorPair.volume(FileSystem.EXT4, Volume.Mode.SYNCHRONOUS, Volume.LinkLoss.BLOCK);
        Settings.Tls witness = serveAndUpgrade(blocking);
        RecordWriter client = pair.startWriter();
        until("the witness is refused", () -> !asksForTheReplica(witness).ok());
        client.awaitWrites();

        pair.cut();
        until("the export is reopened", () -> pair.b.side().core.servesPrimary(call()));
        pair.heal();

        pair.a.await(blocking, Sync.REPLICATING);
        client.awaitWrites();
        client.finish();
        assertThat(asksForTheReplica(witness).ok()).isFalse();
    }

    /** Mirrors to an export like that of 0.4.0, restarts the replica's agent, and returns the keys of a witness. */
    private Settings.Tls serveAndUpgrade(Volume served) throws Exception {
        pair.b.mirror.create(GROUP, served, call());
        pair.a.format(served, FIRST);
        pair.a.mount(served, FIRST);
        Target target = pair.b.openTarget(served, FIRST, false);
        exportAsAnOlderAgentDid(target, "tls-to-primary", Map.of("tls-creds", "keys"));
        pair.a.connect(served, FIRST, target, false, pair.b.asReplica(served, FIRST, target, () -> {}));
        pair.a.await(served, Sync.REPLICATING);
        pair.b.targetSynced(served, FIRST, pair.a.state(served).link());
        Settings.Tls witness = pair.authority.keys("w");
        assertThat(asksForTheReplica(witness).ok()).as("before the upgrade").isTrue();
        pair.b.restartAgent();
        return witness;
    }

    private Exec.Output asksInPlain() throws Exception {
        return attempt(in(pair.a.namespace), "qemu-img", "info", "--image-opts", replica(current()));
    }

    private Exec.Output asksForTheReplica(Settings.Tls keys) throws Exception {
        return asksFor(current(), keys);
    }

    /** Connects as a foreign client would, without QEMU's own validation of the client's keys. */
    private Exec.Output asksFor(Target target, Settings.Tls keys) throws Exception {
        Path folder = Files.createTempDirectory(dir, "client");
        Files.createSymbolicLink(folder.resolve("ca-cert.pem"), keys.authority());
        Files.createSymbolicLink(folder.resolve("client-cert.pem"), keys.certificate());
        Files.createSymbolicLink(folder.resolve("client-key.pem"), keys.key());
        return attempt(
                in(pair.a.namespace),
                "qemu-img",
                "info",
                "--object",
                "tls-creds-x509,id=keys,endpoint=client,sanity-check=off,dir=" + folder,
                "--image-opts",
                replica(target) + ",tls-creds=keys,tls-hostname=" + Settings.Tls.MEMBER);
    }

    private Target current() throws Exception {
        return pair.a.side().file.need().target().orElseThrow();
    }

    private String replica(Target target) {
        return "driver=nbd,server.type=inet,server.host=" + pair.b.address + ",server.port=" + Samples.MIRROR_PORT
                + ",export=" + target.export();
    }

    @Test
    void reportsExpiredCertificatesAndAPeerWithoutTls() throws Exception {
        pair.b.mirror.create(GROUP, volume, call());
        pair.a.mirror.create(GROUP, volume, call());
        pair.a.promote(volume, FIRST);
        pair.authority.expire("b");
        assertThatThrownBy(() -> pair.begin(pair.a, pair.b, volume, FIRST))
                .hasMessageContaining(pair.b.keys.certificate() + " has expired")
                .hasMessageContaining("sfo agent keys");

        pair.authority.keys("b");
        Target target = pair.b.openTarget(volume, FIRST, false);
        pair.authority.expire("a");
        assertThatThrownBy(() -> connect(target)).hasMessageContaining(pair.a.keys.certificate() + " has expired");

        pair.authority.keys("a");
        exportAsAnOlderAgentDid(target, "to-primary", Map.of());
        assertThatThrownBy(() -> connect(target))
                .hasMessageContaining("cannot connect to " + pair.b.address)
                .hasMessageContaining("starttls");

        pair.mirror(pair.a, pair.b, volume, FIRST);
    }

    private void connect(Target target) throws Exception {
        pair.a.connect(volume, FIRST, target, false, pair.b.asReplica(volume, FIRST, target, () -> {}));
    }

    private void exportAsAnOlderAgentDid(Target target, String id, Map<String, Object> options) throws Exception {
        VolumeParts.locked(pair.b.mirror, GROUP, "v1", side -> {
            side.core.stopExport(call());
            Map<String, String> at = Map.of("host", target.host(), "port", String.valueOf(target.port()));
            Map<String, Object> server = new HashMap<>(options);
            server.put("addr", Map.of("type", "inet", "data", at));
            side.core.execute(call(), "nbd-server-start", server);
            side.core.execute(
                    call(),
                    "block-export-add",
                    Map.of(
                            "type",
                            "nbd",
                            "id",
                            id,
                            "node-name",
                            CoreDaemon.NODE,
                            "name",
                            target.export(),
                            "writable",
                            true));
        });
    }

    @Test
    void aResyncKeepsToItsLimitAndClientsAreNeverHeldBackByIt() throws Exception {
        pair.limitResyncs(LIMIT);
        pair.b.mirror.create(GROUP, volume, call());
        pair.a.format(volume, FIRST);
        pair.a.mount(volume, FIRST);
        writeRandom(pair.a.point().resolve("data/file"), 16);
        pair.begin(pair.a, pair.b, volume, FIRST);
        assertThat(job("mirror").path("speed").asLong()).isEqualTo(LIMIT);
        assertThat(job("mirror").path("ready").asBoolean()).isFalse();
        assertThat(advancingCopy().totalBytes()).as("the full copy").isGreaterThanOrEqualTo(volume.bytes());

        pair.limitResyncs(1000 * LIMIT);
        pair.mirror(pair.a, pair.b, volume, FIRST);
        assertThat(job("mirror").path("speed").asLong()).as("once in sync").isZero();
        assertThat(pair.a.state(volume).resync()).isEmpty();

        pair.limitResyncs(LIMIT);
        pair.b.closeTarget(volume, false);
        pair.a.await(volume, Sync.SOLO);
        writeRandom(pair.a.point().resolve("data/file"), 16);
        pair.begin(pair.a, pair.b, volume, FIRST);
        until("what changed is copied", () -> job("copy").path("speed").asLong() == LIMIT);
        assertThat(advancingCopy().totalBytes()).as("only the changes").isBetween(16L << 20, volume.bytes() - 1);
        pair.a.disconnect(volume);
    }

    /** Waits until the primary has reported two different stages of an unfinished copy. */
    private ResyncProgress advancingCopy() {
        return copiedMoreThan(copiedMoreThan(0).doneBytes());
    }

    private ResyncProgress copiedMoreThan(long bytes) {
        return Awaitility.await("more than " + bytes + " bytes are copied")
                .atMost(60, TimeUnit.SECONDS)
                .until(
                        () -> pair.a.state(volume).resync().orElseThrow(),
                        now -> now.phase().equals(ResyncProgress.COPYING)
                                && now.doneBytes() > bytes
                                && now.remainingBytes() > 0);
    }

    /** The job as reported by the primary's daemon, or a missing node. */
    private JsonNode job(String id) throws Exception {
        JsonNode[] found = new JsonNode[1];
        VolumeParts.locked(
                pair.a.mirror, GROUP, "v1", side -> found[0] = side.core.execute(call(), "query-block-jobs", Map.of()));
        for (JsonNode job : found[0]) {
            if (job.path("device").asText().equals(id)) {
                return job;
            }
        }
        return found[0].path("none");
    }
}
