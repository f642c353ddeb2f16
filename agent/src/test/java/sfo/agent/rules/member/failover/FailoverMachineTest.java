package sfo.agent.rules.member.failover;

import static org.assertj.core.api.Assertions.assertThat;
import static sfo.agent.rules.Sample.NOON;
import static sfo.agent.rules.Sample.claim;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import sfo.agent.rules.Sample;
import sfo.agent.rules.Says;
import sfo.agent.rules.member.OneMember;
import sfo.agent.rules.member.Voting;
import sfo.agent.rules.member.core.Answers;
import sfo.agent.rules.member.core.Assessment;
import sfo.agent.rules.member.core.Input;
import sfo.agent.rules.member.core.MemberEffect;
import sfo.agent.rules.member.core.Operation;
import sfo.agent.rules.member.core.OperatorRequest;
import sfo.agent.rules.member.election.Vote;
import sfo.agent.rules.saga.SagaRequest;
import sfo.agent.rules.saga.SagaViews;
import sfo.protocol.control.Answer;
import sfo.protocol.control.ExitCode;
import sfo.protocol.control.Progress;
import sfo.protocol.control.Requests;
import sfo.protocol.control.Views;
import sfo.protocol.events.GroupEvent;
import sfo.protocol.events.SagaEvent.Kind;
import sfo.protocol.events.SagaEvent.Outcome;
import sfo.protocol.model.Claim;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.Lease;
import sfo.protocol.model.Mac;
import sfo.protocol.model.MirrorState;
import sfo.protocol.model.MirrorState.Sync;
import sfo.protocol.model.Reason;
import sfo.protocol.model.Reason.Weight;
import sfo.protocol.peer.GroupMessage;
import sfo.protocol.peer.GroupMessage.Beat;
import sfo.protocol.plan.Plan;
import sfo.protocol.plan.Resource;
import sfo.testing.Make;

/** Checks, progress and refusals of a failover. Nothing is changed before the claim is stored. */
@Timeout(20)
class FailoverMachineTest {
    private static final Claim A1 = claim(1, "a");
    private static final Claim B2 = claim(2, "b");
    private static final GroupDefinition GROUP = Sample.group();
    private static final Views.DossierView DEAD = new Views.DossierView("a", "DEAD", List.of());
    private static final Views.DossierView UNKNOWN = new Views.DossierView("a", "UNKNOWN", List.of());
    private static final Reason BLOCKED = new Reason("NIC-MISSING", Weight.BLOCKS, "no NIC", "");
    private static final Reason LOSSY = new Reason("MIRROR-BEHIND", Weight.LOSSY, "behind", "");
    private static final Reason WARNED = new Reason("BACKUP-OLD", Weight.WARNS, "old", "");

    private static OneMember b() {
        return OneMember.of("b", GROUP, A1);
    }

    private static OperatorRequest.Failover from(String appliance) {
        return request(Optional.of(appliance), Optional.empty(), false, false);
    }

    private static OperatorRequest.Failover request(
            Optional<String> from, Optional<String> plan, boolean acceptLoss, boolean dryRun) {
        return new OperatorRequest.Failover(
                new Requests.Failover("files", from, Optional.empty(), plan, Optional.empty(), acceptLoss, dryRun),
                OneMember.ROOT);
    }

    private static Assessment found(Optional<Views.DossierView> dossier, Reason... reasons) {
        return new Assessment(GROUP, "a", List.of(reasons), dossier);
    }

    // --- check

    @Test
    void aCheckProbesTheActiveApplianceOnlyIfItIsSilent() {
        assertThat(b().wants(new OperatorRequest.Check()).effects(MemberEffect.Assess.class))
                .extracting(MemberEffect.Assess::prove)
                .containsExactly(true);
        OneMember b =
                b().hears(OneMember.serving("a", GROUP, A1).tick().beat("b")).wants(new OperatorRequest.Check());
        assertThat(b.effects())
                .containsExactly(new MemberEffect.Assess(
                        "w",
                        new OperatorRequest.Check(),
                        GROUP,
                        "a",
                        List.of(),
                        Optional.empty(),
                        false,
                        false,
                        List.of()));
        assertThat(b.memory.operation())
                .as("a check does not block other operations")
                .isEmpty();
    }

    @ParameterizedTest
    @CsvSource({
        "OK,DONE,proceed",
        "WARNS,DONE,proceed",
        "LOSSY,REFUSED,require --accept-loss",
        "BLOCKS,REFUSED,be refused"
    })
    void passesCheckOnlyIfFailoverWouldLoseNoData(String weight, ExitCode exit, String word) {
        List<Reason> reasons =
                weight.equals("OK") ? List.of() : List.of(new Reason("X", Weight.valueOf(weight), "", ""));
        OneMember b = b().wants(new OperatorRequest.Check())
                .on(new Input.Assessed(
                        "w",
                        new OperatorRequest.Check(),
                        Optional.of(new Assessment(GROUP, "a", reasons, Optional.of(DEAD))),
                        ""));
        assertThat(b.answer())
                .isEqualTo(new Answer(
                        exit,
                        "a failover of group files would " + word
                                + (exit == ExitCode.DONE ? "; to start it, run: sfo failover files" : ""),
                        reasons,
                        Optional.of(new Views.CheckView(
                                "files",
                                !weight.equals("BLOCKS"),
                                !weight.equals("LOSSY"),
                                reasons,
                                Optional.of(DEAD)))));
    }

