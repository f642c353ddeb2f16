package sfo.agent.rules.member.handover;

import static org.assertj.core.api.Assertions.assertThat;
import static sfo.agent.rules.Sample.NOON;
import static sfo.agent.rules.Sample.claim;

import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import sfo.agent.rules.MakeFacts;
import sfo.agent.rules.Sample;
import sfo.agent.rules.Says;
import sfo.agent.rules.group.GroupRules;
import sfo.agent.rules.member.OneMember;
import sfo.agent.rules.member.Voting;
import sfo.agent.rules.member.core.Input;
import sfo.agent.rules.member.core.MemberEffect;
import sfo.agent.rules.member.core.OperatorRequest;
import sfo.agent.rules.member.election.Vote;
import sfo.agent.rules.saga.SagaInput;
import sfo.agent.rules.saga.SagaRequest;
import sfo.agent.rules.saga.SagaState;
import sfo.protocol.control.Answer;
import sfo.protocol.control.ExitCode;
import sfo.protocol.control.Requests;
import sfo.protocol.events.GroupEvent;
import sfo.protocol.events.SagaEvent;
import sfo.protocol.events.SagaEvent.Kind;
import sfo.protocol.events.SagaEvent.Outcome;
import sfo.protocol.model.Claim;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.Lease;
import sfo.protocol.model.MirrorState;
import sfo.protocol.model.Target;
import sfo.protocol.model.Terms;
import sfo.protocol.peer.GroupMessage;
import sfo.protocol.plan.Facts;
import sfo.protocol.plan.Resource;
import sfo.testing.Make;

/**
 * Invariant I1 in a handover: the source waits for the outcome, and the receiver brings up the interface only under a
 * valid permit.
 */
@Timeout(20)
class PermitTest {
    private static final Claim A1 = claim(1, "a");
    private static final Claim B2 = claim(2, "b");
    private static final Claim OFFER = new Claim(3, "a", GroupRules.offerId("files-2", "a"));
    private static final GroupDefinition GROUP = Sample.group();
    private static final GroupDefinition LEASED = GROUP.withLease(Optional.of(new Lease(5)));
    private static final List<Target> TARGETS = List.of(new Target("tank", "10.78.0.12", 10_809, "files-tank-3"));
    private static final long VALID = 15_000;

    // --- the source, b

    /** b serves the group, and its saga is running an operator's undo. */
    private static OneMember undoing() {
        return undoing(GROUP);
    }

    private static OneMember undoing(GroupDefinition group) {
        OneMember b = OneMember.serving("b", group, B2);
        b.on(new Input.Mirrors(
                List.of(Sample.mirror(sfo.protocol.model.MirrorState.Sync.REPLICATING, Optional.empty()))));
        b.hears(replicatingSecondary("a", B2));
        b.wants(new OperatorRequest.Undo(new Requests.Undo("files", false, false, false), OneMember.ROOT));
        assertThat(b.told("files-2")).containsExactly(MakeFacts.undo("a", "root", "typed by hand"));
        return b;
    }

    private static GroupMessage replicatingSecondary(String from, Claim claim) {
        return Make.beat(
                from,
                "files",
                "boot-" + from,
                3,
                claim,
                false,
                true,
                List.of(Sample.mirror(sfo.protocol.model.MirrorState.Sync.REPLICATING, Optional.empty())),
                List.of(),
                "m",
                java.util.Map.of(),
                false);
    }

    private static SagaState released() {
        return OneMember.of("b", GROUP, B2)
                .saga("files-2", Kind.FAILOVER, "a")
                .apply(Make.undoRequested(2, "a", "root", "", NOON))
                .apply(new SagaEvent.TurnedBack(3, "undo", NOON));
    }

    private static SagaEvent.Permitted permit() {
        return new SagaEvent.Permitted(4, OFFER, TARGETS, VALID, NOON);
    }

    /** All resources are released, and the mirror targets are open. */
    private static OneMember offering() {
        return offering(GROUP);
    }

    private static OneMember offering(GroupDefinition group) {
        return undoing(group)
                .on(new Input.SagaWantsHandOver("files-2", released()))
                .on(new Input.TargetsOpened(OFFER, TARGETS, ""));
    }

    private static OneMember giving() {
        return giving(GROUP);
    }

    private static OneMember giving(GroupDefinition group) {
        return offering(group)
                .hears(new GroupMessage.AskPermit("a", "files", OFFER, "nonce"))
                .on(new Input.PermitStored(permit()));
    }

    private static GroupMessage given() {
        return new GroupMessage.Permit("b", "files", OFFER, "nonce", GROUP, TARGETS, VALID, Optional.empty());
    }

    private static SagaInput outcome(OneMember b) {
        List<SagaInput> told = b.told("files-2");
        assertThat(told).hasSize(1);
        return told.get(0);
    }

