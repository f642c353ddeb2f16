package sfo.agent.rules.member.liveness;

import static org.assertj.core.api.Assertions.assertThat;
import static sfo.agent.rules.Sample.NOON;
import static sfo.agent.rules.Sample.claim;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import sfo.agent.rules.MakeFacts;
import sfo.agent.rules.Sample;
import sfo.agent.rules.member.OneMember;
import sfo.agent.rules.member.Voting;
import sfo.agent.rules.member.core.Input;
import sfo.agent.rules.member.core.MemberEffect;
import sfo.agent.rules.readiness.PeerResponse;
import sfo.agent.rules.saga.SagaInput;
import sfo.agent.rules.saga.SagaRequest;
import sfo.protocol.events.GroupEvent;
import sfo.protocol.events.SagaEvent.Kind;
import sfo.protocol.model.Claim;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.MirrorState;
import sfo.protocol.model.MirrorState.Role;
import sfo.protocol.model.MirrorState.Sync;
import sfo.protocol.model.ReplicaRecord;
import sfo.protocol.peer.GroupMessage;
import sfo.protocol.peer.GroupMessage.Beat;
import sfo.testing.Make;

/** The contents of heartbeats, what they prove, and how missing ones are handled. */
@Timeout(20)
public class LivenessMachineTest {
    private static final Claim A1 = claim(1, "a");
    private static final Claim B2 = claim(2, "b");
    private static final GroupDefinition GROUP = Sample.group();
    private static final GroupDefinition THREE = Sample.members("a", "b", "c");
    private static final MirrorState HERE = Sample.mirror(Sync.REPLICATING, Optional.empty());

    private static boolean resumes(OneMember member) {
        return member.orders().stream()
                .anyMatch(o -> o.order() instanceof SagaRequest.Open open && open.kind() == Kind.RESUME);
    }

    // --- own heartbeats

    @Test
    void includesFullMemberStateInHeartbeat() {
        OneMember a = OneMember.serving("a", THREE, A1).at(1_000);
        a.on(new Input.Mirrors(List.of(HERE)));
        a.on(new Input.Connected(List.of("10.1.1.1:700 10.77.0.100:445")));
        a.hears(a.standsBy("b"));
        a.at(2_000).tick();
        Beat beat = a.beat("b");
        assertThat(beat)
                .isEqualTo(new Beat(
                        "a",
                        "files",
                        "boot",
                        3,
                        A1,
                        true,
                        false,
                        List.of(HERE),
                        List.of("10.1.1.1:700 10.77.0.100:445"),
                        "run:2000000000",
                        Map.of("b", "mark-of-b"),
                        false,
                        false,
                        "",
                        "",
                        Optional.of(ReplicaRecord.NONE),
                        Optional.empty(),
                        List.of(),
                        List.of(),
                        false,
                        Optional.empty(),
                        Optional.empty()));
        assertThat(a.beat("c")).isEqualTo(beat);
        assertThat(a.effects(MemberEffect.Send.class)).as("one to each peer").hasSize(2);

        OneMember b = OneMember.of("b", GROUP, A1)
                .stored(n -> new GroupEvent.Abstained(n, "", NOON))
                .tick();
        assertThat(b.beat("a").serving()).isFalse();
        assertThat(b.beat("a").standingBy()).isTrue();
        assertThat(b.beat("a").abstains()).isTrue();
        assertThat(b.beat("a").connections()).isEmpty();
    }

    @Test
    void releasesGroupWhenPeersHelloCarriesItsOwnHigherClaim() {
        OneMember a = OneMember.serving("a", GROUP, A1);
        a.on(new Input.Hello("b", A1));
        a.on(new Input.Hello("b", claim(2, "c")));
        a.on(new Input.Hello("stranger", claim(2, "stranger")));
        assertThat(a.state.claim())
                .as("a known claim, a relayed claim and a non-member's claim are ignored")
                .isEqualTo(A1);
        a.on(new Input.Hello("b", B2));
        assertThat(a.state.claim()).isEqualTo(B2);
        assertThat(a.state.openOperation()).isPresent();
        assertThat(a.orders()).anyMatch(o -> o.order() instanceof SagaInput.Release);
    }

