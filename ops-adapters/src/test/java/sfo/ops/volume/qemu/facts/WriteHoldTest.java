package sfo.ops.volume.qemu.facts;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import sfo.ops.api.HostException;

class WriteHoldTest {
    private static final long SECOND = 1_000_000_000L;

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
}