    @Test
    void opensTargetsThenOffersStoresAndSendsPermit() {
        OneMember b = undoing().on(new Input.SagaWantsHandOver("files-2", released()));
        assertThat(b.effects()).containsExactly(new MemberEffect.OpenTargets(OFFER, GROUP.volumes()));
        assertThat(b.events()).as("the offer is not a claim yet").isEmpty();
        b.on(new Input.SagaWantsHandOver("files-2", released()));
        assertThat(b.effects()).as("the targets are opened once").isEmpty();

        b.on(new Input.TargetsOpened(OFFER, TARGETS, ""));
        assertThat(b.sent())
                .containsExactly(new MemberEffect.Send("a", new GroupMessage.OfferPermit("b", "files", OFFER)));
        b.hears(new GroupMessage.AskPermit("a", "files", OFFER, "nonce"));
        assertThat(b.sent()).as("the permit is stored first").isEmpty();
        assertThat(outcome(b)).isEqualTo(new SagaInput.StorePermit(OFFER, TARGETS, VALID));
        assertThat(b.memory.giver().permit()).isEqualTo(Claim.NONE);

        b.on(new Input.PermitStored(permit()));
        assertThat(b.sent()).containsExactly(new MemberEffect.Send("a", given()));
        assertThat(b.memory.giver().permit()).isEqualTo(OFFER);

        b.hears(new GroupMessage.Opened("a", "files", OFFER));
        assertThat(outcome(b)).isEqualTo(new SagaInput.HandedOver(true, "a has opened its failover interfaces"));
        assertThat(b.memory.giver().permit()).isEqualTo(Claim.NONE);
    }

    @Test
    void handsOverGroupWithoutVolumesWithoutTargets() {
        GroupDefinition bare = Sample.with(GROUP.interfaces(), List.of(), List.of());
        OneMember b = OneMember.serving("b", bare, B2)
                .hears(Sample.standingBy("a", B2))
                .wants(new OperatorRequest.Undo(new Requests.Undo("files", false, false, false), OneMember.ROOT))
                .on(new Input.SagaWantsHandOver("files-2", released()))
                .on(new Input.TargetsOpened(OFFER, List.of(), ""))
                .hears(new GroupMessage.AskPermit("a", "files", OFFER, "nonce"));
        assertThat(outcome(b)).isEqualTo(new SagaInput.StorePermit(OFFER, List.of(), VALID));
    }

    @Test
    void ignoresEarlyDuplicateOrMismatchedPermitRequest() {
        GroupMessage.AskPermit ask = new GroupMessage.AskPermit("a", "files", OFFER, "nonce");
        OneMember early = undoing().on(new Input.SagaWantsHandOver("files-2", released()));
        assertThat(early.hears(ask).told("files-2"))
                .as("the mirror targets are not open yet")
                .isEmpty();
        OneMember b = offering();
        assertThat(b.hears(new GroupMessage.AskPermit("a", "files", claim(3, "a"), "nonce"))
                        .told("files-2"))
                .isEmpty();
        assertThat(b.hears(ask).told("files-2")).hasSize(1);
        assertThat(b.hears(new GroupMessage.AskPermit("a", "files", OFFER, "later"))
                        .told("files-2"))
                .isEmpty();
        assertThat(giving().hears(ask).told("files-2")).isEmpty();
        assertThat(OneMember.serving("b", GROUP, B2).hears(ask).effects()).isEmpty();
    }

    @Test
    void abortsHandoverWhenMirrorTargetsFailToOpen() {
        OneMember b = undoing()
                .on(new Input.SagaWantsHandOver("files-2", released()))
                .on(new Input.TargetsOpened(OFFER, List.of(), "no qemu-storage-daemon"));
        assertThat(outcome(b))
                .isEqualTo(new SagaInput.HandedOver(false, "b cannot receive mirrored writes: no qemu-storage-daemon"));
        assertThat(b.memory.giver().permit()).isEqualTo(Claim.NONE);
        for (OneMember other : List.of(
                undoing().on(new Input.SagaWantsHandOver("files-2", released())),
                offering().hears(new GroupMessage.AskPermit("a", "files", OFFER, "nonce")),
                giving())) {
            Claim known =
                    other.memory.giver().state().open().orElseThrow().nonce().isEmpty() ? claim(9, "a") : OFFER;
            other.on(new Input.TargetsOpened(known, TARGETS, ""));
            assertThat(other.effects()).as("of another offer, or too late").isEmpty();
        }
    }

    @Test
    void abortsHandoverWhenPermitIsNotRequestedInTime() {
        OneMember slow = undoing().on(new Input.SagaWantsHandOver("files-2", released()));
        assertThat(slow.at(24_999).tick().told("files-2")).isEmpty();
        assertThat(slow.at(25_000).tick().told("files-2"))
                .containsExactly(new SagaInput.HandedOver(false, "a did not request the handover permit in time"));

        OneMember b = offering();
        assertThat(b.at(4_999).tick().told("files-2")).isEmpty();
        assertThat(b.sent()).as("no permit is sent before it is stored").isEmpty();
        assertThat(b.at(5_000).tick().told("files-2"))
                .containsExactly(new SagaInput.HandedOver(false, "a did not request the handover permit in time"));
        assertThat(b.tick().told("files-2")).as("reported once").isEmpty();

        OneMember asked = offering().at(3_000).hears(new GroupMessage.AskPermit("a", "files", OFFER, "nonce"));
        assertThat(asked.at(7_999).tick().told("files-2"))
                .as("the journal is slow")
                .isEmpty();
        assertThat(asked.at(8_000).tick().told("files-2")).hasSize(1);
    }

    @Test
    void resendsPermitUntilOutcomeIsKnown() {
        OneMember b = giving();
        assertThat(b.at(4_999).tick().sent()).isEmpty();
        assertThat(b.at(5_000).tick().sent()).containsExactly(new MemberEffect.Send("a", given()));
        assertThat(b.at(9_999).tick().sent()).isEmpty();
        assertThat(b.at(10_000).tick().sent()).containsExactly(new MemberEffect.Send("a", given()));
    }

