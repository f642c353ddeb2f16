package sfo.ops.volume.drbd;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Instant;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import sfo.ops.volume.drbd.kernel.WireGuardDevice;

class WireGuardDeviceTest {
    private static final Instant NOW = Instant.ofEpochSecond(1000);

    @Test
    void keepsACurrentSessionWithTheWantedPeerOnly() {
        assertThat(WireGuardDevice.obsoletePeers("b\t990\nc\t990", "b", NOW)).containsExactly("c");
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 800, 1600})
    void resetsAPeerWithoutASessionOrAfterAClockStep(int handshake) {
        assertThat(WireGuardDevice.obsoletePeers("b\t" + handshake, "b", NOW)).containsExactly("b");
    }
}
