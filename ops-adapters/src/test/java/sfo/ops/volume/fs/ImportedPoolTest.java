package sfo.ops.volume.fs;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static sfo.ops.Samples.GROUP;
import static sfo.ops.Samples.claim;

import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;
import sfo.ops.api.Adapter;
import sfo.ops.api.Call;
import sfo.ops.api.CommandsContract;
import sfo.ops.api.HostException;
import sfo.ops.volume.RecordWriter;
import sfo.ops.volume.qemu.MirrorPair;
import sfo.protocol.json.Json;
import sfo.protocol.model.Claim;
import sfo.protocol.model.Volume;
import sfo.protocol.model.Volume.FileSystem;
import sfo.protocol.plan.Facts;
import sfo.protocol.plan.Resource.ImportedPool;
import sfo.testing.HostTest;
import sfo.testing.LongTest;

/** Imports a primary volume's pool under its claim with real zfs-fuse, and exports it without leftovers. */
@HostTest
@LongTest
@Isolated
class ImportedPoolTest extends CommandsContract<ImportedPool> {
    private static final String POOL = "g1.v1";

    private final MirrorPair pair = new MirrorPair(this);
    private final Volume volume = MirrorPair.volume(FileSystem.ZFS);
    private PoolImport pools;

    @BeforeEach
    void start() throws Exception {
        pools = pair.a.withZfs();
        pair.a.format(volume, claim(1, "a"));
    }

    @Override
    protected Adapter<ImportedPool> adapter() {
        return new PoolImport(
                new Zfs(exec, pair.a.zfsDaemon().within()), (group, on) -> pair.a.mirror.disk(group, on.name()));
    }

    private ImportedPool resource(Claim claim) {
        return new ImportedPool(GROUP, volume, point().toString(), claim);
    }

    @Override
    protected ImportedPool resource() {
        return resource(claim(2, "a"));
    }

    private Path point() {
        return dir.resolve("a/mounts/deep/v1");
    }

    private Path disk() {
        return pair.a.mirror.disk(GROUP, "v1");
    }

    private String zfs(Object... argv) {
        return run(pair.a.zfsDaemon().within(), List.of(argv));
    }

    private Zfs.Dataset dataset(String name) throws HostException {
        return pair.a.zfs().datasets(POOL, call()).stream()
                .filter(d -> d.name().equals(name))
                .findFirst()
                .orElseThrow();
    }

    /** Imports the pool at the wrong mount point, without recording the claim. */
    @Override
    protected void halfApply() throws Exception {
        Files.createDirectories(point());
        zfs("zpool", "import", "-d", disk().resolveSibling(""), "-R", point().resolveSibling(""), POOL);
    }

    @Override
    protected void takeAway() throws Exception {
        zfs("zpool", "export", POOL);
    }

    @Test
    void revertLeavesNothingBehind() throws Exception {
        Facts before = pools.inspect(resource(), call());
        pools.apply(resource(), call());
        assertThat(Files.isDirectory(point().resolve("data"))).isTrue();
        assertThat(Json.read(
                        zfs("zfs", "get", "-H", "-o", "value", "sfo:claim", POOL)
                                .strip(),
                        Claim.class))
                .isEqualTo(claim(2, "a"));
        pools.revert(resource(), before, call());
        assertThat(pair.a.zfs().pools(call())).isEmpty();
        assertThat(Files.readString(Path.of("/proc/self/mountinfo"), StandardCharsets.ISO_8859_1))
                .doesNotContain(point().toString());
        assertThat(dir.resolve("a/mounts")).doesNotExist();
    }

