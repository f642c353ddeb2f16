package sfo.ops.autoservice;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;
import static sfo.ops.autoservice.Services.GROUP;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import sfo.ops.Sandbox;
import sfo.ops.api.HostException;
import sfo.ops.exec.Exec;
import sfo.ops.offsite.Copying;
import sfo.ops.volume.fs.BtrfsVolume;
import sfo.ops.volume.fs.MountedVolumes;
import sfo.ops.volume.fs.Mounts;
import sfo.ops.volume.snapshot.SnapshotVolume;
import sfo.protocol.model.AutoService;
import sfo.protocol.model.AutoService.Kind;
import sfo.protocol.model.AutoService.Selection;
import sfo.protocol.model.Destination;
import sfo.testing.HostTest;

/** A real btrfs, on a loop device. */
@HostTest
class BtrfsServicesTest extends Sandbox {
    private static final String RECORD = "a record that is told from all others ";
    private final Path mount = dir.resolve("tank");
    private final VolumeServices host = Unguarded.services(
            dir.resolve("run"), EXEC, new MountedVolumes(EXEC, (g, v) -> mount, (g, v) -> Optional.empty()));

    @BeforeEach
    void mountVolume() throws Exception {
        requireBtrfs();
        mountNew("tank", "btrfs", 128);
    }

    @Test
    void snapshotPreservesContentAndIsReadOnly() throws Exception {
        AutoService snap = Services.let(host.adapter(), Services.of(Kind.SNAP));
        assertThat(host.snapshots(GROUP, snap, call())).isEmpty();
        Files.writeString(mount.resolve("f"), "then");
        host.snapshot(GROUP, snap, "snap-1", call());
        Files.writeString(mount.resolve("f"), "now");
        host.snapshot(GROUP, snap, "snap-2", call());
        assertThat(host.snapshots(GROUP, snap, call())).containsExactly("snap-1", "snap-2");
        assertThat(mount.resolve(".snapshots/snap-1/f")).hasContent("then");
        assertThatThrownBy(() -> Files.writeString(mount.resolve(".snapshots/snap-1/f"), "x"))
                .isInstanceOf(IOException.class)
                .hasMessageContaining("Read-only");
        assertThatThrownBy(() -> host.snapshot(GROUP, snap, "snap-2", call())).isInstanceOf(HostException.class);
        host.removeSnapshot(GROUP, snap, "snap-1", call());
        assertThat(host.snapshots(GROUP, snap, call())).containsExactly("snap-2");
        Services.takeAway(host.adapter());
        Mounts.unmount(EXEC, mount, call());
        assertThatThrownBy(
                        () -> new MountedVolumes(EXEC, (g, v) -> mount, (g, v) -> Optional.empty()).root(GROUP, "tank"))
                .hasMessageContaining("is not mounted");
    }

    @Test
    void scrubReadsAllDataAndFindsDamage() throws Exception {
        AutoService scrub = Services.let(host.adapter(), Services.of(Kind.SCRUB));
        Files.writeString(mount.resolve("f"), RECORD.repeat(2000));
        run("btrfs", "filesystem", "sync", mount);
        assertThat(host.scrub(GROUP, scrub, call())).endsWith("bytes read, no errors");
        corrupt(dir.resolve("tank.img"), RECORD + RECORD);
        assertThatThrownBy(() -> host.scrub(GROUP, scrub, call()))
                .isInstanceOf(HostException.class)
                .hasMessageContaining("0 repaired");
        host.endLeft(GROUP, scrub, call());
        Services.takeAway(host.adapter());
    }

