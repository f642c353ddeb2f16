package sfo.ops.volume.qemu;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;
import static sfo.ops.volume.qemu.MirrorRig.GROUP;
import static sfo.ops.volume.qemu.MirrorRig.call;
import static sfo.ops.volume.qemu.MirrorRig.claim;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.ResourceLock;
import sfo.ops.api.HostException;
import sfo.ops.volume.VolumeHealth;
import sfo.ops.volume.VolumeHealth.Symptom;
import sfo.ops.volume.disk.DeviceHealth;
import sfo.protocol.model.Claim;
import sfo.protocol.model.Fault;
import sfo.protocol.model.MirrorState.Sync;
import sfo.protocol.model.Volume;
import sfo.testing.HostTest;

/** One range of a disk fails, and its size stays the same. */
@HostTest
@ResourceLock("mounts")
class BadSectorsTest {
    private static final Claim FIRST = claim(1, "a");
    private static final Claim SECOND = claim(2, "b");
    /** The 21st MiB fails while the file no-reads or no-writes exists. */
    private static final String ATTACH = """
            cd $0; export D=$0; truncate -s 24M platter; : >file
            bad='[ $4 -lt 22020096 -a $(($3 + $4)) -gt 20971520 ] && echo EIO >&2 && exit 1'
            nbdkit -P pid -U $D/nbd eval get_size='echo 24M' flush=: \\
              pread='[ -e $D/no-reads ] && '"$bad"'; dd if=$D/platter bs=1M skip=$4 count=$3 iflag=skip_bytes,count_bytes status=none' \\
              pwrite='[ -e $D/no-writes ] && '"$bad"'; dd of=$D/platter bs=1M seek=$4 oflag=seek_bytes conv=notrunc status=none' >log 2>&1
            nbdfuse $D/file "nbd+unix:///?socket=$D/nbd" >>log 2>&1 &
            while [ "$(stat -c %s file)" = 0 ]; do sleep 0.02; done
            losetup --find --show file
            """;

    @TempDir
    Path disk;

    private MirrorRig rig;
    private String device;
    private Volume volume;

    @BeforeEach
    void attach() throws Exception {
        rig = new MirrorRig();
        device = rig.exec.need(call(), "sh", "-ec", ATTACH, disk.toString()).strip();
        volume = new Volume(
                "v1",
                24 << 20,
                Volume.FileSystem.EXT4,
                Volume.Mode.SYNCHRONOUS,
                Volume.LinkLoss.SOLO,
                MirrorRig.PORT,
                Map.of("a", device));
        rig.serving(volume, FIRST);
        rig.a.unmount(volume, FIRST);
        assertThat(fault(Symptom.NONE)).isEmpty();
    }

    @AfterEach
    void end() throws Exception {
        if (rig != null) {
            rig.end();
            rig.exec.need(
                    call(),
                    "sh",
                    "-c",
                    "losetup -d $1; umount -l $0/file; kill $(cat $0/pid)",
                    disk.toString(),
                    device);
        }
    }

    private Path fail(String requests) throws Exception {
        rig.exec.need(call(), "dd", "if=" + disk.resolve("file"), "iflag=nocache", "count=0");
        return Files.createFile(disk.resolve("no-" + requests));
    }

    private Optional<Fault.Kind> fault(Symptom symptom) throws HostException {
        return rig.a.mirror.health(GROUP, volume).diagnose(symptom, call()).map(Fault::kind);
    }

    private boolean writes(MirrorRig.Appliance primary) throws HostException {
        return rig.exec
                .run(
                        call(),
                        "dd",
                        "if=/dev/urandom",
                        "of=" + primary.mirror.disk(GROUP, "v1"),
                        "bs=4K",
                        "seek=5200",
                        "count=1",
                        "conv=notrunc,fsync")
                .ok();
    }

    private void moveToB() throws Exception {
        rig.a.demote(volume, FIRST);
        rig.b.promote(volume, SECOND);
    }

