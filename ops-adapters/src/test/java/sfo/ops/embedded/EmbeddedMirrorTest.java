package sfo.ops.embedded;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static sfo.ops.Sandbox.call;
import static sfo.ops.Sandbox.until;
import static sfo.ops.embedded.EmbeddedPair.A1;
import static sfo.ops.embedded.EmbeddedPair.A3;
import static sfo.ops.embedded.EmbeddedPair.B2;
import static sfo.ops.embedded.EmbeddedPair.GROUP;
import static sfo.ops.embedded.EmbeddedPair.apply;
import static sfo.ops.embedded.EmbeddedPair.bytes;
import static sfo.ops.embedded.EmbeddedPair.inspect;
import static sfo.ops.embedded.EmbeddedPair.plan;
import static sfo.ops.embedded.EmbeddedPair.revert;
import static sfo.ops.embedded.EmbeddedPair.serve;
import static sfo.ops.embedded.EmbeddedPair.state;
import static sfo.ops.embedded.EmbeddedPair.sync;
import static sfo.ops.embedded.EmbeddedPair.volume;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import sfo.ops.api.Adapter;
import sfo.ops.api.HostException;
import sfo.protocol.model.Claim;
import sfo.protocol.model.MirrorState.Hold;
import sfo.protocol.model.MirrorState.Role;
import sfo.protocol.model.MirrorState.Sync;
import sfo.protocol.model.Target;
import sfo.protocol.model.Volume;
import sfo.protocol.plan.Facts;
import sfo.protocol.plan.Resource;

class EmbeddedMirrorTest {
    @AutoClose
    private EmbeddedPair pair;

    @BeforeEach
    void aServesAndMirrorsToB(@TempDir Path root) throws Exception {
        pair = new EmbeddedPair(root);
        pair.startOnA();
        pair.handle().write(0, bytes("first"));
    }

    private static Resource.PrimaryVolume primary(String appliance, Claim claim) {
        return new Resource.PrimaryVolume(GROUP, volume(), appliance, claim);
    }

    @Test
    void completedWriteIsOnBothReplicas() throws Exception {
        assertThat(Files.readString(file("b"))).isEqualTo("first");
        assertThat(state(pair.a).role()).isEqualTo(Role.PRIMARY);
        assertThat(state(pair.b).role()).isEqualTo(Role.SECONDARY);
        assertThat(sync(pair.b)).isEqualTo(Sync.REPLICATING);
    }

    private Path file(String appliance) {
        return pair.world.appliance(appliance).resolve("volumes/web/tank/data/data/file");
    }

    @Test
    void bothReplicasRecordBrokenLink() throws Exception {
        Instant cut = Instant.now();
        pair.world.cutLink("a", "b");
        pair.handle().write(0, bytes("alone"));
        assertThat(Files.readString(file("b"))).isEqualTo("first");
        assertThat(sync(pair.a)).isEqualTo(Sync.SOLO);
        assertThat(sync(pair.b)).isEqualTo(Sync.LOST);
        assertThat(state(pair.b).since().orElseThrow()).isAfterOrEqualTo(cut);
        Instant since = state(pair.a).since().orElseThrow();
        pair.world.mendLink("a", "b");
        pair.world.cutPower("a");
        pair.a = pair.open("a");
        assertThat(sync(pair.a)).isEqualTo(Sync.SOLO);
        assertThat(state(pair.a).since()).contains(since);
    }

    @Test
    void blockingPrimaryAcceptsNoWriteWithoutReplica() throws Exception {
        Volume blocking = volume(Volume.LinkLoss.BLOCK);
        Claim next = new Claim(2, "a", "again");
        apply(pair.a, new Resource.PrimaryVolume(GROUP, blocking, "a", next));
        pair.world.cutLink("a", "b");
        assertThatThrownBy(() -> pair.handle().write(0, bytes("alone")))
                .hasMessageContaining("is blocking writes on a");
        assertThat(sync(pair.a)).isEqualTo(Sync.BLOCKED);
        assertThat(Files.readString(file("a"))).isEqualTo("first");
    }

