package sfo.protocol.model;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class TiebreakerTest {
    @ParameterizedTest
    @CsvSource({
        "smb://nas/sfo, smb://nas/sfo",
        "SMB://nas:445/sfo/, smb://nas/sfo",
        "//nas/sfo, smb://nas/sfo",
        "\\\\nas\\sfo, smb://nas/sfo",
        "\\\\nas\\My Files$\\site 1, smb://nas/My Files$/site 1",
        "//[fd00::1]:1445/sfo, smb://[fd00::1]:1445/sfo"
    })
    void readsEveryUsualForm(String text, String url) {
        Tiebreaker share = Tiebreaker.parse(text, "1", true);
        assertThat(share.url()).isEqualTo(url);
        assertThat(Tiebreaker.parse(url, "1", true)).isEqualTo(share);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "",
                "nas",
                "\\nassfo",
                "//nas",
                "nfs://nas/sfo",
                "//nas/sfo/..",
                "//nas:0/sfo",
                "smb://me:secret@nas/sfo"
            })
    void refusesAnythingElseWithoutQuotingAPassword(String text) {
        assertThatThrownBy(() -> Tiebreaker.parse(text, "1", true))
                .isInstanceOf(Invalid.class)
                .hasMessageNotContaining("secret");
    }
}
