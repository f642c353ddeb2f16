package sfo.agent.rules.member.change;

import static org.assertj.core.api.Assertions.assertThat;
import static sfo.agent.rules.Sample.NOON;
import static sfo.agent.rules.Sample.claim;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import sfo.agent.rules.MakeFacts;
import sfo.agent.rules.Sample;
import sfo.agent.rules.Says;
import sfo.agent.rules.group.GroupRules;
import sfo.agent.rules.group.GroupState;
import sfo.agent.rules.member.OneMember;
import sfo.agent.rules.member.core.Input;
import sfo.agent.rules.member.core.MemberEffect;
import sfo.agent.rules.member.core.OperatorRequest;
import sfo.agent.rules.member.liveness.LivenessMachineTest;
import sfo.agent.rules.saga.AdjustResult;
import sfo.agent.rules.saga.SagaInput;
import sfo.agent.rules.saga.SagaRequest;
import sfo.protocol.control.Answer;
import sfo.protocol.control.ExitCode;
import sfo.protocol.control.Progress;
import sfo.protocol.events.GroupEvent;
import sfo.protocol.events.SagaEvent.Kind;
import sfo.protocol.events.SagaEvent.Outcome;
import sfo.protocol.model.Claim;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.Reason;
import sfo.protocol.peer.GroupMessage;
import sfo.protocol.plan.Plan;
import sfo.protocol.plan.Step;
import sfo.testing.Make;

/**
 * Tests that the active appliance's creation, change or destruction of a group takes effect on all members or on none.
 */
@Timeout(20)
class ChangeMachineTest {
    private static final Claim A1 = claim(1, "a");
    private static final GroupDefinition GROUP = Sample.group();
    private static final GroupDefinition BARE = Sample.with(GROUP.interfaces(), List.of(), List.of());
    private static final GroupDefinition FIRST = version(1, "a", "b").under(1);
    private static final GroupDefinition SECOND = FIRST.above(FIRST.version());

    private static GroupDefinition version(long version, String... members) {
        return new GroupDefinition("files", version, "a", List.of(members), GROUP.interfaces(), List.of(), List.of());
    }

    private static GroupMessage.Definition definition(GroupDefinition definition, Claim claim) {
        return new GroupMessage.Definition("a", "files", definition, claim);
    }

    private static MemberEffect.Send kept(long version) {
        return new MemberEffect.Send("a", new GroupMessage.DefinitionKept("b", "files", version, Optional.empty()));
    }

    private static final OperatorRequest.Create CREATE =
            new OperatorRequest.Create(version(1, "a", "b", "c"), OneMember.ROOT);
    private static final GroupDefinition OFFERED = CREATE.definition().under(1);
    private static final OperatorRequest.Destroy DESTROY = new OperatorRequest.Destroy(OneMember.ROOT);

    // --- received definitions

    @Test
    void storesOnlyNewerDefinitionsAndAcknowledgesAll() {
        OneMember b = new OneMember("b").hears(definition(FIRST, Claim.NONE));
        assertThat(b.events()).containsExactly(new GroupEvent.Defined(1, FIRST, NOON));
        assertThat(b.sent()).containsExactly(kept(FIRST.version()));
        assertThat(b.state.abstains()).as("the group has no claim yet").isFalse();

        assertThat(b.hears(definition(FIRST, Claim.NONE)).events()).isEmpty();
        assertThat(b.sent()).containsExactly(kept(FIRST.version()));

        b.hears(definition(SECOND, A1));
        assertThat(b.events())
                .containsExactly(
                        new GroupEvent.Defined(2, SECOND, NOON),
                        new GroupEvent.ClaimKnown(3, A1, "received with the group definition", NOON));
        assertThat(b.state.abstains()).isFalse();
        assertThat(b.hears(definition(SECOND, A1)).events()).isEmpty();
        assertThat(b.hears(definition(FIRST, A1)).events()).isEmpty();
        assertThat(b.sent()).containsExactly(kept(SECOND.version()));
    }

