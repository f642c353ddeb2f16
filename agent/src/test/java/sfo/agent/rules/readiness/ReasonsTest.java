package sfo.agent.rules.readiness;

import static org.assertj.core.api.Assertions.assertThat;
import static sfo.agent.rules.Sample.NOON;
import static sfo.agent.rules.Sample.claim;
import static sfo.agent.rules.Sample.mirror;

import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;
import sfo.agent.rules.Sample;
import sfo.agent.rules.Says;
import sfo.agent.rules.readiness.LivenessRules.Heard;
import sfo.agent.rules.readiness.LivenessRules.Probe;
import sfo.agent.rules.saga.SagaRulesTest;
import sfo.protocol.control.Views.DossierView;
import sfo.protocol.control.Views.EvidenceView;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.MirrorState;
import sfo.protocol.model.MirrorState.Role;
import sfo.protocol.model.MirrorState.Sync;
import sfo.protocol.model.Missing;
import sfo.protocol.model.Reason;
import sfo.protocol.model.Reason.Weight;
import sfo.protocol.model.Timings;
import sfo.protocol.peer.GroupMessage.Beat;
import sfo.protocol.plan.Plan;
import sfo.testing.Make;

/** Checks that each reason names the failure, its evidence and the next command. */
class ReasonsTest {
    private static final GroupDefinition GROUP = Sample.group();
    private static final Optional<Instant> AT_NOON = Optional.of(NOON);

    private static List<Reason> assess(
            Map<String, MirrorState> mirrors,
            List<MirrorState> said,
            Optional<Instant> lastSign,
            Optional<String> backup,
            List<String> devices) {
        return ReadinessRules.assess(new ReadinessRules.Input(
                GROUP, "b", "a", mirrors, said, lastSign, Optional.empty(), backup, devices, List.of()));
    }

    private static Map<String, MirrorState> tank(Sync sync, Optional<Instant> since) {
        return Map.of("tank", mirror(sync, since));
    }

    private static List<Reason> assess(Map<String, MirrorState> mirrors) {
        return assess(mirrors, List.of(), AT_NOON, Optional.empty(), List.of("eth0"));
    }

    @Test
    void explainsReadinessFindings() {
        assertThat(assess(tank(Sync.REPLICATING, AT_NOON))).isEmpty();
        assertThat(assess(Map.of(), List.of(), AT_NOON, Optional.of("none was received"), List.of("eth7", "eth8")))
                .satisfiesExactly(
                        Says.reason(
                                "NO-BACKUP",
                                Weight.BLOCKS,
                                "backup of a",
                                "none was received",
                                "sfo backup verify",
                                "on a, run: sfo backup now"),
                        Says.reason("MIRROR-MISSING", Weight.BLOCKS, "tank", "sfo volume show files/tank"),
                        Says.reason(
                                "NIC-MISSING",
                                Weight.BLOCKS,
                                "fo0",
                                "eth0 of b",
                                "eth7, eth8",
                                "sfo group set files --nic b="));
        assertThat(ReadinessRules.assess(new ReadinessRules.Input(
                        GROUP,
                        "c",
                        "a",
                        tank(Sync.REPLICATING, AT_NOON),
                        List.of(),
                        AT_NOON,
                        AT_NOON,
                        Optional.empty(),
                        List.of("eth0"),
                        List.of(new Missing("smbd", List.of())))))
                .satisfiesExactly(
                        Says.reason(
                                "NIC-MISSING",
                                Weight.BLOCKS,
                                "fo0",
                                "none specified",
                                "of c",
                                "eth0",
                                "sfo group set files --nic c="),
                        Says.reason("ADAPTER-LACKS", Weight.BLOCKS, "smbd", "on c, run: sfo plugin list"));
        assertThat(ReadinessRules.startedAtBoot("c", "/etc/fstab:3: tank"))
                .satisfies(Says.reason("STARTED-AT-BOOT", Weight.BLOCKS, "/etc/fstab:3: tank"));
    }