    @Test
    void aFailedWriteIsReportedUntilTheWholeDiskWasRewritten() throws Exception {
        Path bad = fail("writes");
        assertThat(writes(rig.a)).isFalse();
        rig.a.restartAgent();
        assertThat(fault(Symptom.NONE)).contains(Fault.Kind.MEDIA);
        assertThat(fault(Symptom.FAILS)).contains(Fault.Kind.DISK);
        assertThat(rig.a.state(volume).sync()).isEqualTo(Sync.REPLICATING);

        moveToB();
        rig.a.restartAgent();
        rig.begin(rig.b, rig.a, volume, SECOND);
        rig.b.await(volume, Sync.SOLO);
        assertThat(fault(Symptom.UNUSED)).contains(Fault.Kind.MEDIA);

        Files.delete(bad);
        rig.mirror(rig.b, rig.a, volume, SECOND);
        assertThat(fault(Symptom.UNUSED)).isEmpty();
    }

    @Test
    void aStandbyReportsItsFailedWrite() throws Exception {
        moveToB();
        rig.mirror(rig.b, rig.a, volume, SECOND);
        fail("writes");
        assertThat(writes(rig.b)).isTrue();
        assertThat(fault(Symptom.UNUSED)).contains(Fault.Kind.MEDIA);
        assertThat(rig.b.mirror.health(GROUP, volume).diagnose(Symptom.NONE, call()))
                .isEmpty();
    }

    @Test
    void aFailedReadIsReportedUntilTheDiskReadsBack() throws Exception {
        Path bad = fail("reads");
        VolumeHealth asSharedDisk = new DeviceHealth(rig.exec, GROUP, volume, Path.of(device));
        assertThat(asSharedDisk.diagnose(Symptom.NONE, call())).isEmpty();
        assertThat(rig.exec
                        .run(call(), "md5sum", rig.a.mirror.disk(GROUP, "v1").toString())
                        .ok())
                .isFalse();
        assertThat(fault(Symptom.NONE)).contains(Fault.Kind.MEDIA);
        await("the kernel, which limits its messages, logs an error")
                .atMost(Duration.ofSeconds(30))
                .until(() -> {
                    rig.exec.run(
                            call(),
                            "dd",
                            "if=" + device,
                            "of=/dev/null",
                            "bs=4K",
                            "skip=5200",
                            "count=1",
                            "iflag=direct");
                    return asSharedDisk
                            .diagnose(Symptom.NONE, call())
                            .map(Fault::kind)
                            .equals(Optional.of(Fault.Kind.STORAGE));
                });

        moveToB();
        Files.delete(bad);
        assertThat(fault(Symptom.UNUSED)).contains(Fault.Kind.MEDIA);
        rig.mirror(rig.b, rig.a, volume, SECOND);
        await().until(() -> fault(Symptom.UNUSED).isEmpty());
    }

    @Test
    void aResyncThatFindsABadSectorChangesNothingAndIsNotRepeated() throws Exception {
        rig.a.in(() -> {
            rig.a.mirror.disconnect(GROUP, volume, call());
            rig.a.mirror.distrust(GROUP, volume, call());
            return 0;
        });
        rig.a.mount(volume, FIRST);
        MirrorRig.write(rig.a.point().resolve("data/alone"), 1);
        Path before = Files.copy(rig.image("b"), disk.resolve("before"));
        fail("reads");

        rig.begin(rig.a, rig.b, volume, FIRST);
        rig.a.await(volume, Sync.SOLO);

        assertThat(fault(Symptom.NONE)).contains(Fault.Kind.MEDIA);
        assertThat(Files.mismatch(before, rig.image("b"))).isEqualTo(-1);
        assertThat(rig.b.state(volume).otherCopies().older()).isTrue();
        assertThatThrownBy(() -> rig.begin(rig.a, rig.b, volume, FIRST)).hasMessageContaining(device);
    }
}
