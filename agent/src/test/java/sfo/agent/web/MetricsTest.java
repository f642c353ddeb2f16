package sfo.agent.web;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static sfo.agent.cli.FakeOperations.G1;
import static sfo.agent.cli.FakeOperations.NOW;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import sfo.agent.cli.FakeOperations;
import sfo.agent.operations.AlertOperations.Delivery;
import sfo.agent.rules.alert.Observation;
import sfo.protocol.control.DeviceCounters;
import sfo.protocol.control.Drill;
import sfo.protocol.control.Views;
import sfo.protocol.model.AutoService;
import sfo.protocol.model.AutoService.Retention;
import sfo.protocol.model.AutoService.Selection;
import sfo.protocol.model.Claim;
import sfo.protocol.model.Fault;
import sfo.protocol.model.Health;
import sfo.protocol.model.MirrorState;
import sfo.protocol.model.MirrorState.Sync;
import sfo.protocol.model.Reason;
import sfo.protocol.model.ResyncProgress;
import sfo.protocol.model.ServiceRun;
import sfo.protocol.peer.Finding;
import sfo.testing.Make;

/** The metrics of the active appliance a, whose standby b has just stopped sending heartbeats. */
class MetricsTest {
    private static final Claim CLAIM = new Claim(3, "a", "0123456789abcdef");
    private static final MirrorState RESYNCING = mirror(Sync.SYNCING, 5)
            .withResync(Optional.of(ResyncProgress.copying(300, 1000).withRate(70)));
    private static final Views.SagaView FAILOVER = saga("failover", "DONE", 60, 62);

    private static MirrorState mirror(Sync sync, long behind) {
        return new MirrorState(
                "g1",
                "tank",
                MirrorState.Role.PRIMARY,
                CLAIM,
                sync,
                Optional.of(NOW.minusSeconds(720)),
                behind,
                "",
                "");
    }

    private static Views.SagaView saga(String kind, String state, long started, long ended) {
        return new Views.SagaView(
                "g1-" + started,
                "g1",
                kind,
                CLAIM,
                state,
                "root",
                "",
                Instant.ofEpochSecond(started),
                Optional.of(Instant.ofEpochSecond(ended)),
                List.of(),
                Optional.empty(),
                List.of());
    }

    private static Reason reason(String code, String text) {
        return new Reason(code, Reason.Weight.BLOCKS, text, "");
    }

    private static Views.ServiceView failedService() {
        AutoService service = Make.autoService(
                "hourly",
                AutoService.Kind.SNAP,
                "tank",
                "@hourly",
                "UTC",
                new Retention(2, 0),
                "",
                "",
                false,
                Selection.NONE,
                true,
                NOW);
        List<ServiceRun> runs = List.of(
                new ServiceRun("a", NOW, Optional.empty(), ServiceRun.Outcome.RUNNING, ""),
                new ServiceRun("a", NOW, Optional.of(NOW), ServiceRun.Outcome.FAILED, ""),
                new ServiceRun("a", NOW, Optional.of(NOW), ServiceRun.Outcome.DONE, ""));
        return new Views.ServiceView(
                "g1",
                service,
                Views.ServiceState.RUNNING,
                Optional.empty(),
                runs,
                Optional.of(Instant.ofEpochSecond(800)),
                Optional.of(NOW.minusSeconds(1)));
    }

    private static String render(MirrorState mirror, List<Reason> reasons, Views.SagaView... operations) {
        return renderOn("a", mirror, reasons, operations);
    }

