package sfo.ops.volume.sendreceive;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static sfo.ops.Samples.GROUP;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import sfo.ops.volume.fs.BtrfsVolume;
import sfo.ops.volume.fs.FileSystems;
import sfo.ops.volume.fs.Mounts;
import sfo.protocol.model.Volume;
import sfo.testing.LongTest;

/** Each appliance has a btrfs on a loop device. */
@LongTest
class BtrfsSnapshotsTest extends SnapshotMirrorContract {
    @Override
    void assumePossible() throws Exception {
        requireBtrfs();
    }

    @Override
    Volume.FileSystem type() {
        return Volume.FileSystem.BTRFS;
    }

    @Override
    Pool pool(String appliance) throws Exception {
        Path root = Files.createDirectories(folder.resolve(appliance).resolve("pool"));
        Path image = folder.resolve(appliance + ".img");
        sparseFile(image, 256 << 20);
        mkfs("btrfs", image);
        run("mount", "-o", "loop", image, root);
        return new Btrfs(root);
    }

    @Override
    void endPools() throws Exception {
        for (String appliance : List.of("a", "b")) {
            Mounts.unmount(exec, folder.resolve(appliance).resolve("pool"), call());
            Files.deleteIfExists(folder.resolve(appliance + ".img"));
        }
    }

    private final class Btrfs implements Pool {
        private final Path root;

        Btrfs(Path root) {
            this.root = root;
        }

        private static List<String> names(Path folder) throws IOException {
            try (Stream<Path> all = Files.list(folder)) {
                return all.map(path -> String.valueOf(path.getFileName()))
                        .sorted()
                        .toList();
            }
        }

        private Path replicas() {
            return root.resolve(".sfo").resolve(GROUP).resolve("tank");
        }

        @Override
        public String backing(String name) {
            return Volume.SUBVOLUME + root.resolve(name);
        }

        @Override
        public List<String> snapshots() throws IOException {
            return names(replicas());
        }

        @Override
        public boolean has(String file, Path like) throws IOException {
            List<Path> whole = snapshots().stream()
                    .filter(name -> !name.endsWith(SnapshotStore.UNFINISHED))
                    .map(name -> replicas().resolve(name).resolve(file))
                    .toList();
            Path last = whole.get(whole.size() - 1);
            return Files.exists(last) && Files.mismatch(last, like) == -1;
        }

        @Override
        public boolean hasSome() throws IOException {
            return snapshots().stream().anyMatch(name -> name.endsWith(SnapshotStore.UNFINISHED));
        }

        @Override
        public Path kept(String name) {
            return root.resolve(name);
        }

        @Override
        public List<String> others() throws IOException {
            return names(root).stream()
                    .filter(name -> !List.of(".sfo", "tank").contains(name))
                    .toList();
        }

        @Override
        public void fill(int mebibytes) throws Exception {
            long bytes = Files.getFileStore(root).getUsableSpace() - ((long) mebibytes << 20);
            run("fallocate", "-l", bytes, root.resolve("full"));
        }

        @Override
        public void free() throws IOException {
            Files.delete(root.resolve("full"));
        }

        @Override
        public Path replace() throws Exception {
            Path place = root.resolve("tank");
            run("btrfs", "subvolume", "create", place);
            return Files.createFile(place.resolve("own"));
        }

        @Override
        public void leave() throws Exception {
            Mounts.unmount(exec, root, call());
        }
    }

    /** An earlier version allowed two volumes to record the same backing. */
    @Test
    void retryingARefusedVolumeElsewhereKeepsAnotherVolumesSubvolume() throws Exception {
        b.mirror.destroy(GROUP, b.volume, call());
        b.mirror.create(GROUP, b.volume, call());
        run("btrfs", "subvolume", "create", b.tank());
        FileSystems.folders(b.tank());
        Path served = Files.writeString(b.tank().resolve("data/served"), "of another group");
        b.mirror.create(GROUP, b.volume.on(Map.of("b", b.pool.backing("elsewhere"))), call());
        assertThat(served).hasContent("of another group");
    }

