package sfo.ops.volume.drbd;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import sfo.ops.volume.drbd.kernel.DrbdPeer;

class DrbdPeerTest {
    @ParameterizedTest
    @CsvSource({
        "nas2, nas2",
        "NAS2, nas2",
        "nas2, NAS2.example.com",
        "nas2.example.com, nas2",
        "nas2.example.com, nas2.example.com"
    })
    void aPeerMatchesAnApplianceWhateverTheCaseOrDomainSuffix(String appliance, String host) {
        DrbdPeer peer = new DrbdPeer(host, false, Map.of());
        DrbdPeer other = new DrbdPeer("nas20.example.com", false, Map.of());

        assertThat(DrbdPeer.replicas(List.of(other, peer), Set.of("nas1", appliance)))
                .containsExactly(peer);
    }
}