    @Test
    void reclaimsOnlyWhenPermitExpiredAndReceiverIsDown() {
        OneMember b = giving();
        assertThat(b.at(16_999).tick().effects(MemberEffect.ProbeReceiver.class))
                .isEmpty();
        assertThat(b.at(17_000).tick().effects(MemberEffect.ProbeReceiver.class))
                .as("two seconds later, to allow for clock drift")
                .containsExactly(new MemberEffect.ProbeReceiver(OFFER, GROUP, "a"));
        assertThat(b.at(21_999).tick().effects(MemberEffect.ProbeReceiver.class))
                .isEmpty();
        assertThat(b.at(22_000).tick().effects(MemberEffect.ProbeReceiver.class))
                .hasSize(1);

        b.on(new Input.ReceiverProbed(claim(9, "a"), true));
        assertThat(b.effects()).isEmpty();
        b.on(new Input.ReceiverProbed(OFFER, false));
        assertThat(b.told("files-2")).isEmpty();
        assertThat(b.answer())
                .satisfies(Says.answer(
                        ExitCode.NEEDS_ATTENTION, "permit for a expired", "b is not serving", "sfo resolve files"));
        assertThat(b.waitsFor()).contains("whether a took over", "sfo resolve files");
        b.on(new Input.ReceiverProbed(OFFER, true));
        assertThat(outcome(b))
                .isEqualTo(new SagaInput.HandedOver(false, "the handover permit expired, and a is confirmed down"));
        assertThat(b.waitsFor()).isEmpty();
        assertThat(b.memory.giver().permit())
                .as("the permit blocks confirmations until the higher claim is stored")
                .isEqualTo(OFFER);
    }

    @Test
    void needsOperatorWhenOnlyFencingCouldStopSilentReceiver() {
        OneMember b = giving().fences("a", "fence_ipmilan");
        b.at(17_000).tick().on(new Input.ReceiverProbed(OFFER, true));
        assertThat(b.told("files-2")).isEmpty();
        assertThat(b.answer()).satisfies(Says.answer(ExitCode.NEEDS_ATTENTION, "powered off", "sfo resolve files"));

        OneMember leased = giving(LEASED).fences("a", "fence_ipmilan");
        leased.at(23_250).tick().on(new Input.ReceiverProbed(OFFER, true));
        assertThat(outcome(leased))
                .isEqualTo(new SagaInput.HandedOver(false, "the handover permit expired, and a is confirmed down"));
    }

    @Test
    void needsOperatorWhenReceiverMayHaveWrittenDespiteLease() {
        OneMember b = giving(LEASED);
        b.on(new Input.Mirrors(List.of(Sample.side(MirrorState.Sync.LOST))));
        b.at(23_250).tick().on(new Input.ReceiverProbed(OFFER, true));
        assertThat(b.told("files-2")).isEmpty();
        assertThat(b.waitsFor()).contains("sfo resolve files", "missing here");
    }

    /** The receiver may have been cut off, acknowledged writes and died before the first probe. */
    @Test
    void needsOperatorWhenDeadReceiverMayHaveOutlivedItsMirror() {
        OneMember b = giving();
        b.on(new Input.Mirrors(List.of(Sample.side(MirrorState.Sync.LOST))));
        b.at(17_000).tick().on(new Input.ReceiverProbed(OFFER, true));
        assertThat(b.told("files-2")).isEmpty();
        assertThat(b.waitsFor()).contains("sfo resolve files", "missing here");
    }

    @Test
    void needsOperatorWhenTheMirrorsAreUnknown() {
        OneMember b = giving().on(new Input.Mirrors(List.of()));
        b.at(17_000).tick().on(new Input.ReceiverProbed(OFFER, true));
        assertThat(b.told("files-2")).isEmpty();
        assertThat(b.answer().exit()).isEqualTo(ExitCode.NEEDS_ATTENTION);
    }

    /** Importing a large pool can take longer than a permit lasts. */
    @Test
    void extendsPermitForBusyReceiverUntilItExpires() {
        GroupMessage ask = new GroupMessage.AskPermit("a", "files", OFFER, "more");
        OneMember b = giving().at(16_000).hears(ask);
        assertThat(b.sent()).as("the receiver may have refused the permit").isEmpty();
        b.hears(Sample.busy("a", OFFER)).hears(ask);
        assertThat(b.orders()).as("stored once").isEmpty();
        assertThat(b.sent())
                .containsExactly(new MemberEffect.Send(
                        "a",
                        new GroupMessage.Permit("b", "files", OFFER, "more", GROUP, TARGETS, VALID, Optional.empty())));
        assertThat(b.at(32_999).tick().effects(MemberEffect.ProbeReceiver.class))
                .isEmpty();
        assertThat(b.at(33_000).tick().effects(MemberEffect.ProbeReceiver.class))
                .hasSize(1);

        b.hears(new GroupMessage.AskPermit("a", "files", OFFER, "late"));
        assertThat(b.sent()).as("the group may be reclaimed at any moment").isEmpty();
        assertThat(b.at(38_000).tick().effects(MemberEffect.ProbeReceiver.class))
                .hasSize(1);
    }