    /** b acknowledged the definition after a had timed out, or after a's agent had crashed. */
    @Test
    void discardsDefinitionOfAbandonedCreation() {
        OneMember b = new OneMember("b").hears(definition(FIRST, Claim.NONE));
        GroupMessage beat = Make.beat(
                "b",
                "files",
                "boot",
                FIRST.version(),
                Claim.NONE,
                false,
                true,
                List.of(),
                List.of(),
                "",
                Map.of(),
                false);
        OneMember a = new OneMember("a").hears(beat);
        GroupMessage nothing = new GroupMessage.Destroyed("a", "files", FIRST.version());
        assertThat(a.sent()).containsExactly(new MemberEffect.Send("b", nothing));
        assertThat(a.wants(CREATE).hears(beat).sent())
                .as("the creation is in progress")
                .isEmpty();

        b.hears(new GroupMessage.AskDefinition("a", "files"));
        assertThat(b.sent()).as("only the home sends an unclaimed definition").isEmpty();
        OneMember knewOne = OneMember.of("b", FIRST, A1).stored(n -> new GroupEvent.Destroyed(n, NOON));
        knewOne.hears(definition(FIRST.under(2), Claim.NONE)).hears(new GroupMessage.AskDefinition("a", "files"));
        assertThat(knewOne.sent())
                .as("also if a destroyed group had the same name")
                .isEmpty();
        b.hears(new GroupMessage.Destroyed("c", "files", FIRST.version()));
        assertThat(b.state.destroyed())
                .as("c may not have received the definition yet")
                .isFalse();
        b.hears(nothing);
        assertThat(b.state.destroyed()).isTrue();
    }

    /** An operator may request a failover as soon as the new group appears. */
    @Test
    void acknowledgesDefinitionDuringFailoverRequest() {
        OneMember b = new OneMember("b").hears(definition(FIRST, Claim.NONE));
        b.wants(OneMember.failover(Optional.of("a"), Optional.empty()));
        assertThat(b.memory.operation()).isPresent();
        assertThat(b.hears(definition(FIRST, Claim.NONE)).sent()).containsExactly(kept(FIRST.version()));
    }

    @Test
    void supersedesReceivedDefinitionUnlessItsClaimIsHigher() {
        Claim mine = claim(2, "b");
        GroupDefinition others = version(9, "a", "b").under(1);
        OneMember b = OneMember.serving("b", GROUP, mine).hears(definition(others, A1));
        GroupDefinition own = GROUP.under(2);
        assertThat(own.version()).isGreaterThan(others.version());
        assertThat(b.events()).containsExactly(new GroupEvent.Defined(b.state.ordinal(), own, NOON));
        assertThat(b.sent()).contains(new MemberEffect.Send("a", new GroupMessage.Definition("b", "files", own, mine)));

        GroupDefinition forgotten = GROUP.under(2).above(GROUP.under(2).version());
        OneMember repaired = OneMember.serving("b", GROUP, mine).hears(definition(forgotten, A1));
        assertThat(repaired.state.definition())
                .as("b lost the newer definition with its journal and serves the older one")
                .contains(GROUP.above(forgotten.version()));

        OneMember superseded = OneMember.serving("b", GROUP, mine).hears(definition(others, claim(3, "a")));
        assertThat(superseded.state.definition()).contains(others);
    }

    @Test
    void abstainsOnLearningOfUnknownActiveGroup() {
        OneMember b = new OneMember("b").hears(definition(GROUP, A1));
        assertThat(b.events())
                .containsExactly(
                        new GroupEvent.Defined(1, GROUP, NOON),
                        new GroupEvent.Abstained(
                                2, "this appliance had no record of the group, which is active on a", NOON),
                        new GroupEvent.ClaimKnown(3, A1, "received with the group definition", NOON));
        assertThat(b.effects(MemberEffect.Warn.class))
                .singleElement()
                .asString()
                .contains("b does not vote in group files", "no record");
    }