    @Test
    void datasetsAndPropertiesComeBackBelowTheMountPointAndNowhereElse() throws Exception {
        Facts before = pools.inspect(resource(), call());
        pools.apply(resource(), call());
        zfs("zfs", "create", "-o", "compression=gzip", POOL + "/home");
        zfs("zfs", "create", POOL + "/home/x");
        zfs("zfs", "create", "-o", "canmount=noauto", POOL + "/kept");
        Files.writeString(point().resolve("home/x/file"), "written");
        pools.revert(resource(), before, call());

        pools.apply(resource(), call());
        assertThat(point().resolve("home/x/file")).hasContent("written");
        assertThat(zfs("zfs", "get", "-H", "-o", "value", "compression,atime", POOL + "/home/x"))
                .isEqualTo("gzip\noff\n");
        assertThat(dataset(POOL + "/kept").mounted()).isFalse();

        zfs("zfs", "set", "mountpoint=/elsewhere", POOL + "/home/x");
        assertThat(pools.inspect(resource(), call()).get("mounted")).startsWith(POOL + "/home/x is mounted outside of");
        List<String> said = new ArrayList<>();
        pools.apply(resource(), new Call("", call().deadlineNanos(), said::add));
        assertThat(said).anyMatch(line -> line.contains("zfs inherit mountpoint " + POOL + "/home/x"));
        assertThat(dataset(POOL + "/home/x").mounted()).isFalse();
        pools.revert(resource(), before, call());
        assertThat(pools.inspect(resource(), call())).isEqualTo(before);
    }

    @Test
    void aClientsLinkCannotPutADatasetOutsideTheVolume() throws Exception {
        Facts before = pools.inspect(resource(), call());
        pools.apply(resource(), call());
        zfs("zfs", "create", "-o", "mountpoint=/" + point().getFileName() + "/data/team/x", POOL + "/x");
        Files.writeString(point().resolve("data/team/x/file"), "written");
        zfs("zfs", "unmount", POOL + "/x");
        Path outside = Files.createDirectories(dir.resolve("outside"));
        sh("cd $0/data; mv team old; ln -s $1 team; chown -h nobody team", point(), outside);
        pools.revert(resource(), before, call());

        List<String> said = new ArrayList<>();
        pools.apply(resource(), new Call("", call().deadlineNanos(), said::add));
        assertThat(outside.resolve("x/file")).doesNotExist();
        assertThat(said).anyMatch(line -> line.contains(POOL + "/x is left unmounted"));
        assertThat(pools.holds(resource(), pools.inspect(resource(), call()))).isTrue();
        pools.revert(resource(), before, call());
    }

    @Test
    void repairsExternalChanges() throws Exception {
        Facts before = pools.inspect(resource(), call());
        pools.apply(resource(), call());
        zfs("zfs", "create", POOL + "/home");
        Facts applied = pools.inspect(resource(), call());
        zfs("zfs", "unmount", POOL + "/home");
        assertThat(pools.inspect(resource(), call()).get("mounted")).isEqualTo(POOL + "/home is not mounted");
        pools.apply(resource(), call());
        assertThat(pools.inspect(resource(), call())).isEqualTo(applied);

        zfs("zpool", "export", POOL);
        String folder = String.valueOf(disk().getParent());
        zfs("zpool", "import", "-d", folder, "-R", dir.resolve("hand").toString(), POOL, "renamed");
        assertThat(pools.inspect(resource(), call()).get("mounted")).startsWith("imported as renamed below");
        pools.apply(resource(), call());
        assertThat(pools.inspect(resource(), call())).isEqualTo(applied);
        pools.revert(resource(), before, call());
        assertThat(pools.inspect(resource(), call())).isEqualTo(before);
    }

    @Test
    void anotherPoolOfItsNameIsNeitherUsedNorTouched() throws Exception {
        Path other = dir.resolve("other/other.img");
        Files.createDirectories(other.getParent());
        sparseFile(other, 64L << 20);
        zfs("zpool", "create", "-R", dir.resolve("other").toString(), "-m", "/m", POOL, other.toString());
        String guid = pair.a.zfs().pools(call()).get(0).guid();
        Facts before = pools.inspect(resource(), call());
        assertThat(before.get("mounted")).isEqualTo("another: pool " + POOL + " with guid " + guid);
        assertThatThrownBy(() -> pools.apply(resource(), call()))
                .hasMessageContaining("another pool named " + POOL)
                .hasMessageContaining(guid)
                .hasMessageContaining("zpool export " + POOL);
        pools.revert(resource(), before, call());
        assertThat(pair.a.zfs().pools(call()))
                .singleElement()
                .matches(pool -> pool.guid().equals(guid));
        pair.a.demote(volume, claim(1, "a"));
        pair.a.mirror.destroy(GROUP, volume, call());
        assertThatThrownBy(() -> pair.a.mirror.create(GROUP, volume, call()))
                .hasMessageContaining("another pool named " + POOL);
        zfs("zpool", "export", POOL);
        pair.a.mirror.create(GROUP, volume, call());
    }

