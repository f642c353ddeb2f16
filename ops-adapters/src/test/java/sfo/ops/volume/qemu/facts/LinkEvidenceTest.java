package sfo.ops.volume.qemu.facts;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import sfo.protocol.model.Timings;

class LinkEvidenceTest {
    private static final long HOLD = Timings.WRITE_HOLD.toNanos();

    private final LinkEvidence evidence = new LinkEvidence();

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