    @Test
    void requiresHigherVersionToRecreateDestroyedGroup() {
        OneMember b = OneMember.of("b", SECOND, claim(4, "b")).stored(n -> new GroupEvent.Destroyed(n, NOON));
        long least = FIRST.under(5).version();
        for (GroupDefinition low : List.of(FIRST, SECOND, FIRST.under(4))) {
            assertThat(b.hears(definition(low, Claim.NONE)).events()).isEmpty();
            assertThat(b.sent()).as("the minimum version for a new group").containsExactly(kept(least));
        }
        b.hears(definition(FIRST.under(5), Claim.NONE));
        assertThat(b.state.destroyed()).isFalse();
        assertThat(b.state.definition()).contains(FIRST.under(5));
        assertThat(b.standing())
                .as("b's claim belongs to the destroyed group")
                .isEqualTo(GroupRules.Standing.STANDS_BY);
        b.hears(new GroupMessage.Destroyed("c", "files", FIRST.under(4).version()));
        assertThat(b.state.destroyed()).isFalse();
        b.hears(new GroupMessage.Destroyed("a", "files", FIRST.under(5).version()));
        assertThat(b.state.destroyed()).as("the creation was abandoned").isTrue();
        b.hears(definition(FIRST.under(5), Claim.NONE));
        assertThat(b.sent())
                .as("another attempt needs a higher version")
                .containsExactly(kept(FIRST.under(5).version() + 1));
    }

    @Test
    void requiresHigherVersionAfterAbandonedCreation() {
        OneMember b =
                new OneMember("b").hears(definition(version(1, "a", "b", "w").under(1), Claim.NONE));
        assertThat(b.hears(definition(FIRST, Claim.NONE)).events()).isEmpty();
        assertThat(b.sent()).containsExactly(kept(FIRST.version() + 1));
        b.hears(definition(SECOND, Claim.NONE));
        assertThat(b.state.definition()).contains(SECOND);
    }

    @Test
    void refusesToRecreateActiveGroup() {
        for (GroupDefinition there : List.of(GROUP, GROUP.under(1), SECOND)) {
            OneMember b = OneMember.of("b", there, A1).hears(definition(FIRST, Claim.NONE));
            assertThat(b.events()).isEmpty();
            assertThat(b.sent()).hasSize(1);
            GroupMessage.DefinitionKept answer =
                    (GroupMessage.DefinitionKept) b.sent().get(0).message();
            assertThat(answer.refused())
                    .hasValueSatisfying(Says.text("already exists", "on b, run: sfo group show files"));
            b.hears(new GroupMessage.Destroyed("a", "files", FIRST.version()));
            assertThat(b.state.destroyed())
                    .as("only the refused creation is cancelled")
                    .isFalse();
        }
    }

    @Test
    void rejectsPeerDefinitionWhileCreatingSameGroup() {
        OneMember a = new OneMember("a").wants(CREATE);
        a.hears(new GroupMessage.Definition("b", "files", version(1, "a", "b").under(1), Claim.NONE));
        assertThat(a.events()).isEmpty();
        GroupMessage.DefinitionKept answer =
                (GroupMessage.DefinitionKept) a.sent().get(0).message();
        assertThat(answer.refused()).hasValueSatisfying(Says.text("being created on a"));
    }

    @Test
    void abortsCreationWhenGroupAlreadyExists() {
        OneMember a = new OneMember("a").wants(CREATE).hears(keptBy("b"));
        a.hears(new GroupMessage.Definition("c", "files", OFFERED.under(2), claim(2, "c")));
        a.hears(keptBy("c"));
        assertThat(a.answer().text()).contains("not created", "2-c-id-2-c");
        assertThat(a.sent()).isEmpty();
        assertThat(a.orders()).isEmpty();
    }