    @Test
    void ignoresClaimInHelloWhenNotServing() {
        OneMember b = OneMember.of("b", GROUP, A1);
        b.on(new Input.Hello("a", claim(3, "a")));
        assertThat(b.state.claim()).as("a hello carries no volume state").isEqualTo(A1);
    }

    @Test
    void tracksClientConnectionsOnlyWhileServing() {
        OneMember a = OneMember.serving("a", GROUP, A1).tick();
        assertThat(a.effects()).contains(new MemberEffect.ListConnections());
        a.on(new Input.Connected(List.of("x")));
        a.stored(n -> new GroupEvent.OperationReopened(n, "files-1", "undo", NOON));
        assertThat(a.tick().effects()).doesNotContain(new MemberEffect.ListConnections());
        a.on(new Input.Connected(List.of()));
        assertThat(a.tick().beat("b").connections())
                .as("the last known connections are still sent during the release")
                .containsExactly("x");
        assertThat(a.booted("next").tick().beat("b").connections()).isEmpty();
        OneMember b = OneMember.of("b", GROUP, A1).tick();
        assertThat(b.effects()).doesNotContain(new MemberEffect.ListConnections());
    }

    /** A survivor needs this heartbeat to reset client connections and to know whether its replica is behind. */
    @Test
    void remembersLastHeartbeatSentWhileServing() {
        MirrorState alone = Sample.side(Sync.SOLO);
        Beat served =
                Make.beat("a", "files", "x", 3, A1, true, false, List.of(alone), List.of("c1"), "m", Map.of(), false);
        OneMember b = OneMember.of("b", GROUP, A1).hears(served).hears(Sample.standingBy("a", A1));
        assertThat(b.memory.liveness().connections()).containsEntry("a", List.of("c1"));
        assertThat(b.memory.liveness().servedMirrors()).containsEntry("a", List.of(alone));
    }

    @Test
    void sendsHeartbeatsOnTickOnChangeAndToNewPeers() {
        OneMember b = OneMember.of("b", THREE, A1);
        b.hears(b.fresh(Sample.standingBy("c", A1)));
        assertThat(b.effects(MemberEffect.Send.class))
                .extracting(MemberEffect.Send::to)
                .containsExactly("c");
        b.hears(b.fresh(Sample.standingBy("c", A1)));
        assertThat(b.effects(MemberEffect.Send.class)).isEmpty();
        b.on(new Input.Mirrors(List.of(HERE)));
        assertThat(b.beat("a").mirrors()).containsExactly(HERE);
        b.isAskedFor(claim(2, "c"));
        assertThat(b.beat("a").claim()).isEqualTo(claim(2, "c"));
        assertThat(b.effects().get(0)).isEqualTo(new MemberEffect.PublishStanding());
        b.at(10_000).tick();
        assertThat(b.events()).hasSize(1);
        assertThat(b.effects(MemberEffect.Send.class))
                .as("one to each peer, despite the change")
                .hasSize(2);
        assertThat(new OneMember("b").tick().effects()).isEmpty();
        assertThat(new OneMember("b").on(new Input.Mirrors(List.of())).effects())
                .isEmpty();
    }

    /** The witness's confirmation must not resume the group, because appliance a lacks the writes that b made alone. */
    @Test
    void blocksConfirmationWhilePeerHasStandaloneWrites() {
        for (Sync sync : List.of(Sync.SOLO, Sync.LOST)) {
            OneMember a = OneMember.of("a", Voting.group(Voting.witness(0)), A1).booted("next");
            List<MirrorState> its = List.of(Sample.side(sync));
            a.hears(a.fresh(Make.beat("b", "files", "x", 0, A1, false, true, its, List.of(), "", Map.of(), false)));
            boolean confirmed = !a.orders().isEmpty();
            a.hears(a.standsBy("w"));
            assertThat(confirmed || !a.orders().isEmpty()).as("%s", sync).isEqualTo(sync == Sync.LOST);
        }
    }

