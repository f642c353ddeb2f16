package sfo.ops.volume.fs;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;
import static sfo.ops.volume.qemu.MirrorRig.GROUP;
import static sfo.ops.volume.qemu.MirrorRig.claim;

import java.io.OutputStream;
import java.io.RandomAccessFile;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.parallel.ResourceLock;
import sfo.ops.api.Adapter;
import sfo.ops.api.Call;
import sfo.ops.api.CommandsContract;
import sfo.ops.api.HostException;
import sfo.ops.api.Lack;
import sfo.ops.exec.Tools;
import sfo.ops.volume.Appender;
import sfo.ops.volume.ZfsDaemon;
import sfo.ops.volume.qemu.MirrorRig;
import sfo.protocol.json.Json;
import sfo.protocol.model.Claim;
import sfo.protocol.model.Volume;
import sfo.protocol.model.Volume.FileSystem;
import sfo.protocol.plan.Facts;
import sfo.protocol.plan.Resource.ImportedPool;
import sfo.testing.HostTest;
import sfo.testing.LongTest;

/** The pool of a primary volume is imported under its claim, by a real zfs-fuse, and exported without a trace. */
@Timeout(value = 120, unit = TimeUnit.SECONDS, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
@ResourceLock("mounts")
@HostTest
@LongTest
class ImportedPoolTest extends CommandsContract<ImportedPool> {
    private static final String POOL = "g1.v1";

    private MirrorRig rig;
    private Volume volume;
    private PoolImport pools;

    @BeforeEach
    void start() throws Exception {
        for (Lack lack : Tools.lacks(ZfsDaemon.NEEDS, true)) {
            assumeTrue(false, "skipped: this host lacks " + lack.what() + " (" + lack.mend() + ")");
        }
        rig = new MirrorRig();
        volume = rig.a.volume(FileSystem.ZFS);
        pools = rig.a.withZfs();
        rig.a.mirror.create(GROUP, volume, call());
        rig.a.promote(volume, claim(1, "a"));
        rig.a.mirror.format(GROUP, volume, call());
    }

    @AfterEach
    void end() throws Exception {
        if (rig != null) {
            rig.end();
        }
    }

    @Override
    protected Adapter<ImportedPool> adapter() {
        return new PoolImport(new Zfs(exec, rig.a.within()), (group, on) -> rig.a.mirror.disk(group, on.name()));
    }

    private ImportedPool resource(Claim claim) {
        return new ImportedPool(GROUP, volume, point().toString(), claim);
    }

    @Override
    protected ImportedPool resource() {
        return resource(claim(2, "a"));
    }

    private Path point() {
        return rig.folder.resolve("a/mounts/deep/v1");
    }

    private Path disk() {
        return rig.a.mirror.disk(GROUP, "v1");
    }

    /** A command of the appliance's ZFS. */
    private String zfs(String... words) throws HostException {
        List<String> argv = new ArrayList<>(rig.a.within());
        argv.addAll(List.of(words));
        return rig.exec.need(call(), argv, "");
    }

    private Zfs.Dataset dataset(String name) throws HostException {
        return rig.a.zfs().datasets(POOL, call()).stream()
                .filter(d -> d.name().equals(name))
                .findFirst()
                .orElseThrow();
    }

    /** Imported, but not where it belongs, nor with the claim on it. */
    @Override
    protected void halfApply() throws Exception {
        Files.createDirectories(point());
        zfs(
                "zpool",
                "import",
                "-d",
                String.valueOf(disk().getParent()),
                "-R",
                String.valueOf(point().getParent()),
                POOL);
    }

    @Override
    protected void takeAway() throws Exception {
        zfs("zpool", "export", POOL);
    }

    @Test
    void nothingOfItIsLeft() throws Exception {
        Facts before = pools.inspect(resource(), call());
        pools.apply(resource(), call());
        assertThat(Files.isDirectory(point().resolve("data"))).isTrue();
        assertThat(Json.read(
                        zfs("zfs", "get", "-H", "-o", "value", "sfo:claim", POOL)
                                .strip(),
                        Claim.class))
                .isEqualTo(claim(2, "a"));
        pools.revert(resource(), before, call());
        assertThat(rig.a.zfs().pools(call())).isEmpty();
        assertThat(Files.readString(Path.of("/proc/self/mountinfo"), StandardCharsets.ISO_8859_1))
                .doesNotContain(point().toString());
        assertThat(rig.folder.resolve("a/mounts")).doesNotExist();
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
    void whatAForeignHandChangedIsMadeGoodAgain() throws Exception {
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
        zfs("zpool", "import", "-d", folder, "-R", rig.folder.resolve("hand").toString(), POOL, "renamed");
        assertThat(pools.inspect(resource(), call()).get("mounted")).startsWith("imported as renamed below");
        pools.apply(resource(), call());
        assertThat(pools.inspect(resource(), call())).isEqualTo(applied);
        pools.revert(resource(), before, call());
        assertThat(pools.inspect(resource(), call())).isEqualTo(before);
    }

    @Test
    void anotherPoolOfItsNameIsNeitherUsedNorTouched() throws Exception {
        Path other = rig.folder.resolve("other/other.img");
        Files.createDirectories(other.getParent());
        try (RandomAccessFile made = new RandomAccessFile(other.toFile(), "rw")) {
            made.setLength(64L << 20);
        }
        zfs("zpool", "create", "-R", rig.folder.resolve("other").toString(), "-m", "/m", POOL, other.toString());
        String guid = rig.a.zfs().pools(call()).get(0).guid();
        Facts before = pools.inspect(resource(), call());
        assertThat(before.get("mounted")).isEqualTo("another: pool " + POOL + " with guid " + guid);
        assertThatThrownBy(() -> pools.apply(resource(), call()))
                .hasMessageContaining("another pool named " + POOL)
                .hasMessageContaining(guid)
                .hasMessageContaining("zpool export " + POOL);
        pools.revert(resource(), before, call());
        assertThat(rig.a.zfs().pools(call()))
                .singleElement()
                .matches(pool -> pool.guid().equals(guid));
        Volume second = new Volume(
                "v1",
                volume.bytes(),
                FileSystem.ZFS,
                volume.mode(),
                volume.onLinkLoss(),
                MirrorRig.PORT,
                volume.backing());
        rig.a.demote(volume, claim(1, "a"));
        rig.a.mirror.destroy(GROUP, volume, call());
        assertThatThrownBy(() -> rig.a.mirror.create(GROUP, second, call()))
                .hasMessageContaining("another pool named " + POOL);
        zfs("zpool", "export", POOL);
        rig.a.mirror.create(GROUP, second, call());
    }

    /** What another host had last is forced, and it is said; the claim decides. */
    @Test
    void aPoolOfAHostThatDiedIsForcedAndOneThatMetAHigherClaimIsNotServed() throws Exception {
        Facts before = pools.inspect(resource(), call());
        pools.apply(resource(), call());
        rig.a.killZfs();
        pools = rig.a.withZfs("reborn");
        List<String> said = new ArrayList<>();
        pools.apply(resource(), new Call("", call().deadlineNanos(), said::add));
        assertThat(said).anyMatch(line -> line.contains("imported with -f"));
        pools.revert(resource(), before, call());

        said.clear();
        assertThatThrownBy(() -> pools.apply(resource(claim(1, "b")), new Call("", call().deadlineNanos(), said::add)))
                .hasMessageContaining("lower claim 1-b");
        assertThat(said).isEmpty();
        assertThat(rig.a.zfs().pools(call())).isEmpty();
        assertThatThrownBy(() -> pools.apply(resource(claim(2, "b")), call())).hasMessageContaining("sfo resolve");
        pools.apply(resource(claim(3, "b")), call());
        pools.revert(resource(), before, call());
    }

    @Test
    void whoKeepsItBusyIsNamed() throws Exception {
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
        assertThatThrownBy(() -> rig.a.mirror.format(GROUP, volume, call())).hasMessageContaining("not empty");
    }

    /** I4: the other side has every acknowledged record when this one loses power, and it takes over. */
    @Test
    void whatWasAcknowledgedIsThereAfterAPowerCut() throws Exception {
        PoolImport there = rig.b.withZfs();
        rig.b.mirror.create(GROUP, volume, call());
        pools.apply(resource(claim(1, "a")), call());
        rig.mirror(rig.a, rig.b, volume, claim(1, "a"));
        Appender appender = new Appender(point().resolve("data/records"));
        rig.atEnd(appender::finish);
        Awaitility.await().until(() -> appender.acknowledged() > 100);
        rig.a.killZfs();
        rig.a.kill(volume);
        int acknowledged = appender.finish();

        Path point = rig.folder.resolve("b/mounts/v1");
        rig.b.promote(volume, claim(2, "b"));
        there.apply(new ImportedPool(GROUP, volume, point.toString(), claim(2, "b")), call());
        assertThat(Appender.missing(point.resolve("data/records"), acknowledged))
                .isEmpty();
        there.revert(
                new ImportedPool(GROUP, volume, point.toString(), claim(2, "b")),
                Facts.of("mounted", "no", "folder", rig.folder.toString()),
                call());
    }
}
