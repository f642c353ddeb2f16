package sfo.agent.rules.definition;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import sfo.agent.rules.Sample;
import sfo.protocol.control.Requests;
import sfo.protocol.control.Views.SurveyView;
import sfo.protocol.model.GroupUser;
import sfo.protocol.model.Reason;
import sfo.protocol.model.ReasonCode;

class RemovedUsersTest {
    @Test
    void aMemberThatCouldNotLookIsNotSaidToHaveTheAccount() {
        GroupUser user = new GroupUser("ann", 70000, "ann", Map.of("ann", 70000L), List.of());
        Requests.NewUser asked = new Requests.NewUser("g1", "ann", Optional.empty(), Map.of());
        List<Reason> findings =
                List.of(ReasonCode.CHECK_INCOMPLETE.warns("b could not be checked completely", "try again"));
        SurveyView slow =
                new SurveyView("b", List.of(), List.of(), false, List.of(), List.of(), List.of(), findings, List.of());

        assertThatThrownBy(() -> RemovedUsers.needAbsent(Sample.group(), user, asked, List.of(), List.of(slow)))
                .hasMessageContainingAll("b could not be checked", "Repeat the command")
                .hasMessageNotContaining("--uid");
    }
}
