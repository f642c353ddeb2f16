package sfo.agent.rules.alert;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;
import sfo.agent.rules.Sample;
import sfo.agent.rules.alert.Alert.Kind;
import sfo.agent.rules.history.HistoryRules;
import sfo.agent.rules.readiness.CheckVerdict;
import sfo.protocol.control.Views;
import sfo.protocol.model.MirrorState;
import sfo.protocol.model.Reason;
import sfo.protocol.model.ServiceRun;

/** Each test changes one fact of a healthy group that is active on a. */
class AlertRulesTest {
    private static final Instant NOW = Sample.NOON;

    private String self = "b";
    private Views.GroupState state = Views.GroupState.NORMAL;
    private MirrorState.Sync sync = MirrorState.Sync.REPLICATING;
    private List<String> down = List.of();
    private String resting = "";
    private List<Reason> reasons = List.of();
    private Instant backup = NOW.minusSeconds(600);
    private long usedPercent = 89;
    private List<ServiceRun.Outcome> runs = List.of(ServiceRun.Outcome.DONE, ServiceRun.Outcome.FAILED);
    private Instant overdueAt = NOW;
    private Instant expiry = NOW.plus(Duration.ofDays(31));
    private List<Views.SagaView> operations = List.of();

    private Observation seen() {
        Views.GroupView group = new Views.GroupView(
                resting.isEmpty() ? Sample.group() : Sample.group().withMaintenance(resting, true),
                state,
                Sample.claim(1, "a"),
                self.equals("a"),
                "",
                List.of(Sample.side(sync)),
                List.of(new Views.BackupView("a", 1, backup, "", 1, "b", true, "")),
                reasons,
                Optional.empty(),
                Optional.empty(),
                Optional.empty(),
                false);
        Views.CheckView check = (Views.CheckView) CheckVerdict.of("files", self, false, reasons, Optional.empty())
                .body()
                .orElseThrow();
        Views.ServiceView service = new Views.ServiceView(
                "files",
                Sample.scrub("weekly", "tank", "@weekly", NOW),
                Views.ServiceState.WAITING,
                Optional.empty(),
                runs.stream()
                        .map(outcome -> new ServiceRun("a", NOW, Optional.of(NOW), outcome, "3 errors"))
                        .toList(),
                Optional.empty(),
                Optional.of(overdueAt));
        return new Observation(
                NOW,
                new Views.StatusView(self, "1", "boot", List.of(), List.of(group), Optional.empty()),
                down,
                Map.of("files", check),
                List.of(service),
                List.of(new Observation.VolumeUsage("files", "tank", usedPercent << 20, 100 << 20, Optional.empty())),
                operations,
                expiry,
                NOW.plus(Duration.ofDays(900)));
    }

    private List<Alert> alerts() {
        return new AlertRules(90, Duration.ofMinutes(5)).conditions(seen());
    }

    private Alert only(Kind kind) {
        assertThat(alerts()).extracting(Alert::kind).containsExactly(kind);
        return alerts().get(0);
    }

    private static List<Reason> reason(String code, Reason.Weight weight) {
        return List.of(new Reason(code, weight, "the cause", "the remedy"));
    }

    @Test
    void aHealthyGroupRaisesNothingOnEitherMember() {
        assertThat(alerts()).isEmpty();
        self = "a";
        assertThat(alerts()).isEmpty();
    }

    @Test
    void alertForFailedActiveApplianceIncludesVerdictAndCommand() {
        down = List.of("a");
        assertThat(alerts()).extracting(Alert::kind).containsExactly(Kind.APPLIANCE_DOWN, Kind.GROUP_NOT_SERVED);
        assertThat(alerts()).extracting(Alert::command).containsOnly("sfo failover files");
        assertThat(alerts().get(0).detail()).contains("would proceed and lose no write");
        assertThat(alerts().get(0).severity()).isEqualTo(Alert.Severity.CRITICAL);

        reasons = reason("MIRROR-BEHIND", Reason.Weight.LOSSY);
        assertThat(alerts().get(0).detail())
                .contains("requires --accept-loss", "MIRROR-BEHIND: the cause (the remedy)");
        assertThat(alerts().get(0).command()).isEqualTo("sfo check files");

        reasons = reason("NIC-MISSING", Reason.Weight.BLOCKS);
        assertThat(alerts().get(0).detail()).contains("would be refused");
        assertThat(alerts().get(0).command()).isEqualTo("sfo check files");
    }

