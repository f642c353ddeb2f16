package sfo.agent.cli.render;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import sfo.agent.cli.FakeOperations;
import sfo.protocol.control.Answer;
import sfo.protocol.control.Progress;
import sfo.protocol.control.Views;
import sfo.protocol.model.ByteSizes;
import sfo.protocol.model.Claim;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.Lease;
import sfo.protocol.model.Reason;
import sfo.protocol.model.Terms;
import sfo.protocol.plan.Phase;
import sfo.protocol.plan.Plan;
import sfo.protocol.plan.Resource;
import sfo.protocol.plan.Step;

/** The layout of text output. */
class RenderTest {
    private static final Instant NOW = FakeOperations.NOW;

    private static Views.SagaView saga() {
        return new Views.SagaView(
                "saga-g1-4",
                "g1",
                "failover",
                new Claim(4, "b", "ffff"),
                "done",
                "root (sudo by ann)",
                "power supply of a",
                NOW.minusSeconds(60),
                Optional.of(NOW.minusMillis(58_766)),
                List.of(new Views.StepView("storage.volume.tank", Phase.STORAGE, "volume tank", "done", 212, "")),
                Optional.of(dossier()),
                List.of("mount /srv/x is busy: sfo resolve g1"));
    }

    private static Views.DossierView dossier() {
        return new Views.DossierView(
                "a",
                "DEAD",
                List.of(
                        new Views.EvidenceView("hello", "SILENT", "3 probes in 300 ms, gateway answered"),
                        new Views.EvidenceView("arp eth1", "PROVES_NOTHING", "no carrier")));
    }

    @Test
    void witnessesAndPreviousQuorumSettings() {
        GroupDefinition changing = FakeOperations.G1
                .on(new Terms(List.of(), Optional.of(new Lease(5))))
                .towards(new Terms(List.of("w"), Optional.of(new Lease(10))));
        assertThat(Render.groupFully(FakeOperations.view(changing, "a"), NOW, 80))
                .contains("""
                  members     a, b; home a
                """, """
                  witnesses   w
                  lease       10 s
                  previously  witnesses none, lease 5 s
                """);
        assertThat(Tables.members(
                        List.of(new Views.MemberView("w", "10.77.0.13:7800", "up", true, true, Optional.of(NOW), true)),
                        false,
                        NOW,
                        80))
                .contains("witness, leader");
    }

    @Test
    void rendersOneGroup() {
        assertThat(Render.groupFully(FakeOperations.view(FakeOperations.G1, "a"), NOW, 80))
                .startsWith("""
                Group g1: DEGRADED
                  active   a, generation 3
                  members  a, b; home a
                  fo0      10.77.0.100/24  02:77:00:00:01:00
                           on a=eth0, b=eth0
                           gateway 10.77.0.254
                  volume   tank, 100G
                  shares   docs (smb)
                  target   vm, iqn.2024-07.internal.simple-failover:g1:vm, 1 LUN
                  replica  tank: secondary, disconnected for 12m
                """);
    }

    @Test
    void rendersEvidence() {
        assertThat(OperationTables.dossier(dossier(), 80)).isEqualTo("""
                Liveness report for a: DEAD or cut off
                  CHANNEL   FINDING       EVIDENCE
                  hello     no response   3 probes in 300 ms, gateway answered
                  arp eth1  inconclusive  no carrier
                """);
    }

    @Test
    void rendersPlan() {
        Plan plan = new Plan(
                "g1",
                "b",
                "a",
                List.of(
                        new Step("network.host", Phase.NETWORK, new Resource.GroupHost("g1"), List.of(), 5000, true),
                        new Step(
                                "servers.x",
                                Phase.SERVERS,
                                new Resource.GroupHost("g1"),
                                List.of("network.host"),
                                5000,
                                false)));
        Views.PlanView view = new Views.PlanView(plan, "3f9a0c12d4e5", 1250, Optional.empty());
        assertThat(OperationTables.plan(view, false, false, 80)).isEqualTo("""
                Plan 3f9a0c12d4e5: b takes over g1 from a in about 1.25 s

                #  PHASE    AFTER  STEP
                1  network         Create network namespace for g1
                2  servers  1      Create network namespace for g1 (failure is not fatal)
                """);
        assertThat(OperationTables.plan(view, false, true, 80)).contains("id: servers.x");
        assertThat(OperationTables.plan(view, true, false, 80))
                .contains(
                        "b hands g1 over",
                        "STEP ON b",
                        "Remove network namespace",
                        "Then the other appliance starts g1");
    }

