package sfo.ops.volume.sendreceive;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import sfo.ops.Sandbox;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.exec.Streaming;
import sfo.ops.volume.ZfsDaemon;
import sfo.ops.volume.fs.Mounts;
import sfo.ops.volume.fs.Zfs;
import sfo.ops.volume.state.MirrorRecord;
import sfo.ops.volume.state.RecordFile;
import sfo.protocol.model.MirrorState;
import sfo.protocol.model.MirrorState.Role;
import sfo.protocol.model.MirrorState.Sync;
import sfo.protocol.model.Volume;
import sfo.testing.HostTest;
import sfo.testing.LongTest;

/** Tests the ZFS-specific behaviour of a replicated dataset, on a real zfs-fuse. */
@HostTest
@LongTest
@Isolated
class ZfsDatasetTest extends Sandbox {
    private static final String HOME = "tank/home";
    private static final String KEPT = HOME + ".kept-1-a";

    private ZfsDaemon daemon;
    private Zfs zfs;
    private ZfsDataset home;

    @BeforeEach
    void aPool() throws Exception {
        start();
        sparseFile(disk(), 128 << 20);
        zfs("zpool", "create", "-m", dir.resolve("tank").toString(), "tank", disk().toString());
    }

    private void start() throws Exception {
        daemon = ZfsDaemon.start(this, "a");
        zfs = new Zfs(EXEC, daemon.within());
        home = dataset(HOME);
    }

    private ZfsDataset dataset(String name) {
        return new ZfsDataset(EXEC, zfs, "g1/home", name, point());
    }

    private Path disk() {
        return dir.resolve("disk");
    }

    private Path point() {
        return dir.resolve("mounted");
    }

    private String zfs(String... words) throws HostException {
        return zfs.need(call(), words).strip();
    }

    private List<String> datasets() throws HostException {
        return zfs("zfs", "list", "-H", "-r", "-t", "all", "-o", "name", "tank")
                .lines()
                .toList();
    }

    /** Creates the dataset with one file, and returns a finished snapshot of it. */
    private String written() throws Exception {
        home.prepare(call());
        home.open(call());
        Files.writeString(point().resolve("first"), "first");
        String name = home.take(List.of(), call());
        home.finish(name, call());
        return name;
    }

    @Test
    void mountAllSkipsAReplica() throws Exception {
        home.prepare(call());
        zfs("zfs", "mount", "-a");
        assertThat(zfs("zfs", "get", "-H", "-o", "value", "mounted", HOME)).isEqualTo("no");
        assertThat(home.exists(call())).isFalse();
    }

    @Test
    void prepareRejectsAnUnusableLocation() throws Exception {
        assertThatThrownBy(() -> dataset("vault/home").prepare(call()))
                .hasMessageContaining("parent dataset vault")
                .hasMessageContaining("zpool import");
        assertThat(dataset("vault/home").look(call()).missing()).contains("zpool import vault");
        zfs("zfs", "create", HOME);
        assertThatThrownBy(() -> home.prepare(call())).hasMessageContaining("already exists;");
        zfs.needFree(call(), "zpool", "destroy", "tank");
        zfs("zpool", "create", "-o", "version=17", "-m", "none", "tank", disk().toString());
        assertThatThrownBy(() -> home.prepare(call()))
                .hasMessageContaining("has version 17; expected 18")
                .hasMessageContaining("zpool upgrade tank");
    }

    @Test
    void reportsAnOccupiedMountPoint() throws Exception {
        home.prepare(call());
        Files.createDirectory(point());
        run("mount", "-t", "tmpfs", "of-somebody", point());
        assertThatThrownBy(() -> home.open(call()))
                .hasMessageContaining("of-somebody")
                .hasMessageContaining("umount");
        Mounts.unmount(EXEC, point(), call());
        home.open(call());
        assertThat(Mounts.at(point()).orElseThrow().source()).isEqualTo(HOME);
    }

    @Test
    void aReadOnlyMountDoesNotHideLocalWrites() throws Exception {
        written();
        Files.writeString(point().resolve("late"), "late");
        Mounts.unmount(EXEC, point(), call());
        zfs.needFree(call(), "zfs", "mount", "-o", "ro", HOME);
        assertThat(home.exists(call())).isTrue();
        assertThatThrownBy(() -> home.receive("00000002-ab", nothing -> {}, call()))
                .hasMessageContaining("contains local writes");
        home.open(call());
        assertThat(Files.writeString(point().resolve("later"), "later")).exists();

        Mounts.unmount(EXEC, point(), call());
        zfs("zfs", "set", "readonly=on", HOME);
        home.open(call());
        assertThat(point().resolve("late")).hasContent("late");
        assertThat(Files.writeString(point().resolve("latest"), "latest")).exists();
    }