    @Test
    void explainsReplicaFindings() {
        assertThat(assess(tank(Sync.BLOCKED, AT_NOON)))
                .satisfiesExactly(Says.reason(
                        "MIRROR-BEHIND",
                        Weight.LOSSY,
                        "tank",
                        "standalone since " + NOON,
                        "sfo failover files --accept-loss"));
        assertThat(assess(tank(Sync.NEW, Optional.empty())))
                .satisfiesExactly(Says.reason(
                        "MIRROR-UNFIT",
                        Weight.BLOCKS,
                        "tank",
                        "NEW since an unknown time",
                        "the daemon said no",
                        "sfo group replace files b b"));
        MirrorState quiet =
                new MirrorState("files", "tank", Role.SECONDARY, claim(1, "a"), Sync.FAILED, AT_NOON, 0, "", "");
        assertThat(assess(Map.of("tank", quiet)))
                .extracting(Reason::text)
                .singleElement()
                .asString()
                .endsWith("FAILED since " + NOON);
        String show = "sfo volume show files/tank";
        String accept = "sfo failover files --accept-loss";
        assertThat(assess(tank(Sync.LOST, AT_NOON)))
                .satisfiesExactly(Says.reason(
                        "MIRROR-BEHIND",
                        Weight.LOSSY,
                        "tank",
                        "since " + NOON,
                        "responded at " + NOON,
                        "no proof",
                        show,
                        accept));
        assertThat(assess(
                        tank(Sync.LOST, Optional.empty()),
                        List.of(mirror(Sync.SYNCING, AT_NOON)),
                        Optional.empty(),
                        Optional.empty(),
                        List.of("eth0")))
                .satisfiesExactly(Says.reason(
                        "MIRROR-BEHIND",
                        Weight.LOSSY,
                        "tank",
                        "since an unknown time",
                        "at an unknown time",
                        "standalone",
                        show,
                        accept));
    }

    @Test
    void ignoresTheStateOfAnotherVolume() {
        MirrorState other =
                new MirrorState("files", "pool", Role.PRIMARY, claim(1, "a"), Sync.SOLO, AT_NOON, 0, "", "");
        for (MirrorState said : List.of(other, mirror(Sync.REPLICATING, AT_NOON))) {
            assertThat(ReadinessRules.assess(new ReadinessRules.Input(
                            GROUP,
                            "b",
                            "a",
                            tank(Sync.LOST, AT_NOON),
                            List.of(said),
                            AT_NOON,
                            AT_NOON,
                            Optional.empty(),
                            List.of("eth0"),
                            List.of())))
                    .isEmpty();
        }
    }

    @Test
    void detectsAClockSetBackBeyondTheStallLimit() {
        List<MirrorState> lost = List.of(mirror(Sync.LOST, AT_NOON));
        assertThat(isTrustworthy(NOON.minus(Timings.PROOF_WINDOW), lost)).isTrue();
        assertThat(isTrustworthy(NOON.minus(Timings.PROOF_WINDOW).minusMillis(1), lost))
                .isFalse();
        assertThat(isTrustworthy(NOON.minusSeconds(9), List.of(mirror(Sync.CLEAN, AT_NOON))))
                .isFalse();
        assertThat(isTrustworthy(NOON.minusSeconds(9), List.of(mirror(Sync.LOST, Optional.empty()))))
                .isTrue();
    }