    @Test
    void waitsForLeaseExpiryBeforeReclaiming() {
        OneMember b = giving(LEASED);
        assertThat(b.at(23_249).tick().effects(MemberEffect.ProbeReceiver.class))
                .isEmpty();
        assertThat(b.at(23_250).tick().effects(MemberEffect.ProbeReceiver.class))
                .hasSize(1);
    }

    /** A majority is needed because another voter may still reach the receiver and confirm its claim. */
    @Test
    void needsMajorityToReclaimWithThreeVoters() {
        OneMember b = giving(GROUP.on(new Terms(List.of("w"), Optional.empty())));
        b.at(17_000).tick().on(new Input.ReceiverProbed(OFFER, true));
        Claim back = new Claim(5, "b", GroupRules.offerId("files-2", "b"));
        assertThat(b.sent())
                .anyMatch(s -> s.to().equals("w")
                        && s.message() instanceof GroupMessage.Propose p
                        && p.claim().equals(back));
        assertThat(b.told("files-2")).isEmpty();
        assertThat(b.answered()).as("w still has time to vote").isEmpty();
        assertThat(b.at(18_000).tick().proposed())
                .as("w may have heard the receiver until now")
                .containsEntry("w", back);

        b.at(22_000).tick().on(new Input.ReceiverProbed(OFFER, true));
        assertThat(b.answer().exit()).isEqualTo(ExitCode.NEEDS_ATTENTION);
        b.hears(Make.acknowledge("w", "files", back, OFFER));
        assertThat(b.told("files-2")).isEmpty();
        // This is not a vote: w knows the claim, but is refusing a different proposal.
        b.hears(Voting.refusal(Vote.STALE, "w", B2, back));
        assertThat(b.told("files-2")).isEmpty();
        b.hears(Make.acknowledge("w", "files", back, back));
        assertThat(outcome(b))
                .isEqualTo(new SagaInput.HandedOver(false, "the handover permit expired, and a is confirmed down"));
        b.ended("files-2", ended(false));
        assertThat(b.state.claim()).isEqualTo(back);
    }

    @Test
    void takesOutcomeFromReceiversMessageOrHeartbeat() {
        assertThat(outcome(giving().hears(new GroupMessage.NotOpened("a", "files", OFFER, "no carrier"))))
                .isEqualTo(new SagaInput.HandedOver(false, "no carrier"));
        assertThat(giving().hears(new GroupMessage.NotOpened("a", "files", claim(2, "a"), ""))
                        .told("files-2"))
                .isEmpty();
        assertThat(giving().hears(new GroupMessage.Opened("a", "files", claim(2, "a")))
                        .told("files-2"))
                .isEmpty();
        assertThat(offering()
                        .hears(new GroupMessage.Opened("a", "files", OFFER))
                        .told("files-2"))
                .as("no permit was sent yet")
                .isEmpty();
        assertThat(outcome(giving().hears(Sample.serving("a", OFFER))))
                .isEqualTo(new SagaInput.HandedOver(true, "a is serving the group"));
        assertThat(outcome(giving().hears(Sample.standingBy("a", claim(4, "b")))))
                .isEqualTo(new SagaInput.HandedOver(
                        false, "a did not take over; for the cause, on a, run: sfo history files"));
        assertThat(giving().hears(Sample.busy("a", OFFER)).told("files-2")).isEmpty();
        assertThat(giving().hears(Sample.busy("a", claim(4, "b"))).told("files-2"))
                .as("the receiver may have opened and be releasing now")
                .isEmpty();
    }

    @Test
    void endsWaitForOutcomeOnResolve() {
        OneMember b = giving().at(17_000).tick().on(new Input.ReceiverProbed(OFFER, false));
        b.wants(new OperatorRequest.Resolve(OneMember.ROOT));
        assertThat(outcome(b)).isEqualTo(new SagaInput.HandedOver(false, "resolved by root"));
        assertThat(b.answer()).satisfies(Says.answer(ExitCode.DONE, "b is resuming group files", "sfo status"));
    }

    @Test
    void restoresPermitAfterRestartAndWaitsFullValidity() {
        SagaState permitted = released().apply(permit());
        OneMember b = undoing().restarted().at(100_000);
        b.on(new Input.SagaWantsHandOver("files-2", permitted));
        assertThat(b.effects()).as("sent at the next tick").isEmpty();
        assertThat(b.memory.giver().permit()).isEqualTo(OFFER);
        assertThat(b.on(new Input.TargetsOpened(OFFER, TARGETS, "")).effects())
                .as("the offer is not repeated")
                .isEmpty();
        b.hears(Sample.busy("a", OFFER)).hears(new GroupMessage.AskPermit("a", "files", OFFER, "another"));
        assertThat(b.sent())
                .as("no extension: the permit may have expired before the restart")
                .isEmpty();
        assertThat(b.tick().sent())
                .containsExactly(new MemberEffect.Send(
                        "a",
                        new GroupMessage.Permit("b", "files", OFFER, "", GROUP, TARGETS, VALID, Optional.empty())));
        assertThat(b.at(116_999).tick().effects(MemberEffect.ProbeReceiver.class))
                .isEmpty();
        assertThat(b.at(117_000).tick().effects(MemberEffect.ProbeReceiver.class))
                .hasSize(1);
    }

    @Test
    void offersNoCopyAsIdenticalAfterAReboot() {
        OneMember b = undoing().booted("next").restarted().on(new Input.SagaWantsHandOver("files-2", released()));
        assertThat(b.effects(MemberEffect.OpenTargets.class)).isEmpty();
        assertThat(outcome(b))
                .isInstanceOfSatisfying(
                        SagaInput.HandedOver.class,
                        ended -> assertThat(ended.opened()).isFalse());
    }