    @Test
    void writesCountAsChangesAndReadsDoNot() throws Exception {
        String first = written();
        assertThat(Files.readString(point().resolve("first"))).isEqualTo("first");
        assertThat(home.isAsIn(first, call())).isTrue();
        Path more = Files.writeString(point().resolve("more"), "more");
        assertThat(home.isAsIn(first, call())).isFalse();
        String second = home.take(List.of(), call());
        home.finish(second, call());
        assertThat(home.isAsIn(second, call())).isTrue();
        Files.delete(more);
        assertThat(home.isAsIn(second, call())).isFalse();
        assertThat(home.names(call())).containsExactly(first, second);
    }

    /** The write is only in the intent log, so no snapshot contains it until the dataset is mounted again. */
    @Test
    void savesAWriteThatWasFlushedJustBeforeAPowerCut() throws Exception {
        written();
        try (RandomAccessFile late =
                new RandomAccessFile(point().resolve("late").toFile(), "rw")) {
            late.writeBytes("late");
            late.getFD().sync();
        }
        daemon.kill();
        start();
        zfs("zpool", "import", "-f", "-d", dir.toString(), "tank");
        home.leave("1-a", call());
        assertThat(home.look(call()).kept()).containsExactly(KEPT);
        zfs("zfs", "mount", KEPT);
        assertThat(dir.resolve(KEPT).resolve("late")).hasContent("late");
        home.open(call());
        assertThat(point().resolve("first")).exists();
        assertThat(point().resolve("late")).doesNotExist();
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1, 2})
    void completesAnInterruptedSplitBrainCopy(int commands) throws Exception {
        String first = written();
        zfs("zfs", "set", "compression=gzip", HOME);
        zfs("zfs", "set", "reservation=70M", HOME);
        zfs("zfs", "snapshot", HOME + "@nightly");
        if (commands > 0) {
            Mounts.unmount(EXEC, point(), call());
            zfs.needFree(call(), "zfs", "rename", HOME, KEPT);
        }
        if (commands > 1) {
            String mounted = "mountpoint=" + point();
            zfs("zfs", "clone", "-o", mounted, "-o", "readonly=on", KEPT + "@sfo-" + first, HOME);
        }
        home.leave("1-a", call());
        home.leave("1-a", call());
        assertThat(datasets()).containsExactly("tank", HOME, HOME + "@sfo-" + first, KEPT, KEPT + "@nightly");
        assertThat(home.exists(call())).isFalse();
        assertThat(home.last(call())).contains(first);
        assertThat(Mounts.at(point())).isEmpty();
        if (commands < 2) {
            assertThat(zfs.get("compression", HOME, call())).isEqualTo("gzip");
        }
    }

    @Test
    void splitBrainCopiesSurviveTheVolume() throws Exception {
        written();
        for (String claim : List.of("1-a", "2-a")) {
            home.open(call());
            Files.writeString(point().resolve(claim), claim);
            home.leave(claim, call());
        }
        zfs("zfs", "create", HOME + "/own");
        assertThatThrownBy(() -> home.deleteAll(call())).hasMessageContaining(HOME + "/own");
        zfs.needFree(call(), "zfs", "destroy", HOME + "/own");
        home.deleteAll(call());
        assertThat(zfs.isThere(HOME, call())).isFalse();
        for (String claim : List.of("1-a", "2-a")) {
            zfs("zfs", "mount", HOME + ".kept-" + claim);
            assertThat(dir.resolve(HOME + ".kept-" + claim).resolve(claim)).hasContent(claim);
        }
    }

    @Test
    void revertsAPromotionDespiteAForeignSnapshot() throws Exception {
        String first = written();
        home.close("1-a", call());
        home.open(call());
        zfs("zfs", "snapshot", HOME + "@of-somebody");
        home.close("2-a", call());
        assertThat(home.exists(call())).isFalse();
        assertThat(datasets())
                .containsExactly(
                        "tank", HOME, HOME + "@sfo-" + first, HOME + ".kept-2-a", HOME + ".kept-2-a@of-somebody");
    }

    /** Replicates a new snapshot of the primary, and finishes it on both sides. */
    private void receive(ZfsDataset from, Optional<String> parent) throws Exception {
        String name = from.take(List.of(), call());
        home.receive(name, command -> feed(from.send(name, parent), command, () -> {}), call());
        home.finish(name, call());
        from.finish(name, call());
    }

    private interface Meanwhile {
        void happens() throws HostException;
    }

    private static void feed(Streaming from, Streaming into, Meanwhile half) throws IOException, HostException {
        try (from) {
            byte[] all = from.output().readAllBytes();
            into.input().write(all, 0, all.length / 2);
            half.happens();
            into.input().write(all, all.length / 2, all.length - all.length / 2);
        }
        into.end(call());
    }

    /** A primary in the same pool as the replica. */
    private ZfsDataset primary() throws Exception {
        ZfsDataset primary = new ZfsDataset(EXEC, zfs, "g1/other", "tank/other", dir.resolve("other"));
        primary.prepare(call());
        primary.open(call());
        home.prepare(call());
        receive(primary, Optional.empty());
        return primary;
    }

    @Test
    void foreignSnapshotsOfAReplicaAreKeptAndDoNotBlockReplication() throws Exception {
        ZfsDataset primary = primary();
        zfs("zfs", "snapshot", HOME + "@before");
        byte[] much = new byte[2 << 20];
        new Random(1).nextBytes(much);
        Files.write(dir.resolve("other/much"), much);
        Optional<String> common = primary.last(call());
        String name = primary.take(List.of(), call());
        assertThatThrownBy(() -> home.receive(
                        name,
                        command -> feed(
                                primary.send(name, common), command, () -> zfs("zfs", "snapshot", HOME + "@meanwhile")),
                        call()))
                .isInstanceOf(HostException.class);
        primary.removeUnfinished(call());
        receive(primary, common);
        assertThat(datasets()).contains(HOME + "@before", HOME + "@meanwhile");
        home.open(call());
        assertThat(point().resolve("much")).hasBinaryContent(much);
    }

    /** The agent can die, or the link can break, between the end of the stream and the snapshot's renaming. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aSnapshotThatArrivedButWasNotFinishedDoesNotBlockReplication(boolean afterForeign) throws Exception {
        ZfsDataset primary = primary();
        if (afterForeign) {
            zfs("zfs", "snapshot", HOME + "@before");
        }
        Files.writeString(dir.resolve("other/more"), "more");
        Optional<String> common = primary.last(call());
        String name = primary.take(List.of(), call());
        home.receive(name, command -> feed(primary.send(name, common), command, () -> {}), call());

        home.removeUnfinished(call());
        primary.removeUnfinished(call());
        receive(primary, common);

        assertThat(datasets().contains(HOME + "@before")).isEqualTo(afterForeign);
        home.open(call());
        assertThat(point().resolve("more")).hasContent("more");
    }

    @Test
    void removingAnUnfinishedSnapshotKeepsAPrimarysWrites() throws Exception {
        written();
        Files.writeString(point().resolve("second"), "second");
        String name = home.take(List.of(), call());

        home.removeUnfinished(call());

        assertThat(home.names(call())).doesNotContain(SnapshotStore.unfinished(name));
        assertThat(home.isAsIn(home.last(call()).orElseThrow(), call())).isFalse();
        assertThat(point().resolve("second")).hasContent("second");
    }

    @Test
    void aModifiedReplicaReportsTheRollbackCommand() throws Exception {
        ZfsDataset primary = primary();
        zfs("zfs", "set", "readonly=off", HOME);
        zfs("zfs", "mount", HOME);
        Files.writeString(point().resolve("own"), "of somebody");
        Mounts.unmount(EXEC, point(), call());
        Files.writeString(dir.resolve("other/more"), "more");
        Optional<String> common = primary.last(call());
        String back = "zfs rollback -r " + HOME + "@sfo-" + common.orElseThrow();
        assertThatThrownBy(() -> receive(primary, common))
                .hasMessageContaining("replica " + HOME + " was modified")
                .hasMessageContaining(back);
        zfs.needFree(call(), back.split(" "));
        primary.removeUnfinished(call());
        receive(primary, common);
        home.open(call());
        assertThat(point().resolve("more")).exists();
        assertThat(point().resolve("own")).doesNotExist();
    }

    /** A slow ZFS must not block a failover, whose steps have their own timeouts. */
    @Test
    void aReplicaKeepsItsRecordedStateWhileZfsIsSlow() throws Exception {
        home.prepare(call());
        Volume volume = new Volume(
                "home",
                0,
                Volume.FileSystem.ZFS,
                Volume.Mode.ASYNCHRONOUS,
                Volume.LinkLoss.SOLO,
                10800,
                Map.of("b", Volume.DATASET + HOME));
        SnapshotReplica side = new SnapshotReplica(new RecordFile("g1", "home", dir.resolve("records")));
        side.file.save(MirrorRecord.fresh("g1", volume).as(Role.SECONDARY, Sync.LOST, Instant.now()));
        daemon.pause(true);
        MirrorState slow = side.state(home, Duration.ZERO, Call.within(Duration.ofMillis(300)));
        daemon.pause(false);
        assertThat(slow.sync()).isEqualTo(Sync.LOST);
        assertThat(slow.detail()).contains("cannot inspect the volume", "timed out");
        assertThat(side.state(home, Duration.ZERO, call()).detail()).isEmpty();
        daemon.kill();
        MirrorState gone = side.state(home, Duration.ZERO, call());
        assertThat(gone.sync()).isEqualTo(Sync.FAILED);
        assertThat(gone.detail()).contains("cannot query");
    }
}
