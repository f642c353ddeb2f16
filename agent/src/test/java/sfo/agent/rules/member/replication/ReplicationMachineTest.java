package sfo.agent.rules.member.replication;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import sfo.agent.rules.Sample;
import sfo.agent.rules.progress.CopyFacts;
import sfo.agent.rules.progress.CopyHistory;
import sfo.protocol.model.BranchPoint;
import sfo.protocol.model.Claim;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.MirrorState;
import sfo.protocol.model.MirrorState.Role;
import sfo.protocol.model.MirrorState.Sync;
import sfo.protocol.model.ReplicaRecord;
import sfo.protocol.model.Target;
import sfo.protocol.model.Volume;
import sfo.protocol.model.VolumeProgress;
import sfo.protocol.peer.MirrorMessage;

/** The handshake between a, which is active, and its standby b. */
class ReplicationMachineTest {
    private static final GroupDefinition GROUP = Sample.group();
    private static final Volume TANK = GROUP.volumes().get(0);
    private static final Claim CLAIM = Sample.claim(2, "a");
    private static final Claim OLDER = Sample.claim(1, "a");
    private static final Target TARGET = new Target("tank", "10.78.0.12", 10_900, "export");

    private static final class Agent {
        private final String self;
        private ReplicationMachine.Result last =
                new ReplicationMachine.Result(ReplicationMemory.EMPTY, List.of(), false);

        Agent(String self, Role role, Sync sync, String... unmirrored) {
            this.self = self;
            on(new MirrorInput.Assigned(Optional.of(
                    new Assignment(GROUP, CLAIM, self.equals("a"), Set.of(unmirrored), ReplicaRecord.NONE, false))));
            reads(role, sync);
        }

        Agent on(MirrorInput input) {
            last = ReplicationMachine.on(self, "files", last.memory(), input);
            return this;
        }

        Agent reads(Role role, Sync sync) {
            return on(new MirrorInput.StatesRead(List.of(state(role, sync)), 0));
        }

        Agent receives(MirrorMessage message) {
            return on(new MirrorInput.Received(message));
        }

        <E extends MirrorEffect> Stream<E> effects(Class<E> type) {
            return last.effects().stream().filter(type::isInstance).map(type::cast);
        }

        List<MirrorMessage> sent() {
            return effects(MirrorEffect.Send.class)
                    .map(MirrorEffect.Send::message)
                    .toList();
        }

        List<MirrorTask> tasks() {
            return effects(MirrorEffect.Run.class).map(MirrorEffect.Run::task).toList();
        }
    }

    private static MirrorState state(Role role, Sync sync) {
        return new MirrorState("files", "tank", role, CLAIM, sync, Optional.of(Sample.NOON), 0, "link", "");
    }

    private static MirrorMessage.OpenTarget open(Claim claim, boolean acceptLoss) {
        return new MirrorMessage.OpenTarget("a", "files", TANK, claim, acceptLoss, Optional.empty());
    }

    @Test
    void standalonePrimaryAsksUntilItConnects() {
        Agent a = new Agent("a", Role.PRIMARY, Sync.SOLO);
        assertThat(a.sent()).containsExactly(open(CLAIM, false));
        assertThat(a.last.unsettled()).isTrue();

        var opened = new MirrorMessage.TargetOpened("b", "files", CLAIM, TARGET);
        assertThat(a.receives(opened).tasks()).containsExactly(new MirrorTask.Connect(TANK, opened));
        assertThat(a.receives(opened).tasks()).as("a duplicate").isEmpty();
        assertThat(a.reads(Role.PRIMARY, Sync.SOLO).sent()).isEmpty();
    }

    @Test
    void ignoresATargetOfAnotherClaimOrAppliance() {
        Agent a = new Agent("a", Role.PRIMARY, Sync.SOLO);

        assertThat(a.receives(new MirrorMessage.TargetOpened("b", "files", OLDER, TARGET))
                        .tasks())
                .isEmpty();
        assertThat(a.receives(new MirrorMessage.TargetOpened("c", "files", CLAIM, TARGET))
                        .tasks())
                .isEmpty();
    }

    @Test
    void restartsTheLinkOfAReplicaThatReportsItselfOutdated() {
        Agent a = new Agent("a", Role.PRIMARY, Sync.REPLICATING);
        MirrorState earlier = new MirrorState(
                "files", "tank", Role.SECONDARY, CLAIM, Sync.OUTDATED, Optional.of(Sample.NOON), 0, "earlier", "");
        a.on(new MirrorInput.PeerStates("b", List.of(earlier)));
        assertThat(a.on(new MirrorInput.Tick()).tasks()).isEmpty();

        a.on(new MirrorInput.PeerStates("b", List.of(state(Role.SECONDARY, Sync.OUTDATED))));
        assertThat(a.last.unsettled()).isTrue();
        assertThat(a.on(new MirrorInput.Tick()).tasks()).containsExactly(new MirrorTask.Drop(TANK, "link"));
    }

