package sfo.ops.volume.sendreceive;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static sfo.ops.Samples.GROUP;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.awaitility.Awaitility;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import sfo.ops.OnOwnKernel;
import sfo.ops.api.HostException;
import sfo.ops.volume.ZfsDaemon;
import sfo.ops.volume.fs.Mounts;
import sfo.ops.volume.fs.PoolVolume;
import sfo.ops.volume.fs.Zfs;
import sfo.protocol.model.Target;
import sfo.protocol.model.Volume;
import sfo.protocol.plan.Resource.MirroredVolume;
import sfo.protocol.plan.Resource.MountedVolume;
import sfo.protocol.plan.Resource.PrimaryVolume;
import sfo.testing.LongTest;

/** Each appliance has its own pool, in a shared zfs-fuse or, on the testbed, in the kernel's OpenZFS. */
@LongTest
@Isolated
class ZfsSnapshotsTest extends SnapshotMirrorContract {
    private static final boolean OPEN_ZFS = Boolean.getBoolean("sfo.testbed");

    /** Shared by all tests, because starting the daemon takes longer than most tests do. */
    private static @Nullable ZfsDaemon daemon;

    @Override
    void assumePossible() {
        require("zfs-fuse");
    }

    @Override
    Volume.FileSystem type() {
        return Volume.FileSystem.ZFS;
    }

    @Override
    Zfs zfs(Pool pool) {
        return ((Zpool) pool).zfs;
    }

    @Override
    Pool pool(String appliance) throws Exception {
        return new Zpool(appliance);
    }

    @Override
    void endPools() throws Exception {
        if (daemon != null || OPEN_ZFS) {
            Zfs zfs = hostZfs();
            for (Zfs.Pool pool : zfs.pools(call())) {
                Awaitility.await("the end of the last round") // A sender may still be stopping.
                        .atMost(Duration.ofSeconds(30))
                        .until(() -> zfs.run(call(), "zpool", "destroy", "-f", pool.name())
                                .ok());
            }
        }
    }

    private Zfs hostZfs() throws Exception {
        return new Zfs(exec, OPEN_ZFS ? List.of() : begun().within());
    }

    private static Path disks() throws IOException {
        return Files.createDirectories(home.resolve("disks"));
    }

    private static ZfsDaemon begun() throws Exception {
        ZfsDaemon begun = daemon;
        if (begun == null) {
            begun = new ZfsDaemon("ab", home);
            daemon = begun;
            // Keep the disks on tmpfs. ZFS flushes on every command, which can take seconds on a busy disk.
            run("mount", "-t", "tmpfs", "disks", disks());
        }
        return begun;
    }

    @AfterAll
    static void endZfs() throws Exception {
        if (daemon != null) {
            daemon.kill();
            daemon = null;
            Mounts.unmount(EXEC, disks(), call());
            run("umount", "--lazy", home);
        }
    }

    @Test
    void aPrimarySaysHowManyBytesItsReplicaLacks() throws Exception {
        a.restartAgent();
        a.write("alone", 4);
        zfs(a.pool).set("sfo:look", "now", a.volume.dataset().orElseThrow(), call()); // Commits pending writes.
        assertThat(a.state().bytesBehind()).isBetween(4L << 20, 5L << 20);
        link(a, b, FIRST);
        assertThat(a.state().bytesBehind()).isLessThan(1L << 20);
    }

