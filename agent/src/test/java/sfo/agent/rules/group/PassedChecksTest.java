package sfo.agent.rules.group;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import sfo.agent.rules.MakeFacts;
import sfo.agent.rules.Sample;
import sfo.agent.rules.group.GroupRules.Standing;
import sfo.agent.rules.readiness.CheckVerdict;
import sfo.protocol.control.Views;
import sfo.protocol.events.GroupEvent;
import sfo.protocol.json.Json;
import sfo.protocol.model.MirrorState;
import sfo.protocol.model.Reason;

/** Which areas {@code sfo check} lists as passed, on the active appliance a and on the standby b. */
class PassedChecksTest {
    private static final List<String> BOTH = List.of("a", "b");

    private static List<String> passed(String self, List<String> surveyed, List<String> fenceable, String... codes) {
        GroupState state = GroupState.EMPTY
                .apply(new GroupEvent.Defined(1, Sample.group(), Sample.NOON))
                .apply(new GroupEvent.ClaimKnown(2, Sample.claim(1, "a"), "", Sample.NOON));
        GroupViews.Known known = MakeFacts.known(
                state,
                self.equals("a") ? Standing.HOLDS : Standing.STANDS_BY,
                List.of(Sample.mirror(MirrorState.Sync.REPLICATING, Optional.empty())),
                surveyed,
                List.of(),
                Optional.empty(),
                "");
        List<Reason> reasons = Stream.of(codes)
                .map(code -> new Reason(code, Reason.Weight.WARNS, "", ""))
                .toList();
        return PassedChecks.of(known, self, surveyed, fenceable, reasons).stream()
                .map(Views.PassedCheck::area)
                .toList();
    }

    @Test
    void eachRoleListsOnlyTheChecksThatItRuns() {
        assertThat(passed("a", BOTH, List.of("b")))
                .containsExactlyInAnyOrder(
                        "replicas",
                        "network",
                        "tools",
                        "certificates",
                        "replica rule",
                        "boot settings",
                        "shares",
                        "quorum");
        assertThat(passed("b", BOTH, List.of()))
                .containsExactlyInAnyOrder(
                        "replicas",
                        "network",
                        "tools",
                        "certificates",
                        "replica rule",
                        "boot settings",
                        "config backup");
        assertThat(passed("w", BOTH, List.of("a"))).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({
        "b, NO-BACKUP, config backup",
        "b, MIRROR-BEHIND, replicas",
        "b, VOLUME-UNCHECKED, replicas",
        "b, GATEWAY-SILENT, network",
        "b, ADAPTER-LACKS, tools",
        "b, FENCE-SILENT, fencing",
        "b, STARTED-AT-BOOT, boot settings",
        "a, RESOURCE-OFFLINE, shares",
        "a, WITNESS-SILENT, quorum"
    })
    void aFindingRemovesItsAreaOnly(String self, String code, String area) {
        List<String> all = passed(self, BOTH, BOTH);
        assertThat(all).contains(area);
        assertThat(passed(self, BOTH, BOTH, code)).doesNotContain(area).hasSize(all.size() - 1);
    }

    @Test
    void anIncompleteCheckIsNotPassed() {
        assertThat(passed("b", BOTH, List.of(), "CHECK-INCOMPLETE"))
                .containsExactly("replica rule", "boot settings", "config backup");
        assertThat(passed("a", List.of("a"), List.of())).containsExactly("replica rule", "boot settings");
    }

    @Test
    void theJsonFieldIsOmittedWhenEmpty() {
        Views.CheckView none = new Views.CheckView("g", true, true, List.of(), Optional.empty());
        assertThat(Json.text(none)).doesNotContain("passed");
        assertThat(Json.read(Json.text(none), Views.CheckView.class)).isEqualTo(none);
        List<Views.PassedCheck> tools = List.of(new Views.PassedCheck("tools", "installed on b"));
        assertThat(Json.text(CheckVerdict.of("g", "b", false, List.of(), Optional.empty(), tools)))
                .contains("\"passed\":[{\"area\":\"tools\"");
    }
}