    @Test
    void doesNotSendPermitStoredForAnotherOffer() {
        OneMember b = offering().hears(new GroupMessage.AskPermit("a", "files", OFFER, "nonce"));
        b.on(new Input.PermitStored(new SagaEvent.Permitted(4, claim(9, "a"), TARGETS, VALID, NOON)));
        assertThat(b.effects()).isEmpty();
    }

    // --- the end of the source's saga

    private static SagaState ended(boolean opened) {
        return released()
                .apply(permit())
                .apply(new SagaEvent.HandOverEnded(5, opened, "why", NOON))
                .apply(new SagaEvent.Ended(6, Outcome.UNDONE, List.of(), NOON));
    }

    @Test
    void storesReceiversClaimAfterSuccessfulHandover() {
        OneMember b =
                giving().hears(new GroupMessage.Opened("a", "files", OFFER)).at(3_000);
        b.ended("files-2", ended(true));
        assertThat(b.events())
                .containsExactly(
                        new GroupEvent.Released(b.state.ordinal() - 2, "undo", b.wall()),
                        new GroupEvent.ClaimKnown(b.state.ordinal() - 1, OFFER, "handed over", b.wall()),
                        new GroupEvent.OperationEnded(b.state.ordinal(), "files-2", "UNDONE", b.wall()));
        assertThat(b.answer().exit()).isEqualTo(ExitCode.DONE);
        assertThat(b.answer().text()).isEqualTo("a serves group files again after 3000 ms");
    }

    @Test
    void resumesUnderHigherClaimAfterFailedHandover() {
        OneMember b = giving().hears(new GroupMessage.NotOpened("a", "files", OFFER, "no carrier"));
        b.ended("files-2", ended(false));
        assertThat(b.state.claim().generation()).isEqualTo(5);
        assertThat(b.state.claim().appliance()).isEqualTo("b");
        assertThat(b.events())
                .anyMatch(e -> e instanceof GroupEvent.ClaimKnown c && c.why().equals("taken back"));
        assertThat(b.memory.giver().permit()).isEqualTo(Claim.NONE);
        assertThat(b.memory.giver().backupDueAt()).as("nothing was handed over").isZero();
        assertThat(b.effects(MemberEffect.Warn.class))
                .containsExactly(new MemberEffect.Warn("undo of files failed: why"));
        assertThat(b.opened().saga()).isEqualTo("files-5");
        assertThat(b.opened().order().kind()).isEqualTo(Kind.RESUME);
        assertThat(b.opened().order().by()).isEqualTo(new Requests.Operator(0, "agent", "why"));
        assertThat(b.answered()).as("no answer until b serves").isEmpty();

        SagaState again = b.saga("files-5", Kind.RESUME, "b");
        OneMember served = b.ended("files-5", OneMember.over(again, Outcome.DONE, ""));
        assertThat(served.answer())
                .extracting(Answer::exit, Answer::text)
                .containsExactly(ExitCode.ROLLED_BACK, "the undo failed; b serves group files again");
        assertThat(served.state.servingSaga()).contains("files-5");
    }

    /**
     * The lease must still apply after b reclaims the group, because the peer relies on the lease of b's former claim
     * and may take over when it expires.
     */
    @Test
    void carriesLeaseOverToReclaimedGroup() {
        for (boolean bound : List.of(true, false)) {
            OneMember b =
                    giving().stored(n -> new GroupEvent.Defined(n, GROUP.withLease(Optional.of(new Lease(5))), NOON));
            if (bound) {
                b.stored(n -> new GroupEvent.Leased(n, B2, NOON));
            }
            b.ended("files-2", ended(false));
            assertThat(b.state.claim().generation()).isEqualTo(5);
            assertThat(b.state.leased().equals(b.state.claim())).isEqualTo(bound);
        }
    }

    /** A peer that waited for the lease may have taken over and written data. */
    @Test
    void resumesUnderLeaseOnlyAfterConfirmation() {
        OneMember b = giving(LEASED).stored(n -> new GroupEvent.Leased(n, B2, NOON));
        b.ended("files-2", ended(false));
        assertThat(b.orders()).isEmpty();

        b.hears(b.standsBy("a"));
        assertThat(b.opened().order().kind()).isEqualTo(Kind.RESUME);
        assertThat(b.opened().order().by()).isEqualTo(new Requests.Operator(0, "agent", "why"));
        assertThat(b.answered()).as("no answer until b serves").isEmpty();
    }

    @Test
    void reportsMissingConfirmationUnderLease() {
        OneMember b = giving(LEASED).stored(n -> new GroupEvent.Leased(n, B2, NOON));
        b.ended("files-2", ended(false));
        assertThat(b.at(b.millis + 9_999).tick().answered()).isEmpty();
        b.at(b.millis + 1).tick();
        assertThat(b.answer().exit()).isEqualTo(ExitCode.NEEDS_ATTENTION);
        assertThat(b.answer().text()).contains("undo failed: why", "sfo members", "sfo resume files");
        assertThat(b.orders()).isEmpty();
    }

