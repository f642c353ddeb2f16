package sfo.agent.rules.drill;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import sfo.agent.cli.FakeOperations;
import sfo.protocol.control.Drill;
import sfo.protocol.model.Claim;
import sfo.protocol.model.DrillSchedule;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.KernelServer;
import sfo.protocol.model.Reason;
import sfo.protocol.model.ReasonCode;
import sfo.protocol.plan.Plan;
import sfo.protocol.plan.Step;

class DrillRulesTest {
    private static final GroupDefinition GROUP = FakeOperations.G1;
    private static final Instant NOON = FakeOperations.NOW;

    private static Plan plan(GroupDefinition group) {
        return DrillRules.plan(group, "drill-1", "b", new Claim(3, "a", "x"), volume -> "/srv/drill-1/" + volume);
    }

    private static Drill drill(Drill.Outcome outcome, Instant started) {
        return new Drill(
                "g1",
                "b",
                outcome,
                started,
                5,
                List.of(new Drill.Check("Start 1 SMB share", outcome, 5, "smbd exited")),
                List.of());
    }

    @Test
    void thePlanNeitherPromotesNorTouchesTheNetworkNorStartsUnits() {
        Plan plan = plan(GROUP.withUnits(List.of("db.service")));
        assertThat(plan.steps())
                .extracting(Step::id)
                .containsExactly(
                        "storage.mount.tank",
                        "network.group-host",
                        "servers.smb",
                        "verify.smb",
                        "servers.iscsi",
                        "verify.iscsi");
        assertThat(plan.steps()).allMatch(step -> step.resource().group().equals("drill-1"));
    }

    @Test
    void theKernelsServerIsLeftOutAndReported() {
        GroupDefinition kernel = GROUP.withByKernel(List.of(KernelServer.ISCSI));
        assertThat(plan(kernel).steps()).extracting(Step::id).doesNotContain("servers.iscsi");
        assertThat(DrillRules.untested(kernel)).contains("the kernel's iscsi server");
    }

    @ParameterizedTest
    @ValueSource(strings = {"drbd:r0", "shared:/dev/sdb", "btrfs:/pool/tank", "zfs:pool/tank"})
    void otherBackEndsSayThatTheyCannotBeCopied(String backing) {
        GroupDefinition other =
                GROUP.withVolumes(List.of(GROUP.volumes().get(0).on(Map.of("a", backing, "b", backing))));
        assertThat(DrillRules.unsupported(other)).singleElement().matches(ReasonCode.DRILL_IMPOSSIBLE::isOf);
        assertThat(DrillRules.findings(
                        other.withDrills(Optional.of(new DrillSchedule("@daily", "UTC", NOON))), Optional.empty()))
                .extracting(Reason::code)
                .containsExactly("DRILL-FAILED");
    }

    @Test
    void missedDrillsCountAsOne() {
        DrillSchedule daily = new DrillSchedule("0 3 * * *", "UTC", NOON);
        Instant later = NOON.plus(Duration.ofDays(5));
        assertThat(DrillRules.isDue(daily, Optional.empty(), NOON.plus(Duration.ofHours(14))))
                .isFalse();
        assertThat(DrillRules.isDue(daily, Optional.empty(), later)).isTrue();
        assertThat(DrillRules.isDue(daily, Optional.of(drill(Drill.Outcome.FAILED, later)), later.plusSeconds(60)))
                .isFalse();
    }

    @Test
    void onlyAFailedDrillIsAFinding() {
        assertThat(DrillRules.findings(GROUP, Optional.of(drill(Drill.Outcome.PASSED, NOON))))
                .isEmpty();
        assertThat(DrillRules.findings(GROUP, Optional.of(drill(Drill.Outcome.FAILED, NOON))))
                .singleElement()
                .extracting(Reason::text)
                .asString()
                .contains("smbd exited");
    }
}
