package sfo.ops.volume.fs;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.parallel.ResourceLock;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.api.Lack;
import sfo.ops.autoservice.SnapshotVolume;
import sfo.ops.autoservice.VolumeServices;
import sfo.ops.exec.Exec;
import sfo.ops.exec.Tools;
import sfo.ops.volume.ZfsDaemon;
import sfo.protocol.model.AutoService;
import sfo.protocol.model.AutoService.Kind;
import sfo.protocol.model.AutoService.Selection;
import sfo.protocol.model.Destination;
import sfo.protocol.plan.Resource.AutoServices;
import sfo.testing.HostTest;

/** Snapshots, scrubs and streams of a real pool, by a real zfs-fuse, to another pool of the same host. */
@Timeout(value = 120, unit = TimeUnit.SECONDS, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
@ResourceLock("mounts")
@HostTest
class PoolVolumeTest {
    private static final String RECORD = "a record that is told from all others ";
    /** Runs its words; what is to be received goes no further than that, which file $0 tells, and does not end. */
    private static final String STOPS_AFTER_8_MIB = """
            [ "$2" = receive ] || exec "$@"
            { head -c 8388608; : >"$0"; sleep 100; } | "$@"
            """;

    private static final Destination THERE = Destination.parse("zfs:///back/copies/tank");

    private final Exec exec = new Exec();

    @SuppressWarnings("NullAway.Init")
    private Path folder;

    @SuppressWarnings("NullAway.Init")
    private ZfsDaemon daemon;

    @SuppressWarnings("NullAway.Init")
    private SnapshotVolume volume;

    @BeforeEach
    void pools() throws Exception {
        for (Lack lack : Tools.lacks(ZfsDaemon.NEEDS, true)) {
            assumeTrue(false, "skipped: this host lacks " + lack.what() + " (" + lack.mend() + ")");
        }
        folder = Files.createTempDirectory("sfo-pools-");
        daemon = new ZfsDaemon(exec, "a", folder);
        pool("g1.tank", "tank");
        pool("back", "back");
        zfs("zfs", "create", "back/copies");
        volume = volume(daemon.within());
    }

    private SnapshotVolume volume(List<String> within) throws Exception {
        return new MountedVolumes(exec, new Zfs(exec, within), (g, v) -> folder.resolve(v), (g, v) -> Optional.empty())
                .snapshots("g1", "tank")
                .orElseThrow();
    }

    private void pool(String name, String point) throws Exception {
        Path image = folder.resolve(point + ".image");
        try (RandomAccessFile file = new RandomAccessFile(image.toFile(), "rw")) {
            file.setLength(96L << 20);
        }
        zfs("zpool", "create", "-O", "mountpoint=" + folder.resolve(point), name, image.toString());
    }

    @AfterEach
    void end() throws Exception {
        if (daemon != null) {
            daemon.kill();
            ZfsDaemon.unshare(exec, folder);
            exec.need(call(), "rm", "-r", folder.toString());
        }
    }

    private static Call call() {
        return Call.within(Duration.ofSeconds(60));
    }

    private String zfs(String... words) throws HostException {
        List<String> argv = new ArrayList<>(daemon.within());
        argv.addAll(List.of(words));
        return exec.need(call(), argv, "");
    }

    private void write(String file, String text) throws IOException {
        Files.writeString(folder.resolve(file), text);
    }

    /** What a copy holds, mounted for a look. */
    private String copied(String dataset, String file) throws Exception {
        zfs("zfs", "mount", "back/copies/tank");
        if (!dataset.isEmpty()) {
            zfs("zfs", "mount", "back/copies/tank" + dataset);
        }
        String text =
                Files.readString(folder.resolve("back/copies/tank" + dataset).resolve(file));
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
        assertThat(folder.resolve("tank/f")).hasContent("then");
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
                .isEqualTo(folder.resolve("back/copies/tank") + "\n");
        volume.removeSent("s1", THERE, call());
        assertThat(volume.sent(THERE, call())).containsExactly("s2");
        assertThatThrownBy(() -> volume.send("s2", Optional.empty(), THERE, call()))
                .as("it would not be overwritten")
                .hasMessageContaining("cannot send g1.tank@s2 to back/copies/tank");
    }

    /** Its process is killed in the midst of it, as by a failover or with its agent. */
    @Test
    void oneThatIsCutOffLeavesNothingWholeAndTheNextOneGoesOn() throws Exception {
        volume.take("s1", call());
        volume.send("s1", Optional.empty(), THERE, call());
        byte[] much = new byte[24 << 20];
        new java.util.Random(1).nextBytes(much);
        Files.write(folder.resolve("tank/much"), much);
        volume.take("s2", call());
        Path stopped = folder.resolve("stopped");
        List<String> stops = new ArrayList<>(daemon.within());
        stops.addAll(List.of("sh", "-c", STOPS_AFTER_8_MIB, stopped.toString()));
        SnapshotVolume stopping = volume(stops);
        Call cut = new Call("cut " + folder, call().deadlineNanos(), text -> {});
        CompletableFuture<Void> sending = CompletableFuture.runAsync(() -> {
            assertThatThrownBy(() -> stopping.send("s2", Optional.of("s1"), THERE, cut))
                    .isInstanceOf(HostException.class);
        });
        Awaitility.await().until(() -> Files.exists(stopped));
        assertThat(exec.endOrphans(cut.tag(), call())).isPositive();
        sending.get(20, TimeUnit.SECONDS);
        assertThat(volume.sent(THERE, call())).containsExactly("s1");
        // The daemon keeps the dataset busy until it has discarded the partial stream.
        Awaitility.await()
                .atMost(Duration.ofSeconds(30))
                .ignoreExceptionsMatching(e -> String.valueOf(e.getMessage()).contains("dataset is busy"))
                .untilAsserted(() -> volume.send("s2", Optional.of("s1"), THERE, call()));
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
        damage();
        zfs("zpool", "import", "-d", folder.toString(), "g1.tank");
        assertThatThrownBy(() -> volume.scrub(call()))
                .isInstanceOf(HostException.class)
                .hasMessageContaining("zpool status -v g1.tank");
        volume.endScrub(call());
    }

    /** Of the device, past its cache. */
    private void damage() throws IOException {
        try (RandomAccessFile file =
                new RandomAccessFile(folder.resolve("tank.image").toFile(), "rw")) {
            byte[] all = new byte[(int) file.length()];
            file.readFully(all);
            int at = new String(all, StandardCharsets.ISO_8859_1).indexOf(RECORD + RECORD);
            assertThat(at).as("where the record is").isPositive();
            file.seek(at + 20L);
            file.write("ANOTHER".getBytes(StandardCharsets.UTF_8));
        }
    }

    @Test
    void rsyncCopiesMountedChildDatasetsAndNamesUnmountedOnes() throws Exception {
        zfs("zfs", "create", "-p", "g1.tank/data/home");
        zfs("zfs", "create", "-o", "mountpoint=none", "g1.tank/unrelated");
        write("tank/data/home/f", "child");
        Path copy = Files.createDirectory(folder.resolve("copy"));
        Zfs zfs = new Zfs(exec, daemon.within());
        VolumeServices host = new VolumeServices(
                folder.resolve("run"),
                exec,
                new MountedVolumes(exec, zfs, (g, v) -> folder.resolve(v), (g, v) -> Optional.empty()));
        AutoService sync = new AutoService(
                "sync",
                Kind.SYNC,
                "tank",
                "@daily",
                "UTC",
                AutoService.Retention.NONE,
                "data",
                copy.toString(),
                true,
                Selection.NONE,
                true,
                Instant.EPOCH);
        host.adapter().apply(new AutoServices("g1", List.of(sync)), call());
        assertThat(host.sync("g1", sync, call())).isEqualTo("1 files copied, 5 bytes");
        zfs.needFree(call(), "zfs", "unmount", "g1.tank/data/home");
        assertThatThrownBy(() -> host.sync("g1", sync, call())).hasMessageContaining("volume: g1.tank/data/home.");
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