    @ParameterizedTest
    @CsvSource({
        "true, false",
        "mount --mkdir -t tmpfs none back/data, true",
        "mount -t tmpfs none back, true",
        "install -D /dev/null back/.sfo/states/000001-2020-01-01T000000.000Z/manifest.json, true"
    })
    void flushesEachFileUnlessOneFlushCoversTheDestination(String mounting, boolean eachFile) throws Exception {
        Path there = mountNew("back", "btrfs", 128);
        sh(mounting);
        atEnd(() -> attempt("sh", "-c", "umount $0/data || { [ $(stat -fc %T $0) = tmpfs ] && umount $0; }", there));
        Files.writeString(mount.resolve("f"), "one");
        List<String> commands = new CopyOnWriteArrayList<>();
        Exec recording = new Exec(argv -> {
            commands.add(String.join(" ", argv));
            return argv;
        });
        Services.sync(
                Unguarded.services(
                        dir.resolve("run"),
                        recording,
                        new MountedVolumes(EXEC, (_, _) -> mount, (_, _) -> Optional.empty())),
                startSync(there.toString(), false));

        assertThat(there.resolve("f")).hasContent("one");
        assertThat(commands.toString().contains(" --fsync --stats ")).isEqualTo(eachFile);
        assertThat(commands.contains("sync -f " + there)).isEqualTo(!eachFile);
    }

    @Test
    void aReadErrorBeforeTheFirstByteOfAStreamIsRecognised() throws Exception {
        Destination to = Destination.parse("btrfs://" + mountNew("back", "btrfs", 128));
        host.snapshot(GROUP, startSync("btrfs://" + to.text(), false), "s1", call());
        String fail = "echo 'ERROR: send ioctl failed with -5: Input/output error' >&2; exit 1";
        Exec failing = new Exec(argv -> argv.contains("send") ? List.of("sh", "-c", fail) : argv);
        SnapshotVolume volume = new MountedVolumes(failing, (_, _) -> mount, (_, _) -> Optional.empty())
                .snapshots(GROUP, "tank")
                .orElseThrow();
        assertThatThrownBy(() -> volume.send("s1", Optional.empty(), to, call()))
                .isInstanceOf(SnapshotVolume.Unreadable.class);
    }

    @Test
    void sendsIncrementallyAndIgnoresPartialSnapshot() throws Exception {
        Path there = mountNew("back", "btrfs", 128);
        Path copies = Files.createDirectories(there.resolve("copies"));
        AutoService sync = startSync("btrfs://" + copies, false);
        host.check(GROUP, sync, call());
        assertThat(host.sent(GROUP, sync, call())).isEmpty();
        Files.writeString(mount.resolve("f"), "one");
        host.snapshot(GROUP, sync, "s1", call());
        host.send(GROUP, sync, "s1", Optional.empty(), call());
        Files.writeString(mount.resolve("f"), "two");
        host.snapshot(GROUP, sync, "s2", call());
        host.send(GROUP, sync, "s2", Optional.of("s1"), call());
        assertThat(copies.resolve("s1/f")).hasContent("one");
        assertThat(copies.resolve("s2/f")).hasContent("two");
        // The leftover of an interrupted receive.
        run("btrfs", "subvolume", "create", copies.resolve("s3"));
        assertThat(host.sent(GROUP, sync, call())).containsExactlyInAnyOrder("s1", "s2");
        host.removeSent(GROUP, sync, "s1", call());
        assertThat(host.sent(GROUP, sync, call())).containsExactly("s2");

        String earlier = sync.snapshotAt(Instant.EPOCH);
        host.snapshot(GROUP, sync, earlier, call());
        host.send(GROUP, sync, earlier, Optional.empty(), call());
        host.requireDestination(GROUP, sync, call());
        host.removeSnapshot(GROUP, sync, earlier, call());
        assertThatThrownBy(() -> host.requireDestination(GROUP, sync, call())).hasMessageContaining("sfo job adopt");
        host.adoptDestination(GROUP, sync, false, call());
        host.requireDestination(GROUP, sync, call());
        assertThat(copies.resolve(earlier + ".earlier/f")).hasContent("two");

        AutoService inside = startSync("btrfs://" + mount, false);
        assertThatThrownBy(() -> host.check(GROUP, inside, call())).hasMessageContaining("outside the volume");
        Mounts.unmount(EXEC, there, call());
        AutoService gone = startSync("btrfs://" + there, false);
        assertThatThrownBy(() -> host.check(GROUP, gone, call())).isInstanceOf(HostException.class);
    }