    @Test
    void explainsLivenessReports() {
        Optional<String> eth0 = Optional.of("eth0");
        DossierView view = LivenessRules.judge(
                "a",
                List.of(new EvidenceView("cluster", "PROVES_NOTHING", "UNREACHABLE")),
                List.of(
                        new Probe("hello 10.77.0.11:7801", eth0, true, Heard.NOTHING, "no reply"),
                        new Probe("icmp 10.78.0.11", Optional.of("eth1"), true, Heard.NOTHING, "no reply"),
                        new Probe("icmp 10.79.0.11", Optional.of("eth2"), false, Heard.NOTHING, "no reply"),
                        new Probe("icmp 10.80.0.11", Optional.empty(), true, Heard.NOTHING, "no reply")),
                List.of(new Probe("gateway", eth0, true, Heard.ANSWER, "")));
        assertThat(view)
                .isEqualTo(new DossierView(
                        "a",
                        "DEAD",
                        List.of(
                                new EvidenceView("cluster", "PROVES_NOTHING", "UNREACHABLE"),
                                new EvidenceView("hello 10.77.0.11:7801", "SILENT", "no reply"),
                                new EvidenceView(
                                        "icmp 10.78.0.11",
                                        "PROVES_NOTHING",
                                        "no reply; no witness responded on NIC eth1, so the NIC may not be working"),
                                new EvidenceView(
                                        "icmp 10.79.0.11", "PROVES_NOTHING", "no reply; NIC eth2 has no carrier"),
                                new EvidenceView(
                                        "icmp 10.80.0.11",
                                        "PROVES_NOTHING",
                                        "no reply; no NIC of this appliance has a route to that address"))));
        Probe unheard = new Probe("hello 10.77.0.11:7801", Optional.empty(), false, Heard.NOTHING, "no reply");
        EvidenceView off = FenceRules.evidence("fence_apc", true, "Status: OFF");
        assertThat(off).isEqualTo(new EvidenceView("fence device, fence_apc", "OFF", "Status: OFF"));
        assertThat(LivenessRules.judge("a", List.of(), List.of(unheard), List.of())
                        .verdict())
                .isEqualTo("UNKNOWN");
        assertThat(LivenessRules.judge("a", List.of(off), List.of(unheard), List.of())
                        .verdict())
                .isEqualTo("DEAD");
        EvidenceView failed = FenceRules.evidence("fence_apc", false, "no connection");
        assertThat(LivenessRules.judge("a", List.of(failed), List.of(unheard), List.of())
                        .verdict())
                .isEqualTo("UNKNOWN");
        Probe answers = new Probe("hello 10.77.0.11:7801", Optional.empty(), false, Heard.ANSWER, "version 1");
        assertThat(LivenessRules.judge("a", List.of(off), List.of(answers), List.of())
                        .verdict())
                .as("one sign of life outweighs a device")
                .isEqualTo("ALIVE");
        assertThat(LivenessRules.judge("a", List.of(), List.of(answers), List.of()))
                .isEqualTo(new DossierView(
                        "a", "ALIVE", List.of(new EvidenceView("hello 10.77.0.11:7801", "ALIVE", "version 1"))));
    }

    @Test
    void explainsAnUnusableFenceDevice() {
        assertThat(FenceRules.readiness("a", "fence_apc", Optional.of(false), "Status: ON", true))
                .isEmpty();
        assertThat(FenceRules.readiness("a", "fence_apc", Optional.of(false), "Status: ON", false))
                .isEmpty();
        assertThat(FenceRules.readiness("a", "fence_apc", Optional.of(true), "Status: OFF", false))
                .isEmpty();
        assertThat(FenceRules.readiness("a", "fence_apc", Optional.of(true), "Status: OFF", true))
                .hasValueSatisfying(Says.reason("FENCE-WRONG", Weight.BLOCKS, "fence_apc", "Status: OFF"));
        assertThat(FenceRules.readiness("a", "fence_apc", Optional.empty(), "time ran out", true))
                .hasValueSatisfying(
                        Says.reason("FENCE-SILENT", Weight.BLOCKS, "of a", "time ran out", "sfo plugin list"));
    }