    @Test
    void ignoresOwnHandoverOfferInReceivedDefinition() {
        OneMember b = OneMember.serving("b", GROUP, claim(2, "b"))
                .stored(n -> new GroupEvent.OperationReopened(n, "files-2", "undo", NOON));
        Claim offer = new Claim(3, "a", GroupRules.offerId("files-2", "a"));
        b.hears(definition(GROUP, offer));
        assertThat(b.state.claim()).isEqualTo(claim(2, "b"));
    }

    @Test
    void answersDefinitionRequestOnlyForKnownGroup() {
        OneMember b = OneMember.of("b", GROUP, A1).hears(new GroupMessage.AskDefinition("a", "files"));
        assertThat(b.sent())
                .containsExactly(new MemberEffect.Send("a", new GroupMessage.Definition("b", "files", GROUP, A1)));
        assertThat(new OneMember("b")
                        .hears(new GroupMessage.AskDefinition("a", "files"))
                        .effects())
                .isEmpty();
    }

    @Test
    void acceptsDestroyOnlyFromActiveApplianceWhenNotServing() {
        assertThat(destroyedBy("a", OneMember.of("b", GROUP, A1))).isTrue();
        assertThat(destroyedBy("a", OneMember.of("b", GROUP, claim(2, "b")))).isFalse();
        assertThat(destroyedBy("a", OneMember.of("b", GROUP, claim(2, "c")))).isFalse();
        assertThat(destroyedBy("a", new OneMember("b").stored(n -> new GroupEvent.Defined(n, GROUP, NOON))))
                .as("an abandoned creation")
                .isTrue();
        assertThat(destroyedBy("a", OneMember.serving("b", GROUP, A1))).isFalse();
        OneMember gone = OneMember.of("b", GROUP, A1).stored(n -> new GroupEvent.Destroyed(n, NOON));
        gone.hears(new GroupMessage.Destroyed("a", "files"));
        assertThat(gone.events()).as("stored once").isEmpty();
    }

    private static boolean destroyedBy(String from, OneMember member) {
        return member.hears(new GroupMessage.Destroyed(from, "files")).state.destroyed();
    }

    @Test
    void notifiesPeersThatGroupWasDestroyed() {
        OneMember a = OneMember.of("a", GROUP, A1).stored(n -> new GroupEvent.Destroyed(n, NOON));
        a.on(new Input.Mirrors(List.of()));
        assertThat(a.sent()).containsExactly(new MemberEffect.Send("b", new GroupMessage.Destroyed("a", "files")));
    }

    @Test
    void repeatsDestructionToVoterThatMissedIt() {
        OneMember a = OneMember.of("a", GROUP, A1).stored(n -> new GroupEvent.Destroyed(n, NOON));
        OneMember b = OneMember.of("b", GROUP, A1);
        a.hears(b.tick().beat("a"));
        assertThat(a.sent()).containsExactly(new MemberEffect.Send("b", new GroupMessage.Destroyed("a", "files")));

        a.hears(OneMember.of("b", GROUP, claim(2, "b")).tick().beat("a"));
        assertThat(a.sent()).as("another claim").isEmpty();

        OneMember standby = OneMember.of("b", GROUP, A1).stored(n -> new GroupEvent.Destroyed(n, NOON));
        standby.hears(OneMember.of("a", GROUP, A1).tick().beat("b"));
        assertThat(standby.sent()).as("only the owner of the claim answers").isEmpty();
    }

    @Test
    void formerOwnerRepeatsDestructionToVoterThatAlsoMissedTheMove() {
        OneMember a = OneMember.of("a", GROUP, claim(2, "b")).stored(n -> new GroupEvent.Destroyed(n, NOON));
        a.hears(OneMember.of("b", GROUP, A1).tick().beat("a"));
        assertThat(a.sent()).containsExactly(new MemberEffect.Send("b", new GroupMessage.Destroyed("a", "files")));

        a.hears(OneMember.of("b", GROUP, claim(3, "a")).tick().beat("a"));
        assertThat(a.sent()).as("a later claim").isEmpty();
    }