    @Test
    void rendersHistory() {
        assertThat(OperationTables.history(List.of(saga()), true, 80)).isEqualTo("""
                STARTED               GROUP  OPERATION  STATE  DURATION
                2026-11-22T11:59:00Z  g1     failover   done   1.23 s
                    by root (sudo by ann): power supply of a

                failover of g1, generation 4, saga-g1-4
                Liveness report for a: DEAD or cut off
                  CHANNEL   FINDING       EVIDENCE
                  hello     no response   3 probes in 300 ms, gateway answered
                  arp eth1  inconclusive  no carrier
                  storage  done  212 ms  volume tank
                  unresolved  mount /srv/x is busy: sfo resolve g1
                """);
    }

    @Test
    void rendersCheckpoint() {
        assertThat(OperationTables.checkpoint(
                        new Views.CheckpointView(
                                "saga-g1-4",
                                NOW,
                                Map.of("network.fo0", Map.of(), "storage.tank", Map.of("role", "secondary", "a", "1"))),
                        80))
                .isEqualTo("""
                Checkpoint of saga-g1-4, taken 2026-11-22T12:00:00Z

                STEP          PREVIOUS STATE
                network.fo0   not present
                storage.tank  a=1
                              role=secondary
                """);
    }

    @Test
    void stepsAreNeverLongerThanTheTerminal() {
        List<Progress> steps = List.of(
                new Progress("s", "storage.volume.tank", "volume tank", "running", 0, ""),
                new Progress("s", "verify.shares", "Verify 3 shares", "failed", 5012, "timed out ".repeat(20)));
        assertThat(Render.steps(steps, 60)).isEqualTo("""
                storage   running             volume tank
                verify    failed     5012 ms  Verify 3 shares (timed out ti
                """);
        assertThat(Render.steps(steps, 60).lines())
                .allSatisfy(l -> assertThat(l).hasSizeLessThan(60));
    }

    @ParameterizedTest
    @CsvSource({"0, 0s", "59, 59s", "60, 1m", "3599, 59m", "3600, 1h 0m", "86399, 23h 59m", "86400, 1d", "-5, 0s"})
    void formatsAge(long seconds, String text) {
        assertThat(Render.age(NOW.minusSeconds(seconds), NOW)).isEqualTo(text);
    }

    @ParameterizedTest
    @CsvSource({"16777216, 16M", "1099511627776, 1T", "1610612736, 1.5G", "0, 0B", "1023, 1023B"})
    void formatsSize(long bytes, String text) {
        assertThat(ByteSizes.format(bytes)).isEqualTo(text);
    }

    @Test
    void wordsLongerThanALineStayWhole() {
        String command = "x".repeat(100);
        assertThat(new Table("").row("a", "type " + command).text(40).lines()).anyMatch(l -> l.contains(command));
    }

    @Test
    void anErrorHasASummaryEvidenceAndAHint() {
        Reason alive = new Reason("PEER-ALIVE", Reason.Weight.BLOCKS, "a answered a ping", "run: sfo move g1 --to b");
        assertThat(Render.answer(Answer.refused("cannot fail over g1", List.of(alive)), 80))
                .isEqualTo("""
                error: cannot fail over g1
                  PEER-ALIVE: a answered a ping
                hint: run: sfo move g1 --to b
                """);
    }

    @Test
    void noSuggestedCommandIsWrapped() {
        String sfo = "sfo volume create g1/later --btrfs /srv/pool/later --size 100G";
        String shell = "ip addr del 10.77.0.100/24 dev a-long-name label \"one, two: three\"";
        Reason reason = new Reason("X", Reason.Weight.WARNS, "try " + sfo + "; or wait", "to free it: " + shell);
        assertThat(Findings.report(List.of(reason), 40)).contains(sfo, shell);
        assertThat(Render.answer(Answer.refused("failed; run: " + sfo, List.of(reason)), 40))
                .contains("run: " + sfo, shell);
    }