    /** The import of a pool that another host used last is forced and reported. The claim decides whether it is served. */
    @Test
    void aPoolOfAHostThatDiedIsForcedAndOneThatMetAHigherClaimIsNotServed() throws Exception {
        Facts before = pools.inspect(resource(), call());
        pools.apply(resource(), call());
        pair.a.zfsDaemon().kill();
        pools = pair.a.withZfs("reborn");
        List<String> said = new ArrayList<>();
        pools.apply(resource(), new Call("", call().deadlineNanos(), said::add));
        assertThat(said).anyMatch(line -> line.contains("imported with -f"));
        pools.revert(resource(), before, call());

        said.clear();
        assertThatThrownBy(() -> pools.apply(resource(claim(1, "b")), new Call("", call().deadlineNanos(), said::add)))
                .hasMessageContaining("lower claim 1-b");
        assertThat(said).isEmpty();
        assertThat(pair.a.zfs().pools(call())).isEmpty();
        assertThatThrownBy(() -> pools.apply(resource(claim(2, "b")), call())).hasMessageContaining("sfo resolve");
        pools.apply(resource(claim(3, "b")), call());
        pools.revert(resource(), before, call());
    }

    @Test
    void namesTheProcessThatKeepsItBusy() throws Exception {
        Facts before = pools.inspect(resource(), call());
        pools.apply(resource(), call());
        try (OutputStream held = Files.newOutputStream(point().resolve("data/held"))) {
            held.write(1);
            assertThatThrownBy(() -> pools.revert(resource(), before, call()))
                    .hasMessageContaining(
                            "java (process " + ProcessHandle.current().pid() + ")");
        }
        pools.revert(resource(), before, call());
    }

    @Test
    void aVolumeWithAPoolOnItIsNotFormatted() {
        assertThatThrownBy(() -> pair.a.mirror.format(GROUP, volume, call())).hasMessageContaining("not empty");
    }

    /** Invariant I4: after the primary loses power, the replica takes over with every acknowledged record. */
    @Test
    void acknowledgedWritesSurviveAPowerCut() throws Exception {
        PoolImport there = pair.b.withZfs();
        pair.b.mirror.create(GROUP, volume, call());
        pools.apply(resource(claim(1, "a")), call());
        pair.mirror(pair.a, pair.b, volume, claim(1, "a"));
        RecordWriter client = RecordWriter.appendingTo(this, point().resolve("data/records"));
        client.awaitWrites(100);
        pair.a.zfsDaemon().kill();
        pair.a.kill(volume);
        int acknowledged = client.finish();

        Path point = dir.resolve("b/mounts/v1");
        pair.b.promote(volume, claim(2, "b"));
        there.apply(new ImportedPool(GROUP, volume, point.toString(), claim(2, "b")), call());
        assertThat(RecordWriter.missing(point.resolve("data/records"), acknowledged))
                .isEmpty();
        there.revert(
                new ImportedPool(GROUP, volume, point.toString(), claim(2, "b")),
                Facts.of("mounted", "no", "folder", dir.toString()),
                call());
    }

    @Test
    void revertFailsWhileThePoolIsMountedAndItsDaemonIsUnreachable() throws Exception {
        Facts before = pools.inspect(resource(), call());
        pools.apply(resource(), call());
        // Hide the daemon's socket.
        zfs("mount", "-t", "tmpfs", "tmpfs", "/run/zfs");
        assertThatThrownBy(() -> pools.revert(resource(), before, call()))
                .isInstanceOfSatisfying(
                        HostException.class, e -> assertThat(Zfs.isStopped(e)).isTrue());
        zfs("umount", "/run/zfs");
        pools.revert(resource(), before, call());
    }
}
