package sfo.ops.iscsi;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import sfo.ops.Samples;
import sfo.ops.Sandbox;
import sfo.ops.exec.Exec;
import sfo.ops.volume.ZfsDaemon;
import sfo.ops.volume.fs.BtrfsVolume;
import sfo.ops.volume.fs.Zfs;
import sfo.protocol.model.Cidr;
import sfo.protocol.model.FailoverInterface;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.IscsiTarget;
import sfo.protocol.model.Lun;
import sfo.protocol.model.MacChoice;
import sfo.protocol.model.Reason;
import sfo.protocol.model.Volume.FileSystem;
import sfo.testing.HostTest;

/** Overwrites LUN files on real file systems, as both iSCSI servers do, while other files take the free space. */
@HostTest
class LunSpaceTest extends Sandbox {
    private static final Lun LUN = new Lun(1, "tank", "luns/vm-1", 32L << 20, "5f0c3b2a19d84e77");
    private static final Lun GROWN = LUN.withBytes(48L << 20);

    private AllocatedFiles files = files(EXEC);
    private FileSystem type = FileSystem.EXT4;
    private List<String> zfs = List.of();

    private AllocatedFiles files(Exec exec) {
        return new AllocatedFiles(exec, (group, volume) -> dir.resolve(volume));
    }

    private Path mount(String name) throws Exception {
        type = FileSystem.valueOf(name.toUpperCase(Locale.ROOT));
        if (type == FileSystem.ZFS) {
            zfs = ZfsDaemon.start(this, "a").within();
            files = files(new Exec(argv -> argv.get(0).equals("zfs")
                    ? Stream.concat(zfs.stream(), argv.stream()).toList()
                    : argv));
            Path image = sparseFile(dir.resolve("tank.img"), 128L << 20);
            run(zfs, "zpool", "create", "-O", "mountpoint=" + dir.resolve("tank"), "g1.tank", image);
            return dir.resolve("tank");
        }
        if (type == FileSystem.BTRFS) {
            requireBtrfs();
        }
        return mountNew("tank", name, type == FileSystem.XFS ? 300 : 192);
    }

    private List<Reason> findings(Lun lun) {
        FailoverInterface address = new FailoverInterface(
                "fo0",
                List.of(Cidr.parse("10.77.0.100/24")),
                new MacChoice(MacChoice.Kind.NONE, Optional.empty()),
                List.of(),
                List.of(),
                Map.of());
        GroupDefinition group = new GroupDefinition(
                        "g1",
                        1,
                        "a",
                        List.of("a", "b"),
                        List.of(address),
                        List.of(Samples.volume("tank", 192 << 20, type)),
                        List.of(Samples.nfs("n", 1, "data")))
                .withTargets(List.of(
                        new IscsiTarget("vm", IscsiTarget.iqn("g1", "vm"), 1, List.of(lun), List.of(), List.of())));
        return files.keepReserved(group, call());
    }

    private void fill() {
        sh("! dd if=/dev/zero of=tank/fill bs=1M conv=fsync; sync -f tank");
    }

    private void leaveFree(int mebibytes) {
        long taken = (dir.resolve("tank").toFile().getUsableSpace() >> 20) - mebibytes;
        sh("dd if=/dev/zero of=tank/fill bs=1M count=$0 conv=fsync; sync -f tank", taken);
    }

    /** Writes single sectors, then all of the LUN, and then most of each range twice more. */
    private void overwrite(Lun lun) {
        sh("""
                write() { dd if=/dev/zero of=tank/luns/vm-1 conv=notrunc oflag=dsync status=none "$@"; }
                for at in $(seq 0 4 $(($0 - 4))); do write bs=512 seek=$((at * 2048 + 77)) count=1; done
                for count in 4 3 3; do
                    for at in $(seq 0 4 $(($0 - 4))); do write bs=1M seek=$at count=$count; done
                done""", lun.bytes() >> 20);
    }