    @Test
    void checkIsRefusedIfThePeerRespondsDuringItsProbes() {
        OneMember b = b().wants(new OperatorRequest.Check());
        b.at(200).hears(new GroupMessage.AskDefinition("a", "files"));
        Input assessed =
                new Input.Assessed("w", new OperatorRequest.Check(), Optional.of(found(Optional.of(DEAD))), "");
        assertThat(b.at(450).on(assessed).answer().reasons())
                .extracting(Reason::code)
                .containsExactly("PEER-ALIVE");
        assertThat(b.at(3_500)
                        .wants(new OperatorRequest.Check())
                        .on(assessed)
                        .answer()
                        .exit())
                .isEqualTo(ExitCode.DONE);
    }

    @Test
    void refusesCheckAndFailoverWhenAssessmentFails() {
        OneMember b = b().wants(new OperatorRequest.Check())
                .on(new Input.Assessed("w", new OperatorRequest.Check(), Optional.empty(), "ip hangs"));
        assertThat(b.answer()).satisfies(Says.refusedFor("LOOK-FAILED", "ip hangs", "sfo check files"));
        b.wants(OneMember.failover()).on(new Input.Assessed("w", OneMember.failover(), Optional.empty(), "ip hangs"));
        assertThat(b.answer().reasons())
                .satisfiesExactly(Says.reason("LOOK-FAILED", Weight.BLOCKS, "ip hangs", "sfo failover files"));
    }

    @Test
    void reportsStandbyReadinessAndAutostartOnActiveAppliance() {
        OneMember a = OneMember.serving("a", GROUP, A1);
        a.on(new Input.Mirrors(List.of(Sample.mirror(Sync.REPLICATING, Optional.empty()))));
        Reason fstab = new Reason("STARTED-AT-BOOT", Weight.BLOCKS, "/etc/fstab:3", "remove that line");
        Reason ofASurvivor = new Reason("NO-BACKUP", Weight.BLOCKS, "of b", "");
        assertThat(checked(a, fstab, ofASurvivor).exit()).isEqualTo(ExitCode.REFUSED);
        assertThat(a.answer().reasons()).extracting(Reason::code).containsExactly("MEMBER-SILENT", "STARTED-AT-BOOT");
        a.hears(Sample.standingBy("b", A1));
        assertThat(checked(a, ofASurvivor))
                .isEqualTo(new Answer(
                        ExitCode.DONE,
                        "as far as the active appliance a can tell, a failover of group files would proceed",
                        List.of(),
                        Optional.of(new Views.CheckView("files", true, true, List.of(), Optional.empty()))));
    }

    private static Answer checked(OneMember holder, Reason... found) {
        Assessment assessment = new Assessment(GROUP, "b", List.of(found), Optional.empty());
        return holder.wants(new OperatorRequest.Check())
                .on(new Input.Assessed("w", new OperatorRequest.Check(), Optional.of(assessment), ""))
                .answer();
    }

    // --- plan

    @Test
    void showsPlanWithSameHashAsFailover() {
        OneMember b = b().wants(new OperatorRequest.ShowPlan(false));
        Views.PlanView view = (Views.PlanView) b.answer().body().orElseThrow();
        assertThat(b.answer().exit()).isEqualTo(ExitCode.DONE);
        assertThat(b.answer().text()).isEqualTo(view.plan().steps().size() + " steps");
        assertThat(view.hash()).isEqualTo(view.plan().hash());
        assertThat(view.estimatedMillis()).isEqualTo(SagaViews.estimate(view.plan()));
        assertThat(view.plan().from()).isEqualTo("a");
        b.wants(OneMember.failover()).proved(OneMember.failover(), found(Optional.of(DEAD)));
        assertThat(b.opened().order().plan().hash()).isEqualTo(view.hash());
    }

    @Test
    void showsOnlyUndoPlanOnActiveAppliance() {
        OneMember three =
                OneMember.serving("a", Sample.members("a", "b", "c"), A1).wants(new OperatorRequest.ShowPlan(false));
        assertThat(three.answer()).satisfies(Says.answer(ExitCode.REFUSED, "a is the active appliance", "on b or c"));
        OneMember b = OneMember.serving("b", GROUP, B2).wants(new OperatorRequest.ShowPlan(true));
        assertThat(b.effects())
                .containsExactly(new MemberEffect.ReadSaga("w", new OperatorRequest.ShowPlan(true), "files-2"));
        Plan served = b().wants(OneMember.failover())
                .proved(OneMember.failover(), found(Optional.empty()))
                .opened()
                .order()
                .plan();
        sfo.agent.rules.saga.SagaState saga =
                sfo.agent.rules.saga.SagaState.EMPTY.apply(new sfo.protocol.events.SagaEvent.Opened(
                        1, "files-2", Kind.FAILOVER, served, B2, "boot", "root", "", Optional.empty(), NOON));
        b.on(new Input.SagaRead("w", new OperatorRequest.ShowPlan(true), "files-2", saga));
        Views.PlanView undo = (Views.PlanView) b.answer().body().orElseThrow();
        List<sfo.protocol.plan.Step> reversed = new java.util.ArrayList<>(served.steps());
        java.util.Collections.reverse(reversed);
        assertThat(undo.plan().steps()).isEqualTo(reversed);

        assertThat(b().wants(new OperatorRequest.ShowPlan(true)).answer().reasons())
                .satisfiesExactly(Says.reason("WRONG-APPLIANCE", Weight.BLOCKS, "appliance a"));
    }