    @Test
    void anOverdueServiceRaisesAnAlertWithItsCommand() {
        self = "a";
        overdueAt = NOW.minusSeconds(1);
        assertThat(only(Kind.SERVICE_OVERDUE))
                .extracting(Alert::subject, Alert::command)
                .containsExactly("files/weekly", "sfo job run files weekly");
    }

    @Test
    void aFailedStandbySuggestsNoFailover() {
        self = "a";
        down = List.of("b");
        assertThat(only(Kind.APPLIANCE_DOWN).command()).isEqualTo("sfo status");
        assertThat(only(Kind.APPLIANCE_DOWN).severity()).isEqualTo(Alert.Severity.WARNING);
    }

    @Test
    void theActiveApplianceReportsBrokenResourcesAndMirrors() {
        self = "a";
        reasons = reason("RESOURCE-OFFLINE", Reason.Weight.WARNS);
        assertThat(only(Kind.GROUP_NOT_SERVED).detail()).contains("the cause");
        reasons = List.of();
        sync = MirrorState.Sync.SOLO;
        assertThat(only(Kind.MIRROR_DEGRADED).subject()).isEqualTo("files/tank");
        sync = MirrorState.Sync.BLOCKED;
        assertThat(only(Kind.MIRROR_DEGRADED).severity()).isEqualTo(Alert.Severity.CRITICAL);
    }

    @Test
    void aGroupThatNeedsAttentionIsReported() {
        state = Views.GroupState.NEEDS_ATTENTION;
        assertThat(only(Kind.GROUP_NOT_SERVED).summary()).contains("needs attention");
    }

    @Test
    void lostReadinessIsReportedUnlessTheVolumeIsLossyByDesign() {
        reasons = reason("BY-SNAPSHOTS", Reason.Weight.LOSSY);
        assertThat(alerts()).isEmpty();
        reasons = reason("ADAPTER-LACKS", Reason.Weight.BLOCKS);
        assertThat(only(Kind.FAILOVER_NOT_READY).detail()).contains("ADAPTER-LACKS");
    }

    @Test
    void aBackupIsStaleAfterThreeIntervals() {
        backup = NOW.minusSeconds(901);
        assertThat(only(Kind.BACKUP_STALE).subject()).isEqualTo("a");
    }

    @Test
    void damagedBlocksRaiseAnAlertThatIsCriticalUnlessTheyWereRepaired() {
        self = "a";
        reasons = reason("BLOCKS-REPAIRED", Reason.Weight.WARNS);
        assertThat(only(Kind.BLOCKS_REPAIRED).severity()).isEqualTo(Alert.Severity.WARNING);
        reasons = reason("BLOCKS-OVERWRITTEN", Reason.Weight.WARNS);
        assertThat(only(Kind.BLOCKS_OVERWRITTEN).severity()).isEqualTo(Alert.Severity.WARNING);
        reasons = reason("FILES-DAMAGED", Reason.Weight.WARNS);
        assertThat(only(Kind.FILES_DAMAGED).severity()).isEqualTo(Alert.Severity.CRITICAL);
    }

    @Test
    void theActiveApplianceReportsAnUndeliveredBackupAndEveryMemberItsDegradedRaid() {
        reasons = reason("RAID-DEGRADED", Reason.Weight.WARNS);
        assertThat(only(Kind.RAID_DEGRADED).subject()).isEqualTo("files");
        self = "a";
        assertThat(only(Kind.RAID_DEGRADED).severity()).isEqualTo(Alert.Severity.WARNING);
        reasons = reason("BACKUP-NOT-DELIVERED", Reason.Weight.WARNS);
        assertThat(only(Kind.BACKUP_STALE).subject()).isEqualTo("files");
    }

    @Test
    void aVolumeIsNearlyFullAtTheThreshold() {
        usedPercent = 90;
        assertThat(only(Kind.VOLUME_FULL).summary()).isEqualTo("volume files/tank is 90% full");
    }