    // --- peers' heartbeats

    @Test
    void requestsDefinitionOfUnknownButNotDestroyedGroup() {
        OneMember b = new OneMember("b").hears(Sample.serving("a", A1));
        assertThat(b.effects())
                .containsExactly(new MemberEffect.Send("a", new GroupMessage.AskDefinition("b", "files")));
        OneMember gone = OneMember.of("b", GROUP, A1)
                .stored(n -> new GroupEvent.Destroyed(n, NOON))
                .hears(versioned(Sample.serving("a", A1), 9));
        assertThat(gone.effects()).isEmpty();
        assertThat(gone.events()).isEmpty();
    }

    @Test
    void forwardsPeersMirrorStates() {
        OneMember b = OneMember.of("b", GROUP, A1).hears(Sample.standingBy("a", A1));
        assertThat(b.effects(MemberEffect.PeerMirrors.class))
                .containsExactly(
                        new MemberEffect.PeerMirrors("a", List.of(Sample.mirror(Sync.LOST, Optional.empty()))));
    }

    @Test
    void exchangesDefinitionsWhenHeartbeatVersionDiffers() {
        OneMember b = OneMember.of("b", GROUP, A1);
        b.hears(versioned(Sample.serving("a", A1), 4));
        assertThat(b.sent()).containsExactly(new MemberEffect.Send("a", new GroupMessage.AskDefinition("b", "files")));
        b.hears(versioned(Sample.serving("a", A1), 2));
        assertThat(b.sent())
                .containsExactly(new MemberEffect.Send("a", new GroupMessage.Definition("b", "files", GROUP, A1)));
        assertThat(b.hears(versioned(Sample.serving("a", A1), 3)).sent()).isEmpty();
    }

    public static Beat versioned(Beat beat, long version) {
        return Make.beat(
                beat.from(),
                beat.group(),
                beat.boot(),
                version,
                beat.claim(),
                beat.serving(),
                beat.standingBy(),
                beat.mirrors(),
                beat.connections(),
                beat.mark(),
                beat.heard(),
                beat.abstains());
    }

    @Test
    void expectsHeartbeatsOnlyFromActiveAppliance() {
        OneMember b = OneMember.of("b", THREE, A1);
        assertThat(b.hears(Sample.serving("a", A1)).effects(MemberEffect.ExpectHeartbeat.class))
                .containsExactly(new MemberEffect.ExpectHeartbeat("a", 1_300));
        assertThat(b.hears(Sample.standingBy("c", A1)).effects(MemberEffect.ExpectHeartbeat.class))
                .isEmpty();
        assertThat(b.on(new Input.HeartbeatMissed("c")).effects()).isEmpty();
        assertThat(b.on(new Input.HeartbeatMissed("a")).effects()).containsExactly(new MemberEffect.Probe(THREE, "a"));
        OneMember stranger = OneMember.of("b", GROUP, claim(3, "z"));
        assertThat(stranger.on(new Input.HeartbeatMissed("z")).effects())
                .as("z is not a member")
                .isEmpty();
        assertThat(OneMember.of("b", GROUP, B2)
                        .on(new Input.HeartbeatMissed("b"))
                        .effects())
                .as("b does not probe itself")
                .isEmpty();
        assertThat(new OneMember("b").on(new Input.HeartbeatMissed("a")).effects())
                .isEmpty();
    }