    @Test
    void checkListsWhatPassedAboveWhatDidNot() {
        Views.CheckView check = new Views.CheckView(
                "g1",
                false,
                true,
                List.of(new Reason("NO-BACKUP", Reason.Weight.BLOCKS, "b has no backup of a", "run: sfo backup now")),
                Optional.empty(),
                List.of(
                        new Views.PassedCheck("replicas", "up to date: tank"),
                        new Views.PassedCheck("tools", "installed on b")));
        assertThat(OperationTables.check(check.besides(List.of()), 80)).isEqualTo("""
                  ok    replicas  up to date: tank
                  ok    tools     installed on b
                  FAIL  NO-BACKUP: b has no backup of a
                        hint: run: sfo backup now
                """);
    }

    @Test
    void aLongCellOverflowsAndTheRowContinuesInItsColumn() {
        assertThat(new Table("")
                        .row("NAME", "SIZE", "STATE")
                        .row("tank", "1G", "primary, replicating for 12m")
                        .row("a-volume-with-a-very-long-name", "100G", "unknown")
                        .text(40))
                .isEqualTo("""
                NAME  SIZE  STATE
                tank  1G    primary, replicating for 12m
                a-volume-with-a-very-long-name
                      100G  unknown
                """);
    }

    @Test
    void tablesFitIn80ColumnsWithLongNames() {
        String name = "accounting-department-archive-01";
        GroupDefinition group = FakeOperations.group(name);
        List<Step> steps = new ArrayList<>();
        for (int i = 0; i < 30; i++) {
            steps.add(new Step(
                    "storage.mount." + name + i,
                    Phase.STORAGE,
                    new Resource.MountedVolume(
                            name, group.volumes().get(0), "/srv/sfo/" + name + "/" + name, Claim.NONE),
                    steps.stream().map(Step::id).filter(id -> !id.endsWith("7")).toList(),
                    5000,
                    false));
        }
        Views.PlanView plan = new Views.PlanView(
                new Plan(name, name, "a", steps), "3f9a0c12d4e5", 1250, Optional.of("fence_ipmilan"));
        Views.GroupView view = FakeOperations.view(group, name);
        Views.SagaView saga = new Views.SagaView(
                "saga",
                name,
                "undo",
                Claim.NONE,
                "NEEDS_ATTENTION",
                name,
                name,
                NOW,
                Optional.of(NOW),
                List.of(),
                Optional.empty(),
                List.of());
        Views.MemberView member = new Views.MemberView(
                name, "akka://sfo@[2001:db8:1234:5678::11]:7800", "unreachable", false, true, Optional.of(NOW), true);
        assertThat(List.of(
                        OperationTables.plan(plan, false, true, 80),
                        OperationTables.plan(plan, true, false, 80),
                        OperationTables.history(List.of(saga), false, 80),
                        Render.groupFully(view, NOW, 80),
                        MirrorTable.text(MirrorTable.rows(List.of(view), List.of()), true, NOW, 80),
                        Tables.members(List.of(member), true, NOW, 80),
                        Tables.backups(
                                List.of(new Views.BackupView(name, 1, NOW, "3f9a0c12d4e5", 1, name, false, "damaged")),
                                NOW,
                                80)))
                .allSatisfy(text -> assertThat(text.lines()).allMatch(line -> line.length() <= 80));
    }

    @Test
    void aCommandToRunIsNotWrapped() {
        String command = "run: apt-get install libnfs-utils nfs-ganesha nfs-ganesha-vfs rpcbind";
        assertThat(Table.wrap("first  " + command + "; then try again", 30, 30))
                .containsExactly("first ", command + ";", "then try again");
    }

    @Test
    void revertedStepsReadAsCompletedActions() {
        assertThat(Render.steps(
                        List.of(new Progress("s", "storage.mount.tank", "Unmount /srv/tank", "undone", 5, "")), 80))
                .matches("storage +done +5 ms +Unmount /srv/tank\n");
    }

    @Test
    void reasonsWithOneRemedyShareItsHint() {
        List<Reason> reasons = List.of(
                new Reason("PEER-ALIVE", Reason.Weight.BLOCKS, "first", "power off a"),
                new Reason("ADDRESS-ANSWERS", Reason.Weight.BLOCKS, "second", "power off a"));
        assertThat(Findings.error(Answer.refused("refused", reasons), 80))
                .containsOnlyOnce("power off a")
                .containsSubsequence("first", "second", "hint: ");
    }
}
