package sfo.ops.volume.disk;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class DiskSamplesTest {
    @Test
    void coverAllOfASmallDisk() {
        assertThat(DiskSamples.offsets((100L << 20) + 512))
                .containsExactly(
                        LongStream.rangeClosed(0, 100).map(index -> index << 20).toArray());
        assertThat(DiskSamples.offsets(0)).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(longs = {1L << 30, 20L << 40, 1L << 60})
    void areFewOnAnyDiskAndIncludeBothEnds(long bytes) {
        assertThat(DiskSamples.offsets(bytes)).hasSizeLessThan(200).contains(0, bytes / 2, bytes - (1 << 20));
    }
}