    @Test
    void aLunAtRiskIsReportedBeforeItsVolumeIsNearlyFull() {
        reasons = reason("LUN-SPACE-AT-RISK", Reason.Weight.WARNS);
        assertThat(only(Kind.VOLUME_FULL).summary()).isEqualTo("a LUN of group files can run out of space");
    }

    @Test
    void aQuotaIsReportedBeforeItIsUsedUpAndIfItDoesNotHold() {
        reasons = reason("QUOTA-NEARLY-FULL", Reason.Weight.WARNS);
        assertThat(only(Kind.QUOTA_FULL).severity()).isEqualTo(Alert.Severity.WARNING);
        reasons = reason("QUOTA-NOT-ENFORCED", Reason.Weight.WARNS);
        assertThat(only(Kind.QUOTA_NOT_ENFORCED).subject()).isEqualTo("files");
    }

    @Test
    void aFailedServiceStaysReportedWhileItRunsAgain() {
        runs = List.of(ServiceRun.Outcome.RUNNING, ServiceRun.Outcome.FAILED);
        assertThat(only(Kind.SERVICE_FAILED).detail()).isEqualTo("3 errors");
    }

    @Test
    void aCertificateIsReported30DaysAhead() {
        expiry = NOW.plus(Duration.ofDays(29));
        assertThat(only(Kind.CERTIFICATE_EXPIRING).command()).isEqualTo("sfo cert renew");
    }

    @Test
    void eachEndOfAnOperationIsReportedOnce() {
        operations = List.of(new Views.SagaView(
                "files-2",
                "files",
                "failover",
                Sample.claim(2, "b"),
                "DONE",
                "root",
                "power",
                NOW,
                Optional.of(NOW),
                List.of(),
                Optional.empty(),
                List.of()));
        assertThat(AlertRules.ended(seen(), Set.of()))
                .extracting(notice -> notice.alert().summary())
                .containsExactly("failover of group files succeeded");
        assertThat(AlertRules.ended(seen(), Set.of(HistoryRules.key(operations.getFirst()))))
                .isEmpty();
    }

    @Test
    void aStopAfterARebootIsNotReported() {
        operations = List.of(new Views.SagaView(
                "files-2/1",
                "files",
                "stop",
                Sample.claim(2, "b"),
                "DONE",
                "agent",
                "",
                NOW,
                Optional.of(NOW),
                List.of(),
                Optional.empty(),
                List.of(),
                Optional.empty(),
                true,
                false,
                "b"));

        assertThat(AlertRules.ended(seen(), Set.of())).isEmpty();
    }

    @Test
    void aMissingStandbyExplainsADegradedMirrorButNotBlockedWrites() {
        self = "a";
        sync = MirrorState.Sync.SOLO;
        assertThat(unexplained()).containsExactly(Kind.MIRROR_DEGRADED);
        down = List.of("b");
        assertThat(unexplained()).containsExactly(Kind.APPLIANCE_DOWN);
        sync = MirrorState.Sync.BLOCKED;
        assertThat(unexplained()).containsExactly(Kind.APPLIANCE_DOWN, Kind.MIRROR_DEGRADED);
    }

    private List<Kind> unexplained() {
        return alerts().stream()
                .filter(alert -> !AlertRules.isExplained(seen(), alert, alerts()))
                .map(Alert::kind)
                .toList();
    }

    @Test
    void anApplianceThatIsDownForMaintenanceIsNoFaultUnlessItServed() {
        self = "a";
        sync = MirrorState.Sync.SOLO;
        down = List.of("b");
        resting = "b";
        assertThat(alerts()).hasSize(2).extracting(Alert::severity).containsOnly(Alert.Severity.INFO);
        self = "b";
        down = List.of("a");
        resting = "a";
        assertThat(alerts()).hasSize(2).extracting(Alert::severity).containsOnly(Alert.Severity.CRITICAL);
    }

    @Test
    void anUnwritableVolumeAndDiskErrorsAreCriticalAndSayWhy() {
        for (String code : List.of("VOLUME-UNWRITABLE", "DISK-ERRORS")) {
            reasons = List.of(reason(code, Reason.Weight.WARNS).get(0).about("part:tank"));
            assertThat(only(Kind.RESOURCE_FAILED).severity()).isEqualTo(Alert.Severity.CRITICAL);
            assertThat(only(Kind.RESOURCE_FAILED).summary()).contains("the cause");
        }
    }
}