    // --- create

    @Test
    void startsGroupOnceEveryMemberStoresDefinition() {
        OneMember a = new OneMember("a").wants(CREATE);
        GroupMessage offer = new GroupMessage.Definition("a", "files", OFFERED, Claim.NONE);
        assertThat(a.sent()).containsExactly(new MemberEffect.Send("b", offer), new MemberEffect.Send("c", offer));
        assertThat(a.shown())
                .containsExactly(
                        new Progress("create", "members", "Store the definition on every member", "running", 0, ""));
        assertThat(a.state).isEqualTo(GroupState.EMPTY);

        a.hears(keptBy("b"));
        assertThat(a.state).isEqualTo(GroupState.EMPTY);
        a.at(1_000).tick();
        assertThat(a.sent()).as("the request is repeated").containsExactly(new MemberEffect.Send("c", offer));
        a.hears(keptBy("b"));
        assertThat(a.state).as("a duplicate acknowledgement from b").isEqualTo(GroupState.EMPTY);

        a.hears(keptBy("c"));
        Claim made = a.state.claim();
        assertThat(made.generation()).isEqualTo(1);
        assertThat(made.appliance()).isEqualTo("a");
        assertThat(a.events())
                .containsExactly(
                        new GroupEvent.Defined(1, OFFERED, a.wall()),
                        new GroupEvent.ClaimKnown(2, made, "created", a.wall()),
                        new GroupEvent.OperationOpened(3, "files-1", Optional.empty(), a.wall(), true));
        SagaRequest.Open open = a.opened().order();
        assertThat(a.opened().saga()).isEqualTo("files-1");
        assertThat(open.kind()).isEqualTo(Kind.START);
        assertThat(open.claim()).isEqualTo(made);
        assertThat(open.by()).isEqualTo(OneMember.ROOT);
        assertThat(open.plan().from()).isEqualTo("a");
        assertThat(open.plan().steps())
                .extracting(Step::id)
                .containsExactly(
                        "network.group-host", "network.free.fo0", "network.interface.fo0", "wire.fo0", "open.fo0");

        a.at(9_000).tick();
        assertThat(a.answered()).as("the saga reports the result").isEmpty();
        a.ended("files-1", Kind.START, "a", Outcome.DONE, "");
        assertThat(a.answer().text()).isEqualTo("a serves group files after 9000 ms");
        assertThat(a.state.servingSaga()).contains("files-1");
        assertThat(a.memory.operation()).isEmpty();
    }

    @Test
    void recreatesGroupAboveVersionKnownToPeers() {
        OneMember a = new OneMember("a").wants(CREATE);
        GroupDefinition anew = CREATE.definition().under(6);
        a.hears(new GroupMessage.DefinitionKept("b", "files", anew.version(), Optional.empty()));
        GroupMessage offer = new GroupMessage.Definition("a", "files", anew, Claim.NONE);
        assertThat(a.sent()).containsExactly(new MemberEffect.Send("b", offer), new MemberEffect.Send("c", offer));
        a.hears(keptBy("c"));
        assertThat(a.state).as("c acknowledged an outdated version").isEqualTo(GroupState.EMPTY);
        for (String member : List.of("b", "c")) {
            a.hears(new GroupMessage.DefinitionKept(member, "files", anew.version(), Optional.empty()));
        }
        assertThat(a.state.definition()).contains(anew);
        assertThat(a.state.claim().generation()).isEqualTo(6);
    }