    @Test
    void acceptsOnlyRecentConfirmationFromCurrentAgentRun() {
        assertThat(confirmedBy(0)).isTrue();
        assertThat(confirmedBy(4_999)).isTrue();
        assertThat(confirmedBy(5_000)).isFalse();
        OneMember a = OneMember.serving("a", GROUP, A1).booted("next");
        Beat earlier = a.fresh(Sample.standingBy("b", A1));
        Beat otherRun = Make.beat(
                "b",
                "files",
                earlier.boot(),
                3,
                A1,
                false,
                true,
                earlier.mirrors(),
                List.of(),
                "m",
                Map.of("a", "earlier:0"),
                false);
        assertThat(resumes(a.hears(otherRun))).isFalse();
        assertThat(resumes(a.hears(Sample.standingBy("b", A1))))
                .as("b has not received any heartbeat from a")
                .isFalse();
        assertThat(resumes(a.hears(earlier))).isTrue();
    }

    private static boolean confirmedBy(long ageMillis) {
        OneMember a = OneMember.serving("a", GROUP, A1).booted("next").at(10_000);
        Beat beat = a.standsBy("b");
        a.at(10_000 + ageMillis).hears(beat);
        return resumes(a);
    }

    @Test
    void needsThreeOfFiveConfirmationsAtSameTime() {
        GroupDefinition five = Sample.members("a", "b", "c", "d", "e");
        OneMember a = OneMember.serving("a", five, A1).booted("next").at(1_000);
        assertThat(resumes(a.hears(a.standsBy("b")))).isFalse();
        assertThat(resumes(a.hears(a.fresh(Sample.busy("c", A1)))))
                .as("c is not a standby")
                .isFalse();
        assertThat(resumes(a.hears(a.fresh(Sample.standingBy("d", Claim.NONE)))))
                .as("d does not know the claim")
                .isFalse();
        a.at(7_000);
        assertThat(resumes(a.hears(a.standsBy("d"))))
                .as("b's confirmation has expired")
                .isFalse();
        assertThat(resumes(a.hears(a.standsBy("b")))).isTrue();
    }

    @Test
    void ignoresBusyAbstainingAndDisagreeingPeersInMajority() {
        GroupDefinition five = Sample.members("a", "b", "c", "d", "e");
        OneMember a = OneMember.serving("a", five, A1).booted("next").at(1_000);
        Beat forgetful = Make.beat(
                "d",
                "files",
                "x",
                3,
                A1,
                false,
                true,
                List.of(HERE),
                List.of(),
                "m",
                a.standsBy("d").heard(),
                true);
        a.hears(a.fresh(Sample.busy("c", A1)));
        a.hears(forgetful);
        a.hears(a.fresh(Sample.standingBy("e", Claim.NONE)));
        assertThat(resumes(a.hears(a.standsBy("b")))).as("two of five").isFalse();
        assertThat(resumes(a.hears(a.standsBy("c")))).isTrue();
    }

    @Test
    void doesNotCountOwnConfirmationAfterJournalLoss() {
        OneMember a =
                OneMember.serving("a", THREE, A1).booted("next").stored(n -> new GroupEvent.Abstained(n, "", NOON));
        assertThat(resumes(a.hears(a.standsBy("b")))).isFalse();
    }

    @Test
    void releasesGroupOnceOnHigherClaim() {
        OneMember a = OneMember.serving("a", GROUP, A1).hears(Sample.serving("b", B2));
        assertThat(a.events())
                .contains(
                        new GroupEvent.ClaimKnown(6, B2, "reported by b", NOON),
                        new GroupEvent.OperationReopened(
                                7, "files-1", "group files is now claimed by " + B2.tag(), NOON));
        SagaInput release = new SagaInput.Release("group files is now claimed by " + B2.tag());
        assertThat(a.told("files-1")).contains(release);
        a.hears(Sample.serving("b", B2));
        assertThat(a.events()).isEmpty();

        OneMember late = OneMember.serving("a", GROUP, A1)
                .stored(n -> new GroupEvent.ClaimKnown(n, B2, "", NOON))
                .tick();
        assertThat(late.events()).extracting(GroupEvent::ordinal).containsExactly(7L);
        assertThat(late.told("files-1")).contains(release);
        assertThat(OneMember.serving("a", GROUP, A1).tick().events()).isEmpty();
    }