    @Test
    void leavesADisabledMirrorAlone() {
        assertThat(new Agent("a", Role.PRIMARY, Sync.SOLO, "tank").sent()).isEmpty();
    }

    @Test
    void confirmsOnlyAfterTheResyncAndUntilTheStandbyReportsIt() {
        Agent a = new Agent("a", Role.PRIMARY, Sync.SYNCING);
        assertThat(a.sent()).isEmpty();

        MirrorMessage synced = new MirrorMessage.Synced("a", "files", TANK, CLAIM, "link");
        assertThat(a.reads(Role.PRIMARY, Sync.REPLICATING).sent()).containsExactly(synced);
        assertThat(a.on(new MirrorInput.Tick()).sent()).containsExactly(synced);

        a.on(new MirrorInput.PeerStates("b", List.of(state(Role.SECONDARY, Sync.REPLICATING))));
        assertThat(a.last.unsettled()).isFalse();
        assertThat(a.on(new MirrorInput.Tick()).sent()).isEmpty();
    }

    @Test
    void consentToDiscardEndsWhenTheMirrorWorks() {
        Agent a = new Agent("a", Role.PRIMARY, Sync.SOLO).on(new MirrorInput.AcceptLoss(true));
        assertThat(a.reads(Role.PRIMARY, Sync.SOLO).sent()).containsExactly(open(CLAIM, true));

        assertThat(a.reads(Role.PRIMARY, Sync.REPLICATING)
                        .reads(Role.PRIMARY, Sync.SOLO)
                        .sent())
                .containsExactly(new MirrorMessage.WentSolo("a", "files", TANK, CLAIM, "link"), open(CLAIM, false));
    }

    @Test
    void standbyActsOnlyUnderItsStoredClaim() {
        Agent b = new Agent("b", Role.IDLE, Sync.LOST);

        assertThat(b.receives(open(OLDER, false)).sent())
                .singleElement()
                .isInstanceOf(MirrorMessage.TargetRefused.class);
        assertThat(b.tasks()).isEmpty();
        assertThat(b.receives(new MirrorMessage.Begins("a", "files", TANK, OLDER, TARGET))
                        .tasks())
                .isEmpty();
        assertThat(b.receives(new MirrorMessage.Synced("a", "files", TANK, OLDER, "link"))
                        .tasks())
                .isEmpty();
        assertThat(b.receives(open(CLAIM, false)).tasks())
                .containsExactly(new MirrorTask.Open(open(CLAIM, false), Optional.empty()));
    }

    @Test
    void standbyAnswersBeginsOnlyAfterMarkingItsReplica() {
        Agent b = new Agent("b", Role.SECONDARY, Sync.LOST)
                .receives(new MirrorMessage.Begins("a", "files", TANK, CLAIM, TARGET));
        assertThat(b.sent()).isEmpty();

        assertThat(b.on(new MirrorInput.TaskEnded(b.tasks().get(0), "")).sent())
                .containsExactly(new MirrorMessage.Begun("b", "files", TARGET, Optional.empty()));
    }

    @Test
    void divergedReplicaOpensOnlyWithConsent() {
        MirrorState diverged = state(Role.IDLE, Sync.SOLO);

        assertThat(new MirrorTask.Open(open(CLAIM, false), Optional.empty())
                        .decide(diverged)
                        .refusal())
                .isPresent();
        assertThat(new MirrorTask.Open(open(CLAIM, true), Optional.empty())
                        .decide(diverged)
                        .refusal())
                .isEmpty();
    }

    @Test
    void primaryThatIsSteppingDownDoesNotSuggestAcceptingLoss() {
        MirrorTask.Open task = new MirrorTask.Open(open(CLAIM, false), Optional.empty());

        assertThat(task.decide(state(Role.PRIMARY, Sync.SOLO)).refusal().orElseThrow())
                .doesNotContain("--accept-loss");
        assertThat(task.decide(state(Role.IDLE, Sync.SOLO)).refusal().orElseThrow())
                .contains("--accept-loss");
    }

