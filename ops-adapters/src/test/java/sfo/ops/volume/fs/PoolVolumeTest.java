package sfo.ops.volume.fs;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import org.junit.jupiter.api.parallel.Isolated;
import sfo.ops.Sandbox;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.autoservice.Services;
import sfo.ops.autoservice.Unguarded;
import sfo.ops.autoservice.VolumeServices;
import sfo.ops.volume.ZfsDaemon;
import sfo.ops.volume.snapshot.SnapshotVolume;
import sfo.protocol.model.AutoService;
import sfo.protocol.model.AutoService.Kind;
import sfo.protocol.model.AutoService.Selection;
import sfo.protocol.model.Destination;
import sfo.protocol.plan.Resource.AutoServices;
import sfo.testing.HostTest;

/**
 * Tests snapshots, scrubs and send streams on a real zfs-fuse pool. The streams go to another pool on the same host.
 */
@HostTest
@Execution(ExecutionMode.SAME_THREAD)
@Isolated
class PoolVolumeTest extends Sandbox {
    private static final String RECORD = "a record that is told from all others ";
    /** Runs its arguments. A receive hangs after 8 MiB, and signals that by creating the file $0. */
    private static final String STOPS_AFTER_8_MIB = """
            [ "$2" = receive ] || exec "$@"
            { head -c 8388608; : >"$0"; sleep 100; } | "$@"
            """;

    private static final Destination THERE = Destination.parse("zfs:///back/copies/tank");

    private ZfsDaemon daemon;

    private SnapshotVolume volume;

    @BeforeEach
    void pools() throws Exception {
        daemon = ZfsDaemon.start(this, "a");
        pool("g1.tank", "tank");
        pool("back", "back");
        zfs("zfs", "create", "back/copies");
        volume = volume(daemon.within());
    }

    private SnapshotVolume volume(List<String> within) throws Exception {
        return new MountedVolumes(EXEC, new Zfs(EXEC, within), (g, v) -> dir.resolve(v), (g, v) -> Optional.empty())
                .snapshots("g1", "tank")
                .orElseThrow();
    }

    private void pool(String name, String point) throws Exception {
        Path image = dir.resolve(point + ".image");
        sparseFile(image, 96L << 20);
        zfs("zpool", "create", "-O", "mountpoint=" + dir.resolve(point), name, image.toString());
    }

    private String zfs(Object... argv) {
        return run(daemon.within(), List.of(argv));
    }

    private void write(String file, String text) throws IOException {
        Files.writeString(dir.resolve(file), text);
    }

    /** Mounts the copy and reads a file from it. */
    private String copied(String dataset, String file) throws Exception {
        zfs("zfs", "mount", "back/copies/tank");
        if (!dataset.isEmpty()) {
            zfs("zfs", "mount", "back/copies/tank" + dataset);
        }
        String text = Files.readString(dir.resolve("back/copies/tank" + dataset).resolve(file));
        zfs("zfs", "unmount", "back/copies/tank");
        return text;
    }

    @Test
    void aSnapshotIsOfAllDatasetsAndStaysAsItWas() throws Exception {
        zfs("zfs", "create", "g1.tank/home");
        assertThat(volume.names(call())).isEmpty();
        write("tank/f", "then");
        volume.take("nightly-2026-11-22T030000.000Z", call());
        volume.take("s2", call());
        write("tank/f", "now");
        assertThat(volume.names(call())).containsExactly("nightly-2026-11-22T030000.000Z", "s2");
        assertThat(zfs("zfs", "list", "-H", "-t", "snapshot", "-o", "name", "-r", "g1.tank/home"))
                .contains("g1.tank/home@s2");
        assertThatThrownBy(() -> volume.take("s2", call())).hasMessageContaining("exists");
        volume.remove("s2", call());
        assertThat(volume.names(call())).containsExactly("nightly-2026-11-22T030000.000Z");
        assertThatThrownBy(() -> volume.remove("s2", call())).hasMessageContaining("does not exist");
        zfs("zfs", "rollback", "g1.tank@nightly-2026-11-22T030000.000Z");
        assertThat(dir.resolve("tank/f")).hasContent("then");
    }

