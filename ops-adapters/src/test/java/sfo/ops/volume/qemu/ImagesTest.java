package sfo.ops.volume.qemu;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;
import static sfo.ops.volume.qemu.MirrorRig.GROUP;
import static sfo.ops.volume.qemu.MirrorRig.call;
import static sfo.ops.volume.qemu.MirrorRig.claim;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.FutureTask;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.ResourceLock;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import sfo.ops.api.HostException;
import sfo.ops.api.Lack;
import sfo.ops.autoservice.Snapshots;
import sfo.ops.exec.Exec;
import sfo.ops.exec.Tools;
import sfo.ops.volume.Appender;
import sfo.ops.volume.Backing;
import sfo.ops.volume.SplitBrainCopy;
import sfo.protocol.model.MirrorState.Sync;
import sfo.protocol.model.Volume;
import sfo.testing.HostTest;
import sfo.testing.LongTest;

/** The mirror's own snapshots of an ext4, on real daemons, while a client writes. */
@Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
@ResourceLock("mounts")
@SuppressWarnings("NullAway.Init")
@HostTest
@LongTest
class ImagesTest {
    private final Exec exec = new Exec();
    private MirrorRig rig;
    private Volume volume;

    @TempDir
    Path folder;

    @BeforeAll
    static void possible() {
        List<Lack> lacks = Tools.lacks(Map.of("mkfs.xfs", "xfsprogs", "debugfs", "e2fsprogs"));
        assumeTrue(lacks.isEmpty(), "skipped: this host lacks " + lacks);
    }

    /** With a's side on a file system of its own. */
    private void serveOn(String type) throws Exception {
        String disk = folder.resolve("disk").toString();
        exec.need(call(), "truncate", "-s", "1G", disk);
        exec.need(call(), "mkfs." + type, "-q", disk);
        exec.need(call(), "mount", "--mkdir", "-o", "loop", disk, own().toString());
        serve(own().resolve("tank").toString());
    }

    private void serve(String backing) throws Exception {
        rig = new MirrorRig(Map.of("a", backing));
        volume = rig.a.volume(Volume.FileSystem.EXT4);
        rig.serving(volume, claim(1, "a"));
    }

    private Path own() {
        return folder.resolve("own");
    }

    private Snapshots snapshots() throws HostException {
        return rig.a.mirror.snapshots(GROUP, volume.name()).orElseThrow();
    }

    private Path image(String name) {
        return own().resolve(GROUP + "." + volume.name() + "@" + name);
    }

    @AfterEach
    void end() throws Exception {
        if (rig != null) {
            rig.end();
        }
        exec.run(call(), "umount", "--lazy", own().toString());
    }

    /** They share the daemon, and both freeze the file system. */
    @Test
    void oneAfterTheOtherIsTakenWhileTheLinkBreaksAndTheReplicaCatchesUp() throws Exception {
        serveOn("ext4");
        Appender client = new Appender(rig.a.point().resolve("data/records"));
        rig.atEnd(client::finish);
        FutureTask<Boolean> outage = new FutureTask<>(() -> {
            rig.cut();
            rig.a.await(volume, Sync.SOLO);
            MirrorRig.write(rig.a.point().resolve("data/alone"), 8);
            rig.heal();
            rig.mirror(rig.a, rig.b, volume, claim(1, "a"));
            return true;
        });
        new Thread(outage).start();
        while (!outage.isDone()) {
            snapshots().take("one", call());
            exec.need(call(), "e2fsck", "-fn", image("one").toString());
            snapshots().remove("one", call());
        }
        outage.get();
        client.finish();
        assertThat(client.end()).isEmpty();
        rig.a.unmount(volume, claim(1, "a"));
        assertThat(Files.mismatch(own().resolve("tank"), rig.image("b"))).isEqualTo(-1);
    }

    /** Which is larger than the volume; its snapshots are among the agent's data. */
    @Test
    void oneOfADeviceIsAsLargeAsTheVolume() throws Exception {
        String disk = folder.resolve("disk").toString();
        exec.need(call(), "truncate", "-s", "1G", disk);
        String device = exec.need(call(), "losetup", "--find", "--show", disk).strip();
        try {
            serve(device);
            snapshots().take("first", call());
        } finally {
            exec.need(call(), "losetup", "--detach", device); // once nobody has it open
        }
        Path image =
                rig.a.mirror.keptFolder(GROUP, volume).resolve(image("first").getFileName());
        assertThat(image).hasSize(volume.bytes());
        exec.need(call(), "e2fsck", "-fn", image.toString());
    }