    @Test
    void aPrimaryHoldsWritesUntilItsLostLinkIsReleased() throws Exception {
        pair.a.mirror().holdUntilReleased(GROUP, volume(), true);
        assertThat(state(pair.a).hold()).contains(Hold.STALE);
        pair.a.mirror().disconnect(GROUP, volume(), call());
        pair.mirror(pair.a, pair.b, A1);
        assertThat(state(pair.a).hold()).contains(Hold.ON);
        String link = state(pair.a).link();

        pair.world.cutLink("a", "b");
        pair.a.mirror().releaseWrites(GROUP, volume(), "an earlier link", false, call());
        assertThat(state(pair.a).hold()).contains(Hold.WAITING);
        assertThat(state(pair.a).link()).isEqualTo(link);
        assertThatThrownBy(() -> pair.handle().write(0, bytes("alone"))).isInstanceOf(IOException.class);
        assertThat(Files.readString(file("a"))).isEqualTo("first");

        pair.a.mirror().releaseWrites(GROUP, volume(), link, false, call());
        pair.handle().write(0, bytes("alone"));
        assertThat(sync(pair.a)).isEqualTo(Sync.SOLO);
    }

    @Test
    void aReplicaInTheMiddleOfAResyncIsNeverPromoted() throws Exception {
        pair.world.cutLink("a", "b");
        state(pair.b);
        pair.world.mendLink("a", "b");
        pair.fault("a", "mirror-copy", "fail");
        Target target = pair.b.mirror().openTarget(GROUP, volume(), A1, false, call());
        EmbeddedPair.connect(pair.a, pair.b, A1, target);
        pair.world.cutPower("a");
        pair.world.cutPower("b");
        pair.b = pair.open("b");
        assertThat(sync(pair.b)).isEqualTo(Sync.INCONSISTENT);
        assertThatThrownBy(() -> apply(pair.b, primary("b", B2)))
                .isInstanceOf(HostException.class)
                .hasMessageContaining("is inconsistent since");
    }

    /** A revert writes two files, so it is not atomic. */
    @Test
    void repeatedRevertCompletesInterruptedOne() throws Exception {
        pair.world.cutLink("a", "b");
        Resource.PrimaryVolume promoted = new Resource.PrimaryVolume(GROUP, volume(), "b", EmbeddedPair.B2);
        Adapter<Resource.PrimaryVolume> adapter = pair.b.mirror().primary();
        Facts before = adapter.inspect(promoted, call());
        adapter.apply(promoted, call());
        Volumes.VolumeId id = new Volumes.VolumeId(GROUP, volume().name());
        Volumes.Running running = pair.b.volumes().running(id);
        adapter.revert(promoted, before, call());
        pair.b.volumes().runs(id, running);
        adapter.revert(promoted, before, call());
        assertThat(state(pair.b).role()).isNotEqualTo(Role.PRIMARY);
        assertThat(sync(pair.b)).isEqualTo(Sync.LOST);
    }

    @Test
    void refusesASharedDisk() {
        Volume shared = volume().on(Map.of("a", "shared:/dev/sdz", "b", "shared:/dev/sdz"));
        assertThatThrownBy(() -> pair.b.mirror().create(GROUP, shared, call()))
                .hasMessageContaining("no shared:/dev/sdz");
    }

    @Test
    void exportingAReplicaKeepsItPromotable() throws Exception {
        pair.world.cutLink("a", "b");
        Optional<Instant> since = state(pair.b).since();
        pair.b.mirror().openTarget(GROUP, volume(), A1, false, call());
        assertThat(sync(pair.b)).isEqualTo(Sync.LOST);
        assertThat(state(pair.b).since()).isEqualTo(since);
        pair.world.cutPower("a");
        serve(pair.b, B2);
        assertThat(pair.read(5)).isEqualTo("first");
    }

    @Test
    void aLowerClaimIsRefusedByPromotionExportAndMount() throws Exception {
        pair.world.cutPower("a");
        apply(pair.b, primary("b", B2));
        revert(pair.b, primary("b", B2), Facts.of("role", "secondary"));
        assertThatThrownBy(() -> apply(pair.b, primary("b", A1))).hasMessageContaining("has seen claim 2-b-two");
        assertThatThrownBy(() -> pair.b.mirror().openTarget(GROUP, volume(), A1, false, call()))
                .hasMessageContaining("superseded");
        Files.writeString(
                pair.world.appliance("b").resolve("volumes/web/tank/data/.sfo/claim"),
                sfo.protocol.json.Json.text(new Claim(9, "a", "nine")));
        apply(pair.b, primary("b", A3));
        String mount = pair.b.mountPoint(GROUP, "tank").toString();
        assertThatThrownBy(() -> apply(pair.b, new Resource.MountedVolume(GROUP, volume(), mount, A3)))
                .hasMessageContaining("has claim 9-a-nine");
    }