    @Test
    void aStreamSendsWhatChangedSinceTheLastOne() throws Exception {
        zfs("zfs", "create", "g1.tank/home");
        write("tank/f", "one");
        write("tank/home/g", "of home");
        volume.check(THERE, call());
        assertThat(volume.sent(THERE, call())).isEmpty();
        volume.take("s1", call());
        volume.send("s1", Optional.empty(), THERE, call());
        assertThat(copied("", "f")).isEqualTo("one");
        assertThat(copied("/home", "g")).isEqualTo("of home");

        write("tank/f", "two");
        zfs("zfs", "create", "g1.tank/later");
        write("tank/later/h", "made later");
        volume.take("s2", call());
        write("tank/f", "three");
        volume.send("s2", Optional.of("s1"), THERE, call());
        assertThat(volume.sent(THERE, call())).containsExactly("s1", "s2");
        assertThat(copied("", "f")).isEqualTo("two");
        assertThat(copied("/later", "h")).isEqualTo("made later");
        assertThat(zfs("zfs", "get", "-H", "-o", "value", "mountpoint", "back/copies/tank"))
                .as("never over the volume's own")
                .isEqualTo(dir.resolve("back/copies/tank") + "\n");
        volume.removeSent("s1", THERE, call());
        assertThat(volume.sent(THERE, call())).containsExactly("s2");
        assertThatThrownBy(() -> volume.send("s2", Optional.empty(), THERE, call()))
                .as("it would not be overwritten")
                .hasMessageContaining("cannot send g1.tank@s2 to back/copies/tank");
    }

    @Test
    void eachDatasetContinuesFromItsOwnSnapshotAfterAFailure() throws Exception {
        zfs("zfs", "create", "g1.tank/home");
        volume.take("s1", call());
        volume.send("s1", Optional.empty(), THERE, call());
        writeRandom(dir.resolve("tank/home/much"), 12);
        zfs("zfs", "set", "quota=4M", "back/copies/tank/home");
        volume.take("s2", call());
        assertThatThrownBy(() -> volume.send("s2", Optional.of("s1"), THERE, call()))
                .isInstanceOf(HostException.class);
        assertThat(volume.bases("s2", THERE, call())).containsExactlyInAnyOrder("s1", "s2");
        zfs("zfs", "set", "quota=none", "back/copies/tank/home");
        write("tank/home/g", "later");
        volume.take("s3", call());
        volume.send("s3", Optional.of("s2"), THERE, call());
        assertThat(copied("/home", "g")).isEqualTo("later");
    }

    @Test
    void aChildWithoutABaseStartsAgainBesideItsEarlierCopy() throws Exception {
        zfs("zfs", "create", "g1.tank/home");
        write("tank/home/g", "first");
        volume.take("s1", call());
        volume.send("s1", Optional.empty(), THERE, call());
        zfs("zfs", "destroy", "g1.tank/home@s1");
        write("tank/home/g", "second");
        volume.take("s2", call());
        volume.send("s2", Optional.of("s1"), THERE, call());
        assertThat(copied("/home", "g")).isEqualTo("second");
        assertThat(zfs("zfs", "list", "-Hr", "-t", "snapshot", "-o", "name", "back"))
                .contains("home-until-s2@s1");
    }

    /** The process is killed during the transfer, as by a failover or an agent crash. */
    @Test
    void anInterruptedStreamIsDiscardedAndCanBeRepeated() throws Exception {
        volume.take("s1", call());
        volume.send("s1", Optional.empty(), THERE, call());
        writeRandom(dir.resolve("tank/much"), 24);

        volume.take("s2", call());
        Path stopped = dir.resolve("stopped");
        List<String> stops = new ArrayList<>(daemon.within());
        stops.addAll(List.of("sh", "-c", STOPS_AFTER_8_MIB, stopped.toString()));
        SnapshotVolume stopping = volume(stops);
        Call cut = new Call("cut " + dir, call().deadlineNanos(), text -> {});
        CompletableFuture<Void> sending = CompletableFuture.runAsync(() -> {
            assertThatThrownBy(() -> stopping.send("s2", Optional.of("s1"), THERE, cut))
                    .isInstanceOf(HostException.class);
        });
        until(() -> Files.exists(stopped));
        assertThat(EXEC.endOrphans(cut.tag(), call())).isPositive();
        sending.get(20, TimeUnit.SECONDS);
        assertThat(volume.sent(THERE, call())).containsExactly("s1");
        // The daemon keeps the dataset busy until it has discarded the partial stream.
        until("the dataset is free", () -> {
            Throwable failure = catchThrowable(() -> volume.send("s2", Optional.of("s1"), THERE, call()));
            if (failure != null) {
                assertThat(failure).hasMessageContaining("dataset is busy");
            }
            return failure == null;
        });
        assertThat(volume.sent(THERE, call())).containsExactly("s1", "s2");
    }