    @Test
    void doesNotResumeWhileServingBusyOrStandby() {
        OneMember holds = OneMember.serving("a", GROUP, A1);
        assertThat(resumes(holds.hears(holds.standsBy("b")))).isFalse();
        OneMember requests = OneMember.of("a", GROUP, A1);
        requests.wants(MakeFacts.resume(OneMember.ROOT));
        assertThat(resumes(requests.hears(requests.standsBy("b"))))
                .as("an operator's resume is under way")
                .isFalse();
        OneMember b = OneMember.of("b", GROUP, A1);
        assertThat(resumes(b.hears(b.standsBy("a")))).isFalse();
    }

    // --- silence

    @Test
    void storesSilentPeersLastResponseOnceAndKeepsItsMirrorState() {
        OneMember b = OneMember.of("b", THREE, A1).at(500).hears(Sample.serving("a", A1));
        b.at(3_500).tick();
        assertThat(b.events()).as("exactly three seconds is within the timeout").isEmpty();
        assertThat(b.memory.liveness().heartbeats()).containsKey("a");
        b.at(3_501).tick();
        assertThat(b.events()).containsExactly(new GroupEvent.FellSilent(3, "a", NOON.plusMillis(500)));
        assertThat(b.memory.liveness().heartbeats()).isEmpty();
        assertThat(b.memory.liveness().servedMirrors()).containsKey("a");
        b.at(4_500).tick();
        assertThat(b.events()).isEmpty();
        b.at(5_000).hears(Sample.serving("a", A1)).at(9_000).tick();
        assertThat(b.events()).containsExactly(new GroupEvent.FellSilent(4, "a", NOON.plusMillis(5_000)));
    }

    @Test
    void restoresLastResponseAfterRestart() {
        OneMember b = OneMember.of("b", GROUP, A1)
                .stored(n -> new GroupEvent.FellSilent(n, "a", NOON.minusSeconds(60)))
                .on(new Input.JournalRead());
        assertThat(b.memory.liveness().responses().get("a"))
                .extracting(PeerResponse::at)
                .isEqualTo(NOON.minusSeconds(60));
        assertThat(b.tick().events()).isEmpty();
    }

    /** After the clock change, the last heartbeat appears to be in the future. */
    @Test
    void detectsSilenceWhenClockIsSetBack() {
        OneMember b = OneMember.of("b", GROUP, A1).at(500).hears(Sample.serving("a", A1));
        b.clockSet(Duration.ofHours(-1)).at(3_501).tick();
        assertThat(b.events()).containsExactly(new GroupEvent.FellSilent(3, "a", NOON.plusMillis(500)));
        assertThat(b.memory.liveness().heartbeats()).isEmpty();
    }

    @Test
    void doesNotReportSilenceWhenClockIsSetForward() {
        OneMember b = OneMember.of("b", GROUP, A1).at(500).hears(Sample.serving("a", A1));
        assertThat(b.clockSet(Duration.ofHours(1)).at(1_500).tick().events()).isEmpty();
        assertThat(b.memory.liveness().heartbeats()).containsKey("a");
    }

    // --- probes

    @Test
    void storesAliveProbeResultOnlyAfterRecordedDeath() {
        OneMember b = OneMember.of("b", GROUP, A1).at(1_000);
        b.on(new Input.Probed("a", false, b.wall()));
        assertThat(b.events()).isEmpty();
        assertThat(b.effects()).containsExactly(new MemberEffect.ExpectHeartbeat("a", 1_300));
        b.on(new Input.Probed("a", false, b.wall()));
        assertThat(b.events()).isEmpty();
        assertThat(b.effects()).containsExactly(new MemberEffect.ExpectHeartbeat("a", 1_300));
        b.on(new Input.Probed("a", true, b.wall()));
        assertThat(b.state.deaths()).containsOnlyKeys("a");
        b.on(new Input.Probed("a", false, b.wall()));
        assertThat(b.events()).containsExactly(new GroupEvent.LookedAt(4, "a", false, b.wall()));
        assertThat(b.state.deaths()).isEmpty();
        assertThat(new OneMember("b").on(new Input.Probed("a", true, NOON)).events())
                .isEmpty();
    }