    @Test
    void readsAgainAfterAChangeDuringARead() {
        Agent b = new Agent("b", Role.SECONDARY, Sync.REPLICATING).on(new MirrorInput.Changed());
        assertThat(b.on(new MirrorInput.Changed()).effects(MirrorEffect.Read.class))
                .isEmpty();

        assertThat(b.reads(Role.SECONDARY, Sync.REPLICATING).effects(MirrorEffect.Read.class))
                .hasSize(1);
        assertThat(b.reads(Role.SECONDARY, Sync.LOST).effects(MirrorEffect.Read.class))
                .isEmpty();
    }

    @Test
    void confirmsAResyncThatBeganUnderAnEarlierClaimOfThePrimary() {
        Claim returned = Sample.claim(4, "a");
        Agent b = new Agent("b", Role.SECONDARY, Sync.INCONSISTENT)
                .on(new MirrorInput.Assigned(
                        Optional.of(new Assignment(GROUP, returned, false, Set.of(), ReplicaRecord.NONE, false))));
        assertThat(b.receives(new MirrorMessage.Synced("a", "files", TANK, returned, "link"))
                        .tasks())
                .containsExactly(new MirrorTask.Confirm(TANK, CLAIM, "link"));
    }

    private static Volume blocking() {
        return new Volume(
                TANK.name(),
                TANK.bytes(),
                TANK.fileSystem(),
                TANK.mode(),
                Volume.LinkLoss.BLOCK,
                TANK.port(),
                TANK.backing());
    }

    @Test
    void asksForTheExportThatWritesWaitForOnlyWithThePolicyBlock() {
        Agent a = new Agent("a", Role.PRIMARY, Sync.BLOCKED);
        VolumeProgress held = new VolumeProgress("fs", 40, 0);
        CopyFacts copy = new CopyFacts(
                CopyHistory.NONE.written(held, true), CopyFacts.Reading.NOT_NEEDED, Optional.empty(), true);
        a.on(new MirrorInput.Copies(Map.of("tank", copy)));
        assertThat(a.reads(Role.PRIMARY, Sync.BLOCKED).sent())
                .as("writes that wait for the vote")
                .isEmpty();

        a.on(new MirrorInput.Assigned(Optional.of(new Assignment(
                GROUP.withVolumes(List.of(blocking())), CLAIM, true, Set.of(), ReplicaRecord.NONE, false))));
        assertThat(a.reads(Role.PRIMARY, Sync.BLOCKED).sent())
                .containsExactly(new MirrorMessage.OpenTarget(
                        "a",
                        "files",
                        blocking(),
                        CLAIM,
                        false,
                        Optional.of(new BranchPoint("fs", 40, Long.MAX_VALUE))));
        assertThat(a.receives(new MirrorMessage.TargetOpened("b", "files", CLAIM, TARGET))
                        .tasks())
                .as("QEMU reconnects by itself")
                .isEmpty();

        a.on(new MirrorInput.Copies(Map.of()));
        assertThat(a.reads(Role.PRIMARY, Sync.BLOCKED).sent())
                .as("a restored replica could not be recognised")
                .isEmpty();
    }

    @Test
    void tellsAReplicaThatStillOffersTheEndedLinkOfABlockingVolume() {
        var connect = new MirrorTask.Connect(blocking(), new MirrorMessage.TargetOpened("b", "files", CLAIM, TARGET));
        Agent a = new Agent("a", Role.PRIMARY, Sync.SOLO);

        assertThat(a.on(new MirrorInput.TaskEnded(connect, "")).sent()).isEmpty();
        assertThat(a.on(new MirrorInput.TaskEnded(connect, "refused")).sent())
                .containsExactly(new MirrorMessage.WentSolo("a", "files", TANK, CLAIM, "link"));
    }

    @Test
    void theLastSettingOfTheWriteHoldIsAppliedLast() {
        Agent b = new Agent("b", Role.SECONDARY, Sync.REPLICATING);
        MirrorTask off = new MirrorTask.Arm(TANK, false);
        MirrorTask on = new MirrorTask.Arm(TANK, true);

        assertThat(b.on(voteEnforced(1, false)).tasks()).containsExactly(off);
        assertThat(b.on(voteEnforced(2, true)).tasks()).isEmpty();
        assertThat(b.on(new MirrorInput.TaskEnded(off, "")).tasks()).containsExactly(on);
        assertThat(b.on(new MirrorInput.TaskEnded(on, "")).tasks()).isEmpty();
    }

    private static MirrorInput voteEnforced(int sequence, boolean enforced) {
        return new MirrorInput.Assigned(Optional.of(new Assignment(
                GROUP, CLAIM, false, Set.of(), new ReplicaRecord(CLAIM, sequence, "", enforced), false)));
    }
}
