package sfo.ops.volume.fs;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static sfo.ops.Samples.GROUP;
import static sfo.ops.Samples.claim;

import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import sfo.ops.api.Adapter;
import sfo.ops.api.CommandsContract;
import sfo.ops.volume.qemu.MirrorPair;
import sfo.protocol.json.Json;
import sfo.protocol.model.Claim;
import sfo.protocol.model.Volume;
import sfo.protocol.model.Volume.FileSystem;
import sfo.protocol.plan.Facts;
import sfo.protocol.plan.Resource.MountedVolume;
import sfo.testing.HostTest;

/** Mounts a primary volume's file system under its claim, and unmounts it without leftovers. */
@HostTest
class MountedVolumeTest extends CommandsContract<MountedVolume> {
    private final MirrorPair pair = new MirrorPair(this);
    private final Volume volume = MirrorPair.volume(FileSystem.EXT4);

    @BeforeEach
    void start() throws Exception {
        pair.a.format(volume, claim(1, "a"));
    }

    @Override
    protected Adapter<MountedVolume> adapter() {
        return new FileSystemMount(exec, (group, on) -> pair.a.mirror.disk(group, on.name()));
    }

    private MountedVolume resource(Claim claim) {
        return new MountedVolume(GROUP, volume, dir.resolve("a/mounts/deep/v1").toString(), claim);
    }

    @Override
    protected MountedVolume resource() {
        return resource(claim(2, "a"));
    }

    /** Mounts the file system without writing the claim to it. */
    @Override
    protected void halfApply() throws Exception {
        Path point = Path.of(resource().mountPoint());
        Files.createDirectories(point);
        Mounts.mount(EXEC, pair.a.mirror.disk(GROUP, "v1"), FileSystem.EXT4, point, call());
    }

    @Override
    protected void takeAway() throws Exception {
        Mounts.unmount(EXEC, Path.of(resource().mountPoint()), call());
    }

    @Test
    void revertLeavesNothingBehind() throws Exception {
        Facts before = adapter().inspect(resource(), call());
        adapter().apply(resource(), call());
        Path point = Path.of(resource().mountPoint());
        assertThat(Files.isDirectory(point.resolve("data"))).isTrue();
        assertThat(Json.read(Files.readString(point.resolve(".sfo/claim")), Claim.class))
                .isEqualTo(claim(2, "a"));
        adapter().revert(resource(), before, call());
        assertThat(sh("cat /sys/block/loop*/loop/backing_file || :"))
                .doesNotContain(pair.a.mirror.disk(GROUP, "v1").toString());
        assertThat(Files.readString(Path.of("/proc/self/mountinfo"), StandardCharsets.ISO_8859_1))
                .doesNotContain(point.toString());
        assertThat(dir.resolve("a/mounts")).doesNotExist();
    }

    @Test
    void revertRemovesALeftoverMountOnceClientsWereServed() throws Exception {
        adapter().apply(resource(), call());
        Facts left = adapter().inspect(resource(), call());
        adapter().revert(resource(), left, call());
        assertThat(Mounts.at(Path.of(resource().mountPoint()))).isPresent();
        adapter().revert(resource(), left.with("served", "yes"), call());
        assertThat(Mounts.at(Path.of(resource().mountPoint()))).isEmpty();
    }

    @Test
    void aVolumeThatMetAHigherClaimIsNotServed() throws Exception {
        Facts before = adapter().inspect(resource(), call());
        adapter().apply(resource(), call());
        adapter().revert(resource(), before, call());
        assertThatThrownBy(() -> adapter().apply(resource(claim(1, "b")), call()))
                .hasMessageContaining("lower claim 1-b");
        assertThat(Mounts.at(Path.of(resource().mountPoint()))).isEmpty();
        assertThatThrownBy(() -> adapter().apply(resource(claim(2, "b")), call()))
                .hasMessageContaining("sfo resolve");
        adapter().apply(resource(claim(3, "b")), call());
        adapter().revert(resource(), before, call());
    }

    @Test
    void namesTheProcessThatKeepsItBusy() throws Exception {
        Facts before = adapter().inspect(resource(), call());
        adapter().apply(resource(), call());
        try (OutputStream held = Files.newOutputStream(Path.of(resource().mountPoint(), "data/held"))) {
            held.write(1);
            assertThatThrownBy(() -> adapter().revert(resource(), before, call()))
                    .hasMessageContaining(
                            "java (process " + ProcessHandle.current().pid() + ")");
        }
        adapter().revert(resource(), before, call());
    }

    @Test
    void toleratesAMountPointThatIsNotUtf8() throws Exception {
        String place = "p=\"$0/$(printf 'caf\\351')\"; ";
        run("sh", "-c", place + "mkdir \"$p\" && mount -t tmpfs none \"$p\"", dir);
        try {
            Facts before = inspect();
            apply();
            revert(before);
        } finally {
            run("sh", "-c", place + "umount \"$p\"", dir);
        }
    }

    @Test
    void aVolumeWithSomethingOnItIsNotFormatted() {
        assertThatThrownBy(() -> pair.a.mirror.format(GROUP, volume, call())).hasMessageContaining("not empty");
    }

    @Test
    void mountsAgainAfterTheFrontEndDied() throws Exception {
        Facts before = adapter().inspect(resource(), call());
        adapter().apply(resource(), call());
        pair.a.kill(volume);
        pair.a.promote(volume, claim(2, "a"));
        adapter().apply(resource(), call());
        assertThat(holds(adapter(), resource())).isTrue();
        Files.writeString(Path.of(resource().mountPoint(), "data/again"), "written");
        adapter().revert(resource(), before, call());
    }
}