    /** Only an override or fencing guarantees that the former active appliance no longer writes to the disk. */
    @Test
    void guardsSharedDiskUnlessPeerIsFencedOrOverridden() {
        GroupDefinition disk = Sample.with(GROUP.interfaces(), List.of(Sample.shared("disk")), List.of());
        Views.DossierView off =
                new Views.DossierView("a", "DEAD", List.of(new Views.EvidenceView("fence device, x", "OFF", "")));
        assertThat(guarded(disk, OneMember.failover(), DEAD)).isTrue();
        assertThat(guarded(disk, OneMember.failover(), off)).isFalse();
        assertThat(guarded(disk, OneMember.failover(Optional.of("its plug is in my hand")), DEAD))
                .isFalse();
        assertThat(guarded(GROUP, OneMember.failover(), DEAD)).isFalse();
    }

    @ParameterizedTest
    @CsvSource({"false,true", "true,false", "true,true"})
    void repairChecksEachVolumeAndDiscardsALogOnlyIfLossIsAccepted(boolean repair, boolean acceptLoss) {
        OperatorRequest.Failover request = new OperatorRequest.Failover(
                new Requests.Failover(
                        "files",
                        Optional.empty(),
                        Optional.empty(),
                        Optional.empty(),
                        Optional.empty(),
                        acceptLoss,
                        false,
                        false,
                        List.of(),
                        repair),
                OneMember.ROOT);
        Plan plan = b().wants(request)
                .proved(request, found(Optional.of(DEAD)))
                .opened()
                .order()
                .plan();
        assertThat(plan.steps().stream()
                        .map(step -> step.resource())
                        .filter(Resource.CheckedFileSystem.class::isInstance))
                .containsExactlyElementsOf(GROUP.volumes().stream()
                        .filter(volume -> repair)
                        .map(volume -> new Resource.CheckedFileSystem("files", volume, acceptLoss))
                        .toList());
    }

    private static boolean guarded(GroupDefinition group, OperatorRequest.Failover request, Views.DossierView dossier) {
        return b()
                .wants(request)
                .proved(request, new Assessment(group, "a", List.of(), Optional.of(dossier)))
                .opened()
                .order()
                .plan()
                .steps()
                .stream()
                .anyMatch(step -> step.resource() instanceof Resource.PrimaryVolume volume && volume.guarded());
    }

    // --- begin

    @Test
    void probesAndPreparesFailoverWithoutStoringEvents() {
        OneMember b = b().wants(OneMember.failover());
        assertThat(b.events()).isEmpty();
        assertThat(b.shown())
                .containsExactly(
                        new Progress("failover", "prove", "Probe a and run pre-flight checks", "running", 0, ""));
        assertThat(b.effects(MemberEffect.Assess.class))
                .containsExactly(new MemberEffect.Assess(
                        "w", OneMember.failover(), GROUP, "a", List.of(), Optional.empty(), false, true, List.of()));
        assertThat(b.orders()).hasSize(1);
        assertThat(b.orders().get(0).saga()).isEqualTo("files-2");
        SagaRequest.Prepare prepare = (SagaRequest.Prepare) b.orders().get(0).order();
        assertThat(prepare.afterMillis()).isEqualTo(100);
        assertThat(prepare.plan().from()).isEqualTo("a");

        OneMember dry = b().wants(request(Optional.empty(), Optional.empty(), false, true));
        assertThat(dry.orders()).as("a dry run prepares nothing").isEmpty();
        assertThat(dry.effects(MemberEffect.Assess.class)).hasSize(1);
    }

    @Test
    void usesLastHeartbeatAndTimeOfDeathInFailover() {
        MirrorState alone = Sample.mirror(Sync.SOLO, Optional.of(NOON));
        Beat said = Make.beat(
                "a",
                "files",
                "boot-a",
                3,
                A1,
                true,
                false,
                List.of(alone),
                List.of("10.1.1.1:700 10.77.0.100:445"),
                "m",
                Map.of(),
                false);
        OneMember b = b().hears(said).at(3_001).tick().at(4_000);
        b.on(new Input.Probed("a", true, b.wall()));
        b.wants(OneMember.failover());
        MemberEffect.Assess assess = b.effects(MemberEffect.Assess.class).get(0);
        assertThat(assess.reported()).containsExactly(alone);
        assertThat(assess.death()).contains(b.wall());
        b.proved(OneMember.failover(), found(Optional.of(DEAD)));
        Resource.OpenInterface open = (Resource.OpenInterface)
                b.opened().order().plan().step("open.fo0").orElseThrow().resource();
        assertThat(open.connections()).as("reset on opening").containsExactly("10.1.1.1:700 10.77.0.100:445");
    }

    @Test
    void recordsDeathDespiteLaterTimestampOnSharedDisk() {
        OneMember b = OneMember.of("b", GROUP.withVolumes(List.of(Sample.shared("disk"))), A1);
        b.on(new Input.Mirrors(List.of(new MirrorState(
                "files", "disk", MirrorState.Role.SECONDARY, A1, Sync.CLEAN, Optional.of(b.wall()), true, 0, "", ""))));
        b.at(1_000).clockSet(Duration.ofMinutes(-5)).on(new Input.Probed("a", true, b.wall()));
        assertThat(b.events()).hasOnlyElementsOfType(GroupEvent.LookedAt.class).hasSize(1);
    }

