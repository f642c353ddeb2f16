package sfo.agent.rules.alert;

import static org.assertj.core.api.Assertions.assertThat;
import static sfo.agent.rules.Sample.NOON;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import org.junit.jupiter.api.Test;
import sfo.agent.cli.render.StatusPage;
import sfo.agent.rules.Sample;
import sfo.agent.rules.alert.Verdict.Tone;
import sfo.protocol.control.Views;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.Health;
import sfo.protocol.model.MirrorState;
import sfo.protocol.model.Reason;
import sfo.protocol.peer.Finding;
import sfo.protocol.plan.Phase;

/** Each test changes some facts of a healthy group that is active on a. */
class OutlookTest {
    private GroupDefinition definition = Sample.group();
    private Views.GroupState state = Views.GroupState.NORMAL;
    private MirrorState.Sync sync = MirrorState.Sync.REPLICATING;
    private boolean served = true;
    private List<String> down = List.of();
    private List<Reason> checked = List.of();
    private List<Finding> findings = List.of();
    private List<Views.SagaView> history = List.of();

    private Views.StatusView status(String self, Views.GroupState groupState, MirrorState.Sync replica) {
        return new Views.StatusView(
                self,
                "1",
                "boot",
                List.of(),
                List.of(new Views.GroupView(
                        definition,
                        groupState,
                        Sample.claim(1, "a"),
                        self.equals("a"),
                        "",
                        List.of(Sample.side(replica)),
                        List.of(),
                        List.of(),
                        Optional.empty(),
                        Optional.empty(),
                        Optional.of(new Health(served, List.of(), "", "")),
                        false)),
                Optional.empty());
    }

    private Verdict on(String self) {
        Observation seen = new Observation(
                NOON,
                status(self, Views.GroupState.NORMAL, MirrorState.Sync.REPLICATING),
                down,
                Map.of("files", new Views.CheckView("files", true, true, checked, Optional.empty(), List.of())),
                List.of(),
                List.of(),
                List.of(),
                NOON,
                NOON);
        return Outlook.of(status(self, state, sync), Optional.of(seen), findings, history, NOON)
                .verdicts()
                .getFirst();
    }

    private String command() {
        return on("b").next().map(Verdict.Next::command).orElse("");
    }

    private static List<Reason> reason(String code, Reason.Weight weight) {
        return List.of(new Reason(code, weight, "the cause", "the remedy"));
    }

    @Test
    void aHealthyPairIsGreenOnBothMembers() {
        assertThat(List.of(on("a"), on("b"))).extracting(Verdict::tone).containsOnly(Tone.OK);
        assertThat(Outlook.of(status("a", state, sync), Optional.empty(), List.of(), List.of(), NOON)
                        .verdicts())
                .as("unless the alerts are unknown")
                .extracting(Verdict::tone)
                .containsExactly(Tone.NEUTRAL);
    }

    @Test
    void aFailoverIsSuggestedOnlyAfterACurrentCheckWithoutObstacleOrLoss() {
        down = List.of("a");
        assertThat(command()).isEqualTo("sfo failover files");
        checked = reason("MIRROR-BEHIND", Reason.Weight.LOSSY);
        assertThat(command()).isEqualTo("sfo check files");
        checked = reason("NO-BACKUP", Reason.Weight.BLOCKS);
        assertThat(command()).isEqualTo("sfo check files");
        checked = List.of();
        sync = MirrorState.Sync.OUTDATED;
        assertThat(command()).as("the check is older than the status").isEqualTo("sfo check files");
        state = Views.GroupState.NEEDS_ATTENTION;
        assertThat(command()).isEqualTo("sfo history files -v");
        state = Views.GroupState.FAILING_OVER;
        assertThat(command()).isEmpty();
    }

