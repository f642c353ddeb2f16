package sfo.ops.volume.drbd.kernel;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.file.Files;
import java.util.BitSet;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import sfo.ops.Sandbox;
import sfo.ops.volume.Backing;
import sfo.ops.volume.ResyncGate.Marks;
import sfo.protocol.model.Volume;
import sfo.testing.HostTest;

/** Reads metadata that drbdmeta has written, in the formats of DRBD 8.4 and 9. */
@HostTest
class DrbdBitmapTest extends Sandbox {
    private final Backing disk = new Backing(
            dir.resolve("disk"),
            new Volume(
                    "tank",
                    60L << 20,
                    Volume.FileSystem.BTRFS,
                    Volume.Mode.SYNCHRONOUS,
                    Volume.LinkLoss.SOLO,
                    7810,
                    Map.of()));

    private String meta(String format, String command) {
        return sh("drbdmeta --force - $0 disk internal " + command, format);
    }

    private BitSet unexplained(boolean blank) throws Exception {
        return Marks.NONE.unexplained(DrbdSuperblock.readBitmap(disk, blank, false));
    }

    @ParameterizedTest
    @ValueSource(strings = {"v08", "v09"})
    void findsTheMarkedPieces(String format) throws Exception {
        require("drbdmeta");
        sh("truncate -s 64M disk");
        meta(format, format.equals("v08") ? "create-md" : "create-md 1");
        assertThat(unexplained(false).cardinality()).isEqualTo(60);
        assertThat(unexplained(true).isEmpty()).isTrue();

        // A word of the dump covers 256 KiB.
        Files.writeString(
                dir.resolve("dump"),
                meta(format, "dump-md")
                        .replace("0x0000000000000004;", "0x1234567812345678;")
                        .replace("la-size-sect 0;", "la-size-sect 122880;")
                        .replaceFirst(
                                "(?s)((?:bm|bitmap\\[0]) \\{).*?}",
                                "$1 20 times 0x0000000000000000; 0x0000010000000000; 219 times 0x0000000000000000; }"));
        meta(format, "restore-md dump");
        assertThat(unexplained(false).stream()).containsExactly(5);
    }

    @Test
    void refusesADiskWithoutMetadata() {
        sh("truncate -s 64M disk");
        assertThatThrownBy(() -> DrbdSuperblock.readBitmap(disk, false, false)).hasMessageContaining("DRBD's metadata");
    }
}