    @Test
    void doesNotReclaimGroupClaimedByAnotherMember() {
        OneMember b = giving();
        b.hears(Sample.busy("c", claim(7, "c")));
        b.hears(new GroupMessage.NotOpened("a", "files", OFFER, "no"));
        b.ended("files-2", ended(false));
        assertThat(b.state.claim()).isEqualTo(claim(7, "c"));
        assertThat(b.orders()).isEmpty();
        assertThat(b.answer())
                .satisfies(Says.answer(
                        ExitCode.NEEDS_ATTENTION, "undo failed", claim(7, "c").tag(), "sfo status files"));
    }

    @Test
    void doesNotResumeUnconfirmedAfterReboot() {
        OneMember b = giving().booted("next");
        b.ended("files-2", ended(false));
        assertThat(b.orders()).isEmpty();
        assertThat(b.state.claim().generation()).isEqualTo(5);
        assertThat(b.answered()).isEmpty();
    }

    @Test
    void reclaimsOfferThatWasNeverPermitted() {
        OneMember b = offering().at(5_000).tick();
        SagaState never = released()
                .apply(new SagaEvent.HandOverEnded(4, false, "late", NOON))
                .apply(new SagaEvent.Ended(5, Outcome.UNDONE, List.of(), NOON));
        b.ended("files-2", never);
        assertThat(b.state.claim().generation()).isEqualTo(5);
        assertThat(b.opened().order().kind()).isEqualTo(Kind.RESUME);
    }

    /**
     * A peer may take over once the lease of b's former claim expires. A new claim by b would outrank that peer's
     * claim, so b must win a vote first.
     */
    @Test
    void needsVoteToReclaimUnpermittedOfferUnderLease() {
        OneMember b = offering(LEASED).stored(n -> new GroupEvent.Leased(n, B2, NOON));
        b.at(5_000).tick();
        SagaState never = released()
                .apply(new SagaEvent.HandOverEnded(4, false, "late", NOON))
                .apply(new SagaEvent.Ended(5, Outcome.UNDONE, List.of(), NOON));
        b.ended("files-2", never);
        assertThat(b.state.claim()).isEqualTo(B2);
        assertThat(b.orders()).as("a may have taken over").isEmpty();

        b.on(new Input.Mirrors(List.of(Sample.metBy(OFFER))));
        b.hears(b.standsBy("a"));
        assertThat(b.orders()).as("b's volumes record a higher claim").isEmpty();
        Claim above = new Claim(4, "b", GroupRules.offerId(B2.tag(), "b"));
        assertThat(b.proposed()).containsExactly(java.util.Map.entry("a", above));
        b.hears(Make.acknowledge("a", "files", above, above));
        b.hears(b.fresh(Sample.standingBy("a", above)));
        assertThat(b.state.claim().appliance()).isEqualTo("b");
        assertThat(b.state.claim().generation()).isGreaterThan(OFFER.generation());
        assertThat(b.opened().order().kind()).isEqualTo(Kind.RESUME);
    }

    // --- the receiver, a

    private static OneMember a() {
        return OneMember.of("a", GROUP, B2).at(1_000);
    }

    private static OneMember offered(OneMember a) {
        return a.hears(Sample.busy("b", B2)).hears(new GroupMessage.OfferPermit("b", "files", OFFER));
    }

    private static String nonce(OneMember a) {
        return ((GroupMessage.AskPermit) a.sent().get(0).message()).nonce();
    }

    private static GroupMessage.Permit permitFor(String nonce) {
        return new GroupMessage.Permit("b", "files", OFFER, nonce, GROUP, TARGETS, VALID, Optional.empty());
    }

    private static MemberEffect.Send refused(Claim claim, String why) {
        return new MemberEffect.Send("b", new GroupMessage.NotOpened("a", "files", claim, why));
    }

    private static final String LATE = "the handover permit reached a too late or was a duplicate";

    @Test
    void refusesPermitUntilAHeartbeatHasSaidHowFarTheReplicasMustBe() {
        OneMember a = a().hears(new GroupMessage.OfferPermit("b", "files", OFFER));
        a.hears(permitFor(nonce(a)));

        assertThat(a.events()).isEmpty();
        assertThat(a.sent())
                .extracting(MemberEffect.Send::message)
                .singleElement()
                .isInstanceOf(GroupMessage.NotOpened.class);
    }

    @Test
    void requestsPermitPreparesAndOpensWithinItsValidity() {
        OneMember a = offered(a());
        String nonce = nonce(a);
        assertThat(a.sent())
                .containsExactly(new MemberEffect.Send("b", new GroupMessage.AskPermit("a", "files", OFFER, nonce)));
        assertThat(nonce).isNotEmpty();
        assertThat(a.events()).isEmpty();
        assertThat(a.orders()).hasSize(1);
        assertThat(a.orders().get(0).saga()).isEqualTo("files-3");
        SagaRequest.Prepare prepare = (SagaRequest.Prepare) a.orders().get(0).order();
        assertThat(prepare.afterMillis()).isZero();
        assertThat(prepare.plan().from()).isEqualTo("b");

        a.at(15_999).hears(permitFor(nonce));
        assertThat(a.events())
                .containsExactly(
                        new GroupEvent.ClaimKnown(3, OFFER, "handover permitted by b", a.wall()),
                        new GroupEvent.OperationOpened(4, "files-3", Optional.of("b"), a.wall(), true));
        SagaRequest.Open open = a.opened().order();
        assertThat(a.opened().saga()).isEqualTo("files-3");
        assertThat(open.kind()).isEqualTo(Kind.HAND_OVER);
        assertThat(open.claim()).isEqualTo(OFFER);
        assertThat(open.by()).isEqualTo(new Requests.Operator(0, "undo from b", ""));
        assertThat(open.openUntil()).as("counted from the permit request").isEqualTo(OptionalLong.of(16_000_000_000L));
        assertThat(((Resource.MirroredVolume) open.plan()
                                .step("storage.mirror.tank")
                                .orElseThrow()
                                .resource())
                        .target())
                .isEqualTo(TARGETS.get(0));

        a.hears(permitFor(nonce));
        assertThat(a.effects())
                .as("a duplicate of the permit in use")
                .containsExactly(new MemberEffect.Saga("files-3", new SagaRequest.MayOpen(16_000_000_000L)));
    }

