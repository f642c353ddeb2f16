package sfo.ops.volume.qemu.facts;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class BackingIdentityTest {
    @ParameterizedTest
    @CsvSource({
        "naa.1, ext4 x, naa.1, ext4 x, true, true",
        "naa.1, ext4 x, naa.1, ext4 y, true, false",
        "naa.1, ext4 x, naa.2, ext4 x, true, false",
        "'', ext4 x, '', '', true, false",
        "inode 1, ext4 x, inode 2, ext4 x, true, true",
        "naa.1, '', naa.1, ext4 x, true, true",
        "naa.1, '', naa.1, ext4 x, false, false",
        "naa.1, '', naa.2, '', false, false",
        "'', '', '', ext4 y, true, false",
        "'', '', '', '', false, true"
    })
    void deviceAndContentMustBothAgree(
            String device, String content, String foundDevice, String foundContent, boolean written, boolean same) {
        assertThat(new BackingIdentity(device, content)
                        .matches(new BackingIdentity(foundDevice, foundContent), written))
                .isEqualTo(same);
    }
}
