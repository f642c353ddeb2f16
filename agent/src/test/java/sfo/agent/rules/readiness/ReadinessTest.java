package sfo.agent.rules.readiness;

import static org.assertj.core.api.Assertions.assertThat;
import static sfo.agent.rules.Sample.NOON;
import static sfo.agent.rules.Sample.claim;
import static sfo.agent.rules.Sample.mirror;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;
import sfo.agent.rules.Sample;
import sfo.agent.rules.readiness.LivenessRules.Heard;
import sfo.agent.rules.readiness.LivenessRules.Probe;
import sfo.protocol.control.Views.DossierView;
import sfo.protocol.control.Views.EvidenceView;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.MirrorState;
import sfo.protocol.model.MirrorState.Sync;
import sfo.protocol.model.Missing;
import sfo.protocol.model.Reason;
import sfo.protocol.model.Reason.Weight;
import sfo.protocol.model.Terms;
import sfo.protocol.model.Timings;
import sfo.protocol.model.Volume;
import sfo.protocol.peer.GroupMessage.Beat;
import sfo.testing.Make;

/** Tests the refusals that follow from liveness reports, replica states and undo checks. */
class ReadinessTest {
    private static final Optional<String> ETH0 = Optional.of("eth0");
    private static final Probe WITNESS = new Probe("witness 10.77.0.254", ETH0, true, Heard.ANSWER, "answers");

    @Test
    void lateTrafficProvesPeerAlive() {
        Optional<Duration> now = Optional.of(Duration.ofMillis(300));
        assertThat(LivenessRules.speaksOn(now, Optional.of(Duration.ofSeconds(9))))
                .isTrue();
        assertThat(LivenessRules.speaksOn(now, Optional.empty())).isTrue();
        assertThat(LivenessRules.speaksOn(now, Optional.of(Duration.ofSeconds(3))))
                .as("it may have died then")
                .isFalse();
        assertThat(LivenessRules.speaksOn(Optional.of(Duration.ofSeconds(5)), Optional.of(Duration.ofSeconds(9))))
                .as("it may have died since")
                .isFalse();
        assertThat(LivenessRules.speaksOn(Optional.empty(), Optional.of(Duration.ofSeconds(9))))
                .isFalse();
    }

    @Test
    void relayedResponseProvesPeerAlive() {
        assertThat(told(List.of(), 10, 9)).containsExactly("ALIVE");
        assertThat(told(List.of(), 9, 9)).as("it may have died then").containsExactly("PROVES_NOTHING");
        assertThat(told(List.of(), 8, 1)).as("it may have died since").containsExactly("PROVES_NOTHING");
        EvidenceView off = new EvidenceView("fence device", "OFF", "");
        assertThat(told(List.of(off), 10, 9)).as("they heard it before").containsExactly("OFF");
        assertThat(LivenessRules.withTold(List.of(), Optional.empty(), Optional.empty(), 0))
                .isEmpty();
    }

    /**
     * The findings at second 13, if the last relayed response came at second {@code told} and the last direct response
     * at second {@code word}.
     */
    private static List<String> told(List<EvidenceView> evidence, long told, long word) {
        return LivenessRules.withTold(evidence, sign(told), sign(word), 13_000_000_000L).stream()
                .map(EvidenceView::finding)
                .toList();
    }

    private static Optional<PeerResponse> sign(long second) {
        return Optional.of(new PeerResponse(NOON.plusSeconds(second), second * 1_000_000_000L));
    }

    @Test
    void oneResponseOutweighsAllSilence() {
        DossierView dossier = LivenessRules.judge(
                "a", List.of(), List.of(silent(ETH0, true), answer(), silent(ETH0, true)), List.of(WITNESS));
        assertThat(dossier.verdict()).isEqualTo("ALIVE");
        assertThat(dossier.evidence()).extracting(EvidenceView::finding).containsExactly("SILENT", "ALIVE", "SILENT");
        EvidenceView heartbeat = new EvidenceView("heartbeats", "ALIVE", "just now");
        assertThat(LivenessRules.judge("a", List.of(heartbeat), List.of(silent(ETH0, true)), List.of(WITNESS))
                        .verdict())
                .isEqualTo("ALIVE");
    }

