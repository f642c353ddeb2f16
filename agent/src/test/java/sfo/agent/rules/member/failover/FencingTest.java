package sfo.agent.rules.member.failover;

import static org.assertj.core.api.Assertions.assertThat;
import static sfo.agent.rules.Sample.NOON;
import static sfo.agent.rules.Sample.claim;

import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import sfo.agent.rules.Sample;
import sfo.agent.rules.Says;
import sfo.agent.rules.member.OneMember;
import sfo.agent.rules.member.core.Assessment;
import sfo.agent.rules.member.core.Input;
import sfo.agent.rules.member.core.MemberEffect;
import sfo.agent.rules.member.core.OperatorRequest;
import sfo.agent.rules.readiness.FenceRules;
import sfo.protocol.control.ExitCode;
import sfo.protocol.control.Requests;
import sfo.protocol.control.Views.DossierView;
import sfo.protocol.control.Views.EvidenceView;
import sfo.protocol.control.Views.PlanView;
import sfo.protocol.events.GroupEvent;
import sfo.protocol.model.Claim;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.Lease;
import sfo.protocol.model.Reason;
import sfo.protocol.model.Reason.Weight;

/** When the failed appliance is fenced, what fencing proves, and what a failover does if fencing fails. */
@Timeout(20)
class FencingTest {
    private static final Claim A1 = claim(1, "a");
    private static final GroupDefinition GROUP = Sample.group();
    private static final GroupDefinition LEASED = GROUP.withLease(Optional.of(new Lease(5)));
    private static final String AGENT = "fence_ipmilan";
    private static final Reason ALIVE = new Reason("PEER-ALIVE", Weight.BLOCKS, "hello: answers", "power a off");
    private static final Reason UNPROVED = new Reason("DEATH-UNPROVED", Weight.BLOCKS, "no channel proves it", "");
    private static final Reason NO_NIC = new Reason("NIC-MISSING", Weight.BLOCKS, "no NIC", "");
    private static final EvidenceView OFF = FenceRules.evidence(AGENT, true, "Status: OFF");

    private static OneMember b(GroupDefinition group) {
        return OneMember.of("b", group, A1).fences("a", AGENT).at(10_000);
    }

    private static OperatorRequest.Failover request(String... words) {
        List<String> all = List.of(words);
        return new OperatorRequest.Failover(
                new Requests.Failover(
                        "files",
                        Optional.empty(),
                        Optional.empty(),
                        Optional.empty(),
                        all.contains("override") ? Optional.of("its plug is in my hand") : Optional.empty(),
                        false,
                        all.contains("dry-run"),
                        all.contains("fence"),
                        List.of(),
                        false),
                OneMember.ROOT);
    }

    private static Assessment found(GroupDefinition group, Reason... reasons) {
        return new Assessment(group, "a", List.of(reasons), Optional.of(new DossierView("a", "?", List.of())));
    }

    private static Assessment foundOff(GroupDefinition group, Reason... reasons) {
        return new Assessment(group, "a", List.of(reasons), Optional.of(new DossierView("a", "DEAD", List.of(OFF))));
    }