    @Test
    void aStalePrimaryCantConnectToTheExportOfANewerClaim() throws Exception {
        Target stale = new Target("tank", "b", 10809, GROUP + "/tank/" + A1.tag() + "@b");
        pair.world.cutLink("a", "b");
        state(pair.a);
        pair.world.mendLink("a", "b");
        apply(pair.b, primary("b", B2));
        assertThatThrownBy(() -> EmbeddedPair.connect(pair.a, pair.b, A1, stale))
                .hasMessageContaining("has no export");
        revert(pair.b, primary("b", B2), Facts.of("role", "idle"));
        Target target = pair.b.mirror().openTarget(GROUP, volume(), A3, false, call());
        assertThatThrownBy(() -> EmbeddedPair.connect(pair.a, pair.b, A1, target))
                .hasMessageContaining("a newer claim exists");
    }

    @Test
    void promotingCutsTheFormerPrimaryOff() throws Exception {
        apply(pair.b, primary("b", B2));
        pair.handle().write(0, bytes("stale"));
        assertThat(Files.readString(file("b"))).isEqualTo("first");
        assertThat(sync(pair.a)).isEqualTo(Sync.SOLO);
    }

    @Test
    void revertingAPromotionWithoutWritesRestoresTheReplica() throws Exception {
        pair.world.cutPower("a");
        Instant since = state(pair.b).since().orElseThrow();
        apply(pair.b, primary("b", B2));
        assertThat(sync(pair.b)).isEqualTo(Sync.SOLO);
        revert(pair.b, primary("b", B2), Facts.of("role", "secondary"));
        assertThat(sync(pair.b)).isEqualTo(Sync.LOST);
        assertThat(state(pair.b).since()).contains(since);
        apply(pair.b, primary("b", B2));
        serve(pair.b, B2);
        pair.handle().write(0, bytes("later"));
        for (int i = plan(pair.b, B2).size() - 1; i >= 0; i--) {
            Facts before = i == 0 ? Facts.of("role", "secondary") : Facts.NOTHING;
            revert(pair.b, plan(pair.b, B2).get(i), before);
        }
        assertThat(sync(pair.b)).as("its writes are nowhere else").isEqualTo(Sync.SOLO);
    }

    @Test
    void aCleanFailbackNeedsNoResync() throws Exception {
        pair.world.cutPower("a");
        serve(pair.b, B2);
        pair.handle().write(0, bytes("on-b!"));
        pair.a = pair.open("a");
        pair.mirror(pair.b, pair.a, B2);
        assertThat(Files.readString(file("a"))).isEqualTo("on-b!");
        for (int i = plan(pair.b, B2).size() - 1; i >= 0; i--) {
            Facts before = i == 0 ? Facts.of("role", "secondary") : Facts.NOTHING;
            revert(pair.b, plan(pair.b, B2).get(i), before);
        }
        assertThat(sync(pair.b)).isEqualTo(Sync.CLEAN);
        state(pair.a); // Poll first, as the monitor would.
        pair.a.mirror().closeTarget(GROUP, volume(), true, call());
        assertThat(sync(pair.a)).isEqualTo(Sync.CLEAN);
        Target target = pair.b.mirror().openTarget(GROUP, volume(), A3, true, call());
        apply(pair.a, primary("a", A3));
        Resource mirrored = new Resource.MirroredVolume(GROUP, volume(), A3, target);
        Facts before = inspect(pair.a, mirrored);
        apply(pair.a, mirrored);
        apply(pair.a, mirrored);
        assertThat(EmbeddedPair.adapter(pair.a, mirrored).holds(mirrored, inspect(pair.a, mirrored)))
                .isTrue();
        pair.b.mirror().targetSynced(GROUP, volume(), A3, state(pair.a).link(), call());
        serve(pair.a, A3);
        pair.handle().write(0, bytes("home!"));
        assertThat(Files.readString(file("b"))).isEqualTo("home!");
        revert(pair.a, mirrored, before);
        revert(pair.a, mirrored, before);
        assertThat(sync(pair.a)).isEqualTo(Sync.SOLO);
    }