    @Test
    void syncIsConsistentAndRemovesItsSnapshot() throws Exception {
        assumeTrue(Copying.lacks().isEmpty(), "needs rsync");
        Path there = Files.createDirectories(dir.resolve("there"));
        AutoService sync = startSync(there.toString(), true);
        Files.createDirectories(mount.resolve("luns"));
        Files.createDirectories(mount.resolve(".sfo"));
        Files.writeString(mount.resolve("luns/vm-1"), "disk");
        Files.writeString(mount.resolve(".sfo/claim"), "own");
        // The leftover of an interrupted run.
        host.adapter().apply(Services.letting(sync, Services.of(Kind.SNAP)), call());
        host.snapshot(GROUP, Services.of(Kind.SNAP), ".sync-sync", call());
        assertThat(Services.sync(host, sync)).startsWith("1 files copied");
        assertThat(there.resolve("luns/vm-1")).hasContent("disk");
        assertThat(there.resolve(".sfo/claim")).doesNotExist();
        assertThat(there.resolve(".snapshots")).doesNotExist();
        assertThat(host.snapshots(GROUP, Services.of(Kind.SNAP), call())).isEqualTo(List.of());
    }

    private List<String> nestedFiles() throws Exception {
        Files.createDirectory(mount.resolve("data"));
        List<String> files = new ArrayList<>();
        for (String child : List.of("data/a [1]", "data/a [1]/deep", "luns")) {
            run("btrfs", "subvolume", "create", mount + "/" + child);
            Files.writeString(mount.resolve(child + "/f"), "x");
            files.add(child + "/f");
        }
        return files;
    }

    @Test
    void syncCopiesNestedSubvolumes() throws Exception {
        List<String> files = nestedFiles();
        Path there = Files.createDirectory(dir.resolve("there"));
        AutoService sync = startSync(there.toString(), true);
        assertThat(Services.sync(host, sync)).startsWith("3 files copied, 3 bytes");
        files.forEach(file -> assertThat(there.resolve(file)).hasContent("x"));
        Files.delete(mount.resolve(files.get(0)));
        assertThat(Services.sync(host, sync)).startsWith("0 files");
        assertThat(there.resolve(files.get(0))).doesNotExist();
        assertThat(there.resolve(files.get(1))).exists();
        assertThat(mount.resolve(".snapshots")).isEmptyDirectory();
    }

    @Test
    void snapshotIncludesNestedSubvolumesAndAStreamNamesThoseThatAreNestedTwice() throws Exception {
        List<String> files = nestedFiles();
        Files.createDirectory(mount.resolve(".snapshots"));
        run("btrfs", "subvolume", "create", mount + "/.snapshots/.unfinished");
        AutoService sync = startSync("btrfs://" + dir, false);
        host.snapshot(GROUP, sync, "s1", call());
        for (String file : files) {
            Path copy = mount.resolve(".snapshots/s1").resolve(file);
            assertThat(copy).hasContent("x");
            assertThatThrownBy(() -> Files.delete(copy)).hasMessageContaining("Read-only");
        }
        String names = ": data/a [1]. Nothing was sent";
        assertThatThrownBy(() -> host.check(GROUP, sync, call())).hasMessageContaining(names);
        assertThatThrownBy(() -> host.send(GROUP, sync, "s1", Optional.empty(), call()))
                .hasMessageContaining(names);
        host.removeSnapshot(GROUP, sync, "s1", call());
        assertThat(mount.resolve(".snapshots")).isEmptyDirectory();
        files.forEach(file -> assertThat(mount.resolve(file)).exists());
    }

    private void createFullHomes(int count) {
        sh("""
                cd tank; btrfs quota enable .; mkdir homes
                for n in $(seq $0); do btrfs subvolume create homes/u$n; echo $n >homes/u$n/f; done
                btrfs filesystem sync .
                for home in homes/*; do btrfs qgroup limit 4K $home; done
                """, count);
    }

