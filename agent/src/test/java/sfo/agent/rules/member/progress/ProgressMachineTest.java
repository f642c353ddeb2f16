package sfo.agent.rules.member.progress;

import static org.assertj.core.api.Assertions.assertThat;
import static sfo.agent.rules.member.Voting.A1;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import sfo.agent.rules.Sample;
import sfo.agent.rules.member.Memory;
import sfo.agent.rules.member.OneMember;
import sfo.agent.rules.member.core.Input;
import sfo.agent.rules.member.core.MemberEffect;
import sfo.agent.rules.member.core.OperatorRequest;
import sfo.agent.rules.progress.StoredProgress;
import sfo.protocol.control.ExitCode;
import sfo.protocol.control.Requests;
import sfo.protocol.events.SagaEvent.Kind;
import sfo.protocol.events.SagaEvent.Outcome;
import sfo.protocol.model.Claim;
import sfo.protocol.model.Fault;
import sfo.protocol.model.MirrorState;
import sfo.protocol.model.MirrorState.Role;
import sfo.protocol.model.MirrorState.Sync;
import sfo.protocol.model.Reason;
import sfo.protocol.model.VolumeProgress;

/** Appliance a serves, b is its standby, and they exchange their real heartbeats. */
class ProgressMachineTest {
    private final OneMember a = OneMember.serving("a", Sample.group(), A1);
    private final OneMember b = OneMember.of("b", Sample.group(), A1);

    private long offset = 4096;

    private VolumeProgress at(long index) {
        return new VolumeProgress("fs", index, offset);
    }

    private static Input mirror(Role role, Sync sync) {
        return new Input.Mirrors(
                List.of(new MirrorState("files", "tank", role, A1, sync, Optional.of(Sample.NOON), 0, "link", "")));
    }

    private void write(long index) {
        a.on(mirror(Role.PRIMARY, Sync.REPLICATING));
        b.on(mirror(Role.SECONDARY, Sync.REPLICATING));
        a.at(a.millis + 3_000).on(new Input.HealthChecked(a.state.servingSaga(), List.of(), Map.of("tank", at(index))));
        b.at(a.millis).hears(a.beat("b"));
    }

    private void read(OneMember member, long index) {
        MemberEffect.ReadProgress request =
                member.effects(MemberEffect.ReadProgress.class).get(0);
        assertThat(request.offset()).isEqualTo(offset);
        member.on(new Input.ProgressRead("tank", request.subject(), Optional.of(at(index)), ""));
    }

    private static void boot(OneMember member, StoredProgress stored) {
        member.booted("next").memory = Memory.fresh(stored, Optional.empty(), member.millis * 1_000_000);
        member.on(new Input.JournalRead());
    }

    private static StoredProgress stored(OneMember member) {
        return member.memory.progress().stored();
    }

    /** Leaves a's last decision as that on b's heartbeat. */
    private void exchange() {
        b.hears(a.tick().beat("b"));
        a.hears(b.tick().beat("a"));
    }

    /** Backs a up at index 100, writes up to 200, and boots a with this index on its disk. */
    private void restoreOwner(long index) {
        write(100);
        StoredProgress backup = stored(a);
        write(200);
        read(b.on(mirror(Role.SECONDARY, Sync.LOST)), 200);
        boot(a, backup);
        read(a.on(mirror(Role.IDLE, Sync.LOST)), index);
        exchange();
    }

    /** Asks for a resume, which reads the disk again and finds this index. */
    private OneMember resume(boolean acceptLoss, long index) {
        read(
                a.wants(new OperatorRequest.Resume(OneMember.ROOT, List.of(), Optional.empty(), false, acceptLoss)),
                index);
        return a.on(new Input.PeerClaims("w", Map.of()));
    }

    private void move() {
        a.wants(new OperatorRequest.Planned(
                new Requests.Planned("files", Requests.Planned.Kind.MOVE, "b", false), OneMember.ROOT));
    }

