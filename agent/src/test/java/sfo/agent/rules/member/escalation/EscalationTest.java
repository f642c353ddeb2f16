package sfo.agent.rules.member.escalation;

import static org.assertj.core.api.Assertions.assertThat;
import static sfo.agent.rules.member.Voting.A1;
import static sfo.agent.rules.member.Voting.NOON;

import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import sfo.agent.rules.MakeFacts;
import sfo.agent.rules.definition.ManagedDrbdRules;
import sfo.agent.rules.health.HealthViews;
import sfo.agent.rules.health.Ladder;
import sfo.agent.rules.member.MemberStatus;
import sfo.agent.rules.member.OneMember;
import sfo.agent.rules.member.Voting;
import sfo.agent.rules.member.core.Input;
import sfo.agent.rules.member.core.MemberEffect;
import sfo.agent.rules.member.core.Moment;
import sfo.agent.rules.member.core.Stopping;
import sfo.agent.rules.saga.SagaInput;
import sfo.agent.rules.saga.SagaRequest;
import sfo.protocol.control.ExitCode;
import sfo.protocol.events.GroupEvent;
import sfo.protocol.events.SagaEvent;
import sfo.protocol.events.SagaEvent.Outcome;
import sfo.protocol.model.AutoFailover;
import sfo.protocol.model.Fault;
import sfo.protocol.model.Fault.Kind;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.Health;
import sfo.protocol.model.MirrorState;
import sfo.protocol.model.MirrorState.Role;
import sfo.protocol.model.MirrorState.Sync;
import sfo.protocol.model.OtherCopies;
import sfo.protocol.model.ReasonCode;
import sfo.protocol.model.Volume;
import sfo.protocol.plan.Phase;
import sfo.protocol.plan.Resource;
import sfo.protocol.plan.Step;
import sfo.testing.Make;

/** Members a and b and witness w exchange their real heartbeats, and the health probes on appliance a report faults. */
class EscalationTest {
    private static final GroupDefinition MANUAL = Voting.group(Voting.witness(5));
    private static final Fault DISK = Kind.DISK.fails("tank", "dead");
    private static final Fault SERVER = Kind.SERVER.fails("smb", "gone");
    private static final Fault LINK = Kind.LINK.fails("fo0", "down");
    private static final Step UNIT =
            new Step("unit", Phase.SERVERS, new Resource.GroupHost("unit"), List.of(), 1000, true);

    private OneMember a;
    private OneMember b;
    private OneMember w;

    @BeforeEach
    void withAutomaticFailover() {
        start(MANUAL.withAutoFailover(Optional.of(AutoFailover.on(NOON))));
    }

    private void start(GroupDefinition group) {
        a = OneMember.serving("a", group, A1).on(mirror(Role.PRIMARY, Sync.REPLICATING, false));
        b = OneMember.of("b", group, A1).on(mirror(Role.SECONDARY, Sync.REPLICATING, false));
        w = OneMember.of("w", group, A1);
        find(b);
        exchange();
    }

    private static Input mirror(Role role, Sync sync, boolean peerComplete) {
        String volume = MANUAL.volumes().get(0).name();
        return new Input.Mirrors(
                List.of(new MirrorState("files", volume, role, A1, sync, Optional.of(NOON), 0, "link", "")
                        .withCopies(new OtherCopies(peerComplete, false, List.of()))));
    }

    private void exchange() {
        for (int round = 0; round < 2; round++) {
            for (OneMember voter : List.of(b, w)) {
                voter.hears(a.on(new Input.Tick()).beat(voter.me.self()));
                a.hears(voter.on(new Input.Tick()).beat("a"));
            }
        }
    }

    private static void find(OneMember member, Fault... faults) {
        member.on(new Input.HealthChecked(member.state.servingSaga(), List.of(faults), Map.of()));
    }

    private boolean handsOver() {
        return !a.effects(MemberEffect.InspectMounts.class).isEmpty();
    }

