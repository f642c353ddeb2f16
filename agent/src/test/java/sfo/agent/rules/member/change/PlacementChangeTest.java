package sfo.agent.rules.member.change;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import sfo.agent.rules.Sample;
import sfo.agent.rules.Says;
import sfo.agent.rules.member.OneMember;
import sfo.agent.rules.member.core.OperatorRequest;
import sfo.agent.rules.member.handover.MovePreparationTest;
import sfo.agent.rules.readiness.MaintenanceRules;
import sfo.agent.rules.readiness.Prerequisites;
import sfo.protocol.control.ExitCode;
import sfo.protocol.control.Requests;
import sfo.protocol.control.Requests.Planned.Kind;
import sfo.protocol.control.Views;
import sfo.protocol.events.SagaEvent;
import sfo.protocol.model.Claim;
import sfo.protocol.model.Feature;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.Lease;
import sfo.protocol.model.Reason;
import sfo.protocol.model.Reason.Weight;
import sfo.protocol.model.Terms;

/** Changes of a group's home and of its maintenance list. */
@Timeout(20)
class PlacementChangeTest {
    private static final Claim B2 = Sample.claim(2, "b");
    private static final GroupDefinition GROUP = Sample.group();
    private static final OperatorRequest UNDO =
            new OperatorRequest.Undo(new Requests.Undo("files", false, false, false), OneMember.ROOT);

    private static OneMember b(GroupDefinition group, Kind kind, String appliance) {
        return OneMember.serving("b", group, B2).wants(MovePreparationTest.planned(kind, appliance, false));
    }

    private static GroupDefinition stored(OneMember member) {
        return member.state.definition().orElseThrow();
    }

    @Test
    void adoptsGroupWhileFormerHomeIsDown() {
        OneMember b = b(GROUP, Kind.ADOPT, "b");
        assertThat(b.answer().exit()).isEqualTo(ExitCode.DONE);
        assertThat(b.orders()).as("clients are not affected").isEmpty();
        assertThat(stored(b).terms()).isEqualTo(GROUP.terms().of("b", GROUP.members()));
        assertThat(stored(b).version()).isGreaterThan(GROUP.version());
        assertThat(b.wants(UNDO).answer().text()).contains("nothing to undo");
        assertThat(b.wants(MovePreparationTest.planned(Kind.ADOPT, "b", false)).events())
                .isEmpty();
    }

    @Test
    void storesNothingOnDryRun() {
        for (Kind kind : List.of(Kind.ADOPT, Kind.MAINTENANCE_ON)) {
            OneMember b = OneMember.serving("b", GROUP, B2).wants(MovePreparationTest.planned(kind, "b", true));
            assertThat(b.answer()).satisfies(Says.answer(ExitCode.DONE, "would be"));
            assertThat(b.events()).isEmpty();
        }
    }

    @Test
    void refusesPlacementChangeInUnsafeStates() {
        OneMember forgetful = OneMember.serving("b", GROUP, B2)
                .forgetful()
                .wants(MovePreparationTest.planned(Kind.ADOPT, "b", false));
        OneMember changing = b(GROUP.towards(new Terms(List.of("w"), Optional.empty())), Kind.MAINTENANCE_ON, "a");
        OneMember inMaintenance = b(GROUP.withMaintenance("b", true), Kind.ADOPT, "b");
        for (OneMember refusing : List.of(forgetful, changing, inMaintenance, b(GROUP, Kind.ADOPT, "a"))) {
            assertThat(refusing.answer().exit()).isEqualTo(ExitCode.REFUSED);
            assertThat(refusing.events()).isEmpty();
        }
    }

    @Test
    void refusesUndoDuringMaintenanceEvenAfterRestart() {
        OneMember b = b(GROUP, Kind.MAINTENANCE_ON, "a").restarted();
        b.hears(b.standsBy("a")).wants(UNDO);
        assertThat(b.answer().reasons()).extracting(Reason::code).containsExactly("IN-MAINTENANCE");
        b.wants(MovePreparationTest.planned(Kind.MAINTENANCE_OFF, "a", false))
                .storedBy("a")
                .wants(UNDO);
        assertThat(b.told("files-2")).hasSize(1);
    }

    @Test
    void allowsFailoverToApplianceInMaintenance() {
        OneMember a = OneMember.of("a", GROUP.withMaintenance("a", true), B2).wants(OneMember.failover());
        assertThat(a.proved(OneMember.failover(), "b").opened().order().kind()).isEqualTo(SagaEvent.Kind.FAILOVER);
        assertThat(MaintenanceRules.warnings(stored(a), "a"))
                .singleElement()
                .satisfies(Says.reason("IN-MAINTENANCE", Weight.WARNS, "do not shut it down"));
    }

    @Test
    void keepsMaintenanceFlagUntilMemberIsRemoved() {
        GroupDefinition group = Sample.members("a", "b", "c").withMaintenance("c", true);
        assertThat(group.withShares(List.of()).maintenance()).containsExactly("c");
        assertThat(group.on(group.terms().of("a", List.of("a", "b"))).maintenance())
                .isEmpty();
        assertThat(MaintenanceRules.inherited(Sample.members("b", "c"), List.of(group))
                        .maintenance())
                .containsExactly("c");
    }

    @Test
    void prefersHomeAndSkipsMembersInMaintenance() {
        GroupDefinition group = Sample.members("a", "b", "c", "d");
        GroupDefinition homeOnD =
                group.on(group.terms().of("d", group.members())).withMaintenance("b", true);
        assertThat(MaintenanceRules.destinations(homeOnD, "a")).containsExactly("d", "c");
    }

    @Test
    void warnsOfOutageForLeaseWithoutWitness() {
        Optional<Lease> lease = Optional.of(new Lease(5));
        assertThat(MaintenanceRules.outages(GROUP.withLease(lease), "a"))
                .singleElement()
                .satisfies(Says.reason("MAINTENANCE-OUTAGE", Weight.WARNS, "pauses while a is down"));
        assertThat(MaintenanceRules.outages(GROUP.on(new Terms(List.of("w"), lease)), "a"))
                .isEmpty();
    }

    @Test
    void requiresUpgradeOfOlderAgent() {
        List<Views.SurveyView> surveys = List.of(
                new Views.SurveyView(
                        "a",
                        List.of(),
                        List.of(),
                        false,
                        List.of(),
                        List.of(),
                        Feature.supported(),
                        List.of(),
                        List.of()),
                new Views.SurveyView(
                        "b", List.of(), List.of(), false, List.of(), List.of(), List.of(), List.of(), List.of()));
        assertThat(Prerequisites.tooOld(surveys))
                .singleElement()
                .satisfies(Says.reason("UPGRADE-NEEDED", Weight.BLOCKS, "agent on b"));
    }
}
