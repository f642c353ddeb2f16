package sfo.ops.volume.qemu.daemon;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Map;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import sfo.protocol.json.Json;

class DaemonKeysTest {
    @ParameterizedTest
    @CsvSource({"7,2,true", "10,0,true", "10,1,true", "10,2,false", "11,0,false"})
    void onlyOlderVersionsOfQemuGetDiffieHellmanParameters(int major, int minor, boolean needed) {
        Map<String, Object> version = Map.of("qemu", Map.of("major", major, "minor", minor, "micro", 0));
        assertThat(DaemonKeys.needsDhParameters(Json.MAPPER.valueToTree(version)))
                .isEqualTo(needed);
    }
}
