package sfo.agent.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.entry;

import java.time.Instant;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import sfo.protocol.control.AuditEvent;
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
            --nfs --everyone --audit                                 | an SMB share
            --smb --option audit=no                                  | expected yes
            --smb --quota 20                                         | at least 10M
            --smb --quota much                                       | such as 20G
            --smb --option quota=20G                                 | use --quota SIZE
            --smb --quota 20G                                        | --fs btrfs
            --smb --option homes=no                                  | expected yes
            """)
    void whatCannotWorkIsRefused(String options, String message) {
        assertThat(console.types(agent, "share create g1 new " + options)).isEqualTo(2);
        assertThat(console.err.toString()).contains(message);
        assertThat(agent.asked).isEmpty();
    }

    @Test
    void zeroRemovesTheQuota() {
        assertThat(console.types(agent, "share set g1 docs --smb --quota 0")).isZero();
        assertThat(((Requests.ShareChange) agent.asked.getFirst()).options()).containsOnly(entry("quota", ""));
    }

    @Test
    void usageIsListedWithoutControlCharacters() {
        assertThat(console.types(agent, "share usage g1")).isZero();
        assertThat(console.out.toString())
                .containsPattern("homes +tank/homes/alice +19G \\(95%\\) +20G")
                .containsPattern("tank/homes/\\?2J +not limited");
    }

    @Test
    void openFilesAreListedWithoutControlCharacters() {
        assertThat(console.types(agent, "clients g1 --files")).isZero();
        assertThat(console.out.toString())
                .containsPattern("alice +10.77.0.21 +write,locked +tank/docs/offer.docx")
                .contains("tank/docs/?2J");
    }

    @Test
    void theAuditIsTurnedOnAndOff() {
        assertThat(created("sales --smb --audit").options()).containsEntry("audit", "yes");
        assertThat(console.types(agent, "share set g1 docs --smb --no-audit")).isZero();
        assertThat(((Requests.ShareChange) agent.asked.getLast()).options()).containsOnly(entry("audit", ""));
    }

    @Test
    void theAuditLogIsShownWithoutControlCharacters() {
        assertThat(console.types(agent, "audit g1 --path a --user alice --before 2027-01-31T18:00:00Z --limit 5"))
                .isZero();
        assertThat(agent.asked)
                .containsExactly(
                        new AuditEvent.Query("a", "alice", Optional.of(Instant.parse("2027-01-31T18:00:00Z")), 5));
        assertThat(console.out.toString())
                .containsPattern("alice +10.77.0.21 +rename +tank/a -> tank/\\?2J")
                .containsPattern("x\\?y +10.77.0.22 +failed logon +NO_SUCH_USER");
        assertThat(console.types(agent, "audit g1 --before yesterday")).isEqualTo(2);
        assertThat(console.types(agent, "audit g1 --limit 10001")).isEqualTo(2);
    }

    @ParameterizedTest
    @CsvSource({
        "sales/2026/offer.docx, tank/sales/2026/offer.docx, true",
        "OFFER.docx, tank/sales/2026/offer.docx, true",
        "sales\\2026\\, tank/sales/2026/offer.docx, true",
        "sales/2026/offer.docx, tank/sales/2026, true",
        "tank/sales/2026/offer.docx, tank/sales/2026, true",
        "offer, tank/sales/2026/offer.docx, false",
        "sales/2026/offer.docx, tank/sales/202, false",
        "offer.docx, tank, false",
        "offer.docx, '', false"
    })
    void aPathSelectsTheFileAndTheFoldersAboveIt(String typed, String changed, boolean selected) {
        var query = new AuditEvent.Query(typed, "", Optional.empty(), 1);
        assertThat(query.selects(new AuditEvent(Instant.EPOCH, "ann", "", AuditEvent.Action.DELETE, changed, "")))
                .isEqualTo(selected);
        assertThat(query.selects(new AuditEvent(Instant.EPOCH, "ann", "", AuditEvent.Action.RENAME, "tank/x", changed)))
                .isEqualTo(selected);
    }

    @Test
    void closingSaysWhoLosesWhat() {
        assertThat(console.types(agent, "share close g1 tank/docs/offer.docx --dry-run"))
                .isZero();
        assertThat(console.types(agent, "share close g1 tank/docs/closed -y")).isZero();
        assertThat(console.types(agent, "share close g1 tank/docs/mistyped -y")).isEqualTo(2);

        assertThat(console.out.toString())
                .contains("alice at 10.77.0.21", "up to 1 other", "SMB client has tank/docs/closed open")
                .doesNotContain("bob");
        assertThat(agent.asked).isEmpty();
    }
}