    @Test
    void closingTheExportUncleanlyMarksTheReplicaLost() throws Exception {
        pair.b.mirror().closeTarget(GROUP, volume(), false, call());
        assertThat(sync(pair.b)).isEqualTo(Sync.LOST);
        assertThat(state(pair.b).role()).isEqualTo(Role.IDLE);
        assertThat(sync(pair.a)).isEqualTo(Sync.SOLO);
    }

    @Test
    void acceptsSyncedOnlyUnderClaimOfOpenExport() throws Exception {
        assertThatThrownBy(() -> pair.b.mirror().targetSynced(GROUP, volume(), B2, "link", call()))
                .hasMessageContaining("no export \"link\" for claim 2-b-two");
        String link = state(pair.a).link();
        pair.world.cutLink("a", "b");
        assertThatThrownBy(() -> pair.b.mirror().targetSynced(GROUP, volume(), A1, link, call()))
                .hasMessageContaining("has been disconnected");
    }

    @Test
    void resyncSavesDivergedWritesOfFormerPrimary() throws Exception {
        pair.world.cutLink("a", "b");
        pair.handle().write(0, bytes("alone"));
        pair.world.cutPower("a");
        pair.world.mendLink("a", "b");
        serve(pair.b, B2);
        pair.a = pair.open("a");
        pair.mirror(pair.b, pair.a, B2);
        assertThat(Files.readString(file("a"))).isEqualTo("first");
        Path kept = pair.world.appliance("a").resolve("volumes/web/tank/kept-before-2-b-two/data/file");
        assertThat(Files.readString(kept)).isEqualTo("alone");
        assertThat(state(pair.a).detail()).contains("kept-before-2-b-two");
    }

    @Test
    void restartedAgentCompletesInterruptedResync() throws Exception {
        pair.world.cutLink("a", "b");
        pair.handle().write(0, bytes("alone"));
        pair.world.mendLink("a", "b");
        pair.fault("a", "mirror-copy", "fail");
        Target target = pair.b.mirror().openTarget(GROUP, volume(), A1, false, call());
        EmbeddedPair.connect(pair.a, pair.b, A1, target);
        EmbeddedHost next = pair.open("a");
        AtomicInteger told = new AtomicInteger();
        next.mirror().watch((group, volume) -> told.incrementAndGet());
        until(() -> sync(next) == Sync.REPLICATING);
        until(() -> told.get() > 0);
        assertThat(Files.readString(file("b"))).isEqualTo("alone");
        assertThat(sync(pair.b)).isEqualTo(Sync.INCONSISTENT);
        pair.b.mirror().targetSynced(GROUP, volume(), A1, state(next).link(), call());
        assertThat(sync(pair.b)).isEqualTo(Sync.REPLICATING);
    }

    @Test
    void destroyAndFormatRefuseWhatWouldLoseData() throws Exception {
        assertThatThrownBy(() -> pair.a.mirror().destroy(GROUP, volume(), call()))
                .hasMessageContaining("is primary on a");
        assertThatThrownBy(() -> pair.a.mirror().format(GROUP, volume(), call()))
                .hasMessageContaining("is not empty: data");
        pair.b.mirror().destroy(GROUP, volume(), call());
        assertThat(sync(pair.b)).isEqualTo(Sync.NEW);
        assertThatThrownBy(() -> revert(pair.a, primary("a", A1), Facts.of("role", "idle")))
                .hasMessageContaining("still mounted");
    }

    /** The active appliance drops each link that a spare still reports. */
    @Test
    void aNewStandbyHasAnotherLinkThanTheFormerOne() throws Exception {
        EmbeddedHost c = pair.open("c");
        c.mirror().create(GROUP, volume(), call());

        c.mirror().openTarget(GROUP, volume(), A1, false, call());

        assertThat(state(c).link()).isNotEmpty().isNotEqualTo(state(pair.b).link());
    }
}
