package sfo.ops.volume.qemu;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static sfo.ops.Samples.GROUP;

import java.util.Map;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import sfo.ops.Samples;
import sfo.ops.Sandbox;
import sfo.protocol.model.Volume;
import sfo.testing.HostTest;
import sfo.testing.SimulatedDisk;

/** The built-in mirror takes a disk without a signature only if it is blank, or has been wiped. */
@HostTest
class ForeignDataTest extends Sandbox {
    private final MirrorPair pair = new MirrorPair(this);

    private static Volume on(String disk) {
        return Samples.volume("v1", 32 << 20, Volume.FileSystem.EXT4, Map.of("b", disk));
    }

    @ParameterizedTest
    @CsvSource({"64, 0", "64, 37", "64, 63", "8388608, 1", "8388608, 4194304", "8388608, 8388607"})
    void dataIsRefusedUntilTheDiskIsWiped(long mebibytes, long at) throws Exception {
        String disk = loopDevice("disk", mebibytes << 20);
        Volume volume = on(disk);
        sh("yes | dd of=$0 bs=1M seek=$1 count=1 iflag=fullblock conv=fsync", disk, at);

        assertThatThrownBy(() -> pair.b.mirror.checkBacking(GROUP, volume, false, call()))
                .hasMessageContainingAll("data without a known signature at " + at + " MiB", "add --wipe");
        assertThatThrownBy(() -> pair.b.mirror.create(GROUP, volume, call())).hasMessageContaining("add --wipe");
        assertThat(sh("dd if=$0 bs=1M skip=$1 count=1 | head -1", disk, at)).isEqualTo("y");

        pair.b.mirror.wipeBacking(GROUP, volume, call());
        pair.b.mirror.create(GROUP, volume, call());
        pair.b.mirror.destroy(GROUP, volume, call());
        pair.b.mirror.checkBacking(GROUP, volume, false, call());
        assertThat(Long.parseLong(sh("du -m disk | cut -f1"))).isLessThanOrEqualTo(2);
    }

    @Test
    void erasedFlashMemoryIsBlank() throws Exception {
        String disk = loopDevice("disk", 32 << 20);
        sh("head -c 32M /dev/zero | tr '\\0' '\\377' >$0", disk);

        pair.b.mirror.checkBacking(GROUP, on(disk), false, call());
    }

    @Test
    void aDiskThatCannotBeReadIsNotBlank() {
        SimulatedDisk disk = simulatedDisk(64 << 20);
        Volume volume = on(disk.attachDevice(UnaryOperator.identity()));
        disk.failReads(40 << 20, 4096);

        assertThatThrownBy(() -> pair.b.mirror.checkBacking(GROUP, volume, false, call()))
                .hasMessageContaining("cannot tell whether");
    }

    @Test
    void aDiskIsNotIdentifiedAgainIfItHoldsData() throws Exception {
        String disk = loopDevice("disk", 32 << 20);
        Volume volume = on(disk);
        pair.b.mirror.create(GROUP, volume, call());
        sh(
                "rm $1/g1/v1.identity; yes | dd of=$0 bs=1M count=1 iflag=fullblock conv=fsync",
                disk,
                pair.b.mirror.records());

        assertThatThrownBy(() -> pair.b.mirror.verifyBacking(GROUP, volume, call()))
                .hasMessageContaining("is not the disk of volume");
    }

    @Test
    void aDiskMustStillBeBlankAtItsFirstCopy() throws Exception {
        String disk = loopDevice("disk", 32 << 20);
        Volume volume = on(disk);
        pair.b.mirror.create(GROUP, volume, call());
        sh("yes | dd of=$0 bs=1M count=1 iflag=fullblock conv=fsync", disk);

        assertThatThrownBy(() -> pair.b.mirror.openTarget(GROUP, volume, Samples.claim(1, "a"), false, call()))
                .hasMessageContaining("data without a known signature");
    }
}