    @Test
    void destroysGroupEverywhereWhenStartFails() {
        OneMember a = new OneMember("a").wants(CREATE).hears(keptBy("b")).hears(keptBy("c"));
        a.ended("files-1", Kind.START, "a", Outcome.UNDONE, "no carrier");
        assertThat(a.state.destroyed()).isTrue();
        assertThat(a.sent())
                .contains(new MemberEffect.Send("b", new GroupMessage.Destroyed("a", "files")))
                .contains(new MemberEffect.Send("c", new GroupMessage.Destroyed("a", "files")));
        assertThat(a.answer().exit()).isEqualTo(ExitCode.ROLLED_BACK);
    }

    @Test
    void abortsCreationWhenMemberRefusesOrTimesOut() {
        OneMember refused = new OneMember("a").wants(CREATE);
        refused.hears(new GroupMessage.DefinitionKept("c", "files", 1, Optional.of("c is not a member of the group")));
        assertAbandoned(refused, "group files was not created: c rejected it: c is not a member of the group");

        OneMember silent = new OneMember("a").wants(CREATE).hears(keptBy("b"));
        silent.at(19_999).tick();
        assertThat(silent.answered()).isEmpty();
        silent.at(20_000).tick();
        assertAbandoned(
                silent, "group files was not created: no response from c within 20 s; check that its agent is running");
    }

    private static void assertAbandoned(OneMember a, String why) {
        assertThat(a.answer()).isEqualTo(Answer.refused(why, List.of()));
        assertThat(a.sent())
                .containsExactly(
                        new MemberEffect.Send("b", new GroupMessage.Destroyed("a", "files", OFFERED.version())),
                        new MemberEffect.Send("c", new GroupMessage.Destroyed("a", "files", OFFERED.version())));
        assertThat(a.state).isEqualTo(GroupState.EMPTY);
        assertThat(a.memory.operation()).isEmpty();
    }

    @Test
    void createsGroupOnlyOnHomeAndOnlyOnce() {
        OneMember b = new OneMember("b").wants(CREATE);
        assertThat(b.answer()).satisfies(Says.refusal("command on a", "b as the home"));
        OneMember a = OneMember.of("a", GROUP, A1).wants(CREATE);
        assertThat(a.answer()).satisfies(Says.refusedFor("ALREADY-EXISTS"));
        assertThat(a.sent()).isEmpty();
        OneMember again = OneMember.of("a", GROUP, A1)
                .stored(n -> new GroupEvent.Destroyed(n, NOON))
                .wants(CREATE);
        assertThat(again.answered()).isEmpty();
        assertThat(again.sent()).hasSize(2);
    }

    @Test
    void ignoresUnexpectedAcknowledgements() {
        OneMember idle = OneMember.of("a", GROUP, A1).hears(keptBy("b"));
        assertThat(idle.effects()).isEmpty();
        OneMember starts = new OneMember("a").wants(CREATE).hears(keptBy("b")).hears(keptBy("c"));
        starts.hears(keptBy("c"));
        assertThat(starts.events()).isEmpty();
        assertThat(starts.orders()).isEmpty();
        OneMember failing = OneMember.of("b", GROUP, A1).wants(OneMember.failover());
        failing.hears(keptBy("a"));
        assertThat(failing.orders()).isEmpty();
        failing.on(new Input.SagaAdjusted("files-1", "x", AdjustResult.of("")));
        assertThat(failing.answered()).isEmpty();
    }

    private static GroupMessage keptBy(String member) {
        return new GroupMessage.DefinitionKept(member, "files", OFFERED.version(), Optional.empty());
    }

    @Test
    void rejectsOtherRequestsForUnknownGroup() {
        for (OperatorRequest request :
                List.of(OneMember.failover(), DESTROY, new OperatorRequest.Check(), MakeFacts.resume(OneMember.ROOT))) {
            assertThat(new OneMember("b").wants(request).answer())
                    .satisfies(Says.answer(ExitCode.USAGE, "\"files\" does not exist on b"));
        }
    }

    // --- change