    @Test
    void allowsFailoverWhenClockIsSetBackAfterDeath() {
        OneMember b = b();
        b.on(new Input.Mirrors(List.of(new MirrorState(
                "files", "tank", MirrorState.Role.SECONDARY, A1, Sync.LOST, Optional.of(b.wall()), 0, "link", ""))));
        b.at(500).on(new Input.Probed("a", true, b.wall()));
        b.at(60_000).clockSet(Duration.ofMinutes(-5)).wants(OneMember.failover());
        assertThat(b.proved(OneMember.failover(), "a").opened().order().claim().appliance())
                .isEqualTo("b");
    }

    /** The previous agent may have asked the primary to end the link, which then wrote alone at once. */
    @Test
    void takesNoProofForALinkThatEndedBeforeTheAgentStarted() {
        OneMember b = b();
        Input lost = new Input.Mirrors(List.of(new MirrorState(
                "files", "tank", MirrorState.Role.SECONDARY, A1, Sync.LOST, Optional.of(b.wall()), 0, "link", "")));
        b.at(1_000).restarted().on(lost);
        b.at(2_000).on(new Input.Probed("a", true, b.wall()));
        assertThat(b.state.deaths()).isEmpty();

        b.at(2_900).wants(OneMember.failover());
        assertThat(b.at(3_500).proved(OneMember.failover(), "a").answer().reasons())
                .extracting(Reason::code)
                .containsExactly("MIRROR-BEHIND");
    }