    @Test
    void aDestinationThatIsNotThereOrInTheSamePoolIsRefused() throws Exception {
        Destination same = Destination.parse("zfs:///g1.tank/copy");
        assertThatThrownBy(() -> volume.check(same, call())).hasMessageContaining("outside pool g1.tank");
        Destination none = Destination.parse("zfs:///nowhere/copy");
        assertThatThrownBy(() -> volume.check(none, call()))
                .hasMessageContaining("dataset nowhere does not exist")
                .hasMessageContaining("zfs create -p nowhere");
        zfs("zpool", "export", "back");
        volume.take("s1", call());
        assertThatThrownBy(() -> volume.send("s1", Optional.empty(), THERE, call()))
                .hasMessageContaining("cannot send g1.tank@s1 to back/copies/tank");
    }

    @Test
    void aScrubReadsAllAndFindsDamage() throws Exception {
        zfs("zfs", "set", "copies=1", "g1.tank");
        write("tank/f", RECORD.repeat(5000));
        volume.take("flushed", call());
        volume.endScrub(call());
        assertThat(volume.scrub(call())).contains("with 0 errors");
        zfs("zpool", "export", "g1.tank");
        corrupt(dir.resolve("tank.image"), RECORD + RECORD);
        zfs("zpool", "import", "-d", dir.toString(), "g1.tank");
        assertThatThrownBy(() -> volume.scrub(call()))
                .isInstanceOf(HostException.class)
                .hasMessageContaining("zpool status -v g1.tank");
        volume.endScrub(call());
    }

    @Test
    void aFailedStreamNamesTheUnreadableFile() throws Exception {
        write("tank/photo", RECORD.repeat(5000));
        volume.take("s1", call());
        zfs("zpool", "export", "g1.tank");
        corrupt(dir.resolve("tank.image"), RECORD + RECORD);
        zfs("zpool", "import", "-d", dir.toString(), "g1.tank");
        assertThatThrownBy(() -> volume.send("s1", Optional.empty(), THERE, call()))
                .hasMessageContaining("/photo");
    }

    @Test
    void rsyncCopiesMountedChildDatasetsAndNamesUnmountedOnes() throws Exception {
        zfs("zfs", "create", "-p", "g1.tank/data/home");
        zfs("zfs", "create", "-o", "mountpoint=none", "g1.tank/unrelated");
        write("tank/data/home/f", "child");
        Path copy = Files.createDirectory(dir.resolve("copy"));
        Zfs zfs = new Zfs(EXEC, daemon.within());
        VolumeServices host = Unguarded.services(
                dir.resolve("run"),
                EXEC,
                new MountedVolumes(EXEC, zfs, (g, v) -> dir.resolve(v), (g, v) -> Optional.empty()));
        AutoService sync = Services.of(Kind.SYNC, "data", copy.toString(), true, Selection.NONE);
        host.adapter().apply(new AutoServices("g1", List.of(sync)), call());
        assertThat(Services.sync(host, sync)).startsWith("1 files copied, 5 bytes");
        zfs.needFree(call(), "zfs", "unmount", "g1.tank/data/home");
        assertThatThrownBy(() -> Services.sync(host, sync)).hasMessageContaining("volume: g1.tank/data/home.");
        assertThat(copy.resolve("home/f")).hasContent("child");
    }

    @Test
    void setsAnEarlierCopyAsideForAFullOne() throws Exception {
        volume.take("s1", call());
        volume.send("s1", Optional.empty(), THERE, call());
        String kept = volume.setAside(List.of("s1"), THERE, call());
        volume.take("s2", call());
        volume.send("s2", Optional.empty(), THERE, call());
        assertThat(volume.sent(THERE, call())).containsExactly("s2");
        assertThat(volume.sent(Destination.parse("zfs:///" + kept), call())).containsExactly("s1");
    }
}
