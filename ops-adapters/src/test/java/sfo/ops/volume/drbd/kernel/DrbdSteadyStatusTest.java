package sfo.ops.volume.drbd.kernel;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** DrbdModelIT compares the two sources in further states, on a real kernel. */
class DrbdSteadyStatusTest {
    private static final String DRIVER = """
            version: 8.4.11 (api:1/proto:86-101)
            srcversion: 059B1B470318F053F5077D5

            10: cs:StandAlone ro:Secondary/Unknown ds:UpToDate/DUnknown   r-----
                ns:0 nr:0 dw:0 dr:0 al:0 bm:0 lo:0 pe:0 ua:0 ap:0 ep:1 wo:f oos:4

            100: cs:Connected ro:Primary/Secondary ds:UpToDate/UpToDate C r-----
                ns:9528 nr:319924 dw:329452 dr:712 al:13 bm:0 lo:0 pe:0 ua:0 ap:0 ep:1 wo:f oos:0
            """;

    @Test
    void equalsTheStatusOfDrbdsetup() {
        assertThat(DrbdEvents.parseSteady(DRIVER, 100, 614400)).isPresent().isEqualTo(DrbdEvents.parse("""
                exists resource name:r0 role:Primary suspended:no write-ordering:flush
                exists connection name:r0 peer-node-id:0 conn-name:peer connection:Connected role:Secondary congested:no
                exists device name:r0 volume:0 minor:100 disk:UpToDate size:307200 read:712 written:329452 blocked:no
                exists peer-device name:r0 peer-node-id:0 conn-name:peer volume:0 replication:Established peer-disk:UpToDate out-of-sync:0
                exists -
                """));
    }

    @ParameterizedTest
    @CsvSource({
        "cs:Connected, cs:SyncSource",
        "cs:Connected, cs:VerifyS",
        "cs:Connected, cs:NetworkFailure",
        "ds:UpToDate/UpToDate, ds:Diskless/UpToDate",
        "ds:UpToDate/UpToDate, ds:UpToDate/Inconsistent",
        "C r, C s",
        "100:, 1100:"
    })
    void leavesOtherStatesToDrbdsetup(String steady, String other) {
        assertThat(DrbdEvents.parseSteady(DRIVER.replace(steady, other), 100, 614400))
                .isEmpty();
    }
}