    @Test
    void explainsAnUnprovedDeath() {
        EvidenceView silent = new EvidenceView("icmp 10.77.0.11", "SILENT", "no reply");
        EvidenceView hello = new EvidenceView("hello 10.77.0.11:7801", "ALIVE", "answers");
        EvidenceView address = new EvidenceView("failover address 10.77.0.100", "ALIVE", "answers");
        assertThat(ReadinessRules.dossier(
                        GROUP, new DossierView("a", "ALIVE", List.of(silent, hello, address)), Map.of()))
                .satisfiesExactly(
                        Says.reason(
                                "PEER-ALIVE", Weight.BLOCKS, "hello 10.77.0.11:7801: answers", "sfo failover files"),
                        Says.reason("ADDRESS-ANSWERS", Weight.BLOCKS, "10.77.0.100: answers", "sfo failover files"));
        assertThat(ReadinessRules.dossier(GROUP, new DossierView("a", "UNKNOWN", List.of(silent)), Map.of()))
                .satisfiesExactly(
                        Says.reason("DEATH-UNPROVED", Weight.BLOCKS, "a is down", "sfo failover files --override"));
        assertThat(ReadinessRules.dossier(GROUP, new DossierView("a", "DEAD", List.of(silent)), Map.of()))
                .isEmpty();
    }

    private static Beat said(boolean serving, boolean standingBy, MirrorState... mirrors) {
        return Make.beat(
                "a",
                "files",
                "boot",
                3,
                claim(2, "b"),
                serving,
                standingBy,
                List.of(mirrors),
                List.of(),
                "",
                Map.of(),
                false);
    }

    @Test
    void explainsUndoRefusals() {
        assertThat(UndoRules.mayReturn("a", Optional.empty(), "files"))
                .satisfiesExactly(Says.reason("HOME-SILENT", Weight.BLOCKS, "a is not responding", "sfo undo files"));
        assertThat(UndoRules.mayReturn("a", Optional.of(said(true, false)), "files"))
                .satisfiesExactly(Says.reason("HOME-BUSY", Weight.BLOCKS, "serving", "on a, run: sfo status files"));
        assertThat(UndoRules.mayReturn("a", Optional.of(said(false, false)), "files"))
                .satisfiesExactly(Says.reason("HOME-BUSY", Weight.BLOCKS, "in progress"));
        assertThat(UndoRules.mayReturn(
                        "a",
                        Optional.of(said(
                                false,
                                true,
                                mirror(Sync.SOLO, AT_NOON),
                                mirror(Sync.SOLO, Optional.empty()),
                                mirror(Sync.FAILED, AT_NOON),
                                mirror(Sync.LOST, AT_NOON))),
                        "files"))
                .satisfiesExactly(
                        diverged(NOON.toString()),
                        diverged("an unknown time"),
                        Says.reason(
                                "MIRROR-FAILED",
                                Weight.BLOCKS,
                                "tank on a",
                                "the daemon said no",
                                "sfo group replace files a a"));
    }

    private static Consumer<Reason> diverged(String since) {
        return Says.reason("MIRROR-DIVERGED", Weight.LOSSY, "tank", "since " + since, "sfo undo files --accept-loss");
    }

    @Test
    void describesThePendingResync() {
        MirrorState mine = state(Role.PRIMARY, Sync.REPLICATING, 0);
        assertThat(UndoRules.notYetMirrored(
                        List.of(mine), Optional.of(said(false, true, state(Role.SECONDARY, Sync.REPLICATING, 0)))))
                .isEmpty();
        for (MirrorState there : List.of(
                state(Role.PRIMARY, Sync.REPLICATING, 0),
                state(Role.SECONDARY, Sync.INCONSISTENT, 0),
                new MirrorState(
                        "files", "pool", Role.SECONDARY, claim(2, "b"), Sync.REPLICATING, AT_NOON, 0, "", ""))) {
            assertThat(UndoRules.notYetMirrored(List.of(mine), Optional.of(said(false, true, there))))
                    .contains("volume tank is REPLICATING");
        }
        assertThat(UndoRules.notYetMirrored(List.of(state(Role.PRIMARY, Sync.SYNCING, 1)), Optional.empty()))
                .contains("volume tank is SYNCING, 0 MiB behind");
        assertThat(UndoRules.notYetMirrored(List.of(), Optional.empty())).isEmpty();
        assertThat(UndoRules.isCopied(List.of(mine, state(Role.PRIMARY, Sync.SYNCING, 1))))
                .isTrue();
        assertThat(UndoRules.isCopied(List.of(mine))).isFalse();
    }