    private static String renderOn(
            String self, MirrorState mirror, List<Reason> reasons, Views.SagaView... operations) {
        Views.GroupView group = new Views.GroupView(
                G1.withUnits(List.of("db.service")),
                Views.GroupState.DEGRADED,
                CLAIM,
                self.equals("a"),
                "",
                List.of(mirror),
                List.of(FakeOperations.backup(17)),
                reasons,
                Optional.empty(),
                Optional.of(new Drill(
                        "g1", self, Drill.Outcome.FAILED, Instant.ofEpochSecond(900), 2500, List.of(), List.of())),
                Optional.of(new Health(false, List.of(Fault.Kind.DISK.fails("tank", "it is missing")), "", "")),
                false);
        List<Views.MemberView> members = List.of(
                new Views.MemberView("a", "", "up", true, true, Optional.empty(), false),
                new Views.MemberView("b", "", "up", false, false, Optional.empty(), false));
        List<Reason> findings = List.of(reason("MIRROR-UNFIT", "one"), reason("MIRROR-UNFIT", "two"));
        Observation seen = new Observation(
                NOW,
                new Views.StatusView(self, "1.2.3", "boot", members, List.of(group), Optional.empty()),
                List.of("b"),
                Map.of("g1", new Views.CheckView("g1", false, true, findings, Optional.empty())),
                List.of(failedService()),
                List.of(new Observation.VolumeUsage(
                        "g1", "tank", 40, 100, Optional.of(new DeviceCounters(512, 1024, 3, 1500)))),
                List.of(operations),
                Instant.ofEpochSecond(2000),
                Instant.ofEpochSecond(3000));
        return new String(
                Metrics.render(
                        seen,
                        List.of(new Finding(
                                "VOLUME_FULL", "g1/tank", "WARNING", "", "", "", Instant.EPOCH, "a", false)),
                        List.of(new Delivery("webhook chat.test", ""))),
                UTF_8);
    }

    /** The samples in the text, without quotes and without the {@code appliance} label. */
    private static List<String> samples(String text) {
        return text.replace("\"", "")
                .replaceAll("appliance=[ab],?", "")
                .lines()
                .filter(line -> !line.startsWith("#"))
                .toList();
    }

    private static List<String> matches(String regex, String text) {
        return Pattern.compile(regex, Pattern.MULTILINE)
                .matcher(text)
                .results()
                .map(match -> match.group(1))
                .toList();
    }

    @Test
    void aStandbyReportsTheFaultOfTheActiveAppliance() {
        assertThat(samples(renderOn("b", RESYNCING, List.of())))
                .contains("sfo_group_served{group=g1} 0.0", "sfo_group_fault{group=g1,resource=disk:tank} 1.0");
    }

    @Test
    void theObservationIsReported() {
        assertThat(samples(render(RESYNCING, List.of(), FAILOVER)))
                .contains(
                        "sfo_build_info{version=1.2.3} 1",
                        "sfo_observation_timestamp_seconds{} " + (double) NOW.getEpochSecond(),
                        "sfo_member_up{member=a} 1.0",
                        "sfo_member_up{member=b} 0.0",
                        "sfo_member_state{member=b,state=up} 1.0",
                        "sfo_group_state{group=g1,state=degraded} 1.0",
                        "sfo_group_state{group=g1,state=normal} 0.0",
                        "sfo_group_role{group=g1,role=active} 1.0",
                        "sfo_group_role{group=g1,role=standby} 0.0",
                        "sfo_group_serving{group=g1} 1.0",
                        "sfo_auto_failover_enabled{group=g1} 0.0",
                        "sfo_drill_success{group=g1} 0.0",
                        "sfo_drill_timestamp_seconds{group=g1} 900.0",
                        "sfo_drill_duration_seconds{group=g1} 2.5",
                        "sfo_unit_running{group=g1,unit=db.service} 1.0",
                        "sfo_replica_holder{group=g1,member=b} 1.0",
                        "sfo_failover_reasons{code=MIRROR-UNFIT,group=g1,weight=blocks} 2.0",
                        "sfo_replica_lag_bytes{group=g1,volume=tank} 700.0",
                        "sfo_replica_lag_seconds{group=g1,volume=tank} 720.0",
                        "sfo_resync_done_bytes{group=g1,phase=copying,volume=tank} 300.0",
                        "sfo_resync_size_bytes{group=g1,phase=copying,volume=tank} 1000.0",
                        "sfo_resync_rate_bytes_per_second{group=g1,phase=copying,volume=tank} 70.0",
                        "sfo_volume_used_bytes{group=g1,volume=tank} 40.0",
                        "sfo_volume_size_bytes{group=g1,volume=tank} 100.0",
                        "sfo_backup_timestamp_seconds{source=a,stored_on=b} " + (double) (NOW.getEpochSecond() - 245),
                        "sfo_service_last_run_success{group=g1,service=hourly} 0.0",
                        "sfo_service_last_success_timestamp_seconds{group=g1,service=hourly} 800.0",
                        "sfo_service_overdue{group=g1,service=hourly} 1.0",
                        "sfo_certificate_expiry_timestamp_seconds{certificate=appliance} 2000.0",
                        "sfo_certificate_expiry_timestamp_seconds{certificate=authority} 3000.0");
    }