    private static OperatorRequest.Change change(GroupDefinition to) {
        return new OperatorRequest.Change(from -> to, "it is so", OneMember.ROOT);
    }

    @Test
    void appliesChangeBeforeStoringDefinition() {
        OneMember a = OneMember.serving("a", GROUP, A1).wants(change(BARE.withShares(List.of())));
        assertThat(a.events()).isEmpty();
        SagaRequest.Adjust adjust = (SagaRequest.Adjust) a.orders().get(0).order();
        assertThat(a.orders()).hasSize(1);
        assertThat(a.orders().get(0).saga()).isEqualTo("files-1");
        assertThat(adjust.plan().steps()).extracting(Step::id).doesNotContain("servers.smb");
        assertThat(a.wants(new OperatorRequest.Undo(
                                new sfo.protocol.control.Requests.Undo("files", false, false, false), OneMember.ROOT))
                        .answer()
                        .text())
                .contains("in progress", "files: change", "sfo status files");

        a.on(new Input.SagaAdjusted("files-1", "another's", AdjustResult.of("")));
        assertThat(a.events()).isEmpty();
        a.hears(a.standsBy("b")).adjusted("files-1", "");
        assertThat(a.events()).containsExactly(new GroupEvent.Defined(6, BARE.under(1), NOON));
        assertThat(a.storedBy("b").answer()).isEqualTo(Answer.done("it is so"));
        assertThat(a.memory.operation()).isEmpty();
    }

    @Test
    void keepsDefinitionWhenChangeFails() {
        OneMember a = OneMember.serving("a", GROUP, A1).wants(change(BARE));
        a.adjusted("files-1", "smbd: no");
        assertThat(a.events()).isEmpty();
        assertThat(a.answer()).satisfies(Says.answer(ExitCode.ROLLED_BACK, "as before", "smbd: no"));
    }

    @Test
    void changeWhoseRollbackFailsNeedsAttention() {
        OneMember a = OneMember.serving("a", GROUP, A1).wants(change(BARE));
        a.adjusted("files-1", AdjustResult.afterRollback("smbd: no", "ganesha: no"));
        assertThat(a.events()).isEmpty();
        assertThat(a.answer().exit()).isEqualTo(ExitCode.NEEDS_ATTENTION);
    }

    @Test
    void rejectsChangeThatIsInvalidOrOnWrongAppliance() {
        OneMember a = OneMember.serving("a", GROUP, A1);
        a.wants(new OperatorRequest.Change(
                from -> {
                    throw new IllegalArgumentException("share \"x\": expected another name");
                },
                "",
                OneMember.ROOT));
        assertThat(a.answer()).isEqualTo(Answer.of(ExitCode.USAGE, "share \"x\": expected another name"));
        assertThat(a.orders()).isEmpty();
        OneMember b = OneMember.of("b", GROUP, A1).wants(change(BARE));
        assertThat(b.answer().exit()).isEqualTo(ExitCode.REFUSED);
        assertThat(b.answer().text()).contains("change refused", "b is not serving group files");
        assertThat(b.answer()).satisfies(Says.refusedFor("WRONG-APPLIANCE", "appliance a"));
        assertThat(b.answer().reasons().get(0).mend()).endsWith("on a");
        OneMember nobodys = new OneMember("b")
                .stored(n -> new GroupEvent.Defined(n, GROUP, NOON))
                .wants(change(BARE));
        assertThat(nobodys.answer()).satisfies(Says.refusedFor("WRONG-APPLIANCE", "no appliance"));
    }

    // --- destroy