    private Health health() {
        Moment now = new Moment(a.wall(), a.millis * 1_000_000, "id", Map.of(), true, Stopping.NOTHING);
        return Objects.requireNonNull(
                MemberStatus.health(a.me, a.state, a.memory, now).get("a"));
    }

    private void release() {
        String saga = a.state.servingSaga().orElseThrow();
        a.on(new Input.MountsInspected(
                a.effects(MemberEffect.InspectMounts.class).get(0).requestId(), List.of()));
        assertThat(a.told(saga)).singleElement().isInstanceOf(SagaInput.Release.class);
        a.ended(saga, SagaEvent.Kind.START, "a", Outcome.UNDONE, "released");
    }

    private void exhaustRepairs() {
        for (int attempt = 1; attempt <= Ladder.MOST_REPAIRS; attempt++) {
            find(a, SERVER);
            assertThat(a.orders())
                    .extracting(MemberEffect.Saga::order)
                    .containsExactly(new SagaRequest.Repair(SERVER, attempt));
            a.on(new Input.Repaired(a.state.servingSaga().orElseThrow(), "no"));
        }
        find(a, SERVER);
    }

    @Test
    void cedesTheGroupOnlyAfterTheStoppedVolumeVouchesForTheReplica() {
        find(a, DISK);
        release();
        exchange();
        assertThat(a.state.claim()).isEqualTo(A1);

        a.on(mirror(Role.IDLE, Sync.FAILED, true));
        assertThat(a.state.claim().appliance()).isEqualTo("b");
        assertThat(a.state.claim().generation()).isEqualTo(A1.generation() + 1);
    }

    @Test
    void keepsTheClaimIfTheVolumeWasStandaloneInTheEnd() {
        find(a, DISK);
        release();
        a.on(mirror(Role.IDLE, Sync.SOLO, false));
        exchange();
        assertThat(a.state.claim()).isEqualTo(A1);
    }

    /** Appliance a serves a DRBD volume under the lease and the replica vote, and its disk has hung for long enough. */
    private void hangDrbdDisk() {
        Volume drbd = ManagedDrbdRules.plan(
                "files",
                MANUAL.volumes().get(0).on(Map.of("a", "/dev/sdb", "b", "/dev/sdb")),
                0,
                "1",
                List.of(),
                List.of(Make.survey("10.0.0.1", 1L << 40, List.of(), List.of())));
        start(MANUAL.withVolumes(List.of(drbd)).withAutoFailover(Optional.of(AutoFailover.on(NOON))));
        a.on(held(Role.PRIMARY));
        b.on(held(Role.SECONDARY));
        Fault hung = Kind.DISK.hangs(drbd.name(), "hung");
        find(a, hung);
        pass(Ladder.DISK_HANG_GRACE.toSeconds());
        find(a, hung);
    }

    private static Input held(Role role) {
        Input.Mirrors plain = (Input.Mirrors) mirror(role, Sync.REPLICATING, false);
        return new Input.Mirrors(List.of(plain.states().get(0).withHold(MirrorState.Hold.ON)));
    }

    private void pass(long seconds) {
        for (long second = 0; second < seconds; second++) {
            List.of(a, b, w).forEach(member -> member.millis += 1_000);
            exchange();
        }
    }

    @Test
    void cedesFromAHungDrbdDiskOnceTheLeaseHasExpired() {
        hangDrbdDisk();
        pass(6);
        assertThat(a.state.claim()).isEqualTo(A1);
        assertThat(a.state.openOperation()).isEmpty();
        assertThat(a.memory.lease().isExpired(a.millis * 1_000_000)).isTrue();

        pass(1);
        assertThat(a.state.claim().appliance()).isEqualTo("b");
        assertThat(a.state.replicas().current()).isEqualTo("b");
        assertThat(w.tick().beat("b").abstains()).as("w confirms b at once").isFalse();
    }