    @Test
    void onlyAStandbyGivesAVerdictAndARefusedFailoverIsNotLossless() {
        assertThat(render(RESYNCING, List.of())).doesNotContain("sfo_failover_ready", "sfo_failover_lossless");
        assertThat(samples(renderOn("b", RESYNCING, List.of())))
                .contains(
                        "sfo_group_role{group=g1,role=standby} 1.0",
                        "sfo_failover_ready{group=g1} 0.0",
                        "sfo_failover_lossless{group=g1} 0.0");
    }

    @Test
    void aGroupWithAnUnavailableResourceIsNotServed() {
        assertThat(samples(render(RESYNCING, List.of(reason("NOT-SERVED", "smbd is down")))))
                .contains("sfo_group_serving{group=g1} 0.0");
    }

    @Test
    void theLagIsZeroOnlyIfThatIsKnown() {
        assertThat(samples(render(mirror(Sync.REPLICATING, 0), List.of())))
                .contains(
                        "sfo_replica_lag_bytes{group=g1,volume=tank} 0.0",
                        "sfo_replica_lag_seconds{group=g1,volume=tank} 0.0")
                .noneMatch(line -> line.startsWith("sfo_resync"));
        assertThat(render(mirror(Sync.SOLO, 0), List.of())).doesNotContain("sfo_replica_lag_bytes");
        assertThat(render(mirror(Sync.FAILED, 0), List.of())).doesNotContain("sfo_replica_lag");
    }

    @Test
    void theNewestOperationOfEachKindIsReported() {
        Views.SagaView rolledBack = saga("failover", "UNDONE", 100, 105);
        Views.SagaView undo = saga("undo", "DONE", 50, 53);
        assertThat(samples(render(RESYNCING, List.of(), rolledBack, FAILOVER, undo)))
                .contains(
                        "sfo_operation_duration_seconds{group=g1,operation=failover} 5.0",
                        "sfo_operation_end_timestamp_seconds{group=g1,operation=failover} 105.0",
                        "sfo_operation_success{group=g1,operation=failover} 0.0",
                        "sfo_operation_duration_seconds{group=g1,operation=undo} 3.0",
                        "sfo_operation_success{group=g1,operation=undo} 1.0");
    }

    @Test
    void theManualListsExactlyTheRealMetricsWithTheirLabels() throws IOException {
        String page = Files.readString(Path.of("docs/reference/metrics.md"));
        assertThat(matches("^\\| `(sfo_\\w+)`", page)).containsExactlyInAnyOrderElementsOf(realNames());
        for (Metric metric : Metric.values()) {
            List<String> row = matches("^\\| `" + metric.fullName() + "` \\|([^|]*)", page);
            assertThat(row).as(metric.fullName()).hasSize(1);
            assertThat(matches("`(\\w+)`", row.get(0))).as(metric.fullName()).isEqualTo(metric.labels());
        }
    }

    @Test
    void theRulesAndTheDashboardUseOnlyRealMetrics() throws IOException {
        for (String file : List.of("alerts.yml", "alerts-test.yml", "grafana-dashboard.json")) {
            assertThat(matches("(sfo_\\w+)", Files.readString(Path.of("monitoring", file))))
                    .as(file)
                    .isNotEmpty()
                    .isSubsetOf(realNames());
        }
    }

    private static List<String> realNames() {
        String both = renderOn("a", RESYNCING, List.of()) + renderOn("b", RESYNCING, List.of(), FAILOVER);
        return matches("^# TYPE (\\w+)", both).stream().distinct().toList();
    }
}
