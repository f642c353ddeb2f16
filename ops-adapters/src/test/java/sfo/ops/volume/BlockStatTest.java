package sfo.ops.volume;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class BlockStatTest {
    /** This reading and the first case come from a device-mapper device over a hung disk, on Linux 6.1. */
    private static final String EARLIER = "223 0 17380 840 17898 0 590988 44870 58 491980 45710";

    @TempDir
    Path device;

    @ParameterizedTest(name = "{0}")
    @CsvSource({
        "counted at its start,       224 0 17381 840 17898 0 590988 44870 59 493030 45710, false",
        "started but not counted,    223 0 17380 840 17898 0 590988 44870 59 493030 45710, false",
        "nothing new,                223 0 17380 840 17898 0 590988 44870 58 493030 45710, false",
        "completed within one tick,  223 0 17380 840 17899 0 590996 44870 58 493030 45710, true",
        "completed in a rising load, 223 0 17380 840 17899 0 590996 44990 70 493030 45830, true",
        "counted earlier and ended,  223 0 17380 840 17898 0 590988 44990 57 493030 45830, true"
    })
    void onlyACompletedRequestIsProgress(String request, String later, boolean progress) throws IOException {
        assertThat(read(later).hasCompletedSince(read(EARLIER))).as(request).isEqualTo(progress);
    }

    private BlockStat read(String stat) throws IOException {
        Files.writeString(device.resolve("stat"), stat);
        return BlockStat.read(device).orElseThrow();
    }
}