    private static MirrorState state(Role role, Sync sync, long behind) {
        return new MirrorState("files", "tank", role, claim(2, "b"), sync, AT_NOON, behind, "", "");
    }

    @Test
    void explainsReadinessOnTheActiveAppliance() {
        assertThat(UndoRules.holderReadiness(
                        Sample.members("a", "b", "c"),
                        "a",
                        List.of(state(Role.PRIMARY, Sync.SOLO, 0), mirror(Sync.FAILED, Optional.empty())),
                        List.of("c"),
                        List.of("1 NFS exports: gone")))
                .satisfiesExactly(
                        Says.reason("NOT-SERVED", Weight.WARNS, "1 NFS exports: gone", "sfo resume files"),
                        Says.reason(
                                "MEMBER-SILENT", Weight.BLOCKS, "appliance b", "on b, run: systemctl start sfo-agent"),
                        Says.reason("MIRROR-BEHIND", Weight.LOSSY, "SOLO since " + NOON, "sfo volume show files/tank"),
                        Says.reason(
                                "MIRROR-BEHIND",
                                Weight.LOSSY,
                                "FAILED since an unknown time",
                                "sfo volume show files/tank"));
    }

    @Test
    void overrideAndAcceptedLossDismissOnlyTheirOwnReasons() {
        for (String code :
                List.of("PEER-ALIVE", "ADDRESS-ANSWERS", "DEATH-UNPROVED", "LEASE-UNKNOWN", "DISK-UNGUARDED")) {
            Reason doubt = new Reason(code, Weight.BLOCKS, "", "");
            assertThat(refusing(doubt, false, true)).isTrue();
            assertThat(refusing(doubt, true, false)).isFalse();
        }
        for (String code : List.of("MIRROR-UNFIT", "NIC-MISSING", "STARTED-AT-BOOT", "HELD-ELSEWHERE")) {
            assertThat(refusing(new Reason(code, Weight.BLOCKS, "", ""), true, true))
                    .isTrue();
        }
        Reason noBackup = new Reason("NO-BACKUP", Weight.BLOCKS, "", "");
        assertThat(refusing(noBackup, true, false)).isTrue();
        assertThat(refusing(noBackup, false, true)).isTrue();
        assertThat(refusing(noBackup, true, true)).isFalse();
        Reason lossy = new Reason("MIRROR-BEHIND", Weight.LOSSY, "", "");
        assertThat(refusing(lossy, true, false)).isTrue();
        assertThat(refusing(lossy, false, true)).isFalse();
        assertThat(refusing(new Reason("BACKUP-OLD", Weight.WARNS, "", ""), false, false))
                .isFalse();
    }

    private static boolean refusing(Reason reason, boolean override, boolean acceptLoss) {
        Optional<String> why = override ? Optional.of("its plug is in my hand") : Optional.empty();
        return !UndoRules.refusing(List.of(reason), why, acceptLoss).isEmpty();
    }

    @Test
    void undoPlanReversesTheSteps() {
        Plan plan = new Plan("files", "b", "a", List.of(SagaRulesTest.step("one"), SagaRulesTest.step("two", "one")));
        assertThat(UndoRules.reversed(plan))
                .isEqualTo(new Plan(
                        "files", "b", "a", List.of(SagaRulesTest.step("two", "one"), SagaRulesTest.step("one"))));
    }

    private static boolean isTrustworthy(Instant probedAt, List<MirrorState> mirrors) {
        return LossTimes.areTrustworthy(mirrors, probedAt, NOON);
    }
}
