package sfo.agent.rules.definition;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import sfo.agent.rules.Sample;
import sfo.agent.rules.readiness.AccountRules;
import sfo.protocol.control.Requests;
import sfo.protocol.json.Json;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.GroupUser;
import sfo.protocol.model.UnixAccounts;

class UserRulesTest {
    private static final GroupDefinition GROUP = Sample.group();
    private static final UnixAccounts HOST = new UnixAccounts(
            List.of(
                    new UnixAccounts.User("root", 0, 0),
                    new UnixAccounts.User("old", 1001, 100),
                    new UnixAccounts.User("removed", 70_003, 70_003),
                    new UnixAccounts.User("container", 200_000, 200_000)),
            List.of(
                    new UnixAccounts.Group("root", 0, List.of()),
                    new UnixAccounts.Group("sudo", 27, List.of("old")),
                    new UnixAccounts.Group("users", 100, List.of()),
                    new UnixAccounts.Group("family", 1500, List.of("old"))));

    private static GroupUser made(
            String name, Optional<Long> uid, Map<String, Optional<Long>> groups, GroupUser... known) {
        return UserRules.made(GROUP, new Requests.NewUser(GROUP.name(), name, uid, groups), HOST, List.of(known));
    }

    private static GroupUser made(String name) {
        return made(name, Optional.empty(), Map.of());
    }

    @Test
    void newUsersAndGroupsGetUnusedIds() {
        GroupUser alice =
                made("alice", Optional.empty(), Map.of("staff", Optional.empty(), "family", Optional.empty()));
        assertThat(alice)
                .isEqualTo(new GroupUser(
                        "alice",
                        70_004,
                        "alice",
                        Map.of("alice", 70_004L, "staff", 70_005L, "family", 1500L),
                        List.of()));
        assertThat(made("bob", Optional.empty(), Map.of("staff", Optional.empty()), alice)
                        .groups())
                .isEqualTo(Map.of("bob", 70_006L, "staff", 70_005L));
    }

    @Test
    void anExistingAccountKeepsItsIdsButNotItsSystemGroups() {
        assertThat(made("old"))
                .isEqualTo(new GroupUser("old", 1001, "users", Map.of("users", 100L, "family", 1500L), List.of()));
    }

    @Test
    void invalidRequestsSayWhatWasExpected() {
        assertThatThrownBy(() -> made("root")).hasMessageContaining("root and nobody cannot be used");
        assertThatThrownBy(() -> made("-x")).hasMessageContaining("beginning with a letter");
        assertThatThrownBy(() -> made("a:b")).hasMessageContaining("1 to 32");
        assertThatThrownBy(() -> made("old", Optional.of(5L), Map.of())).hasMessageContaining("1001");
        assertThatThrownBy(() -> made("x", Optional.empty(), Map.of("family", Optional.of(7L))))
                .hasMessageContaining("1500");
        assertThatThrownBy(() -> made("x", Optional.empty(), Map.of("root", Optional.empty())))
                .hasMessageContaining("cannot be used");
        assertThatThrownBy(() -> UserRules.with(UserRules.with(GROUP, made("bob")), made("Bob")))
                .hasMessageContaining("does not already have");
        assertThatThrownBy(() -> UserRules.withGroups(made("old"), Map.of(), List.of("users"), HOST, List.of()))
                .hasMessageContaining("who has family");
    }

    @Test
    void aMembershipThatWasRemovedIsUndoneOnEveryMember() {
        GroupUser left = UserRules.withGroups(made("old"), Map.of(), List.of("family"), HOST, List.of());
        assertThat(HOST.has(made("old"))).isTrue();
        assertThat(HOST.has(left)).isFalse();
        assertThat(UserRules.withGroups(left, Map.of("family", Optional.empty()), List.of(), HOST, List.of()))
                .isEqualTo(made("old"));
    }

    @Test
    void conflictingAndMissingAccountsAreReported() {
        List<GroupUser> users = List.of(made("old"), made("new"), made("thief", Optional.of(1001L), Map.of()));
        assertThat(AccountRules.ofUsers(users, "b", HOST))
                .extracting(reason -> reason.code() + " " + reason.text())
                .satisfiesExactly(
                        missing -> assertThat(missing).contains("ACCOUNT-MISSING", "user new"),
                        differs -> assertThat(differs).contains("ACCOUNT-DIFFERS", "user ID 1001 belongs to old"));
    }

    @Test
    void usersSurviveStorageAndOtherChangesAndPinTheFirstVolume() {
        GroupDefinition group =
                UserRules.with(GROUP, made("old")).withShares(List.of()).settled();
        assertThat(Json.read(Json.text(group), GroupDefinition.class).users()).containsExactly(made("old"));
        assertThat(UserRules.kept("b", List.of(group))).containsExactly(made("old"));
        assertThat(UserRules.kept("w", List.of(group))).isEmpty();
        assertThatThrownBy(() -> DefinitionRules.withoutVolume(group, "tank")).hasMessageContaining("passwords");
    }
}