    /** The replica may report such a loss later than the new agent's first probe ends. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void takesNoProofJustAfterTheAgentStartedUntilTheReplicaHasReported(boolean seemsConnected) {
        OneMember b = b().at(1_000).restarted();
        if (seemsConnected) {
            b.on(new Input.Mirrors(List.of(new MirrorState(
                    "files",
                    "tank",
                    MirrorState.Role.SECONDARY,
                    A1,
                    Sync.REPLICATING,
                    Optional.empty(),
                    0,
                    "link",
                    ""))));
        }

        b.at(2_000).on(new Input.Probed("a", true, b.wall()));
        assertThat(b.state.deaths()).isEmpty();

        b.at(4_100).on(new Input.Probed("a", true, b.wall()));
        assertThat(b.state.deaths()).containsOnlyKeys("a");
    }

    @Test
    void discardsRecordedDeathAfterLaterResponse() {
        OneMember b = b().at(1_000);
        b.on(new Input.Probed("a", true, b.wall()));
        assertThat(b.wants(new OperatorRequest.Check())
                        .effects(MemberEffect.Assess.class)
                        .get(0)
                        .death())
                .contains(b.wall());
        b.seen.put("a", b.wall());
        assertThat(b.wants(new OperatorRequest.Check())
                        .effects(MemberEffect.Assess.class)
                        .get(0)
                        .death())
                .as("a simultaneous response is not later")
                .contains(b.wall());
        b.seen.put("a", b.wall().plusMillis(1));
        assertThat(b.wants(new OperatorRequest.Check())
                        .effects(MemberEffect.Assess.class)
                        .get(0)
                        .death())
                .isEmpty();
    }

    @Test
    void refusesFailoverWhileServing() {
        OneMember b = OneMember.serving("b", GROUP, B2).wants(OneMember.failover());
        assertThat(b.answer()).satisfies(Says.refusedFor("ALREADY-HOLDS", B2.tag(), "sfo status"));
        OneMember superseded = OneMember.serving("b", GROUP, B2)
                .stored(n -> new GroupEvent.ClaimKnown(n, claim(3, "a"), "", NOON))
                .wants(OneMember.failover());
        assertThat(superseded.answer().reasons()).extracting(Reason::code).containsExactly("ALREADY-HOLDS");
    }

    @Test
    void refusesFailoverOnClaimOwnerAndSuggestsResume() {
        assertThat(OneMember.of("b", GROUP, B2).wants(OneMember.failover()).answer())
                .satisfies(Says.refusedFor("HELD-HERE", B2.tag(), "sfo resume files"));
    }

    @Test
    void failsOverOnlyFromActiveAppliance() {
        OneMember b = OneMember.of("b", Sample.members("a", "b", "c"), A1);
        assertThat(b.wants(from("z")).answer()).satisfies(Says.answer(ExitCode.USAGE, "\"z\"", "one of a, c"));
        assertThat(b.wants(from("b")).answer().exit()).isEqualTo(ExitCode.USAGE);
        assertThat(b.wants(from("c")).answer())
                .satisfies(Says.refusedFor("WRONG-HOLDER", A1.tag(), "sfo failover files --from a"));
        assertThat(b.orders()).isEmpty();
        assertThat(b.wants(from("a")).answered()).isEmpty();
        OneMember nobodys = new OneMember("b").stored(n -> new GroupEvent.Defined(n, GROUP, NOON));
        assertThat(nobodys.wants(from("a")).answered()).isEmpty();
    }

    // --- assessed

    @Test
    void refusesFailoverWithAllBlockingAndLossyReasons() {
        OneMember b = b().wants(OneMember.failover()).at(700);
        b.proved(OneMember.failover(), found(Optional.of(UNKNOWN), WARNED, BLOCKED, LOSSY));
        assertThat(b.answer())
                .isEqualTo(new Answer(
                        ExitCode.REFUSED,
                        "cannot fail over files: pre-flight checks failed. No changes were made.",
                        List.of(BLOCKED, LOSSY),
                        Optional.of(new Views.CheckView(
                                "files", false, false, List.of(WARNED, BLOCKED, LOSSY), Optional.of(UNKNOWN)))));
        assertThat(b.shown())
                .containsExactly(
                        new Progress("failover", "prove", "Run pre-flight checks", "failed", 700, "NIC-MISSING"));
        assertThat(b.events()).isEmpty();
        assertThat(b.memory.operation()).isEmpty();
    }

    @Test
    void proceedsWithLossyFailoverWhenLossIsAccepted() {
        OperatorRequest.Failover accepts = request(Optional.empty(), Optional.empty(), true, false);
        OneMember b = b().wants(accepts).at(300).proved(accepts, found(Optional.of(DEAD), WARNED, LOSSY));
        assertThat(b.shown())
                .containsExactly(new Progress(
                        "failover", "prove", "Overridden by the operator: " + LOSSY.code(), "done", 300, ""));
        assertThat(b.opened().order().dossier()).contains(DEAD);
        assertThat(b.state.claim().appliance()).isEqualTo("b");
    }

    @Test
    void refusesPlanWithDifferentHash() {
        OperatorRequest.Failover other = request(Optional.empty(), Optional.of("0123456789ab"), false, false);
        OneMember b = b().wants(other).proved(other, found(Optional.of(DEAD)));
        assertThat(b.answer().exit()).isEqualTo(ExitCode.REFUSED);
        assertThat(b.answer().text())
                .contains("plan has changed", "not 0123456789ab", "No changes were made", "sfo plan files");
        assertThat(b.state.claim()).isEqualTo(A1);
        String hash = ((Views.PlanView) b.wants(new OperatorRequest.ShowPlan(false))
                        .answer()
                        .body()
                        .orElseThrow())
                .hash();
        assertThat(other.request().plan()).isNotEqualTo(Optional.of(hash));
        OperatorRequest.Failover same = request(Optional.empty(), Optional.of(hash), false, false);
        assertThat(b.wants(same).proved(same, found(Optional.of(DEAD))).opened().saga())
                .isEqualTo("files-2");
    }

    @Test
    void showsPlanWithoutClaimingOnDryRun() {
        OperatorRequest.Failover dry = request(Optional.empty(), Optional.empty(), false, true);
        OneMember b = b().wants(dry).proved(dry, found(Optional.of(DEAD)));
        assertThat(b.answer().body()).containsInstanceOf(Views.PlanView.class);
        assertThat(b.orders()).isEmpty();
        assertThat(b.state.claim()).isEqualTo(A1);
    }

    @Test
    void usesRequestedMacInPreparationAndPlan() {
        Mac mac = new Mac("02:00:00:00:00:09");
        OperatorRequest.Failover given = new OperatorRequest.Failover(
                new Requests.Failover(
                        "files", Optional.empty(), Optional.of(mac), Optional.empty(), Optional.empty(), false, false),
                OneMember.ROOT);
        OneMember b = b().wants(given);
        assertThat(mac(((SagaRequest.Prepare) b.orders().get(0).order()).plan()))
                .contains(mac);
        b.proved(given, found(Optional.of(DEAD)));
        assertThat(mac(b.opened().order().plan())).contains(mac);
    }

    private static Optional<Mac> mac(Plan plan) {
        return ((Resource.OpenInterface) plan.step("open.fo0").orElseThrow().resource())
                .definition()
                .mac()
                .mac();
    }

    @Test
    void ignoresAssessmentOfFinishedRequest() {
        OneMember b = b().proved(OneMember.failover(), found(Optional.of(DEAD)));
        assertThat(b.effects()).isEmpty();
        assertThat(b.events()).isEmpty();
        b.wants(OneMember.failover())
                .on(new Input.Assessed("another", OneMember.failover(), Optional.of(found(Optional.of(DEAD))), ""));
        assertThat(b.effects()).isEmpty();
        assertThat(b.memory.operation()).isPresent();
    }

    // --- after the claim

    @Test
    void reportsSagaResultAndMarksFailedApplianceDown() {
        OneMember b = b().wants(OneMember.failover()).proved(OneMember.failover(), found(Optional.of(DEAD)));
        assertThat(b.state.returnsTo()).as("the claim returns to a on rollback").contains("a");
        assertThat(b.effects()).startsWith(new MemberEffect.PublishStanding());
        b.at(812).ended("files-2", OneMember.over(b.saga("files-2", Kind.FAILOVER, "a"), Outcome.DONE, ""));
        assertThat(b.events())
                .containsExactly(
                        new GroupEvent.Serving(b.state.ordinal() - 1, "files-2", "boot", b.wall()),
                        new GroupEvent.OperationEnded(b.state.ordinal(), "files-2", "DONE", b.wall()));
        assertThat(b.effects(MemberEffect.Down.class)).containsExactly(new MemberEffect.Down("a"));
        assertThat(b.sent()).as("no handover result is sent").isEmpty();
        assertThat(b.answer().text()).isEqualTo("b serves group files after 812 ms");
    }

    @Test
    void keepsStuckFailoverOpen() {
        OneMember b = b().wants(OneMember.failover()).proved(OneMember.failover(), found(Optional.of(DEAD)));
        b.ended("files-2", Kind.FAILOVER, "a", Outcome.NEEDS_ATTENTION, "");
        assertThat(b.events()).isEmpty();
        assertThat(b.state.openOperation()).contains("files-2");
        assertThat(b.effects(MemberEffect.Down.class)).isEmpty();
        assertThat(b.answer().exit()).isEqualTo(ExitCode.NEEDS_ATTENTION);
        b.ended("files-1", Kind.FAILOVER, "a", Outcome.DONE, "");
        assertThat(b.effects()).as("the end of another saga is ignored").isEmpty();
    }

    @Test
    void dropsFailedAppliancesHeartbeatOnClaim() {
        OneMember b = b().hears(Sample.serving("a", A1))
                .at(2_000)
                .wants(OneMember.failover())
                .at(2_900);
        b.proved(OneMember.failover(), found(Optional.of(DEAD)));
        assertThat(b.state.claim().appliance()).isEqualTo("b");
        assertThat(b.memory.liveness().heartbeats()).isEmpty();
    }

    @Test
    void adoptsBackupDefinitionOnlyIfNewer() {
        GroupDefinition newer = GROUP.withShares(List.of(Sample.smb("docs", 1)));
        OneMember b = b().wants(OneMember.failover());
        b.proved(OneMember.failover(), new Assessment(newer, "a", List.of(), Optional.empty()));
        assertThat(b.events().get(0)).isEqualTo(new GroupEvent.Defined(3, newer, NOON));
        assertThat(b.opened().order().plan().step("servers.nfs")).isEmpty();
        OneMember same = b().wants(OneMember.failover()).proved(OneMember.failover(), found(Optional.empty()));
        assertThat(same.events()).noneMatch(GroupEvent.Defined.class::isInstance);
    }

    /**
     * The config backup has a definition from generation 5, so b's new claim also outranks c's claim. But b has probed
     * only a, and must not take over from c.
     */
    @Test
    void doesNotTakeOverFromUnprobedApplianceDespiteHigherClaim() {
        GroupDefinition five = Sample.members("a", "b", "c", "d", "e");
        OneMember b = OneMember.of("b", five, A1).wants(OneMember.failover());
        b.proved(OneMember.failover(), new Assessment(five.under(5), "a", List.of(), Optional.empty()));
        Claim mine = b.voting();
        Claim c2 = claim(2, "c");
        b.hears(Sample.serving("c", c2));
        assertThat(mine.outranks(c2)).isTrue();
        for (String voter : List.of("d", "e")) {
            b.hears(Make.acknowledge(voter, "files", mine, mine));
        }
        assertThat(b.answer().exit()).isEqualTo(ExitCode.BUSY);
        assertThat(b.state.claim()).isEqualTo(c2);
        assertThat(b.orders()).isEmpty();
    }

