package sfo.agent.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.entry;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import sfo.protocol.control.Requests;
import sfo.protocol.model.Share;

class OfficeOptionsTest {
    private final FakeOperations agent = new FakeOperations();
    private final FakeConsole console = FakeConsole.script();

    private Share created(String arguments) {
        assertThat(console.types(agent, "share create g1 " + arguments)).isZero();
        return ((Requests.NewShares) agent.asked.getFirst()).shares().getFirst().as(1);
    }

    @Test
    void theShareNamedHomesAdmitsOnlyEachFoldersUser() {
        Share share = created("homes --smb --homes");

        assertThat(share.path()).isEqualTo("homes/%u");
        assertThat(share.options())
                .containsOnly(entry("homes", "yes"), entry("valid users", "%S %D%w%S"), entry("browseable", "no"));
    }

    @Test
    void aShareOfAnotherNameAdmitsEveryUser() {
        Share share = created("personal --smb --homes --path staff/private --recycle 07");

        assertThat(share.path()).isEqualTo("staff/private/%u");
        assertThat(share.options()).containsOnly(entry("homes", "yes"), entry("recycle", "7"));
    }

    @Test
    void zeroDaysRemoveTheBin() {
        assertThat(console.types(agent, "share set g1 docs --smb --recycle 0")).isZero();
        assertThat(((Requests.ShareChange) agent.asked.getFirst()).options()).containsOnly(entry("recycle", ""));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            --smb --recycle 30d                                      | a number of days
            --smb --recycle 3651                                     | up to 3650
            --smb --option recycle=0                                 | --recycle 0
            --smb --recycle 30 --option recycle:repository=docs/%U   | no such option with --recycle
            --nfs --everyone --recycle 30                            | an SMB share
            --nfs --everyone --homes                                 | an SMB share
            --smb --homes --path homes/%S                            | without variables
            --smb --homes --write alice                              | a directory per user
            --smb --option homes=no                                  | expected yes
            """)
    void whatCannotWorkIsRefused(String options, String message) {
        assertThat(console.types(agent, "share create g1 new " + options)).isEqualTo(2);
        assertThat(console.err.toString()).contains(message);
        assertThat(agent.asked).isEmpty();
    }

    @Test
    void openFilesAreListedWithoutControlCharacters() {
        assertThat(console.types(agent, "clients g1 --files")).isZero();
        assertThat(console.out.toString())
                .containsPattern("alice +10.77.0.21 +write,locked +tank/docs/offer.docx")
                .contains("tank/docs/?2J");
    }

    @Test
    void closingSaysWhoLosesWhat() {
        assertThat(console.types(agent, "share close g1 tank/docs/offer.docx --dry-run"))
                .isZero();
        assertThat(console.types(agent, "share close g1 tank/docs/none -y")).isZero();

        assertThat(console.out.toString())
                .contains("alice at 10.77.0.21", "up to 1 other", "SMB client has tank/docs/none open")
                .doesNotContain("bob");
        assertThat(agent.asked).isEmpty();
    }
}