    /**
     * Of five members, b, c and d confirm a's claim, but only e has a's latest definition. Appliance a must not reuse
     * that version.
     */
    @Test
    void doesNotReuseDefinitionVersionAfterJournalLoss() {
        GroupDefinition known = version(3, "a", "b", "c", "d", "e").under(1);
        GroupDefinition forgotten = known.withShares(List.of());
        OperatorRequest change = new OperatorRequest.Change(d -> d.withShares(List.of()), "done", OneMember.ROOT);
        OneMember a = OneMember.of("a", known, A1).forgetful().booted("next");
        Stream.of("b", "c", "d").forEach(other -> a.hears(a.standsBy(other)));
        a.ended(a.opened().saga(), Kind.RESUME, "a", Outcome.DONE, "");
        assertThat(a.standing()).isEqualTo(GroupRules.Standing.HOLDS);
        a.wants(change);
        assertThat(a.answer()).satisfies(Says.refusal("a may have lost", "sfo resolve files"));
        a.hears(new GroupMessage.Definition("e", "files", forgotten, A1));
        assertThat(a.state.definition())
                .as("other members may have newer versions")
                .contains(known);
        a.hears(LivenessMachineTest.versioned(a.standsBy("e"), forgotten.version()));
        assertThat(a.state.definition()).contains(known.above(forgotten.version()));
        assertThat(a.state.abstains()).isFalse();
        assertThat(a.wants(change).orders()).hasSize(1);
    }

    @Test
    void releasesGroupBeforeDestroyingIt() {
        OneMember a = OneMember.serving("a", BARE, A1);
        a.hears(a.standsBy("b")).wants(DESTROY);
        assertThat(a.events()).containsExactly(new GroupEvent.OperationReopened(6, "files-1", "destroy", NOON));
        assertThat(a.told("files-1")).containsExactly(new SagaInput.Release("destroyed by root"));
        assertThat(a.state.destroyed()).isFalse();
        a.ended("files-1", Kind.START, "a", Outcome.UNDONE, "destroyed by root");
        assertThat(a.state.destroyed()).isTrue();
        assertThat(a.answer()).isEqualTo(Answer.done("group files was destroyed"));
        assertThat(a.sent()).contains(new MemberEffect.Send("b", new GroupMessage.Destroyed("a", "files")));
    }

    @Test
    void destroysClaimedButUnservedGroupImmediately() {
        OneMember a = OneMember.of("a", BARE, A1).wants(DESTROY);
        assertThat(a.events()).containsExactly(new GroupEvent.Destroyed(3, NOON));
        assertThat(a.answer().exit()).isEqualTo(ExitCode.DONE);
        assertThat(a.answer().reasons())
                .as("b is silent")
                .extracting(Reason::code)
                .containsExactly("CHANGE-NOT-REPLICATED");
        assertThat(a.orders()).isEmpty();
    }

    @Test
    void refusesDestroyOnWrongApplianceOrWithVolumes() {
        assertThat(OneMember.of("b", BARE, A1).wants(DESTROY).answer().reasons())
                .extracting(Reason::code)
                .containsExactly("WRONG-APPLIANCE");
        OneMember a = OneMember.serving("a", GROUP, A1).wants(DESTROY);
        assertThat(a.answer()).satisfies(Says.refusal("still has volumes", "sfo volume destroy files/tank"));
        assertThat(a.events()).isEmpty();
        OneMember served = OneMember.serving("a", BARE, A1).booted("next").wants(DESTROY);
        assertThat(served.answer().reasons())
                .as("resources from before the reboot may remain")
                .extracting(Reason::code)
                .containsExactly("WRONG-APPLIANCE");
    }

    @Test
    void buildsChangePlanFromDefinitionAndClaim() {
        OneMember a = OneMember.serving("a", GROUP, A1).wants(change(GROUP));
        Plan plan = ((SagaRequest.Adjust) a.orders().get(0).order()).plan();
        assertThat(plan.group()).isEqualTo("files");
        assertThat(plan.appliance()).isEqualTo("a");
        assertThat(plan.from()).isEqualTo("a");
        assertThat(plan.step("storage.mount.tank").orElseThrow().resource().title())
                .isEqualTo("mount /srv/tank");
    }
}
