package sfo.ops.volume.qemu.facts;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import sfo.ops.api.HostException;
import sfo.protocol.model.Timings;

class WriteHoldTest {
    private static final long SECOND = 1_000_000_000L;
    private static final long HOLD = Timings.WRITE_HOLD.toNanos();

    private final WriteHold evidence = new WriteHold(Path.of("unused"));

    @Test
    void writesWaitForTenSecondsAfterTheLossIsNoticedAlsoUnderANewAgent(@TempDir Path folder) throws HostException {
        WriteHold first = new WriteHold(folder.resolve("hold"));
        assertThat(first.lasts(true, 0)).isFalse();
        first.set(true);

        WriteHold hold = new WriteHold(folder.resolve("hold"));
        assertThat(hold.lasts(false, SECOND)).isFalse();
        assertThat(hold.lasts(true, 5 * SECOND)).isTrue();
        hold.set(false);
        assertThat(hold.lasts(true, 14 * SECOND))
                .as("a hold that has begun runs its course")
                .isTrue();
        assertThat(hold.lasts(true, 15 * SECOND)).isFalse();
    }

    @Test
    void vouchesForEverIfTheVolumeStoppedWhileWritesWereStillHeld() {
        evidence.onLinkSeen(0);
        evidence.onStopped(HOLD - 1);
        assertThat(evidence.vouches(100 * HOLD)).isTrue();
    }

    @Test
    void doesNotVouchIfThePrimaryCouldHaveContinuedAlone() {
        evidence.onLinkSeen(0);
        evidence.onStopped(HOLD);
        evidence.onLinkSeen(HOLD + 1);
        assertThat(evidence.vouches(HOLD + 2)).isFalse();
    }

    @Test
    void doesNotVouchForALinkThatThisAgentNeverSaw() {
        evidence.onStopped(0);
        assertThat(evidence.vouches(0)).isFalse();
    }
}
