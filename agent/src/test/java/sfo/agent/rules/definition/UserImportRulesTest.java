package sfo.agent.rules.definition;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import sfo.agent.rules.Sample;
import sfo.agent.rules.definition.UserImportRules.Plan;
import sfo.agent.rules.definition.UserImportRules.Row;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.GroupUser;
import sfo.protocol.model.UnixAccounts;

class UserImportRulesTest {
    private static final UnixAccounts HOST = new UnixAccounts(List.of(), List.of());
    private static final GroupUser ANN =
            new GroupUser("Ann", 1001, "Ann", Map.of("Ann", 1001L, "Sales", 2000L), List.of());
    private static final GroupDefinition GROUP =
            UserRules.withDisabled(UserRules.with(Sample.group(), ANN), "Ann", true);

    private static Row row(int line, String name, String group) {
        return new Row(line, name, Optional.empty(), Map.of(group, Optional.empty()));
    }

    private static Row withId(int line, String name, long uid) {
        return new Row(line, name, Optional.of(uid), Map.of());
    }

    private static Plan plan(GroupDefinition group, Row... rows) {
        return UserImportRules.plan(group, List.of(rows), HOST, List.of(group));
    }

    @Test
    void addsUsersAndMembershipsOnlyOnce() {
        Row[] rows = {row(2, "bob", "sales"), row(3, "ann", "office"), withId(4, "carl", 70_000)};
        GroupDefinition after = plan(GROUP, rows).applyTo(GROUP);

        assertThat(after.users())
                .extracting(GroupUser::groups)
                .containsExactly(
                        Map.of("Ann", 1001L, "Sales", 2000L, "office", 70_002L),
                        Map.of("bob", 70_001L, "Sales", 2000L),
                        Map.of("carl", 70_000L));
        assertThat(after.users()).extracting(GroupUser::mayLogOn).containsExactly(false, true, true);
        assertThat(plan(after, rows).changed()).isEmpty();
    }

    @Test
    void aConflictIsNamedWithItsLine() {
        assertThatThrownBy(() -> plan(GROUP, withId(2, "bob", 5000), withId(3, "carl", 5000)))
                .hasMessageContainingAll("line 3", "user bob");
        assertThatThrownBy(() -> plan(GROUP, withId(7, "ann", 5000))).hasMessageContainingAll("line 7", "1001");
    }

    @Test
    void aPlanDoesNotUndoAChangeThatWasMadeMeanwhile() {
        Plan plan = plan(GROUP, row(2, "bob", "sales"));
        assertThatThrownBy(() -> plan.applyTo(UserRules.withDisabled(GROUP, "Ann", false)))
                .hasMessageContaining("Repeat the import");
    }
}