    @Test
    void fortyFullHomeFoldersAreSnapshottedAndRemovedByAFewProcessesAndCommits() throws Exception {
        createFullHomes(40);
        List<List<String>> commands = new ArrayList<>();
        BtrfsVolume volume = new BtrfsVolume(
                new Exec(argv -> {
                    commands.add(argv);
                    return argv;
                }),
                mount);

        volume.take("s1", call());
        assertThat(sh("btrfs subvolume list -rc tank | cut -d' ' -f6 | sort -u").lines())
                .as("the commits in which the parts were taken")
                .hasSizeLessThan(15);
        assertThat(sh("cat tank/.snapshots/s1/homes/*/f").lines()).hasSize(40);
        assertThat(sh("btrfs subvolume list -r tank").lines()).hasSize(41);
        assertThat(volume.names(call())).containsExactly("s1");
        volume.remove("s1", call());

        assertThat(mount.resolve(".snapshots")).isEmptyDirectory();
        assertThat(commands).hasSizeLessThan(25);
    }

    @Test
    void aSubvolumeThatAppearsDuringASnapshotIsInIt() throws Exception {
        BtrfsVolume volume = new BtrfsVolume(
                new Exec(argv -> {
                    if (argv.contains("-r") && !Files.exists(mount.resolve("new"))) {
                        sh("btrfs subvolume create tank/new; echo x >tank/new/f");
                    }
                    return argv;
                }),
                mount);

        volume.take("s1", call());

        assertThat(mount.resolve(".snapshots/s1/new/f")).hasContent("x");
    }

    @Test
    void subvolumesAreSentIncrementallyAndFollowTheirSnapshot() throws Exception {
        createFullHomes(2);
        Path there = mountNew("back", "btrfs", 128);
        Destination to = Destination.parse("btrfs://" + there);
        BtrfsVolume volume = new BtrfsVolume(EXEC, mount);
        for (String name : List.of("s1", "s2")) {
            sh("btrfs subvolume create tank/homes/new-$0", name);
            volume.take(name, call());
            volume.send(name, Optional.of("s1").filter(base -> !base.equals(name)), to, call());
        }

        assertThat(volume.sent(to, call())).containsExactly("s1", "s2");
        assertThat(there.resolve("s2.nested/homes/u2/f")).hasContent("2");
        assertThat(sh("btrfs subvolume show back/s1.nested/homes/u2")).contains("s2.nested/homes/u2");
        volume.removeSent("s1", to, call());
        volume.setAside(List.of("s2"), to, call());
        assertThat(sh("ls back").lines()).containsExactly("s2.earlier", "s2.earlier.nested");
    }

    @Test
    void tierMovesFilesOutOfAFullHomeFolder() throws Exception {
        createFullHomes(1);
        sh("mkdir there tank/.sfo; echo '4096 each homes' >tank/.sfo/quotas");
        AutoService tier = Services.let(
                host.adapter(), Services.of(Kind.TIER, "", dir + "/there", false, new Selection("", 0, 1)));

        host.move(GROUP, tier, host.candidates(GROUP, tier, file -> true, 10, call()), call());

        assertThat(dir.resolve("there/homes/u1/f")).hasContent("1");
        assertThat(mount.resolve("homes/u1")).isEmptyDirectory();
        assertThat(sh("btrfs qgroup show -rf --raw tank/homes/u1")).contains(" 4096 ");
    }

    @Test
    void tierMovesFilesOutOfWritableNestedSubvolumes() throws Exception {
        List<String> files = nestedFiles();
        run("btrfs", "subvolume", "snapshot", "-r", mount + "/luns", mount + "/frozen");
        Path there = Files.createDirectory(dir.resolve("there"));
        AutoService tier = Services.let(
                host.adapter(), Services.of(Kind.TIER, "", there.toString(), false, new Selection("", 0, 1)));
        assertThat(host.move(GROUP, tier, host.candidates(GROUP, tier, file -> true, 10, call()), call())
                        .moved())
                .isEqualTo(2);
        assertThat(there.resolve(files.get(1))).hasContent("x");
        assertThat(mount.resolve("luns/f")).exists();
    }

    private AutoService startSync(String destination, boolean deletes) throws HostException {
        return Services.let(host.adapter(), Services.of(Kind.SYNC, "", destination, deletes, Selection.NONE));
    }
}
