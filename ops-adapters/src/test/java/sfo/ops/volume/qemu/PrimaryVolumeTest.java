package sfo.ops.volume.qemu;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static sfo.ops.Samples.GROUP;
import static sfo.ops.Samples.claim;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import sfo.ops.Samples;
import sfo.ops.api.Adapter;
import sfo.ops.api.CommandsContract;
import sfo.ops.exec.Native;
import sfo.ops.volume.fs.Mounts;
import sfo.protocol.model.MirrorState;
import sfo.protocol.model.MirrorState.Role;
import sfo.protocol.model.MirrorState.Sync;
import sfo.protocol.model.Target;
import sfo.protocol.model.Volume;
import sfo.protocol.model.Volume.FileSystem;
import sfo.protocol.plan.Facts;
import sfo.protocol.plan.Resource.PrimaryVolume;
import sfo.testing.HostTest;

/** Promotes a replica that has lost its primary, and reverts that. */
@HostTest
class PrimaryVolumeTest extends CommandsContract<PrimaryVolume> {
    private final MirrorPair pair = new MirrorPair(this, exec);
    private final Volume volume = MirrorPair.volume(FileSystem.EXT4);

    @BeforeEach
    void start() throws Exception {
        pair.serve(volume, claim(1, "a"));
        pair.a.kill(volume);
        pair.a.unmount(volume, claim(1, "a"));
        pair.b.await(volume, Sync.LOST);
    }

    @Override
    protected Adapter<PrimaryVolume> adapter() {
        return pair.b.mirror.primary();
    }

    @Override
    protected PrimaryVolume resource() {
        return new PrimaryVolume(GROUP, volume, "b", claim(2, "b"));
    }

    /** The record says primary; the export to the old primary is still open, and no front end was started. */
    @Override
    protected void halfApply() throws Exception {
        pair.b.promote(volume, claim(2, "b"));
        VolumeParts side = pair.b.side();
        side.front.end(call());
        side.core.stopExport(call());
        side.core.exportTcp("127.0.0.1", Samples.MIRROR_PORT, "stale", "b", true, call());
    }

    @Override
    protected void takeAway() throws Exception {
        pair.b.kill(volume);
    }

    @Test
    void anUndoneFailoverLeavesTheReplicaAsLostAsItWas() throws Exception {
        MirrorState before = pair.b.state(volume);
        pair.b.promote(volume, claim(2, "b"));
        pair.b.mount(volume, claim(2, "b"));
        pair.b.unmount(volume, claim(2, "b"));
        pair.b.demote(volume, claim(2, "b"));
        MirrorState after = pair.b.state(volume);
        assertThat(after.sync()).isEqualTo(Sync.LOST);
        assertThat(after.since()).isEqualTo(before.since());
        assertThat(after.role()).isEqualTo(before.role());
    }

    /** Simulates a reboot just as the interface opened to clients. */
    @Test
    void aReplicaThatAClientMayHaveWrittenToHasWritesOfItsOwn() throws Exception {
        Facts before = adapter().inspect(resource(), call());
        pair.b.promote(volume, claim(2, "b"));
        pair.b.mount(volume, claim(2, "b"));
        pair.b.unmount(volume, claim(2, "b"));
        adapter().revert(resource(), before.with("served", "yes"), call());
        adapter().revert(resource(), before.with("served", "yes"), call());
        assertThat(pair.b.state(volume).sync()).isEqualTo(Sync.SOLO);
        pair.b.promote(volume, claim(3, "b"));
        assertThat(pair.b.state(volume).sync()).isEqualTo(Sync.SOLO);
    }

    @Test
    void revertDemotesALeftoverPrimaryOnceClientsWereServed() throws Exception {
        pair.b.promote(volume, claim(2, "b"));
        Facts left = adapter().inspect(resource(), call());
        adapter().revert(resource(), left, call());
        assertThat(pair.b.state(volume).role()).isEqualTo(Role.PRIMARY);
        adapter().revert(resource(), left.with("served", "yes"), call());
        assertThat(pair.b.state(volume).role()).isEqualTo(Role.IDLE);
        assertThat(pair.b.state(volume).sync()).isEqualTo(Sync.SOLO);
    }

