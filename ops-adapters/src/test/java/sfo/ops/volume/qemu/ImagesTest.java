package sfo.ops.volume.qemu;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static sfo.ops.Samples.GROUP;
import static sfo.ops.Samples.claim;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import sfo.ops.Sandbox;
import sfo.ops.api.HostException;
import sfo.ops.volume.Backing;
import sfo.ops.volume.RecordWriter;
import sfo.ops.volume.SplitBrainCopy;
import sfo.ops.volume.qemu.daemon.CoreDaemon;
import sfo.ops.volume.snapshot.Snapshots;
import sfo.protocol.model.MirrorState.Sync;
import sfo.protocol.model.Volume;
import sfo.protocol.model.Volume.FileSystem;
import sfo.testing.HostTest;
import sfo.testing.LongTest;

/**
 * Tests the snapshot images that the built-in mirror takes of an ext4 volume while a client writes. Uses real daemons.
 */
@SuppressWarnings("NullAway.Init")
@HostTest
@LongTest
class ImagesTest extends Sandbox {
    private final MirrorPair pair = new MirrorPair(this);
    private Volume volume;

    /** Puts a's backing on a file system of its own. */
    private void serveOn(String type) throws Exception {
        serve(mountNew("own", type, 1024).resolve("tank").toString());
    }

    private void serve(String backing) throws Exception {
        volume = MirrorPair.volume(FileSystem.EXT4).on(Map.of("a", backing));
        pair.serve(volume, claim(1, "a"));
    }

    private Path own() {
        return dir.resolve("own");
    }

    private Snapshots snapshots() throws HostException {
        return pair.a.mirror.snapshots(GROUP, volume.name()).orElseThrow();
    }

    private Path image(String name) {
        return own().resolve(GROUP + "." + volume.name() + "@" + name);
    }

    /** Snapshots and resyncs share the daemon, and both freeze the file system. */
    @Test
    void takesImagesDuringALinkLossAndAResync() throws Exception {
        serveOn("ext4");
        RecordWriter client = pair.startWriter();
        FutureTask<Boolean> outage = new FutureTask<>(() -> {
            pair.cut();
            pair.a.await(volume, Sync.SOLO);
            writeRandom(pair.a.point().resolve("data/alone"), 8);
            pair.heal();
            pair.mirror(pair.a, pair.b, volume, claim(1, "a"));
            return true;
        });
        new Thread(outage).start();
        while (!outage.isDone()) {
            snapshots().take("one", call());
            run("e2fsck", "-fn", image("one"));
            snapshots().remove("one", call());
        }
        outage.get();
        client.finish();
        assertThat(client.error()).isEmpty();
        pair.a.unmount(volume, claim(1, "a"));
        assertThat(Files.mismatch(own().resolve("tank"), pair.image("b"))).isEqualTo(-1);
    }

    /** The device is larger than the volume. Its snapshots are stored in the agent's data directory. */
    @Test
    void anImageOfADeviceHasTheVolumesSize() throws Exception {
        serve(loopDevice("disk", 1L << 30));
        snapshots().take("first", call());

        Path image =
                pair.a.mirror.keptFolder(GROUP, volume).resolve(image("first").getFileName());
        assertThat(image).hasSize(volume.bytes());
        run("e2fsck", "-fn", image);
    }

    /** The image is a clone if the backing file is on XFS, and a copy if it is on ext4. */
    @ParameterizedTest
    @ValueSource(strings = {"xfs", "ext4"})
    void anImageIsACleanPointInTimeCopy(String below) throws Exception {
        serveOn(below);
        RecordWriter client = pair.startWriter();

        snapshots().take("first", call());
        int before = client.acknowledged();
        snapshots().take("second", call());
        int after = client.acknowledged() + 2;
        until(() -> client.acknowledged() > after);
        client.finish();

        Path records = dir.resolve("records");
        run("e2fsck", "-fn", image("second"));
        run("debugfs", "-R", "dump data/records " + records, image("second"));
        assertThat(RecordWriter.missing(records, before)).isEmpty();
        assertThat(RecordWriter.missing(records, after)).isNotEmpty();
        assertThat(client.error()).isEmpty();
        assertThat(pair.a.state(volume).sync()).isEqualTo(Sync.REPLICATING);
        pair.a.unmount(volume, claim(1, "a"));
        assertThat(Files.mismatch(own().resolve("tank"), pair.image("b"))).isEqualTo(-1);
        snapshots().remove("first", call());
        assertThat(snapshots().names(call())).containsExactly("second");
    }

    @Test
    void aFailedImageFailsNoClientWrite() throws Exception {
        serveOn("ext4");
        Path file = pair.a.point().resolve("data/file");
        writeRandom(file, 4);
        Path small = own().resolve("small");
        run("mount", "--mkdir", "-t", "tmpfs", "-o", "size=64k", "none", small);
        Backing image = new Backing(small.resolve("image"), volume);
        image.make();
        VolumeParts side = pair.a.side();
        String[] read = {"qemu-io", "-rf", "raw", "-c", "read 0 4k", "nbd+unix:///instant?socket=" + side.front.socket()
        };
        // The file system's own writes would fill the image before it has been read.
        run("fsfreeze", "--freeze", pair.a.point());
        try {
            side.core.holdInstant(volume.bytes(), CoreDaemon.rawImage(image), Optional.empty(), call());
            EXEC.need(call(), read);
        } finally {
            run("fsfreeze", "--unfreeze", pair.a.point());
        }
        run("dd", "if=/dev/urandom", "of=" + file, "bs=1M", "count=4", "conv=notrunc,fsync");
        assertThat(EXEC.run(call(), read).ok()).isFalse();
        assertThat(pair.a.state(volume).sync()).isEqualTo(Sync.REPLICATING);
    }

    @Test
    void removesUnfinishedImages() throws Exception {
        serveOn("ext4");
        VolumeParts side = pair.a.side();
        Path begun = Files.createFile(image("nightly-1" + SplitBrainCopy.UNFINISHED));
        new Backing(begun, volume).make();
        side.core.holdInstant(
                volume.bytes(), CoreDaemon.rawImage(new Backing(begun, volume)), Optional.empty(), call());
        pair.a.restartAgent();
        assertThat(snapshots().names(call())).isEmpty();
        snapshots().endTaking("weekly-1"::equals, call());
        assertThat(begun).exists();
        snapshots().endTaking("nightly-1"::equals, call());
        assertThat(begun).doesNotExist();
        snapshots().take("nightly-2", call());

        long most = Files.getFileStore(own()).getUsableSpace() - SplitBrainCopy.ROOM_LEFT / 2;
        run("fallocate", "-l", most, own().resolve("full"));
        assertThatThrownBy(() -> snapshots().take("nightly-3", call())).hasMessageContaining("not enough space");
        assertThat(own()).isDirectoryNotContaining("glob:**nightly-3*");
        writeRandom(pair.a.point().resolve("data/more"), 1);
    }

    @Test
    void leavesAnAdministratorsFreezeAlone() throws Exception {
        serveOn("ext4");
        String point = pair.a.point().toString();
        run("fsfreeze", "--freeze", point);
        try {
            assertThatThrownBy(() -> snapshots().take("one", call())).hasMessageContaining("fsfreeze --unfreeze");
        } finally {
            // This also checks that the file system is still frozen, because the command fails otherwise.
            run("fsfreeze", "--unfreeze", point);
        }
    }
}