    private static void assertAsksToSwitchOff(OneMember b) {
        assertThat(b.effects(MemberEffect.Fence.class)).containsExactly(new MemberEffect.Fence("w", "a"));
        assertThat(b.answered()).isEmpty();
        assertThat(b.state.claim()).as("nothing is claimed before fencing").isEqualTo(A1);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void fencesThenProbesAgainThenTakesOver(boolean unproved) {
        OneMember b = b(GROUP).wants(request());
        assertThat(b.orders()).as("preparation before fencing would be stale").isEmpty();
        b.proved(request(), unproved ? found(GROUP, UNPROVED) : found(GROUP));
        assertAsksToSwitchOff(b);

        b.at(40_000).on(new Input.Fenced("w", "a", true, "Status: OFF"));
        assertThat(b.effects(MemberEffect.Assess.class))
                .containsExactly(new MemberEffect.Assess(
                        "w", request(), GROUP, "a", List.of(), Optional.empty(), false, true, List.of(OFF)));
        assertThat(b.orders()).as("preparation starts after fencing").hasSize(1);
        b.proved(request(), foundOff(GROUP));
        assertThat(b.effects(MemberEffect.Fence.class)).isEmpty();
        assertThat(b.opened().order().dossier()).contains(new DossierView("a", "DEAD", List.of(OFF)));
        assertThat(b.state.claim().appliance()).isEqualTo("b");
    }

    @Test
    void refusesWithoutFencingWhenPeerResponds() {
        OneMember b = b(GROUP).wants(request());
        b.proved(request(), found(GROUP, ALIVE));
        assertThat(b.effects(MemberEffect.Fence.class)).isEmpty();
        assertThat(b.answer().reasons())
                .satisfiesExactly(
                        Says.reason("PEER-ALIVE", Weight.BLOCKS, "hello: answers", "sfo failover files --fence"));
    }

    @Test
    void fencesRespondingPeerWhenRequested() {
        OneMember b = b(GROUP).wants(request("fence"));
        b.seen.put("a", b.wall());
        b.at(10_500).proved(request("fence"), found(GROUP, ALIVE));
        assertAsksToSwitchOff(b);
        b.at(13_000);
        b.seen.put("a", b.wall().minusMillis(1));
        b.on(new Input.Fenced("w", "a", true, "Status: OFF"));
        b.at(13_500).proved(request("fence"), foundOff(GROUP));
        assertThat(b.state.claim().appliance())
                .as("responses from before fencing are ignored")
                .isEqualTo("b");
    }

    @Test
    void refusesFailoverWhenPeerRespondsAfterFencing() {
        OneMember b = b(GROUP).wants(request("fence"));
        b.proved(request("fence"), found(GROUP, ALIVE));
        b.on(new Input.Fenced("w", "a", true, "Status: OFF"));
        b.proved(request("fence"), foundOff(GROUP, ALIVE));
        assertThat(b.answer().exit()).isEqualTo(ExitCode.REFUSED);
        assertThat(b.answer().text()).contains("a was powered off", "No other changes");
        assertThat(b.answer().reasons())
                .satisfiesExactly(
                        Says.reason("PEER-ALIVE", Weight.BLOCKS, "hello: answers", "fence_ipmilan", "powered off"));
        assertThat(b.state.claim()).isEqualTo(A1);

        OneMember later = b(GROUP).wants(request());
        later.proved(request(), found(GROUP));
        later.at(12_000).on(new Input.Fenced("w", "a", true, "Status: OFF"));
        later.at(12_300).seen.put("a", later.wall());
        later.at(12_500).proved(request(), foundOff(GROUP));
        assertThat(later.answer()).satisfies(Says.answer(ExitCode.REFUSED, "a is still responding"));
    }

    @Test
    void runsPreflightChecksBeforeFencing() {
        OneMember b = b(GROUP).wants(request("fence"));
        b.proved(request("fence"), found(GROUP, ALIVE, NO_NIC));
        assertThat(b.effects(MemberEffect.Fence.class)).isEmpty();
        assertThat(b.answer().reasons()).containsExactly(NO_NIC);
        assertThat(b.answer().text()).endsWith("No changes were made.");
    }

    @Test
    void refusesFailoverWhenFencingFailsUnlessOverridden() {
        OneMember b = b(GROUP).wants(request());
        b.proved(request(), found(GROUP));
        b.on(new Input.Fenced("w", "a", false, "no route to host"));
        assertThat(b.answer())
                .satisfies(Says.refusedFor(
                        "FENCE-FAILED", "fence_ipmilan", "no route to host", "sfo failover files --override"));
        assertThat(b.memory.operation()).isEmpty();

        OneMember overridden = b(GROUP).wants(request("override"));
        overridden.proved(request("override"), found(GROUP));
        assertAsksToSwitchOff(overridden);
        overridden.on(new Input.Fenced("w", "a", false, "no route to host"));
        assertThat(overridden.effects(MemberEffect.Assess.class))
                .extracting(MemberEffect.Assess::evidence)
                .containsExactly(List.of(FenceRules.evidence(AGENT, false, "no route to host")));
        overridden.proved(request("override"), found(GROUP, UNPROVED));
        assertThat(overridden.state.claim().appliance()).isEqualTo("b");
        assertThat(overridden.state.overridden()).isPresent();
    }

    @Test
    void doesNotFenceOnPlanCheckOrDryRun() {
        OneMember b = b(GROUP).wants(new OperatorRequest.ShowPlan(false));
        assertThat(b.effects(MemberEffect.Fence.class)).isEmpty();
        assertThat(((PlanView) b.answer().body().orElseThrow()).fence()).contains(AGENT);
        b.wants(request("dry-run", "fence")).proved(request("dry-run", "fence"), found(GROUP, ALIVE));
        assertThat(b.effects(MemberEffect.Fence.class)).isEmpty();
        assertThat(((PlanView) b.answer().body().orElseThrow()).fence()).contains(AGENT);
        b.wants(new OperatorRequest.Check());
        assertThat(b.effects()).hasSize(1).first().isInstanceOf(MemberEffect.Assess.class);
    }

    @Test
    void skipsFencingWithoutFenceDevice() {
        OneMember b = OneMember.of("b", GROUP, A1).fences("c", AGENT).wants(request("fence"));
        assertThat(b.answer().reasons()).extracting(Reason::code).containsExactly("NO-FENCE");
        b.wants(request()).proved(request(), found(GROUP));
        assertThat(b.effects(MemberEffect.Fence.class)).isEmpty();
        assertThat(b.state.claim().appliance()).isEqualTo("b");
    }

    @Test
    void skipsLeaseWaitAfterFencing() {
        GroupDefinition leased = GROUP.withLease(Optional.of(new Lease(60)));
        OneMember b = b(leased).stored(n -> new GroupEvent.Leased(n, A1, NOON)).hears(Sample.serving("a", A1));
        b.wants(request()).proved(request(), found(leased));
        assertAsksToSwitchOff(b);
        b.at(12_000).on(new Input.Fenced("w", "a", true, "Status: OFF"));
        b.proved(request(), foundOff(leased));
        assertThat(b.state.claim().appliance()).isEqualTo("b");

        OneMember unbound = b(leased).wants(request());
        unbound.proved(request(), found(leased));
        assertAsksToSwitchOff(unbound);
        unbound.on(new Input.Fenced("w", "a", true, "Status: OFF"));
        unbound.proved(request(), foundOff(leased));
        assertThat(unbound.state.claim().appliance())
                .as("also if a was never known to be bound by the lease")
                .isEqualTo("b");
    }

    /** Member b in a group whose active appliance, a, has a lease until 16,250 ms. */
    private static OneMember underLease() {
        return b(LEASED)
                .stored(n -> new GroupEvent.Leased(n, A1, NOON))
                .hears(Sample.serving("a", A1))
                .at(12_000);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void expiredLeaseReplacesDeviceThatFailsOrHangs(boolean fails) {
        OneMember b = underLease().wants(request()).proved(request(), found(LEASED));
        assertAsksToSwitchOff(b);
        if (fails) {
            b.on(new Input.Fenced("w", "a", false, "no route to host"));
        }
        assertThat(b.at(16_249).tick().state.claim()).isEqualTo(A1);
        assertThat(b.at(16_250).tick().state.claim().appliance()).isEqualTo("b");
        assertThat(b.state.overridden()).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(strings = {"DEATH-UNPROVED", "DISK-UNGUARDED", "LEASE-UNKNOWN", "LEASE-EXTENDED"})
    void leaseDoesNotReplaceDeviceWhereItWouldNotSufficeAlone(String code) {
        OneMember b = underLease().wants(request());
        b.proved(request(), found(LEASED, new Reason(code, Weight.BLOCKS, "", "")));
        b.at(40_000).tick().on(new Input.Fenced("w", "a", false, "no route to host"));
        assertThat(b.answer().reasons()).extracting(Reason::code).containsExactly("FENCE-FAILED", code);
        assertThat(b.state.claim()).isEqualTo(A1);
    }

    @Test
    void leaseDoesNotReplaceRequestedFencing() {
        OneMember b = underLease().wants(request("fence")).proved(request("fence"), found(LEASED, ALIVE));
        b.at(40_000).tick().on(new Input.Fenced("w", "a", false, "no route to host"));
        assertThat(b.answer().reasons()).extracting(Reason::code).containsExactly("FENCE-FAILED");
    }

    @Test
    void leaseDoesNotReplaceDeviceIfPeerRespondedSinceItsProbe() {
        OneMember b = underLease().wants(request());
        b.at(12_100).seen.put("a", b.wall());
        b.at(12_500).proved(request(), found(LEASED));
        b.at(40_000).tick().on(new Input.Fenced("w", "a", false, "no route to host"));
        assertThat(b.answer().exit()).isEqualTo(ExitCode.REFUSED);
        assertThat(b.state.claim()).isEqualTo(A1);
    }

    @Test
    void silentDeviceFailsDryRunOnlyIfItIsNeeded() {
        Reason silent = FenceRules.readiness("a", AGENT, Optional.empty(), "no route to host", false)
                .orElseThrow();
        OperatorRequest.Failover dryRun = request("dry-run");
        assertThat(underLease()
                        .wants(dryRun)
                        .proved(dryRun, found(LEASED, silent))
                        .answer()
                        .exit())
                .isEqualTo(ExitCode.DONE);
        assertThat(b(GROUP).wants(dryRun)
                        .proved(dryRun, found(GROUP, silent))
                        .answer()
                        .exit())
                .isEqualTo(ExitCode.REFUSED);
    }

    @Test
    void doesNotFenceWithoutMajority() {
        GroupDefinition three = Sample.members("a", "b", "c");
        OneMember b = b(three).wants(request());
        b.proved(request(), found(three));
        assertThat(b.effects(MemberEffect.Fence.class)).isEmpty();
        assertThat(b.noMajority()).contains("1 of 3", "2 are required");

        OneMember two = b(three);
        two.hears(two.standsBy("c")).wants(request()).proved(request(), found(three));
        assertAsksToSwitchOff(two);
        // fencing may take longer than the vote timeout
        two.at(50_000).on(new Input.Fenced("w", "a", true, "Status: OFF"));
        two.proved(request(), foundOff(three));
        two.tick();
        assertThat(two.answered()).isEmpty();
        assertThat(two.voting().appliance()).isEqualTo("b");
        two.at(58_000).tick();
        assertThat(two.answer().text()).contains("no majority", "a was powered off");
    }

    @Test
    void ignoresUnexpectedFenceResult() {
        OneMember b = b(GROUP).on(new Input.Fenced("w", "a", true, "Status: OFF"));
        assertThat(b.effects()).isEmpty();
        assertThat(b.events()).isEmpty();
    }
}
