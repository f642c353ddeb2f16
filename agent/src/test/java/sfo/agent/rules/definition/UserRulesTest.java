package sfo.agent.rules.definition;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import sfo.agent.rules.Sample;
import sfo.agent.rules.readiness.AccountRules;
import sfo.protocol.control.Requests;
import sfo.protocol.json.Json;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.GroupUser;
import sfo.protocol.model.Share;
import sfo.protocol.model.UnixAccounts;

class UserRulesTest {
    private static final GroupDefinition GROUP = Sample.group();
    private static final UnixAccounts HOST = new UnixAccounts(
            List.of(
                    new UnixAccounts.User("root", 0, 0, false),
                    new UnixAccounts.User("old", 1001, 100, false),
                    new UnixAccounts.User("removed", 70_003, 70_003, true),
                    new UnixAccounts.User("container", 200_000, 200_000, false)),
            List.of(
                    new UnixAccounts.Group("root", 0, List.of()),
                    new UnixAccounts.Group("sudo", 27, List.of("old")),
                    new UnixAccounts.Group("users", 100, List.of()),
                    new UnixAccounts.Group("family", 1500, List.of("old", "removed"))));
    private static final UnixAccounts NEW_HOST = new UnixAccounts(List.of(), List.of());
    private static final GroupUser SAM =
            new GroupUser("sam", 70_000, "sam", Map.of("sam", 70_000L, "finance", 70_001L), List.of());
    private static final GroupDefinition WITHOUT_SAM =
            UserRules.without(UserRules.with(GROUP, SAM), "sam", Optional.of(SAM));

    private static GroupUser added(GroupDefinition group, UnixAccounts host, String name, Long... uid) {
        Requests.NewUser asked =
                new Requests.NewUser(group.name(), name, Stream.of(uid).findFirst(), Map.of());
        return UserRules.made(group, asked, host, List.of(group));
    }

    private static GroupUser made(
            String name, Optional<Long> uid, Map<String, Optional<Long>> groups, GroupUser... known) {
        return UserRules.made(
                GROUP,
                new Requests.NewUser(GROUP.name(), name, uid, groups),
                HOST,
                List.of(GROUP.withUsers(List.of(known))));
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
                .isEqualTo(new GroupUser(
                        "old", 1001, "users", Map.of("users", 100L, "family", 1500L), List.of(), List.of("family")));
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
                .extracting(GroupUser::groups, GroupUser::formerGroups)
                .containsExactly(made("old").groups(), List.of());
    }

    @Test
    void theAccountThatAnEarlierReleaseLeftIsReusedOnlyWithItsIdAndWithoutItsGroups() {
        assertThatThrownBy(() -> made("removed")).hasMessageContaining("--uid 70003");
        assertThatThrownBy(() -> added(GROUP, HOST, "removed", 70_009L)).hasMessageContaining("--uid 70003");
        assertThatThrownBy(() -> made("Removed")).hasMessageContaining("in more than case");
        GroupUser back = added(GROUP, HOST, "removed", 70_003L);
        assertThat(back.supplementaryGroups()).isEmpty();
        assertThat(back.formerGroups()).containsExactly("family");
    }

    @Test
    void aMemberThatNeverHadTheAccountDoesNotReuseItsIds() {
        GroupDefinition stored = Json.read(Json.text(WITHOUT_SAM), GroupDefinition.class);
        assertThat(added(stored, NEW_HOST, "tom").uid()).isEqualTo(70_002);
        GroupUser back = added(stored, NEW_HOST, "sam", 70_000L);
        assertThat(back).isEqualTo(new GroupUser("sam", 70_000, "sam", Map.of("sam", 70_000L), List.of("finance")));
        assertThat(UserRules.with(stored, back).removedUsers()).isEmpty();
    }