    /** A clone on xfs, a copy on ext4. */
    @ParameterizedTest
    @ValueSource(strings = {"xfs", "ext4"})
    void oneIsACleanFileSystemOfItsInstantAndTheMirrorGoesOn(String below) throws Exception {
        serveOn(below);
        Appender client = new Appender(rig.a.point().resolve("data/records"));
        rig.atEnd(client::finish);
        Awaitility.await().atMost(Duration.ofSeconds(30)).until(() -> client.acknowledged() > 20);
        snapshots().take("first", call());
        int before = client.acknowledged();
        snapshots().take("second", call());
        int after = client.acknowledged() + 2;
        Awaitility.await().atMost(Duration.ofSeconds(30)).until(() -> client.acknowledged() > after);
        client.finish();

        Path records = folder.resolve("records");
        exec.need(call(), "e2fsck", "-fn", image("second").toString());
        exec.need(
                call(),
                "debugfs",
                "-R",
                "dump data/records " + records,
                image("second").toString());
        assertThat(Appender.missing(records, before)).isEmpty();
        assertThat(Appender.missing(records, after)).isNotEmpty();
        assertThat(client.end()).isEmpty();
        assertThat(rig.a.state(volume).sync()).isEqualTo(Sync.REPLICATING);
        rig.a.unmount(volume, claim(1, "a"));
        assertThat(Files.mismatch(own().resolve("tank"), rig.image("b"))).isEqualTo(-1);
        snapshots().remove("first", call());
        assertThat(snapshots().names(call())).containsExactly("second");
    }

    @Test
    void oneWhoseDiskFailsBreaksAndNoWriteOfAClientDoes() throws Exception {
        serveOn("ext4");
        Path file = rig.a.point().resolve("data/file");
        MirrorRig.write(file, 4);
        Path small = own().resolve("small");
        exec.need(call(), "mount", "--mkdir", "-t", "tmpfs", "-o", "size=64k", "none", small.toString());
        Backing image = new Backing(small.resolve("image"), volume);
        image.make();
        QemuVolume side = rig.a.mirror.side(GROUP, volume.name());
        side.core.holdInstant(rig.a.mirror.backing(GROUP, volume), image, call());
        String[] read = {"qemu-io", "-rf", "raw", "-c", "read 0 4k", "nbd+unix:///instant?socket=" + side.front.socket()
        };
        exec.need(call(), read);
        exec.need(call(), "dd", "if=/dev/urandom", "of=" + file, "bs=1M", "count=4", "conv=notrunc,fsync");
        assertThat(exec.run(call(), read).ok()).isFalse();
        assertThat(rig.a.state(volume).sync()).isEqualTo(Sync.REPLICATING);
    }

    @Test
    void nothingIsLeftOfOneWhoseAgentDiedNorOfOneWithoutRoom() throws Exception {
        serveOn("ext4");
        QemuVolume side = rig.a.mirror.side(GROUP, volume.name());
        Path begun = Files.createFile(image("nightly-1" + SplitBrainCopy.UNFINISHED));
        new Backing(begun, volume).make();
        side.core.holdInstant(rig.a.mirror.backing(GROUP, volume), new Backing(begun, volume), call());
        rig.a.restartAgent();
        assertThat(snapshots().names(call())).isEmpty();
        snapshots().endTaking("weekly-1"::equals, call());
        assertThat(begun).exists();
        snapshots().endTaking("nightly-1"::equals, call());
        assertThat(begun).doesNotExist();
        snapshots().take("nightly-2", call());

        long most = Files.getFileStore(own()).getUsableSpace() - SplitBrainCopy.ROOM_LEFT / 2;
        exec.need(
                call(),
                "fallocate",
                "-l",
                String.valueOf(most),
                own().resolve("full").toString());
        assertThatThrownBy(() -> snapshots().take("nightly-3", call())).hasMessageContaining("not enough space");
        assertThat(own()).isDirectoryNotContaining("glob:**nightly-3*");
        MirrorRig.write(rig.a.point().resolve("data/more"), 1);
    }

    @Test
    void whatSomebodyElseHasFrozenStaysFrozen() throws Exception {
        serveOn("ext4");
        String point = rig.a.point().toString();
        exec.need(call(), "fsfreeze", "--freeze", point);
        try {
            assertThatThrownBy(() -> snapshots().take("one", call())).hasMessageContaining("fsfreeze --unfreeze");
        } finally {
            exec.need(call(), "fsfreeze", "--unfreeze", point); // refused where it is not frozen
        }
    }
}