    @Test
    void returnsClaimWhenDefinitionChangesDuringVote() {
        GroupDefinition three = Sample.members("a", "b", "c");
        OneMember b = OneMember.of("b", three, A1).wants(OneMember.failover());
        b.proved(OneMember.failover(), "a");
        Claim mine = b.voting();
        b.hears(new GroupMessage.Definition("c", "files", three.above(3), A1));
        b.hears(Make.acknowledge("c", "files", mine, mine));
        assertThat(b.answer()).satisfies(Says.refusal("definition changed", "sfo group show files"));
        assertThat(b.events())
                .containsExactly(new GroupEvent.ClaimKnown(
                        4, b.state.claim(), "rollback: the group's definition changed", NOON));
        assertThat(b.state.claim().appliance()).isEqualTo("a");
    }

    /**
     * If b stored the newer definition later, a voter that asks b for the definition would receive the older version
     * and could not vote.
     */
    @Test
    void storesNewerBackupDefinitionBeforeRequestingVotes() {
        GroupDefinition three = Sample.members("a", "b", "c");
        GroupDefinition newer = three.withShares(List.of(Sample.smb("docs", 1)));
        OneMember b = OneMember.of("b", three, A1).wants(OneMember.failover());
        b.proved(OneMember.failover(), new Assessment(newer, "a", List.of(), Optional.empty()));
        b.hears(new GroupMessage.AskDefinition("c", "files"));
        assertThat(b.sent())
                .containsExactly(new MemberEffect.Send("c", new GroupMessage.Definition("b", "files", newer, A1)));
    }

    @Test
    void reportsBusyWhenAnotherOperationOpensDuringProbe() {
        OneMember b = b().wants(OneMember.failover())
                .stored(n -> new GroupEvent.OperationOpened(n, "files-1", Optional.empty(), NOON, false));
        b.proved(OneMember.failover(), found(Optional.empty()));
        assertThat(b.answer()).isEqualTo(Answers.busy("files", "files-1"));
        assertThat(b.events()).isEmpty();
    }

    @Test
    void neverClaimsAlreadyKnownGeneration() {
        OneMember late = OneMember.of("b", Sample.members("a", "b", "c"), A1).wants(OneMember.failover());
        late.proved(OneMember.failover(), "a");
        Claim mine = late.voting();
        late.hears(Sample.standingBy("c", claim(2, "a")));
        late.hears(Make.acknowledge("c", "files", mine, mine));
        assertThat(late.state.openOperation()).isEmpty();
        assertThat(late.answer().exit()).isEqualTo(ExitCode.BUSY);
    }

