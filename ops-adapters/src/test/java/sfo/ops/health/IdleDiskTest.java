package sfo.ops.health;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.junit.jupiter.api.Test;
import sfo.ops.health.IdleDisk.Use;

class IdleDiskTest {
    private static final long STEP = Duration.ofSeconds(3).toNanos();

    private final IdleDisk disk = new IdleDisk(0);
    private long now;
    private long counter;

    /** Advances the time, and returns the number of probes. Each probe causes some I/O afterwards. */
    private int pass(Duration time, long sectorsPerStep) {
        int probes = 0;
        for (long end = now + time.toNanos(); now < end; now += STEP) {
            counter += sectorsPerStep;
            if (disk.use(counter, now) == Use.IN_USE) {
                probes++;
                disk.onProbed(counter, now);
                counter += 16;
            }
        }
        return probes;
    }

    @Test
    void aVolumeThatOnlyTheProbeWritesToIsLeftAlone() {
        assertThat(pass(IdleDisk.AWAKE, 0)).isPositive();
        assertThat(pass(Duration.ofHours(1), 0)).isZero();
    }

    @Test
    void oneRequestToAnIdleVolumeStartsTheProbesAgain() {
        pass(Duration.ofHours(1), 0);
        assertThat(pass(Duration.ofSeconds(3), 1)).isOne();
    }

    @Test
    void aSmallWriteJustAfterThePauseIsNoticedButIsNoUse() {
        pass(IdleDisk.AWAKE.plusSeconds(30), 0);

        assertThat(disk.use(counter + 1, now)).isEqualTo(Use.DOUBTFUL);
        counter += 9;
        disk.onWrittenQuietly(counter);
        assertThat(disk.use(counter, now)).isEqualTo(Use.IDLE);
        assertThat(pass(Duration.ofHours(1), 0)).isZero();
    }

    @Test
    void aBusyVolumeIsProbedWithoutABreak() {
        assertThat(pass(Duration.ofHours(1), IdleDisk.NOISE + 1)).isEqualTo(1_200);
    }
}