    @Test
    void anOwnerWithTheNewestDiskResumesAlthoughItsDataDirectoryIsOld() {
        restoreOwner(200);
        assertThat(a.opened().order().kind()).isEqualTo(Kind.RESUME);
    }

    @Test
    void aRestoredOwnerDoesNotResumeAndCedesTheGroup() {
        restoreOwner(100);
        assertThat(a.state.openOperation()).isEmpty();
        assertThat(a.tick().beat("b").health().orElseThrow()).satisfies(health -> {
            assertThat(health.faults()).extracting(Fault::kind).containsExactly(Fault.Kind.OUTDATED);
            assertThat(health.command()).isEqualTo("sfo move files --to b");
        });
        assertThat(resume(false, 100).answer().reasons())
                .extracting(Reason::code)
                .containsExactly("DATA-OUTDATED");
        move();
        assertThat(a.state.claim())
                .matches(claim -> claim.isCeded() && claim.appliance().equals("b"));
    }

    @Test
    void goingBackInTimeLetsTheStandbySaveItsCopyAndSupersedesTheRecord() {
        restoreOwner(100);
        resume(true, 100);
        a.ended(a.opened().saga(), Kind.RESUME, "a", Outcome.DONE, "");
        assertThat(a.effects(MemberEffect.AcceptLoss.class)).containsExactly(new MemberEffect.AcceptLoss(true));
        write(101);
        assertThat(b.memory.progress().known().volumes()).containsEntry("tank", at(101));
    }

    @Test
    void theOwnerStoresAtOnceThatItHasGoneBackInTime() {
        restoreOwner(100);
        resume(true, 100);
        a.ended(a.opened().saga(), Kind.RESUME, "a", Outcome.DONE, "");
        a.at(a.millis + 3_000).tick();
        a.on(new Input.HealthChecked(a.state.servingSaga(), List.of(), Map.of("tank", at(101))));
        assertThat(a.effects(MemberEffect.StoreProgress.class)).hasSize(1);
        assertThat(stored(a).known().volumes()).containsEntry("tank", at(101));
    }

    @Test
    void aResumeNoticesThatTheNewestDiskWasPutBack() {
        restoreOwner(100);
        assertThat(resume(false, 200).opened().order().kind()).isEqualTo(Kind.RESUME);
    }

    @Test
    void theMountOfAFailoverThatRolledBackIsNotAcknowledgedProgress() {
        offset = 0;
        write(200);
        read(b.on(mirror(Role.SECONDARY, Sync.LOST)), 200);
        read(b.on(mirror(Role.PRIMARY, Sync.SOLO)), 200);
        boot(b, stored(b));
        read(b.on(mirror(Role.SECONDARY, Sync.LOST)), 212);
        assertThat(b.memory.progress().known().volumes()).containsEntry("tank", at(200));
        assertThat(b.memory.progress().copies().values())
                .extracting(copy -> copy.facts().acknowledged())
                .containsExactly(Optional.of(at(200)));
    }

    @Test
    void theStampsOnAFormerPrimaryCountAlthoughItsDataDirectoryIsOld() {
        restoreOwner(120);
        assertThat(a.memory.progress().copies().values())
                .extracting(copy -> copy.facts().acknowledged())
                .containsExactly(Optional.of(at(112)));
    }

    @Test
    void anOwnerThatWroteAloneDoesNotCedeWhileItsDiskCannotBeRead() {
        write(200);
        read(b.on(mirror(Role.SECONDARY, Sync.LOST)), 200);
        boot(a, stored(a));
        MemberEffect.ReadProgress request = a.on(mirror(Role.IDLE, Sync.SOLO))
                .effects(MemberEffect.ReadProgress.class)
                .get(0);
        a.on(new Input.ProgressRead("tank", request.subject(), Optional.empty(), "input/output error"));
        exchange();
        move();
        assertThat(a.answer().reasons()).extracting(Reason::code).containsExactly("MIRROR-BEHIND");
    }