    @Test
    void adoptsAnExistingSubvolumeAndKeepsItOnDestroy() throws Exception {
        a.release(FIRST);
        for (Appliance each : List.of(a, b)) {
            each.mirror.destroy(GROUP, each.volume, call());
        }
        run("btrfs", "subvolume", "create", a.tank());
        Path data = Files.createDirectory(a.tank().resolve("data"));
        Files.setPosixFilePermissions(data, PosixFilePermissions.fromString("rwx------"));
        a.write("first", 1);
        b.mirror.create(GROUP, b.volume, call());
        for (int tries = 0; tries < 2; tries++) {
            a.mirror.adopt(GROUP, a.volume, call());
        }
        a.promote(THIRD);
        a.mirror.format(GROUP, a.volume, call());
        assertThat(Files.getPosixFilePermissions(data)).hasSize(3);
        link(a, b, THIRD);
        awaitSame("first");

        a.release(THIRD);
        for (Appliance each : List.of(a, b)) {
            each.mirror.destroy(GROUP, each.volume, call());
        }
        assertThat(a.tank().resolve("first")).exists();
        assertThat(b.tank()).doesNotExist();
        Path plain = Files.createDirectory(a.tank().resolveSibling("plain"));
        assertThatThrownBy(() -> a.mirror.adopt(GROUP, a.volume.on(Map.of("a", Volume.SUBVOLUME + plain)), call()))
                .hasMessageContaining("expected a writable subvolume");
        Path outer = a.tank().resolveSibling("outer");
        for (Path each : List.of(outer, outer.resolve("inner"))) {
            run("btrfs", "subvolume", "create", each);
        }
        assertThatThrownBy(() -> a.mirror.adopt(GROUP, a.volume.on(Map.of("a", Volume.SUBVOLUME + outer)), call()))
                .hasMessageContaining("contains nested subvolumes")
                .hasMessageContaining("outer/inner");
    }

    @Test
    void replicatesPlainDirectoriesInTheSnapshotDirectory() throws Exception {
        Path own = Files.createDirectories(a.tank().resolve(".snapshots/daily"));
        Files.writeString(own.resolve("old"), "of the operator");
        new BtrfsVolume(exec, a.tank()).take("nightly", call());
        a.write("after", 1);
        awaitSame("after");
        b.promote(SECOND);
        assertThat(b.tank().resolve(".snapshots/daily/old")).hasContent("of the operator");
        assertThat(b.tank().resolve(".snapshots/nightly")).doesNotExist();
    }

    @Test
    void otherSnapshotsStayWhereTheyWereTaken() throws Exception {
        BtrfsVolume services = new BtrfsVolume(exec, a.tank());
        services.take("nightly", call());
        a.release(FIRST);
        a.mirror.openTarget(GROUP, a.volume, SECOND, true, call());
        Path kept = a.pool.kept("tank.kept-" + FIRST.tag());
        assertThat(kept.resolve(".snapshots/nightly/first")).exists();
        a.promote(THIRD);
        assertThat(a.tank().resolve("first")).exists();
        assertThat(services.names(call())).isEmpty();

        services.take("weekly", call());
        a.release(THIRD);
        a.mirror.destroy(GROUP, a.volume, call());
        assertThat(a.tank()).doesNotExist();
    }

    @Test
    void foreignSubvolumeIsNotPromotedEvenWithoutARecordedIdentity() throws Exception {
        a.release(FIRST);
        a.cutPower();
        Path identity = folder.resolve("a/records").resolve(GROUP).resolve("tank.subvolume");
        Path original = Files.move(a.tank(), a.tank().resolveSibling("original"));
        a.pool.replace();
        FileSystems.folders(a.tank());
        assertThatThrownBy(() -> a.promote(THIRD)).hasMessageContaining("does not belong");
        String uuid = Files.readString(identity);
        Files.delete(identity);
        assertThatThrownBy(() -> a.promote(THIRD)).hasMessageContaining("does not belong");
        Files.move(a.tank(), a.tank().resolveSibling("foreign"));
        Files.move(original, a.tank());
        a.promote(THIRD);
        assertThat(identity).hasContent(uuid);
    }
}