    /** Interrupts a transfer, and returns the snapshot's final name. */
    private String cutOff() throws Exception {
        a.limit = 1 << 20;
        a.restartAgent();
        a.write("long", 30);
        connect(a, b, FIRST);
        until("some of it is there", b.pool::hasSome);
        a.limit = 0;
        a.restartAgent();
        b.restartAgent();
        assertThat(b.mirror.of(GROUP, b.volume).resumeToken(call())).isNotEmpty();
        return unfinished(a);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    @OnOwnKernel
    void resumesAnInterruptedStreamAndThenSendsLaterWrites(boolean first) throws Exception {
        if (first) {
            b.mirror.destroy(GROUP, b.volume, call());
            b.mirror.create(GROUP, b.volume, call());
        }
        String begun = cutOff();
        a.write("later", 1);
        link(a, b, FIRST);
        assertThat(b.pool.snapshots())
                .as("one that begins anew has another name")
                .contains(begun);
        assertThat(b.pool.has("later", a.tank().resolve("later"))).isTrue();
        awaitSame("long");
    }

    @Test
    @OnOwnKernel
    void discardsAPartialSnapshotThatThePrimaryNoLongerHas() throws Exception {
        String begun = cutOff();
        a.mirror.of(GROUP, a.volume).removeUnfinished(call());
        link(a, b, FIRST);
        assertThat(b.pool.snapshots()).doesNotContain(begun);
        awaitSame("long");
    }

    @Test
    @OnOwnKernel
    void aSurvivorDiscardsAPartialSnapshot() throws Exception {
        cutOff();
        b.serve(SECOND);
        assertThat(b.tank().resolve("first")).exists();
        assertThat(b.tank().resolve("long")).doesNotExist();
        assertThat(b.mirror.of(GROUP, b.volume).resumeToken(call())).isEmpty();
    }

    @Test
    void otherSnapshotsStayLocalAndDoNotBlockReplication() throws Exception {
        String tank = a.volume.dataset().orElseThrow();
        PoolVolume services = new PoolVolume(exec, zfs(a.pool), tank, a.tank());
        services.take("nightly", call());
        a.write("second", 1);
        awaitSame("second");
        services.take("weekly", call());
        a.release(FIRST);
        Target back = a.mirror.openTarget(GROUP, a.volume, SECOND, true, call());
        assertThat(a.pool.others()).as("nothing had to be kept").isEmpty();
        assertThat(services.names(call())).contains("nightly", "weekly");
        b.serve(SECOND);
        b.mirror.mirrored().apply(new MirroredVolume(GROUP, b.volume, SECOND, back), call());
        b.write("third", 1);
        until(() -> a.pool.has("third", b.tank().resolve("third")));
        assertThat(new PoolVolume(exec, zfs(b.pool), b.volume.dataset().orElseThrow(), b.tank()).names(call()))
                .allMatch(name -> name.startsWith("sfo-"));
    }

    @Test
    void anUnmountedDatasetIsNotServedUntilTheNextApply() throws Exception {
        Mounts.unmount(exec, a.tank(), call());
        assertThat(a.tank()).isEmptyDirectory();
        PrimaryVolume primary = a.primary(FIRST);
        assertThat(holds(a.mirror.primary(), primary)).isFalse();
        MountedVolume mounted = new MountedVolume(GROUP, a.volume, a.point().toString(), FIRST);
        assertThatThrownBy(() -> a.mounts.apply(mounted, call())).hasMessageContaining("is a plain directory");
        a.promote(FIRST);
        assertThat(holds(a.mirror.primary(), primary)).isTrue();
        a.mounts.apply(mounted, call());
        assertThat(a.point().resolve("first")).exists();
    }

    @Test
    void canBePromotedAfterACrashWhileSavingASplitBrainCopy() throws Exception {
        a.release(FIRST);
        String tank = a.volume.dataset().orElseThrow();
        Mounts.unmount(exec, a.tank(), call());
        zfs(a.pool).needFree(call(), "zfs", "rename", tank, tank + ".kept-" + FIRST.tag());
        a.promote(THIRD);
        assertThat(a.tank().resolve("first")).exists();
    }

    private final class Zpool implements Pool {
        private final Zfs zfs;
        private final Path root;
        private final String pool;

        private final String tank;

        Zpool(String appliance) throws Exception {
            zfs = hostZfs();
            pool = folder.getFileName() + "-" + appliance; // Unique to this test.
            tank = pool + "/tank";
            root = folder.resolve(appliance).resolve("pool");
            Path disk = disks().resolve(pool);
            sparseFile(disk, 256 << 20);
            zfs.need(call(), "zpool", "create", "-m", root.toString(), pool, disk.toString());
        }

        @Override
        public String backing(String name) {
            return Volume.DATASET + pool + "/" + name;
        }

        @Override
        public List<String> snapshots() throws Exception {
            return zfs.snapshots(tank, call()).stream()
                    .map(name -> name.substring(name.indexOf('@') + 1))
                    .filter(name -> name.startsWith("sfo-"))
                    .map(name -> name.substring("sfo-".length()))
                    .toList();
        }

        /**
         * Mounts a temporary clone to read the file, because a replica is not mounted and zfs-fuse does not expose
         * snapshots.
         */
        @Override
        public boolean has(String file, Path like) throws Exception {
            List<String> whole = new ArrayList<>(snapshots());
            whole.removeIf(name -> name.endsWith(SnapshotStore.UNFINISHED));
            String last = tank + "@sfo-" + whole.get(whole.size() - 1);
            Path look = folder.resolve("look");
            if (!zfs.run(call(), "zfs", "clone", "-o", "mountpoint=" + look, last, pool + "/look")
                    .ok()) {
                return false; // The snapshot was just removed.
            }
            try {
                Path there = look.resolve(file);
                return Files.exists(there) && Files.mismatch(there, like) == -1;
            } finally {
                Mounts.unmount(exec, look, call());
                zfs.needFree(call(), "zfs", "destroy", pool + "/look");
            }
        }

        /** Checks the used space, because a partly received snapshot is not listed. */
        @Override
        public boolean hasSome() throws HostException {
            zfs.set("sfo:look", "now", pool, call()); // Commits pending writes, so that they are counted.
            return Long.parseLong(zfs.need(call(), "zfs", "get", "-H", "-p", "-o", "value", "used", tank)
                            .strip())
                    > 2 << 20;
        }

        @Override
        public Path kept(String name) throws Exception {
            zfs.mount(pool + "/" + name, call());
            return root.resolve(name);
        }

        @Override
        public List<String> others() throws Exception {
            return zfs.datasets(pool, call()).stream()
                    .map(Zfs.Dataset::name)
                    .filter(name -> !name.equals(pool) && !name.equals(tank))
                    .toList();
        }

        @Override
        public void fill(int mebibytes) throws Exception {
            long room = Long.parseLong(zfs.need(call(), "zfs", "get", "-H", "-p", "-o", "value", "available", pool)
                    .strip());
            String rest = "reservation=" + (room - ((long) mebibytes << 20));
            zfs.need(call(), "zfs", "create", "-o", rest, pool + "/full");
        }

        @Override
        public void free() throws Exception {
            zfs.needFree(call(), "zfs", "destroy", pool + "/full");
        }

        @Override
        public Path replace() throws Exception {
            if (zfs.isThere(tank, call())) {
                zfs.needFree(call(), "zfs", "destroy", "-r", tank);
            }
            zfs.need(call(), "zfs", "create", tank);
            return Files.createFile(root.resolve("tank/own"));
        }

        @Override
        public void leave() throws Exception {
            zfs.need(call(), "zpool", "export", "-f", pool);
        }
    }
}