    @Test
    void requestsPermitExtensionOnlyWhileSagaRuns() {
        OneMember a = offered(a());
        a.at(2_000).hears(permitFor(nonce(a)));
        assertThat(a.at(5_999).tick().sent()).isEmpty();
        a.at(6_000).tick();
        String more = nonce(a);
        assertThat(a.sent())
                .containsExactly(new MemberEffect.Send("b", new GroupMessage.AskPermit("a", "files", OFFER, more)));
        a.at(20_000).hears(permitFor(more));
        assertThat(a.effects())
                .as("counted from the permit request")
                .containsExactly(new MemberEffect.Saga("files-3", new SagaRequest.MayOpen(21_000_000_000L)));

        a.ended("files-3", OneMember.over(a.saga("files-3", Kind.HAND_OVER, "b"), Outcome.DONE, ""));
        assertThat(a.at(40_000).tick().sent()).noneMatch(s -> s.message() instanceof GroupMessage.AskPermit);
        a.hears(permitFor(more));
        assertThat(a.orders()).as("a late duplicate").isEmpty();
    }

    /** Traffic must stop, because a peer that relies on this appliance's lease may take over when the lease expires. */
    @Test
    void doesNotExtendUnconfirmedTrafficAfterPermitExpires() {
        OneMember a = offered(OneMember.of("a", LEASED, B2).at(1_000));
        a.at(3_000).hears(permitFor(nonce(a)));
        a.at(6_000).tick();
        a.at(7_000).hears(permitFor(nonce(a)));
        assertThat(a.memory.lease().permitUntil()).isEqualTo(21_000_000_000L);
        a.at(21_000).tick();
        a.at(22_000).hears(permitFor(nonce(a)));
        assertThat(a.memory.lease().permitUntil()).isEqualTo(21_000_000_000L);
    }

    @Test
    void passesTrafficUnconfirmedUntilPermitExpiresOrRestart() {
        OneMember a = offered(OneMember.of("a", LEASED, B2).at(1_000));
        a.at(3_000).hears(permitFor(nonce(a)));
        assertThat(a.events()).contains(new GroupEvent.Leased(4, OFFER, a.wall()));
        assertThat(a.effects(MemberEffect.PassUntil.class))
                .extracting(MemberEffect.PassUntil::nanos)
                .containsExactly(8_000_000_000L);
        assertThat(a.at(15_999).tick().effects(MemberEffect.PassUntil.class))
                .extracting(MemberEffect.PassUntil::nanos)
                .containsExactly(20_999_000_000L);
        assertThat(a.at(17_000).tick().effects(MemberEffect.PassUntil.class)).isEmpty();
        assertThat(a.at(5_000).restarted().tick().effects(MemberEffect.PassUntil.class))
                .isEmpty();
    }

    /** While appliance a is probing b for a failover, an operator on b hands the group back to a. */
    @Test
    void doesNotAnswerPendingFailoverWithHandoverResult() {
        OneMember never = offered(a().wants(OneMember.failover()));
        never.hears(permitFor(nonce(never))).on(new Input.SagaNeverOpened("files-3"));
        assertThat(never.answered()).isEmpty();

        OneMember a = offered(a().wants(OneMember.failover()));
        a.hears(permitFor(nonce(a))).ended("files-3", Kind.HAND_OVER, "b", Outcome.DONE, "");
        assertThat(a.answered()).isEmpty();
        a.proved(OneMember.failover(), "b");
        assertThat(a.answer().exit()).isEqualTo(ExitCode.BUSY);
        assertThat(a.state.claim()).isEqualTo(OFFER);
    }

    @Test
    void permanentlyRefusesLateMismatchedOrForgottenPermit() {
        OneMember late = offered(a());
        String nonce = nonce(late);
        late.at(16_000).hears(permitFor(nonce));
        assertThat(late.sent()).containsExactly(refused(OFFER, LATE));
        assertThat(late.state.claim()).isEqualTo(B2);
        late.at(1_500).hears(permitFor(nonce));
        assertThat(late.sent()).as("a later duplicate is refused too").containsExactly(refused(OFFER, LATE));

        OneMember foreign = offered(a()).hears(permitFor("another"));
        assertThat(foreign.sent()).containsExactly(refused(OFFER, LATE));
        OneMember other = offered(a());
        String its = nonce(other);
        other.hears(new GroupMessage.Permit("b", "files", claim(4, "a"), its, GROUP, TARGETS, VALID, Optional.empty()));
        assertThat(other.sent()).containsExactly(refused(claim(4, "a"), LATE));
        assertThat(other.hears(permitFor(its)).opened().saga())
                .as("the requested permit is still valid")
                .isEqualTo("files-3");

        OneMember restarted = offered(a());
        String before = nonce(restarted);
        assertThat(restarted.restarted().hears(permitFor(before)).sent()).containsExactly(refused(OFFER, LATE));
    }