    @Test
    void silenceCountsOnANicThatReachesAPingTarget() {
        assertThat(verdict(silent(ETH0, true), WITNESS)).isEqualTo("DEAD");
    }

    @Test
    void silenceProvesNothingWithoutCarrierPingTargetOrRoute() {
        assertThat(verdict(silent(ETH0, false), WITNESS)).isEqualTo("UNKNOWN");
        assertThat(verdict(silent(ETH0, true))).isEqualTo("UNKNOWN");
        assertThat(verdict(silent(Optional.empty(), true), WITNESS)).isEqualTo("UNKNOWN");
        Probe elsewhere = new Probe("witness", Optional.of("eth1"), true, Heard.ANSWER, "");
        Probe mute = new Probe("witness", ETH0, true, Heard.NOTHING, "");
        Probe nowhere = new Probe("witness", Optional.empty(), true, Heard.ANSWER, "");
        assertThat(verdict(silent(ETH0, true), elsewhere, mute)).isEqualTo("UNKNOWN");
        assertThat(verdict(silent(Optional.empty(), true), nowhere)).isEqualTo("UNKNOWN");
        assertThat(LivenessRules.judge("a", List.of(), List.of(silent(ETH0, false)), List.of(WITNESS))
                        .evidence()
                        .get(0)
                        .detail())
                .contains("NIC eth0 has no carrier");
        assertThat(LivenessRules.judge("a", List.of(), List.of(), List.of(WITNESS))
                        .verdict())
                .as("no evidence is no proof")
                .isEqualTo("UNKNOWN");
    }

    @Test
    void overrideDismissesOnlyLivenessReasons() {
        DossierView alive = LivenessRules.judge(
                "a",
                List.of(),
                List.of(answer(), new Probe("failover address 10.77.0.100", ETH0, true, Heard.ANSWER, "MAC")),
                List.of(WITNESS));
        List<Reason> reasons = ReadinessRules.dossier(Sample.group(), alive, Map.of());
        assertThat(reasons).extracting(Reason::code).containsExactly("PEER-ALIVE", "ADDRESS-ANSWERS");
        assertThat(UndoRules.refusing(reasons, Optional.empty(), true)).isEqualTo(reasons);
        assertThat(UndoRules.refusing(reasons, Optional.of("it is in my hands"), false))
                .isEmpty();

        DossierView unknown = LivenessRules.judge("a", List.of(), List.of(), List.of());
        assertThat(ReadinessRules.dossier(Sample.group(), unknown, Map.of()))
                .extracting(Reason::code)
                .containsExactly("DEATH-UNPROVED");
        DossierView dead = LivenessRules.judge("a", List.of(), List.of(silent(ETH0, true)), List.of(WITNESS));
        assertThat(ReadinessRules.dossier(Sample.group(), dead, Map.of())).isEmpty();
    }

    @Test
    void silenceIsNotEnoughForAnUnguardedSharedDisk() {
        GroupDefinition group =
                Sample.with(List.of(), List.of(Sample.volume("tank"), Sample.shared("disk")), List.of());
        Probe silent = silent(ETH0, true);
        DossierView dead = LivenessRules.judge("a", List.of(), List.of(silent), List.of(WITNESS));
        assertThat(ReadinessRules.dossier(group, dead, Map.of())).isEmpty();
        Map<String, String> unguarded = Map.of("disk", "the disk has no persistent reservations");
        assertThat(ReadinessRules.dossier(group, dead, unguarded))
                .singleElement()
                .satisfies(reason -> {
                    assertThat(reason.code()).isEqualTo("DISK-UNGUARDED");
                    assertThat(reason.text())
                            .contains(
                                    "volume disk",
                                    "/dev/disk/by-id/lun",
                                    "shared with a",
                                    "the disk has no persistent reservations");
                    assertThat(reason.mend()).contains("fence {", "--override");
                });
        EvidenceView off = FenceRules.evidence("fence_apc", true, "Status: OFF");
        assertThat(ReadinessRules.dossier(
                        group, LivenessRules.judge("a", List.of(off), List.of(silent), List.of(WITNESS)), unguarded))
                .isEmpty();
    }