    // --- votes

    @Test
    void ignoresVotesAfterClaimIsStored() {
        OneMember b = OneMember.of("b", Sample.members("a", "b", "c"), A1).wants(OneMember.failover());
        b.proved(OneMember.failover(), "a");
        Claim mine = b.voting();
        b.hears(Make.acknowledge("c", "files", mine, mine));
        assertThat(b.opened().saga()).isEqualTo("files-2");
        b.hears(Make.acknowledge("a", "files", mine, mine));
        assertThat(b.effects()).isEmpty();
        b.at(6_000).tick();
        assertThat(b.proposed()).isEmpty();
        assertThat(b.answered()).as("the saga reports the result").isEmpty();
    }

    @Test
    void storesClaimBeforeAcknowledgingIt() {
        OneMember c = OneMember.of("c", Sample.members("a", "b", "c"), A1).isAskedFor(B2);
        assertThat(c.events()).containsExactly(new GroupEvent.ClaimKnown(3, B2, "proposed by b", NOON));
        assertThat(c.sent()).containsExactly(new MemberEffect.Send("b", Make.acknowledge("c", "files", B2, B2)));
        c.isAskedFor(B2);
        assertThat(c.events()).as("a repeated proposal").isEmpty();
        assertThat(c.sent()).containsExactly(new MemberEffect.Send("b", Make.acknowledge("c", "files", B2, B2)));
    }

    @Test
    void withholdsVoteWhileServingOrStarting() {
        for (OneMember busy : List.of(
                OneMember.serving("a", Sample.members("a", "b", "c"), A1),
                OneMember.of("a", Sample.members("a", "b", "c"), A1)
                        .stored(n -> new GroupEvent.OperationOpened(n, "files-1", Optional.empty(), NOON, false)))) {
            busy.isAskedFor(B2);
            assertThat(busy.events()).isEmpty();
            assertThat(busy.sent())
                    .containsExactly(new MemberEffect.Send("b", Voting.refusal(Vote.SERVING, "a", B2, A1)));
        }
    }

    @Test
    void yieldsOnlyToHigherConcurrentProposal() {
        GroupDefinition three = Sample.members("a", "b", "c");
        OneMember b = OneMember.of("b", three, A1).wants(OneMember.failover()).proved(OneMember.failover(), "a");
        b.isAskedFor(claim(2, "c"));
        assertThat(b.answer())
                .satisfies(Says.answer(
                        ExitCode.BUSY,
                        "another claim came first: " + claim(2, "c").tag(),
                        "sfo status files"));
        assertThat(b.state.claim()).isEqualTo(claim(2, "c"));
        OneMember c = OneMember.of("c", three, A1).wants(OneMember.failover()).proved(OneMember.failover(), "a");
        c.isAskedFor(B2);
        assertThat(c.answered()).isEmpty();
        assertThat(c.state.claim()).isEqualTo(A1);
        assertThat(c.memory.operation()).isPresent();
    }

    @Test
    void ignoresUnrequestedVotesAndTimesOut() {
        GroupDefinition three = Sample.members("a", "b", "c");
        OneMember idle = OneMember.of("b", three, A1);
        idle.hears(Make.acknowledge("c", "files", B2, B2));
        assertThat(idle.effects()).isEmpty();
        OneMember b = OneMember.of("b", three, A1).wants(OneMember.failover());
        b.hears(Make.acknowledge("c", "files", B2, B2));
        assertThat(b.events()).isEmpty();
        b.proved(OneMember.failover(), "a");
        b.at(7_999).tick();
        assertThat(b.answered()).isEmpty();
        assertThat(b.at(8_000).tick().answer().exit()).isEqualTo(ExitCode.REFUSED);
    }

    @Test
    void returnsClaimWhenPeerRespondsDuringVote() {
        OneMember b = OneMember.of("b", Sample.members("a", "b", "c"), A1).wants(OneMember.failover());
        b.at(100).proved(OneMember.failover(), "a");
        Claim mine = b.voting();
        b.seen.put("a", b.wall());
        b.hears(Make.acknowledge("c", "files", mine, mine));
        assertThat(b.answer()).satisfies(Says.refusal("a is still responding"));
        assertThat(b.events())
                .singleElement()
                .isInstanceOfSatisfying(
                        GroupEvent.ClaimKnown.class,
                        known -> assertThat(known.why()).isEqualTo("rollback: a responded"));
        assertThat(b.state.claim().appliance()).isEqualTo("a");
        assertThat(b.state.claim().generation()).isEqualTo(3);

        b.hears(b.standsBy("c"));
        assertThat(b.orders()).as("c's heartbeat does not start a resume on b").isEmpty();
    }

    @Test
    void ignoresPeerResponseOnOverride() {
        OperatorRequest.Failover override = OneMember.failover(Optional.of("it hangs"));
        OneMember sure = b().wants(override).at(100);
        sure.seen.put("a", sure.wall());
        assertThat(sure.proved(override, found(Optional.empty())).opened().saga())
                .isEqualTo("files-2");
    }

