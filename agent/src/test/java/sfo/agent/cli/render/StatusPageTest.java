package sfo.agent.cli.render;

import static org.assertj.core.api.Assertions.assertThat;
import static sfo.agent.cli.FakeOperations.G1;
import static sfo.agent.cli.FakeOperations.NOW;

import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import sfo.agent.cli.FakeConsole;
import sfo.agent.cli.FakeOperations;
import sfo.protocol.control.Views;
import sfo.protocol.model.Claim;
import sfo.protocol.model.MirrorState;
import sfo.protocol.model.MirrorState.Sync;
import sfo.protocol.model.Reason;

/** Tests what {@code sfo status} says, and does not say, on the active appliance a and on the standby b. */
class StatusPageTest {
    private static final Claim CLAIM = new Claim(1, "a", "32e864eb00000000");
    private static final String EXPORT = "g1/tank/1-a-32e864eb/ea947015/-";
    private static final Optional<List<Views.BackupView>> BACKUPS = Optional.of(List.of(FakeOperations.backup(17)));

    private static Views.StatusView status(String self, Sync sync, String waiting, Reason... reasons) {
        boolean active = self.equals("a");
        MirrorState mirror = new MirrorState(
                "g1",
                "tank",
                active ? MirrorState.Role.PRIMARY : MirrorState.Role.SECONDARY,
                CLAIM,
                sync,
                Optional.of(NOW.minusSeconds(720)),
                0,
                EXPORT,
                "");
        Views.GroupView group = new Views.GroupView(
                G1,
                active ? Views.GroupState.NORMAL : Views.GroupState.STANDING_BY,
                CLAIM,
                active,
                waiting,
                List.of(mirror),
                List.of(),
                List.of(reasons),
                Optional.empty(),
                Optional.empty(),
                Optional.empty(),
                false);
        return new Views.StatusView(
                self,
                "0.1.0",
                "boot",
                List.of(member("a", "up", self), member("b", "up", self)),
                List.of(group),
                Optional.empty());
    }

    private static Views.MemberView member(String name, String state, String self) {
        return new Views.MemberView(
                name, "akka://sfo@host:7800", state, name.equals(self), false, Optional.of(NOW), false);
    }

    private static String text(Views.StatusView status) {
        return new StatusPage(status, BACKUPS, List.of(), false, NOW).text(80);
    }

    @Test
    void aHealthyActiveAppliance() {
        assertThat(text(status("a", Sync.REPLICATING, ""))).isEqualTo("""
                Appliance  a (version 0.1.0)
                Members    a up, b up

                Group g1: NORMAL
                  Active         a (this appliance); home is a
                  Replicas       tank: up to date
                  Config backup  of a on b: 4m old
                  Failover       no known obstacle; to confirm, on b, run: sfo check g1
                  Serving        yes
                  Addresses      10.77.0.100/24
                  SMB shares     docs
                  iSCSI targets  vm
                """);
    }

    @Test
    void internalsAppearOnlyWhenVerbose() {
        Views.StatusView status = status("b", Sync.LOST, "for a member to confirm the claim");
        assertThat(text(status)).doesNotContain("32e864eb", "ea947015", "akka://");
        assertThat(new StatusPage(status, BACKUPS, List.of(), true, NOW).text(80))
                .contains(EXPORT, CLAIM.tag(), "akka://");
    }

    @ParameterizedTest
    @CsvSource({
        "a, SOLO, would lose writes",
        "a, SYNCING, not ready",
        "b, INCONSISTENT, not ready",
        "b, OUTDATED, would lose writes",
        "b, LOST, unknown"
    })
    void aReplicaThatIsNotCurrentIsNeverShownAsReady(String self, Sync sync, String outlook) {
        assertThat(text(status(self, sync, "")))
                .containsPattern("Failover +" + outlook)
                .doesNotContain("up to date");
    }

    @Test
    void aBlockingReasonRulesOutAFailover() {
        Reason silent = new Reason("MEMBER-SILENT", Reason.Weight.BLOCKS, "b is not responding", "");
        assertThat(text(status("a", Sync.REPLICATING, "", silent)))
                .containsPattern("Failover +not ready: MEMBER-SILENT");
    }

    @Test
    void aSilentMemberIsKnownByTheResourceOfItsReason() {
        Reason silent = new Reason("MEMBER-SILENT", Reason.Weight.BLOCKS, "in other words", "");
        assertThat(text(status("a", Sync.REPLICATING, "", silent.about("appliance:b"))))
                .contains("b not responding");
        assertThat(text(status("a", Sync.REPLICATING, "", silent.about("appliance:c"))))
                .doesNotContain("not responding");
    }

    @Test
    void aMissingBackupIsDistinguishedFromAnUnknownOne() {
        Views.StatusView status = status("b", Sync.REPLICATING, "");
        assertThat(new StatusPage(status, Optional.of(List.of(FakeOperations.backup(16))), List.of(), false, NOW)
                        .text(80))
                .containsPattern("Failover +not ready")
                .contains("no valid backup");
        assertThat(new StatusPage(status, Optional.empty(), List.of(), false, NOW).text(80))
                .containsPattern("Failover +unknown")
                .containsPattern("Config backup +unknown");
    }

    @ParameterizedTest
    @CsvSource({"a, '', NOT-SERVED", "a, '', RESOURCE-OFFLINE", "a, '', CHECK-INCOMPLETE", "a, paused, X", "b, '', X"})
    void servingIsClaimedOnlyIfItWasVerifiedHere(String self, String waiting, String code) {
        assertThat(text(status(self, Sync.REPLICATING, waiting, new Reason(code, Reason.Weight.WARNS, "text", ""))))
                .containsPattern("Serving +(?!yes)\\S");
    }

    @Test
    void theCommandListsTheBackupsAndNamesAnUnreachableActiveAppliance() {
        FakeOperations agent = new FakeOperations();
        agent.groups.set(0, status("b", Sync.LOST, "").groups().get(0));
        FakeConsole console = FakeConsole.script();
        assertThat(console.types(agent, "status")).isZero();
        assertThat(console.out.toString()).contains("of a on b: 4m old", "a (unreachable, last seen 42s ago)");
    }

    @Test
    void creatingAGroupIsSuggestedOnlyIfAllMembersRespond() {
        assertThat(text(new Views.StatusView(
                        "a", "0.1.0", "x", List.of(member("b", "up", "a")), List.of(), Optional.empty())))
                .contains("sfo group create");
        assertThat(text(new Views.StatusView(
                        "a", "0.1.0", "x", List.of(member("b", "absent", "a")), List.of(), Optional.empty())))
                .contains("Waiting for b to respond")
                .doesNotContain("sfo group create");
    }
}
