package sfo.protocol.model;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import sfo.protocol.json.Json;

class CidrTest {
    @ParameterizedTest
    @CsvSource({"255.255.255.0, 24", "255.255.254.0, 23", "128.0.0.0, 1", "255.255.255.255, 32", "24, 24"})
    void aNetmaskIsStoredAsAPrefixLength(String mask, int prefix) {
        Cidr parsed = Cidr.parse("10.0.0.5/" + mask);

        assertThat(Json.text(parsed)).isEqualTo("\"10.0.0.5/" + prefix + "\"");
        assertThat(Cidr.of("10.0.0.5", mask)).isEqualTo(parsed);
    }

    @ParameterizedTest
    @CsvSource({
        "10.0.0.5/255.0.255.0, contiguous",
        "10.0.0.5/0.0.0.255, contiguous",
        "10.0.0.5/255.255.255, a netmask",
        "10.0.0.5/255.255.256.0, a netmask",
        "10.0.0.5/0.0.0.0, 1 to 32",
        "10.0.0.5/33, 1 to 32",
        "fd77::5/255.255.255.0, 1 to 128"
    })
    void aBadMaskIsRefused(String text, String expected) {
        assertThatThrownBy(() -> Cidr.parse(text)).isInstanceOf(Invalid.class).hasMessageContaining(expected);
    }

    @Test
    void clientNetworksAreStoredWithPrefixLengths() {
        List<String> typed = List.of("10.0.0.0/255.255.0.0", "10.1.0.7", "fd77::/64");
        List<String> stored = List.of("10.0.0.0/16", "10.1.0.7", "fd77::/64");

        assertThat(new Share("s", Share.Protocol.NFS, "tank", "", false, false, typed, 1, Map.of()).clients())
                .isEqualTo(stored);
        assertThat(new IscsiTarget("t", "iqn.2024-07.com.example:t", 1, List.of(), List.of(), typed).clients())
                .isEqualTo(stored);
    }
}