    @Test
    void storesDeathFromRefusedFailoverOnlyIfProved() {
        OneMember b = b().wants(OneMember.failover()).at(900);
        b.proved(OneMember.failover(), found(Optional.of(DEAD), BLOCKED));
        assertThat(b.state.deaths()).containsEntry("a", NOON);
        OneMember unknown = b().wants(OneMember.failover()).at(900);
        unknown.proved(OneMember.failover(), found(Optional.of(UNKNOWN), BLOCKED));
        assertThat(unknown.state.deaths()).isEmpty();
    }

    // --- lease

    private static final GroupDefinition LEASED = GROUP.withLease(Optional.of(new Lease(5)));

    private static OneMember leased(GroupDefinition group) {
        return OneMember.of("b", group, A1)
                .stored(n -> new GroupEvent.Leased(n, A1, NOON))
                .at(10_000)
                .hears(Sample.serving("a", A1))
                .at(11_000);
    }

    @Test
    void waitsForLeaseAndShowsRemainingTime() {
        OneMember b = leased(LEASED).wants(OneMember.failover()).at(11_500);
        b.proved(OneMember.failover(), new Assessment(LEASED, "a", List.of(), Optional.of(DEAD)));
        assertThat(b.shown().get(1))
                .isEqualTo(new Progress("failover", "lease", "Wait for the lease to expire", "running", 0, "5 s left"));
        assertThat(b.state.claim()).isEqualTo(A1);
        b.at(13_000).tick();
        assertThat(b.shown()).extracting(Progress::detail).containsExactly("4 s left");
        b.at(14_000);
        b.seen.put("a", b.wall());
        assertThat(b.tick().answer()).satisfies(Says.refusal("a is still responding"));
        assertThat(b.memory.operation()).isEmpty();
    }

    @Test
    void skipsLeaseWaitOnOverride() {
        OperatorRequest.Failover override = OneMember.failover(Optional.of("its plug is in my hand"));
        OneMember b = leased(LEASED).wants(override);
        b.proved(override, new Assessment(LEASED, "a", List.of(), Optional.empty()));
        assertThat(b.state.claim().appliance()).isEqualTo("b");
    }

    @Test
    void repeatsProposalToMissingVotersUnderLease() {
        GroupDefinition four = Sample.members("a", "b", "c", "d").withLease(Optional.of(new Lease(5)));
        OneMember b = leased(four).at(17_000).wants(OneMember.failover());
        b.proved(OneMember.failover(), new Assessment(four, "a", List.of(), Optional.empty()));
        Claim mine = b.voting();
        b.hears(Make.acknowledge("d", "files", mine, mine));
        b.hears(Make.acknowledge("c", "files", mine, A1));
        b.at(18_000).tick();
        assertThat(b.proposed()).isEqualTo(Map.of("a", mine, "c", mine));
        b.at(17_000 + 5_000 + 6_250 - 1).tick();
        assertThat(b.answered()).isEmpty();
        b.at(17_000 + 5_000 + 6_250).tick();
        assertThat(b.noMajority()).startsWith("2 of 4 ").contains(" 3 are required");
    }

    /**
     * The lease must be recorded with the returned claim, because appliance a may learn of that claim from a voter
     * first.
     */
    @Test
    void recordsLeaseWhenReturningClaim() {
        GroupDefinition three = Sample.members("a", "b", "c").withLease(Optional.of(new Lease(5)));
        OneMember b = leased(three).at(17_000).wants(OneMember.failover());
        b.proved(OneMember.failover(), new Assessment(three, "a", List.of(), Optional.empty()));
        Claim mine = b.voting();
        b.at(17_100).seen.put("a", b.wall());
        b.hears(Make.acknowledge("c", "files", mine, mine));
        assertThat(b.state.claim().isGivenBack()).isTrue();
        assertThat(b.state.leased()).isEqualTo(b.state.claim());
    }

    @Test
    void votesWithoutWaitingForOwnLease() {
        GroupDefinition three = Sample.members("a", "b", "c").withLease(Optional.of(new Lease(5)));
        OneMember a = OneMember.of("a", three, A1).at(1_000);
        a.isAskedFor(B2);
        assertThat(a.state.claim()).isEqualTo(B2);
        OneMember c = OneMember.of("c", three, A1).at(1_000);
        c.isAskedFor(B2);
        assertThat(c.state.claim()).isEqualTo(A1);
    }

    @Test
    void datesOperationFromStartOfRequest() {
        OneMember b = b().at(2_000).wants(OneMember.failover());
        Operation operation = b.memory.operation().orElseThrow();
        assertThat(operation.waitingSinceWall()).isEqualTo(NOON.plusMillis(2_000));
        assertThat(operation.startedAt()).isEqualTo(2_000_000_000L);
        b.at(2_500).proved(OneMember.failover(), found(Optional.of(DEAD)));
        assertThat(b.state.deaths()).containsEntry("a", operation.waitingSinceWall());
        assertThat(b.shown())
                .extracting(Progress::millis)
                .as("the duration of the probe")
                .containsExactly(500L);
    }

    @Test
    void waitsForVotesAfterSlowChecks() {
        OneMember b = OneMember.of("b", Sample.members("a", "b", "c"), A1).wants(OneMember.failover());
        b.at(20_000).proved(OneMember.failover(), "a");
        assertThat(b.answered()).isEmpty();
        assertThat(b.at(22_000).tick().answered()).isEmpty();
        Claim mine = b.voting();
        b.hears(Make.acknowledge("c", "files", mine, mine));
        assertThat(b.state.claim()).isEqualTo(mine);
    }
}