    @Test
    void aMemberThatNeverHadTheAccountRefusesItsIdsForOthers() {
        assertThatThrownBy(() -> added(WITHOUT_SAM, NEW_HOST, "tom", 70_000L)).hasMessageContaining("user sam");
        assertThatThrownBy(() -> added(WITHOUT_SAM, NEW_HOST, "tom", 70_001L)).hasMessageContaining("group finance");
        Requests.NewUser asked =
                new Requests.NewUser(GROUP.name(), "tom", Optional.empty(), Map.of("other", Optional.of(70_001L)));
        assertThatThrownBy(() -> UserRules.made(WITHOUT_SAM, asked, NEW_HOST, List.of(WITHOUT_SAM)))
                .hasMessageContaining("group finance");
    }

    @Test
    void aUserIsDisabledOnlyInItsOwnGroupAndTheFlagIsStoredOnlyIfSet() {
        GroupDefinition disabled = UserRules.withDisabled(UserRules.with(GROUP, SAM), "sam", true);
        GroupUser stored =
                Json.read(Json.text(disabled), GroupDefinition.class).users().getFirst();
        assertThat(stored.mayLogOn()).isFalse();
        assertThat(stored.withoutAdoptedGroups().mayLogOn()).isFalse();
        assertThat(made("sam", Optional.empty(), Map.of(), stored)).isEqualTo(SAM);
        assertThat(Json.text(SAM)).doesNotContain("disabled");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            write       | @staff,sam
            read        | sam
            valid users | ann "Sam"
            write list  | +sam
            read list   | G1\\sam
            admin users | ann, sam
            """)
    void aNameThatAShareStillGrantsRightsToIsRefused(String option, String value) {
        Share share =
                new Share("pay", Share.Protocol.SMB, "tank", "pay", false, false, List.of(), 1, Map.of(option, value));
        assertThatThrownBy(() -> added(WITHOUT_SAM.withShares(List.of(share)), NEW_HOST, "sam"))
                .hasMessageContainingAll("share pay", "--uid 70000");
        GroupDefinition unrelated = WITHOUT_SAM.withShares(List.of(share.withOptions(Map.of(option, "samuel"))));
        assertThat(added(unrelated, NEW_HOST, "sam").uid()).isEqualTo(70_002);
    }

    @Test
    void aRemovedUserLeavesOnlyTheGroupsThatItWasGivenAndThatNoOtherGroupGrants() {
        GroupUser old = made("old", Optional.empty(), Map.of("staff", Optional.empty()));
        GroupDefinition removed = UserRules.without(WITHOUT_SAM, "old", Optional.of(old));
        assertThat(UserRules.kept("b", List.of(removed)).removed())
                .extracting(GroupUser::formerGroups)
                .containsExactly(List.of("finance"), List.of("staff"));
        assertThat(UserRules.kept("b", List.of(WITHOUT_SAM, UserRules.with(GROUP, SAM)))
                        .removed())
                .isEmpty();
        assertThatThrownBy(() -> added(removed, HOST, "old")).hasMessageContaining("--uid 1001");
        assertThat(added(removed, HOST, "old", 1001L).supplementaryGroups()).containsExactly("family");
    }

    @Test
    void theUnixGroupOfSharesIsReserved() {
        List<ThrowingCallable> requests = List.of(
                () -> made("sfo-shares"),
                () -> made("x", Optional.of(69_999L), Map.of()),
                () -> made("x", Optional.empty(), Map.of("SFO-shares", Optional.empty())),
                () -> UserRules.withGroups(SAM, Map.of("other", Optional.of(69_999L)), List.of(), HOST, List.of()));
        requests.forEach(request -> assertThatThrownBy(request).hasMessageContaining("reserved"));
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
        assertThat(UserRules.kept("b", List.of(group)).users()).containsExactly(made("old"));
        assertThat(UserRules.kept("w", List.of(group)).users()).isEmpty();
        assertThatThrownBy(() -> DefinitionRules.withoutVolume(group, "tank")).hasMessageContaining("passwords");
    }
}