    @Test
    void theStandbyIsNotGreenOverAWarningOrAnOutage() {
        checked = reason("DRILL-FAILED", Reason.Weight.WARNS);
        assertThat(on("b").tone()).isEqualTo(Tone.WARNING);
        checked = reason("RESOURCE-OFFLINE", Reason.Weight.WARNS);
        assertThat(on("b").tone()).isEqualTo(Tone.CRITICAL);
        checked = List.of();
        served = false;
        assertThat(on("b").tone()).isEqualTo(Tone.NEUTRAL);
    }

    @Test
    void aFailedDrillIsMentionedInAnOutage() {
        down = List.of("a");
        checked = reason("DRILL-FAILED", Reason.Weight.WARNS);
        assertThat(on("b").detail()).contains("last drill failed");
    }

    @Test
    void aFailoverThatWasRolledBackIsNamedWithItsStep() {
        down = List.of("a");
        history = List.of(failedFailover(Duration.ofMinutes(1)));
        assertThat(on("b").headline()).contains("rolled back");
        assertThat(on("b").detail()).contains("Start 1 SMB share", "smbd ended");
        history = List.of(failedFailover(Duration.ofDays(1)));
        assertThat(command()).isEqualTo("sfo failover files");
    }

    private static Views.SagaView failedFailover(Duration ago) {
        return new Views.SagaView(
                "files-2",
                "files",
                "failover",
                Sample.claim(2, "b"),
                "UNDONE",
                "root",
                "",
                NOON.minus(ago),
                Optional.of(NOON.minus(ago)),
                List.of(new Views.StepView(
                        "servers.smb", Phase.SERVERS, "Start 1 SMB share", "failed", 1, "smbd ended")),
                Optional.empty(),
                List.of());
    }

    @Test
    void maintenanceIsNeitherAFaultNorGreen() {
        definition = definition.withMaintenance("b", true);
        assertThat(List.of(on("a"), on("b")))
                .allMatch(verdict ->
                        verdict.tone() == Tone.INFO && verdict.headline().endsWith("b is in maintenance"));
        down = List.of("b");
        assertThat(on("a").tone()).isEqualTo(Tone.INFO);
        assertThat(on("a").next()).as("ending it would be refused").isEmpty();
    }

    @Test
    void nothingIsGreenWhileAnyMemberHasAWarningAndTheMembersAgree() {
        for (int seed = 0; seed < 500; seed++) {
            Random random = new Random(seed);
            List<Finding> ofA = raised("a", random);
            List<Finding> ofB = raised("b", random);
            List<Finding> all = new ArrayList<>(ofA);
            all.addAll(ofB);
            Tone worst = all.stream()
                    .filter(finding -> !finding.clearing())
                    .map(finding -> Tone.valueOf(finding.severity()))
                    .filter(tone -> tone != Tone.INFO)
                    .sorted()
                    .findFirst()
                    .orElse(Tone.OK);

            for (String self : List.of("a", "b")) {
                findings = self.equals("a") ? ClusterFindings.of(ofA, ofB) : ClusterFindings.of(ofB, ofA);
                assertThat(on(self).tone()).as("seed %d on %s", seed, self).isEqualTo(worst);
                String page =
                        new StatusPage(status(self, state, sync), Optional.empty(), findings, false, NOON).text(200);
                assertThat(all)
                        .as("seed %d on %s", seed, self)
                        .allMatch(finding -> finding.clearing() || page.contains(finding.summary()));
            }
        }
    }

    private static List<Finding> raised(String member, Random random) {
        return random.ints(random.nextInt(3), 0, 4)
                .distinct()
                .mapToObj(kind -> new Finding(
                        List.of(Alert.Kind.values()).get(kind).name(),
                        List.of("files", "files/tank", "a", "webhook chat").get(kind),
                        List.of(Alert.Severity.values()).get(random.nextInt(3)).name(),
                        "trouble " + kind,
                        "",
                        "sfo status",
                        NOON,
                        member,
                        random.nextInt(4) == 0))
                .toList();
    }
}