    @Test
    void destroyLeavesNoFile() throws Exception {
        pair.b.promote(volume, claim(2, "b"));
        assertThatThrownBy(() -> pair.b.mirror.destroy(GROUP, volume, call()))
                .hasMessageContaining("is primary on this appliance");
        pair.b.demote(volume, claim(2, "b"));
        pair.b.mirror.destroy(GROUP, volume, call());
        pair.b.mirror.destroy(GROUP, volume, call());
        try (Stream<Path> left = Files.walk(dir.resolve("b"))) {
            assertThat(left.filter(Files::isRegularFile)).isEmpty();
        }
        assertThat(pair.b.state(volume).sync()).isEqualTo(Sync.NEW);
    }

    /** Simulates an fstab entry for the backing. The mirror must not write underneath that mount. */
    @Test
    void aBackingThatTheHostItselfMountedIsNoReplica() throws Exception {
        pair.b.promote(volume, claim(2, "b"));
        pair.a.demote(volume, claim(1, "a"));
        Path own = Files.createDirectory(dir.resolve("own"));
        run("mount", "-o", "loop", pair.image("a"), own);
        try {
            assertThat(Native.isUsed(Path.of(Mounts.at(own).orElseThrow().source())))
                    .isTrue();
            assertThatThrownBy(() -> pair.a.openTarget(volume, claim(2, "b"), false))
                    .hasMessageContaining(pair.image("a") + ", is in use by this host")
                    .hasMessageContaining("/etc/fstab");
        } finally {
            Mounts.unmount(EXEC, own, call());
        }
        assertThat(pair.a.openTarget(volume, claim(2, "b"), false).export()).startsWith("g1/v1/2-b-");
    }

    /** After a reboot, the backing may be mounted from fstab or missing, or its path may name another disk. */
    @ParameterizedTest
    @ValueSource(strings = {"mounted", "missing", "replaced"})
    void revertAfterARebootLeavesAnUnusableBackingClosed(String fault) throws Exception {
        Facts before = adapter().inspect(resource(), call());
        pair.b.promote(volume, claim(2, "b"));
        pair.b.cutPower(volume);
        Path own = Files.createDirectory(dir.resolve("own"));
        Path image = pair.image("b");
        long bytes = Files.size(image);
        if (fault.equals("mounted")) {
            run("mount", "-o", "loop", image, own);
        } else {
            Files.move(image, dir.resolve("original"));
        }
        if (fault.equals("replaced")) {
            run("truncate", "-s", bytes, image);
            run("mkswap", image);
        }
        try {
            adapter().revert(resource(), before, call());
            assertThatThrownBy(() -> pair.b.openTarget(volume, claim(3, "a"), false))
                    .hasMessageContaining(image.toString());
            assertThat(pair.b.side().core.running()).isFalse();
            assertThat(pair.b.state(volume).role()).isNotEqualTo(Role.PRIMARY);
        } finally {
            if (fault.equals("mounted")) {
                Mounts.unmount(EXEC, own, call());
            }
        }
    }

    @Test
    void revertAfterADaemonCrashLeavesAReplacedBackingClosed() throws Exception {
        Facts before = adapter().inspect(resource(), call());
        pair.b.promote(volume, claim(2, "b"));
        pair.b.kill(volume);
        Path image = pair.image("b");
        Path original = Files.move(image, dir.resolve("original"));
        run("mkswap", sparseFile(image, Files.size(original)));

        assertThatThrownBy(() -> adapter().revert(resource(), before, call())).hasMessageContaining(image.toString());
        assertThat(pair.b.side().core.running()).isFalse();
        assertThat(pair.b.state(volume).role()).isNotEqualTo(Role.PRIMARY);

        Files.delete(image);
        Files.move(original, image);
        adapter().revert(resource(), before, call());
        assertThat(pair.b.side().core.running()).isTrue();
    }

    @Test
    void aFormerPrimaryThatReturnsGetsEverythingSinceItsContentIsNotKnown() throws Exception {
        pair.b.promote(volume, claim(2, "b"));
        pair.a.demote(volume, claim(1, "a"));
        Target opened = pair.a.openTarget(volume, claim(2, "b"), false);
        assertThat(opened.export()).startsWith("g1/v1/2-b-").endsWith("/-");
    }
}