    @ParameterizedTest
    @ValueSource(strings = {"ext4", "xfs", "btrfs", "zfs"})
    void aNewAndGrownLunIsOverwrittenOnAFullVolume(String name) throws Exception {
        mount(name);
        files.make("g1", LUN, call());
        files.grow("g1", GROWN, call());
        fill();

        overwrite(GROWN);
        assertThat(findings(GROWN)).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(strings = {"ext4", "xfs", "btrfs"})
    void holesAreReportedUntilThereIsRoomToAllocateThem(String name) throws Exception {
        mount(name);
        files.make("g1", LUN, call());
        sh(
                "echo kept | dd of=tank/luns/vm-1 conv=notrunc,fsync; fallocate -p -o 8M -l 24M tank/luns/vm-1; sync -f tank");
        fill();
        assertThat(findings(LUN))
                .singleElement()
                .extracting(Reason::text)
                .asString()
                .contains("24 MiB", "not allocated");

        sh("rm tank/fill; sync -f tank");
        until(() -> findings(LUN).isEmpty());
        assertThat(sh("head -c 4 tank/luns/vm-1")).isEqualTo("kept");
        fill();
        overwrite(LUN);
    }

    @Test
    void aLinkOutOfTheVolumeIsNotAllocated() throws Exception {
        mount("ext4");
        sh("mkdir tank/luns; truncate -s 32M outside; ln -s $PWD/outside tank/luns/vm-1");

        assertThat(findings(LUN)).hasSize(1);
        assertThat(sh("stat -c %b outside")).isEqualTo("0");
    }

    @Test
    void aCopyOnWriteFileIsReportedWithCommandsThatRewriteIt() throws Exception {
        mount("btrfs");
        sh("mkdir tank/luns; echo kept >tank/luns/vm-1; fallocate -l 32M tank/luns/vm-1");
        String mend = findings(LUN).get(0).mend();
        assertThat(mend).endsWith(" && sfo target resolve g1 vm --lun 1 --use restored -y");

        sh(mend.substring(mend.indexOf("run: ") + 5, mend.indexOf(" && sfo")));
        until(() -> findings(LUN).isEmpty());
        assertThat(sh("head -c 4 tank/luns/vm-1")).isEqualTo("kept");
        fill();
        overwrite(LUN);
    }

    @Test
    void aFileThatIsCopiedIntoTheDirectoryIsOverwrittenInPlace() throws Exception {
        new LunDirectory(new Zfs(EXEC, List.of()), mount("btrfs"), "g1.tank").create(call());
        sh("truncate -s 32M sparse; cp sparse tank/luns/vm-1");

        until(() -> findings(LUN).isEmpty());
        fill();
        overwrite(LUN);
    }

    @Test
    void btrfsSnapshotsAreReportedWhileRoomRemainsEvenAfterTheyAreDestroyed() throws Exception {
        BtrfsVolume volume = new BtrfsVolume(EXEC, mount("btrfs"));
        files.make("g1", GROWN, call());
        volume.take("s", call());
        assertThat(findings(GROWN)).isEmpty();
        volume.remove("s", call());
        leaveFree(20);

        assertThat(findings(GROWN))
                .singleElement()
                .extracting(Reason::mend)
                .asString()
                .contains("keep 24 MiB free");
    }

    @Test
    void zfsSnapshotsAreReportedWhileRoomRemains() throws Exception {
        mount("zfs");
        files.make("g1", GROWN, call());
        overwrite(GROWN);
        run(zfs, "zfs", "snapshot", "-r", "g1.tank@s");
        assertThat(findings(GROWN)).isEmpty();
        leaveFree(4);
        run(zfs, "zfs", "snapshot", "g1.tank@flushed");

        assertThat(findings(GROWN))
                .singleElement()
                .extracting(Reason::text)
                .asString()
                .contains("after a snapshot");
    }

    @Test
    void whatZfsSnapshotsHoldIsNotTakenFromTheReservation() throws Exception {
        mount("zfs");
        files.make("g1", LUN, call());
        String write = "dd if=/dev/zero of=tank/luns/vm-1 bs=1M count=16 conv=notrunc,fsync";
        sh(write);
        run(zfs, "zfs", "snapshot", "-r", "g1.tank@s");
        sh(write);
        run(zfs, "zfs", "snapshot", "g1.tank@flushed");
        files.grow("g1", GROWN, call());

        assertThat(Long.parseLong(run(zfs, "zfs", "get", "-Hp", "-o", "value", "reservation", "g1.tank/luns")
                        .strip()))
                .isGreaterThan(64L << 20);
    }

    @Test
    void aLunThatSharesItsDatasetIsReportedWhileRoomRemains() throws Exception {
        mount("zfs");
        sh("mkdir tank/luns; truncate -s 32M tank/luns/vm-1");
        assertThat(findings(LUN)).isEmpty();
        leaveFree(20);

        until(() -> findings(LUN).stream().anyMatch(reason -> reason.text().contains("not allocated")));
    }
}