    @Test
    void refusesHandoverUnlessStandbyWithLowerClaim() {
        String busy = "a is not a standby";
        assertThat(offered(OneMember.serving("a", GROUP, A1)).sent()).containsExactly(refused(OFFER, busy));
        assertThat(a().hears(new GroupMessage.OfferPermit("b", "files", claim(3, "c")))
                        .sent())
                .containsExactly(refused(claim(3, "c"), busy));
        assertThat(offered(OneMember.of("a", GROUP, claim(4, "b"))).sent()).containsExactly(refused(OFFER, busy));
        assertThat(offered(OneMember.of("a", GROUP, claim(3, "b"))).sent()).containsExactly(refused(OFFER, busy));
        assertThat(offered(OneMember.of("a", GROUP, OFFER)).sent())
                .as("already accepted: only the outcome is sent")
                .isEmpty();
        assertThat(offered(OneMember.serving("a", GROUP, claim(4, "a"))).sent()).isEmpty();

        OneMember claimed = offered(a());
        String nonce = nonce(claimed);
        claimed.hears(Sample.busy("c", claim(3, "c"))).hears(permitFor(nonce));
        assertThat(claimed.sent()).contains(refused(OFFER, LATE));
        assertThat(claimed.state.openOperation()).isEmpty();

        OneMember began = offered(a());
        String asked = nonce(began);
        began.stored(n -> new GroupEvent.OperationOpened(n, "files-2", Optional.empty(), NOON, false))
                .hears(permitFor(asked));
        assertThat(began.sent()).containsExactly(refused(OFFER, LATE));
    }

    @Test
    void storesNewerDefinitionFromPermit() {
        GroupDefinition newer = GROUP.withShares(List.of(Sample.smb("docs", 1)));
        OneMember a = offered(a());
        a.hears(new GroupMessage.Permit("b", "files", OFFER, nonce(a), newer, TARGETS, VALID, Optional.empty()));
        assertThat(a.events().get(0)).isEqualTo(new GroupEvent.Defined(3, newer, a.wall()));
        assertThat(a.opened().order().plan().step("servers.nfs")).isEmpty();
        OneMember unknown = new OneMember("a");
        offered(unknown);
        assertThat(unknown.sent()).hasSize(1);
        assertThat(unknown.orders()).as("no definition to prepare from").isEmpty();
    }

    private static OneMember receiving() {
        OneMember a = offered(a());
        return a.hears(permitFor(nonce(a)));
    }

    @Test
    void reportsOutcomeToSource() {
        OneMember a = receiving();
        SagaState saga = a.saga("files-3", Kind.HAND_OVER, "b");
        a.ended("files-3", OneMember.over(saga, Outcome.DONE, ""));
        assertThat(a.sent()).containsExactly(new MemberEffect.Send("b", new GroupMessage.Opened("a", "files", OFFER)));
        assertThat(a.effects(MemberEffect.Down.class)).isEmpty();

        OneMember failed = receiving();
        failed.ended("files-3", OneMember.over(saga, Outcome.UNDONE, "no carrier"));
        assertThat(failed.sent()).containsExactly(refused(OFFER, "no carrier"));
        assertThat(failed.state.claim().generation()).isEqualTo(4);
        assertThat(failed.state.claim().appliance()).as("the claim is returned").isEqualTo("b");

        OneMember stuck = receiving();
        stuck.ended("files-3", OneMember.over(saga, Outcome.NEEDS_ATTENTION, ""));
        assertThat(stuck.sent()).isEmpty();

        SagaState open = saga.apply(new SagaEvent.StepIntended(2, "open.fo0", Facts.NOTHING, NOON));
        OneMember lost = receiving().booted("next");
        lost.ended("files-3", OneMember.over(open, Outcome.UNDONE, "booted"));
        assertThat(lost.sent())
                .as("clients may have written, so a keeps the claim after the reboot")
                .containsExactly(new MemberEffect.Send("b", new GroupMessage.Opened("a", "files", OFFER)));
        assertThat(lost.state.claim()).isEqualTo(OFFER);

        OneMember restarted = receiving().restarted();
        restarted.ended("files-3", OneMember.over(saga, Outcome.DONE, ""));
        assertThat(restarted.sent())
                .as("also after an agent restart: the plan names the source")
                .containsExactly(new MemberEffect.Send("b", new GroupMessage.Opened("a", "files", OFFER)));
    }

    @Test
    void doesNotReportLaterUndoAsHandoverOutcome() {
        OneMember a = OneMember.serving("a", GROUP, claim(3, "a"))
                .stored(n -> new GroupEvent.OperationReopened(n, "files-3", "undo", NOON));
        SagaState undone = a.saga("files-3", Kind.HAND_OVER, "b")
                .apply(Make.undoRequested(2, "b", "root", "", NOON))
                .apply(new SagaEvent.TurnedBack(3, "undo", NOON))
                .apply(new SagaEvent.HandOverEnded(4, true, "", NOON))
                .apply(new SagaEvent.Ended(5, Outcome.UNDONE, List.of(), NOON));
        a.ended("files-3", undone);
        assertThat(a.sent()).isEmpty();
    }
}