    @Test
    void renewsTheLeaseAgainIfTheReplicaIsOutdatedDuringTheIsolation() {
        hangDrbdDisk();
        pass(6);
        a.on(mirror(Role.PRIMARY, Sync.SOLO, false));
        pass(2);

        assertThat(a.state.claim()).isEqualTo(A1);
        assertThat(a.memory.lease().isExpired(a.millis * 1_000_000)).isFalse();
    }

    @Test
    void suggestsAMoveWithoutAutomaticFailoverAndRefusesAResume() {
        start(MANUAL);
        find(a, DISK);
        assertThat(handsOver()).isFalse();
        assertThat(health().command()).isEqualTo("sfo move files --to b");
        assertThat(health().served()).isFalse();
        assertThat(a.wants(MakeFacts.resume(OneMember.ROOT)).answer().exit()).isEqualTo(ExitCode.REFUSED);
    }

    @Test
    void detachedDiskKeepsServingAndTriggersHandover() {
        Fault detached = Kind.DETACHED.fails("tank", "served from the replica");
        find(a, detached);
        assertThat(handsOver()).isTrue();

        start(MANUAL);
        find(a, detached);
        assertThat(health().served()).isTrue();
        assertThat(health().command()).isEqualTo("sfo move files --to b");
        assertThat(HealthViews.ofOwner("a", health(), true)).singleElement().matches(ReasonCode.DISK_DETACHED::isOf);
    }

    @Test
    void neitherHandsOverNorSuggestsItWhileTheReplicaIsBehind() {
        a.on(mirror(Role.PRIMARY, Sync.SOLO, false));
        find(a, DISK);
        assertThat(handsOver()).isFalse();
        assertThat(health().command()).isEqualTo("sfo resume files");
    }

    @Test
    void givesALinkThatWasDownOnBothMembersTheWholeGracePeriod() {
        find(b, LINK);
        exchange();
        find(a, LINK);
        find(a.at(2_000), LINK);
        find(b);
        exchange();
        find(a.at(4_000), LINK);
        assertThat(handsOver()).isFalse();
        find(a.at(5_000), LINK);
        assertThat(handsOver()).isTrue();
    }

    @Test
    void handsOverAfterTheLastRepairOfAServer() {
        exhaustRepairs();
        assertThat(handsOver()).isTrue();
    }

    @Test
    void doesNotSendTheGroupBackForAFaultThatMayHaveFollowedIt() {
        start(MANUAL.withAutoFailover(Optional.of(new AutoFailover(NOON, Optional.of(NOON), false))));
        exhaustRepairs();
        assertThat(handsOver()).isFalse();
        find(a, DISK);
        assertThat(handsOver()).isTrue();
    }

    @Test
    void theStandbyGetsAReasonCodeWhenAnOperationStalls() {
        a.state = a.state.apply(new GroupEvent.OperationReopened(
                a.state.ordinal() + 1, a.state.servingSaga().orElseThrow(), "move", NOON));
        a.on(new Input.Tick());
        a.millis += Ladder.STALL.toMillis() / 2;
        assertThat(a.on(new Input.Tick()).beat("b").health().stream().flatMap(health -> health.faults().stream()))
                .isEmpty();

        a.millis += Ladder.STALL.toMillis();
        Health reported = a.on(new Input.Tick()).beat("b").health().orElseThrow();
        assertThat(reported.served()).isFalse();
        assertThat(HealthViews.ofOwner("a", reported, false)).singleElement().matches(ReasonCode.NOT_SERVED::isOf);
        assertThat(b.on(new Input.Tick()).beat("a").health().orElseThrow().faults())
                .isEmpty();
    }

    private boolean reappliesMissingUnit() {
        String saga = a.state.servingSaga().orElseThrow();
        a.on(new Input.ResourcesProbed(saga, List.of(UNIT), List.of("gone")));
        return a.effects().contains(new MemberEffect.Saga(saga, new SagaRequest.Reapply(List.of(UNIT))));
    }

