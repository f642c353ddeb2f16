package sfo.agent.rules.definition;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import sfo.agent.cli.FakeOperations;
import sfo.agent.rules.saga.Planner;
import sfo.protocol.control.Requests;
import sfo.protocol.model.AutoFailover;
import sfo.protocol.model.Claim;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.Invalid;
import sfo.protocol.model.Lease;
import sfo.protocol.model.Names;
import sfo.protocol.model.Terms;
import sfo.protocol.plan.Plan;
import sfo.protocol.plan.Step;

class ProtectionRulesTest {
    private static final GroupDefinition PAIR = FakeOperations.G1;
    private static final Optional<AutoFailover> ON = Optional.of(AutoFailover.on(FakeOperations.NOW));

    private static GroupDefinition witnessed(int lease) {
        return PAIR.on(new Terms(List.of("w"), Optional.of(new Lease(lease))));
    }

    private static GroupDefinition on(GroupDefinition group, String backing) {
        return group.withVolumes(List.of(group.volumes().get(0).on(Map.of("a", backing, "b", backing))));
    }

    private static GroupDefinition changed(GroupDefinition group, Optional<String> out, Optional<String> in) {
        return DefinitionRules.withMembers(
                        group, new Requests.MembersChange("g1", out, in, Map.of(), Map.of(), Optional.empty()), "a")
                .settled();
    }

    @Test
    void aThirdMemberIsASpareAndAReplacementTakesTheStandbysPlace() {
        GroupDefinition three = changed(PAIR, Optional.empty(), Optional.of("c"));
        assertThat(three.standbyOf("a")).contains("b");
        assertThat(three.isSpare("c")).isTrue();
        assertThat(changed(three, Optional.of("b"), Optional.of("d")).standbyOf("a"))
                .contains("d");
        assertThat(changed(three, Optional.of("b"), Optional.empty()).standbyOf("a"))
                .as("c has no data yet")
                .isEmpty();
    }

    @Test
    void drbdHasNoSpares() {
        assertThatThrownBy(() -> changed(on(PAIR, "drbd:r0"), Optional.empty(), Optional.of("c")))
                .hasMessageContaining("only the built-in mirror")
                .hasMessageContaining("--witness");
    }

    @Test
    void automaticFailoverIsAcceptedOnlyWhereItIsSafe() {
        assertThat(ProtectionRules.withAutoFailover(witnessed(4), ON).autoFailover())
                .isEqualTo(ON);
        assertThat(ProtectionRules.againstAutoFailover(on(witnessed(30), "shared:/dev/sdb")))
                .isEmpty();
        assertThatThrownBy(() -> ProtectionRules.withAutoFailover(PAIR, ON)).hasMessageContaining("three voters");
        assertThat(ProtectionRules.againstAutoFailover(witnessed(120))).isEmpty();
        assertThatThrownBy(() -> ProtectionRules.withAutoFailover(on(witnessed(4), "drbd:r0"), ON))
                .hasMessageContaining("DRBD");
        assertThatThrownBy(() -> ProtectionRules.withAutoFailover(on(witnessed(4), "btrfs:/pool/tank"), ON))
                .hasMessageContaining("never accepts loss");
    }

    @Test
    void theLeaseCannotBeRemovedWhileAutomaticFailoverIsOn() {
        Requests.TermsChange noLease = new Requests.TermsChange(
                "g1", Optional.of(Optional.empty()), List.of(), List.of(), Optional.empty(), Optional.empty());
        assertThatThrownBy(() -> DefinitionRules.withTerms(witnessed(4).withAutoFailover(ON), noLease))
                .hasMessageContaining("--auto-failover off");
    }

    @Test
    void unitsStartInOrderAfterTheMountsAndBeforeTheAddress() {
        GroupDefinition group = UnitRules.with(UnitRules.with(PAIR, "db.service", List.of()), "app.service", List.of());
        Planner.Input input = new Planner.Input(
                group,
                "b",
                "a",
                new Claim(4, "b", "x"),
                Map.of("tank", "/srv/tank"),
                List.of(),
                List.of(),
                Optional.empty());
        Plan plan = Planner.plan(input);
        assertThat(plan.step("servers.unit.db.service").orElseThrow().after()).contains("storage.mount.tank");
        assertThat(plan.step("servers.unit.app.service").orElseThrow().after()).contains("servers.unit.db.service");
        assertThat(plan.step("wire.fo0").orElseThrow().after()).contains("servers.unit.app.service");
        assertThat(Planner.plan(input, SkipRules.resolve(group, List.of("db.service")))
                        .steps())
                .extracting(Step::id)
                .doesNotContain("servers.unit.db.service");
        assertThatThrownBy(() -> UnitRules.with(FakeOperations.group("g2"), "db.service", List.of(group)))
                .hasMessageContaining("belongs to g1");
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "--now", "../db", "db@", "db*", "db.socket", "sfo-agent", "a b"})
    void rejectsUnitThatIsNotAService(String name) {
        assertThatThrownBy(() -> Names.unit(name)).isInstanceOf(Invalid.class);
    }
}