    @Test
    void repeatsProbeWhenPeerRespondsAfterIt() {
        OneMember b = OneMember.of("b", GROUP, A1).at(1_000);
        b.seen.put("a", b.wall().plusMillis(1));
        b.on(new Input.Probed("a", true, b.wall()));
        assertThat(b.events()).isEmpty();
        assertThat(b.effects()).containsExactly(new MemberEffect.ExpectHeartbeat("a", 1_300));
        b.on(new Input.Probed("a", false, b.wall()));
        assertThat(b.events()).isEmpty();
        assertThat(b.effects()).containsExactly(new MemberEffect.ExpectHeartbeat("a", 1_300));
    }

    /** If appliance a is cut off only from b, it keeps serving, and b's replica misses the new writes. */
    @Test
    void clearsDeathOnlyWhenRelayedHeartbeatsKeepAdvancing() {
        OneMember b = OneMember.of("b", THREE, A1).at(1_000).hears(Sample.serving("a", A1));
        b.hears(Sample.tells("a:1")).on(new Input.Probed("a", true, b.wall().plusMillis(1)));
        assertThat(b.state.deaths()).containsOnlyKeys("a");
        b.clockSet(Duration.ofHours(-1));
        assertThat(b.at(4_000).hears(Sample.tells("a:2")).state.deaths()).containsOnlyKeys("a");
        assertThat(b.at(5_000).hears(Sample.tells("a:2")).state.deaths()).containsOnlyKeys("a");
        assertThat(b.at(5_000).hears(Sample.tells("a:3")).state.deaths()).isEmpty();
    }

    /** Appliance c was paused when a failed. When c continues, it relays old heartbeats from a. */
    @Test
    void ignoresRelayedHeartbeatsAlreadyReceivedDirectly() {
        Beat last = Make.beat("a", "files", "x", 3, A1, true, false, List.of(), List.of(), "a:20", Map.of(), false);
        OneMember b = OneMember.of("b", THREE, A1)
                .at(1_000)
                .hears(Sample.tells("a:9"))
                .hears(last);
        b.on(new Input.Probed("a", true, b.wall().plusMillis(1)));
        for (String late : List.of("a:19", "a:20")) {
            assertThat(b.at(9_000).hears(Sample.tells(late)).state.deaths())
                    .as(late)
                    .containsOnlyKeys("a");
        }
        assertThat(b.hears(Sample.tells("a:21")).state.deaths()).isEmpty();
        b.on(new Input.Probed("a", true, b.wall().plusMillis(1)));
        assertThat(b.state.deaths()).as("another member still hears a").isEmpty();
        assertThat(b.hears(Sample.tells("b:1")).memory.liveness().relayed())
                .as("from another agent run")
                .containsKey("a");
    }

    @Test
    void doesNotRecordDeathWhenClockWasSetBack() {
        OneMember b = OneMember.of("b", GROUP, A1);
        b.on(new Input.Mirrors(List.of(Sample.mirror(Sync.LOST, Optional.of(NOON.plusSeconds(60))))));
        b.on(new Input.Probed("a", true, NOON));
        assertThat(b.events()).isEmpty();
    }