    @Test
    void appliesAPlannedUpdateWithoutAWarning() {
        String saga = a.state.servingSaga().orElseThrow();
        var planned = new Input.ResourcesProbed(saga, List.of(UNIT), List.of());
        assertThat(a.on(planned).on(planned).effects())
                .containsExactly(new MemberEffect.Saga(saga, new SagaRequest.Reapply(List.of(UNIT))));
        assertThat(a.brokenResources()).isEmpty();
    }

    private void reapplied(String... errors) {
        a.on(new Input.Reapplied(a.state.servingSaga().orElseThrow(), List.of(errors)));
    }

    @Test
    void reappliesAResourceThatWasMissedTwiceUntilItWorks() {
        assertThat(reappliesMissingUnit()).isFalse();
        assertThat(reappliesMissingUnit()).isTrue();
        for (int attempt = 0; attempt <= Ladder.MOST_REPAIRS; attempt++) {
            reapplied("cannot start");
            assertThat(reappliesMissingUnit()).isTrue();
            assertThat(a.brokenResources()).containsExactly("cannot start");
        }
        reapplied();
        assertThat(a.brokenResources()).isEmpty();
        assertThat(reappliesMissingUnit()).isFalse();
    }

    @Test
    void repeatsAnUnansweredReapplyOnlyAfterTwoMoreInspections() {
        assertThat(reappliesMissingUnit()).isFalse();
        assertThat(reappliesMissingUnit()).isTrue();
        assertThat(reappliesMissingUnit()).isFalse();
        assertThat(reappliesMissingUnit()).isTrue();
    }

    @Test
    void reappliesNothingIfTheDiskFailedDuringTheInspection() {
        start(MANUAL);
        assertThat(reappliesMissingUnit()).isFalse();
        find(a, DISK);
        assertThat(reappliesMissingUnit()).isFalse();
        find(a);
        assertThat(reappliesMissingUnit()).isTrue();
    }

    @Test
    void handsOverWithoutWaitingForAReapply() {
        assertThat(reappliesMissingUnit()).isFalse();
        assertThat(reappliesMissingUnit()).isTrue();
        find(a, DISK);
        assertThat(handsOver()).isTrue();
    }

    @Test
    void repairsNoServerWhileWritesAreHeld() {
        String volume = MANUAL.volumes().get(0).name();
        a.on(new Input.Mirrors(List.of(
                new MirrorState("files", volume, Role.PRIMARY, A1, Sync.BLOCKED, Optional.of(NOON), 0, "link", "")
                        .withHold(MirrorState.Hold.WAITING))));
        find(a, SERVER);
        assertThat(a.orders()).isEmpty();

        a.on(mirror(Role.PRIMARY, Sync.SOLO, false));
        find(a, SERVER);
        assertThat(a.orders()).extracting(MemberEffect.Saga::order).containsExactly(new SagaRequest.Repair(SERVER, 1));
    }

    @Test
    void badSectorsSendTheGroupOnlyToABetterDisk() {
        Fault media = Kind.MEDIA.fails("tank", "bad sectors");
        find(a, media);
        assertThat(handsOver()).isTrue();
        assertThat(HealthViews.againstResync("tank", health())).hasSize(1);

        withAutomaticFailover();
        find(b, media);
        exchange();
        find(a, media);
        assertThat(handsOver()).isFalse();
        assertThat(health().command()).isEmpty();
        find(a, DISK);
        assertThat(handsOver()).isTrue();
    }

    @Test
    void anUnwritableVolumeIsReportedButNeitherRepairedNorHandedOver() {
        find(a, Kind.UNWRITABLE.fails("tank", "no free inodes"));
        assertThat(handsOver()).isFalse();
        assertThat(a.orders()).isEmpty();
        assertThat(HealthViews.ofOwner("a", health(), true))
                .singleElement()
                .matches(ReasonCode.VOLUME_UNWRITABLE::isOf);
    }
}
