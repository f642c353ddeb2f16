package sfo.ops.server;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class OwnNameTest {
    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            127.0.1.1 nas.example.com NAS | true  | false
            127.0.1.1 nas                 | false | true
            fd00::1   nas                 | false | false
            fd00::1   nas                 | true  | true
            127.0.0.1 localhost # nas     | true  | true
            10.0.0.1  nas2 nas.example    | true  | true
            ''                            | true  | true
            """)
    void addsTheNameUnlessItIsListedInTheServersFamily(String hosts, boolean ipv4, boolean added) {
        assertThat(OwnName.withName(hosts, "nas", ipv4))
                .isEqualTo(added ? hosts + "\n127.0.1.1 nas\n::1 nas\n" : hosts);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            hosts: files dns              | hosts: files dns
            hosts: resolve files dns      | hosts: resolve files dns
            hosts: dns files              | hosts: files dns files
            hosts: dns # files            | hosts: files dns # files
            passwd: files                 | passwd: files
            """)
    void consultsFilesBeforeDns(String before, String after) {
        assertThat(OwnName.withFilesFirst(before)).isEqualTo(after);
    }
}