    @Test
    void probesActiveApplianceOnceWhenMirrorIsLost() {
        MirrorState lost = Sample.mirror(Sync.LOST, Optional.of(NOON));
        OneMember b = OneMember.of("b", GROUP, A1).on(new Input.Mirrors(List.of(HERE)));
        assertThat(b.effects(MemberEffect.Probe.class)).isEmpty();
        b.on(new Input.Mirrors(List.of(lost)));
        assertThat(b.effects(MemberEffect.Probe.class)).containsExactly(new MemberEffect.Probe(GROUP, "a"));
        assertThat(b.memory.replicas().states()).containsExactly(lost);
        b.on(new Input.Mirrors(List.of(lost)));
        assertThat(b.effects(MemberEffect.Probe.class)).isEmpty();
    }

    // --- claims stored on volumes

    @Test
    void recoversOwnClaimFromVolumesAfterJournalLoss() {
        Claim mine = claim(5, "b");
        MirrorState volume = volume(mine);
        OneMember b = OneMember.of("b", GROUP, A1).stored(n -> new GroupEvent.Abstained(n, "", NOON));
        b.on(new Input.Mirrors(List.of(volume(claim(4, "b")), volume)));
        assertThat(b.events())
                .containsExactly(new GroupEvent.ClaimKnown(4, mine, "found on this appliance's volumes", NOON));
        assertThat(b.tick().events()).isEmpty();

        assertThat(OneMember.of("b", GROUP, A1)
                        .on(new Input.Mirrors(List.of(volume)))
                        .events())
                .as("an intact journal wins: the claim may be only an offer")
                .isEmpty();
        assertThat(OneMember.of("b", GROUP, A1)
                        .stored(n -> new GroupEvent.Abstained(n, "", NOON))
                        .on(new Input.Mirrors(List.of(volume(claim(5, "c")))))
                        .events())
                .as("another appliance's claim")
                .isEmpty();
        OneMember busy = OneMember.of("b", GROUP, A1)
                .stored(n -> new GroupEvent.Abstained(n, "", NOON))
                .stored(n -> new GroupEvent.OperationOpened(n, "files-1", Optional.empty(), NOON, false));
        assertThat(busy.on(new Input.Mirrors(List.of(volume))).events()).isEmpty();
        OneMember soon = OneMember.of("b", GROUP, A1).on(new Input.Mirrors(List.of(volume)));
        soon.stored(n -> new GroupEvent.Abstained(n, "", NOON));
        assertThat(soon.tick().state.claim()).isEqualTo(mine);
    }

    private static MirrorState volume(Claim claim) {
        return new MirrorState("files", "tank", Role.PRIMARY, claim, Sync.CLEAN, Optional.of(NOON), 0, "", "");
    }

    // --- after a start

    @Test
    void sendsHeartbeatsAndQueriesSagasAtStartup() {
        OneMember a = OneMember.serving("a", GROUP, A1)
                .stored(n -> new GroupEvent.OperationReopened(n, "files-1", "undo", NOON))
                .on(new Input.JournalRead());
        assertThat(a.effects().get(0)).isEqualTo(new MemberEffect.PublishStanding());
        assertThat(a.orders())
                .containsExactly(
                        new MemberEffect.Saga("files-1", new SagaRequest.Wake()),
                        new MemberEffect.Saga("files-1", new SagaInput.Report()));
        assertThat(a.beat("b").claim()).isEqualTo(A1);
        assertThat(new OneMember("a").on(new Input.JournalRead()).effects()).isEmpty();
        OneMember idle = OneMember.of("b", GROUP, A1).on(new Input.JournalRead());
        assertThat(idle.orders()).isEmpty();
        assertThat(idle.effects(MemberEffect.ExpectHeartbeat.class))
                .containsExactly(new MemberEffect.ExpectHeartbeat("a", 1_300));
    }

    @Test
    void abstainsAfterJournalRepair() {
        OneMember b =
                OneMember.of("b", GROUP, A1).repaired(NOON.minusSeconds(5)).on(new Input.JournalRead());
        assertThat(b.events())
                .containsExactly(
                        new GroupEvent.Abstained(3, "this appliance's journal was repaired", NOON.minusSeconds(5)));
        assertThat(b.on(new Input.JournalRead()).events()).isEmpty();
    }
}