    private static List<Reason> assessTank(GroupDefinition group, Sync sync, Optional<Instant> death) {
        return ReadinessRules.assess(new ReadinessRules.Input(
                group,
                "b",
                "a",
                Map.of("tank", mirror(sync, Optional.of(NOON))),
                List.of(),
                Optional.of(NOON),
                death,
                Optional.empty(),
                List.of(),
                List.of()));
    }

    @Test
    void sharedDiskCanBeMissingButNeverBehind() {
        GroupDefinition group = Sample.with(List.of(), List.of(Sample.shared("tank")), List.of());
        for (Sync sync : Sync.values()) {
            List<Reason> reasons = assessTank(group, sync, Optional.empty());
            assertThat(reasons)
                    .extracting(Reason::code)
                    .isEqualTo(sync == Sync.FAILED ? List.of("MIRROR-UNFIT") : List.of());
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void snapshotReplicaIsLossyExceptAfterAHandover(boolean zfs) {
        Volume tank = zfs ? Sample.dataset("tank") : Sample.subvolume("tank");
        GroupDefinition group = Sample.with(List.of(), List.of(tank), List.of());
        for (Sync sync : List.of(Sync.REPLICATING, Sync.LOST, Sync.CLEAN)) {
            List<Reason> reasons = assessTank(group, sync, Optional.of(NOON.plusMillis(1)));
            if (sync == Sync.CLEAN) {
                assertThat(reasons).isEmpty();
            } else {
                assertThat(reasons).singleElement().satisfies(reason -> {
                    assertThat(reason.weight()).isEqualTo(Reason.Weight.LOSSY);
                    assertThat(reason.code().equals("BY-SNAPSHOTS"))
                            .as("nothing is wrong")
                            .isEqualTo(sync == Sync.REPLICATING);
                    assertThat(reason.text()).contains("snapshot", NOON.toString());
                    assertThat(reason.mend()).contains("sfo failover files --accept-loss");
                });
            }
        }
    }

    @Test
    void noFlagDismissesAHardBlocker() {
        List<Reason> broken = new ArrayList<>(ReadinessRules.assess(new ReadinessRules.Input(
                Sample.group(),
                "b",
                "a",
                Map.of(),
                List.of(),
                Optional.of(NOON),
                Optional.of(NOON),
                Optional.of("its checksum is wrong"),
                List.of("eth7"),
                List.of(new Missing("samba is not installed", List.of())))));
        broken.add(ReadinessRules.startedAtBoot("b", "/etc/fstab:3: tank"));
        assertThat(broken)
                .extracting(Reason::code)
                .containsExactly("NO-BACKUP", "MIRROR-MISSING", "NIC-MISSING", "ADAPTER-LACKS", "STARTED-AT-BOOT");
        assertThat(UndoRules.refusing(broken, Optional.of("I want it"), true))
                .isEqualTo(broken.subList(1, broken.size()));
        assertThat(broken).allMatch(r -> !r.mend().isEmpty());
        assertThat(broken.get(2).text()).contains("eth0", "eth7");
    }

    /** One link breaks long before the primary dies, while the other keeps replicating. */
    @Test
    void reportsReplicasThatStoppedAtDifferentTimes() {
        Instant late = NOON.plus(Timings.CONSISTENCY_WINDOW);
        assertThat(codes(apart(Sync.LOST, late))).as("ended together").containsExactly("MIRROR-BEHIND");
        late = late.plusMillis(1);
        assertThat(codes(apart(Sync.REPLICATING, late))).containsExactly("MIRROR-BEHIND", "REPLICAS-APART");
        assertThat(codes(apart(Sync.INCONSISTENT, late))).containsExactly("MIRROR-UNFIT", "MIRROR-BEHIND");
        Reason reason = apart(Sync.LOST, late).get(1);
        assertThat(reason.weight()).isEqualTo(Weight.LOSSY);
        assertThat(reason.text()).contains("log dates from " + late, "tank dates from " + NOON);
        for (Volume log : List.of(Sample.subvolume("log"), Sample.dataset("log"))) {
            assertThat(codes(apart(log, Sync.LOST, late)))
                    .as("each snapshot is of its own time anyway")
                    .doesNotContain("REPLICAS-APART");
        }
    }

    /**
     * The findings when the link of volume tank broke at noon, and the link of volume log lasted until the primary
     * died.
     */
    private static List<Reason> apart(Sync log, Instant death) {
        return apart(Sample.volume("log"), log, death);
    }

    private static List<Reason> apart(Volume log, Sync sync, Instant death) {
        return ReadinessRules.assess(new ReadinessRules.Input(
                Sample.with(List.of(), List.of(log, Sample.volume("tank")), List.of()),
                "b",
                "a",
                Map.of("log", mirror(sync, Optional.of(death)), "tank", LOST_AT_NOON),
                List.of(),
                Optional.of(death),
                Optional.of(death),
                Optional.empty(),
                List.of(),
                List.of()));
    }

    private static final MirrorState LOST_AT_NOON = mirror(Sync.LOST, Optional.of(NOON));
    private static final Instant LATEST = NOON.plus(Timings.PROOF_WINDOW);

    @Test
    void replicaIsBehindIfItsPrimaryReportedStandalone() {
        MirrorState alone = mirror(Sync.SOLO, Optional.of(NOON));
        for (MirrorState replica : List.of(LOST_AT_NOON, mirror(Sync.REPLICATING, Optional.empty()))) {
            assertThat(assess(replica, Optional.of(NOON), Optional.of(NOON), List.of(alone)))
                    .as("%s", replica.sync())
                    .extracting(Reason::code)
                    .containsExactly("MIRROR-BEHIND");
        }
    }

    @Test
    void replicaIsCurrentIfItsPrimaryDiedBeforeGoingStandalone() {
        assertThat(assess(LOST_AT_NOON, Optional.of(NOON.minusSeconds(1)), Optional.of(NOON), List.of()))
                .isEmpty();
        assertThat(assess(LOST_AT_NOON, Optional.of(LATEST), Optional.of(LATEST), List.of()))
                .isEmpty();
        assertThat(assess(LOST_AT_NOON, Optional.empty(), Optional.of(NOON.minusSeconds(60)), List.of()))
                .as("dead for a minute when that was noticed")
                .isEmpty();
    }

    @Test
    void requiresAcceptedLossIfThePrimaryMayHaveOutlivedTheLink() {
        Instant late = LATEST.plus(Duration.ofMillis(1));
        for (List<Reason> reasons : List.of(
                assess(LOST_AT_NOON, Optional.of(NOON), Optional.empty(), List.of()),
                assess(LOST_AT_NOON, Optional.of(NOON), Optional.of(late), List.of()),
                assess(LOST_AT_NOON, Optional.of(NOON.plusMillis(1)), Optional.of(NOON), List.of()),
                assess(mirror(Sync.LOST, Optional.empty()), Optional.of(NOON), Optional.of(NOON), List.of()),
                assess(mirror(Sync.SOLO, Optional.of(NOON)), Optional.of(NOON), Optional.of(NOON), List.of()),
                assess(mirror(Sync.BLOCKED, Optional.of(NOON)), Optional.of(NOON), Optional.of(NOON), List.of()))) {
            assertThat(reasons).extracting(Reason::code).containsExactly("MIRROR-BEHIND");
            assertThat(reasons.get(0).weight()).isEqualTo(Weight.LOSSY);
            assertThat(UndoRules.refusing(reasons, Optional.of("override"), false))
                    .as("an override is no acceptance of loss")
                    .isEqualTo(reasons);
            assertThat(UndoRules.refusing(reasons, Optional.empty(), true)).isEmpty();
        }
        assertThat(assess(LOST_AT_NOON, Optional.of(late), Optional.empty(), List.of())
                        .get(0)
                        .text())
                .as("since when is said")
                .contains(NOON.toString(), late.toString());
    }

    @ParameterizedTest
    @EnumSource(
            value = Sync.class,
            names = {"INCONSISTENT", "SYNCING", "FAILED", "NEW"})
    void neverPromotesAnIncompleteReplica(Sync sync) {
        List<Reason> reasons = assess(mirror(sync, Optional.of(NOON)), Optional.of(NOON));
        assertThat(reasons).extracting(Reason::code).containsExactly("MIRROR-UNFIT");
        assertThat(reasons.get(0).text()).contains(sync.name(), "the daemon said no");
        assertThat(UndoRules.refusing(reasons, Optional.of("override"), true)).isEqualTo(reasons);
    }

    @ParameterizedTest
    @EnumSource(
            value = Sync.class,
            names = {"REPLICATING", "CLEAN"})
    void currentReplicaIsReady(Sync sync) {
        assertThat(assess(mirror(sync, Optional.of(NOON)), Optional.of(NOON))).isEmpty();
    }

    @Test
    void deathSeenAfterRebootDoesNotExplainAnEarlierLinkLoss() {
        for (Sync sync : Sync.values()) {
            MirrorState earlier = new MirrorState(
                    "files", "tank", MirrorState.Role.IDLE, claim(1, "a"), sync, Optional.of(NOON), true, 0, "", "");
            assertThat(isTrustworthy(NOON, List.of(earlier)))
                    .as(sync.name())
                    .isEqualTo(sync != Sync.LOST && sync != Sync.CLEAN);
        }
        assertThat(isTrustworthy(NOON, List.of(LOST_AT_NOON))).isTrue();
    }

    @Test
    void aClockThatWasSetBackProvesNothing() {
        List<MirrorState> mirrors = List.of(LOST_AT_NOON);
        assertThat(isTrustworthy(NOON.minusSeconds(4), mirrors)).isFalse();
        assertThat(isTrustworthy(NOON.minusSeconds(2), mirrors)).isTrue();
        assertThat(isTrustworthy(NOON.minusSeconds(4), List.of(mirror(Sync.SOLO, Optional.of(NOON)))))
                .isTrue();
    }

    @Test
    void cleanlyStoppedReplicaIsCurrentIfNothingWasServedSince() {
        MirrorState clean = mirror(Sync.CLEAN, Optional.of(NOON));
        assertThat(assess(clean, Optional.of(NOON))).isEmpty();
        Optional<Instant> later = Optional.of(NOON.plusSeconds(60));
        assertThat(codes(assess(clean, later))).containsExactly("MIRROR-BEHIND");
        assertThat(codes(assess(clean, Optional.of(NOON), Optional.empty(), List.of())))
                .containsExactly("MIRROR-BEHIND");
    }

    @Test
    void anUndoNeedsTheHomeBackAndStandingBy() {
        assertThat(codes(UndoRules.mayReturn("a", Optional.empty(), "files"))).containsExactly("HOME-SILENT");
        assertThat(codes(UndoRules.mayReturn("a", Optional.of(Sample.busy("a", claim(2, "b"))), "files")))
                .containsExactly("HOME-BUSY");
        assertThat(codes(UndoRules.mayReturn("a", Optional.of(Sample.serving("a", claim(2, "b"))), "files")))
                .containsExactly("HOME-BUSY");
        assertThat(UndoRules.mayReturn("a", Optional.of(Sample.standingBy("a", claim(2, "b"))), "files"))
                .isEmpty();
    }

    @Test
    void discardingWritesOfTheHomeNeedsConsent() {
        List<Reason> reasons = UndoRules.mayReturn(
                "a",
                Optional.of(with(mirror(Sync.SOLO, Optional.of(NOON)), mirror(Sync.FAILED, Optional.empty()))),
                "files");
        assertThat(codes(reasons)).containsExactly("MIRROR-DIVERGED", "MIRROR-FAILED");
        assertThat(codes(UndoRules.refusing(reasons, Optional.empty(), true))).containsExactly("MIRROR-FAILED");
    }

    @Test
    void undoWaitsUntilBothSidesReportReplication() {
        MirrorState mine = new MirrorState(
                "files",
                "tank",
                MirrorState.Role.PRIMARY,
                claim(2, "b"),
                Sync.REPLICATING,
                Optional.empty(),
                0,
                "",
                "");
        MirrorState behind = new MirrorState(
                "files",
                "tank",
                MirrorState.Role.PRIMARY,
                claim(2, "b"),
                Sync.SYNCING,
                Optional.empty(),
                5L << 20,
                "",
                "");
        Beat has = with(mirror(Sync.REPLICATING, Optional.empty()));
        assertThat(UndoRules.notYetMirrored(List.of(mine), Optional.of(has))).isEmpty();
        assertThat(UndoRules.notYetMirrored(List.of(mine), Optional.empty())).isPresent();
        assertThat(UndoRules.notYetMirrored(List.of(mine), Optional.of(with(mirror(Sync.LOST, Optional.empty())))))
                .isPresent();
        assertThat(UndoRules.notYetMirrored(List.of(behind), Optional.of(has)))
                .hasValueSatisfying(text -> assertThat(text).contains("tank", "SYNCING", "5 MiB behind"));
    }

    @Test
    void activeApplianceReportsSilentMembersAndUnmirroredVolumes() {
        assertThat(codes(UndoRules.holderReadiness(
                        Sample.group(),
                        "a",
                        List.of(mirror(Sync.SOLO, Optional.of(NOON))),
                        List.of(),
                        List.of("gone"))))
                .containsExactly("NOT-SERVED", "MEMBER-SILENT", "MIRROR-BEHIND");
        GroupDefinition voting = Sample.group()
                .on(new Terms(List.of("w"), Optional.empty()))
                .towards(new Terms(List.of("v", "w"), Optional.empty()));
        List<Reason> warnings = UndoRules.holderReadiness(voting, "a", List.of(), List.of("b", "w"), List.of());
        assertThat(warnings)
                .extracting(r -> r.code() + " " + r.weight())
                .containsExactly("WITNESS-SILENT WARNS", "TERMS-CHANGE WARNS");
        assertThat(warnings.get(0).text()).startsWith("witness v ");
        assertThat(UndoRules.holderReadiness(
                        Sample.group(),
                        "a",
                        List.of(mirror(Sync.REPLICATING, Optional.empty())),
                        List.of("b"),
                        List.of()))
                .isEmpty();
    }

    private static Beat with(MirrorState... mirrors) {
        return Make.beat(
                "a", "files", "boot", 3, claim(2, "b"), false, true, List.of(mirrors), List.of(), "", Map.of(), false);
    }

    private static List<String> codes(List<Reason> reasons) {
        return reasons.stream().map(Reason::code).toList();
    }

    private static List<Reason> assess(MirrorState state, Optional<Instant> lastSign) {
        return assess(state, lastSign, lastSign, List.of());
    }

    private static List<Reason> assess(
            MirrorState state, Optional<Instant> lastSign, Optional<Instant> death, List<MirrorState> said) {
        return ReadinessRules.assess(new ReadinessRules.Input(
                Sample.group(),
                "b",
                "a",
                Map.of("tank", state),
                said,
                lastSign,
                death,
                Optional.empty(),
                List.of("eth0"),
                List.of()));
    }

    private static Probe silent(Optional<String> device, boolean carrier) {
        return new Probe("appliance 10.77.0.11", device, carrier, Heard.NOTHING, "no reply");
    }

    private static Probe answer() {
        return new Probe("hello 10.77.0.11:7801", Optional.empty(), true, Heard.ANSWER, "answers");
    }

    private static String verdict(Probe probe, Probe... witnesses) {
        return LivenessRules.judge("a", List.of(), List.of(probe), List.of(witnesses))
                .verdict();
    }

    private static boolean isTrustworthy(Instant probedAt, List<MirrorState> mirrors) {
        return LossTimes.areTrustworthy(mirrors, probedAt, NOON);
    }
}