    @Test
    void aReinstalledOwnerCedesButCannotResume() {
        write(200);
        read(b.on(mirror(Role.SECONDARY, Sync.LOST)), 200);
        boot(a, StoredProgress.NONE);
        a.on(new Input.Mirrors(List.of(
                new MirrorState("files", "tank", Role.IDLE, Claim.NONE, Sync.NEW, Optional.empty(), 0, "", ""))));
        exchange();
        read(a, 0);
        assertThat(resume(true, 0).answer().reasons()).extracting(Reason::code).containsExactly("DATA-OUTDATED");
        move();
        assertThat(a.state.claim().appliance()).isEqualTo("b");
    }

    @Test
    void noMoveGoesToAStandbyThatLacksWritesToo() {
        write(200);
        read(b.on(mirror(Role.SECONDARY, Sync.LOST)), 150);
        boot(a, stored(a));
        read(a.on(mirror(Role.IDLE, Sync.LOST)), 100);
        exchange();
        move();
        assertThat(a.answer().exit()).isEqualTo(ExitCode.REFUSED);
        assertThat(a.answer().reasons()).extracting(Reason::code).containsExactly("MIRROR-BEHIND");
    }

    @Test
    void theOwnerWaitsForTheDiskOfAStandbyWhoseAgentMissedTheWrites() {
        write(100);
        boot(a, stored(a));
        read(a.on(mirror(Role.IDLE, Sync.LOST)), 100);
        boot(b, stored(b));
        MemberEffect.ReadProgress request = b.on(mirror(Role.SECONDARY, Sync.LOST))
                .effects(MemberEffect.ReadProgress.class)
                .get(0);
        exchange();
        assertThat(a.state.openOperation()).isEmpty();
        b.on(new Input.ProgressRead("tank", request.subject(), Optional.of(at(200)), ""));
        exchange();
        assertThat(a.state.openOperation()).isEmpty();
        assertThat(a.memory.progress().known().volumes()).containsEntry("tank", at(199));
    }

    @Test
    void aRestoredStandbyNeedsConsentToFailOver() {
        write(200);
        boot(b, stored(b));
        read(b.on(mirror(Role.SECONDARY, Sync.LOST)), 100);
        b.at(60_000).wants(OneMember.failover()).proved(OneMember.failover(), "a");
        assertThat(b.answer().reasons()).extracting(Reason::code).containsExactly("MIRROR-BEHIND");
    }

    /** Otherwise the standby would take its failed disk for newer than the primary's branch point, and refuse the resync. */
    @Test
    void aStandbyThatNoticesLateThatItsLinkHasEndedDoesNotClaimThePrimarysLaterWrites() {
        write(100);
        read(a.on(mirror(Role.PRIMARY, Sync.SOLO)), 100);
        a.at(a.millis + 3_000).on(new Input.HealthChecked(a.state.servingSaga(), List.of(), Map.of("tank", at(103))));
        OneMember spare = OneMember.of("c", Sample.members("a", "b", "c"), A1);
        spare.hears(a.beat("b"));

        b.at(a.millis).hears(spare.tick().beat("b"));
        assertThat(b.memory.progress().known().volumes()).containsEntry("tank", at(103));
        b.hears(a.beat("b"));
        b.on(mirror(Role.SECONDARY, Sync.FAILED));
        assertThat(b.memory.progress().copies().values())
                .extracting(copy -> copy.facts().acknowledged())
                .containsExactly(Optional.of(at(100)));
    }

    @Test
    void anIdleGroupReadsAndStoresNothing() {
        write(100);
        for (OneMember member : List.of(a, b)) {
            member.at(60_000).tick();
            assertThat(member.effects())
                    .noneMatch(effect -> effect instanceof MemberEffect.StoreProgress
                            || effect instanceof MemberEffect.ReadProgress);
        }
    }

    @Test
    void repeatsAReadThatAFailedJournalWriteHasLost() {
        write(100);
        b.on(mirror(Role.SECONDARY, Sync.LOST));
        assertThat(b.tick().effects(MemberEffect.ReadProgress.class)).isEmpty();
        assertThat(b.on(new Input.JournalRead()).effects(MemberEffect.ReadProgress.class))
                .hasSize(1);
    }
}
