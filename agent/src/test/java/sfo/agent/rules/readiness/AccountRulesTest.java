package sfo.agent.rules.readiness;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import sfo.agent.rules.Sample;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.Reason;
import sfo.protocol.model.Reason.Weight;
import sfo.protocol.model.Share;

class AccountRulesTest {
    private static final GroupDefinition GROUP = Sample.group()
            .withShares(List.of(
                    share("docs", Map.of("valid users", "bob, @staff \"Jane Doe\" %S", "create mask", "0640")),
                    share("build", Map.of("force user", "bob", "force group", "+ci", "force create mode", "0660"))));

    private static Share share(String name, Map<String, String> options) {
        return new Share(name, Share.Protocol.SMB, "tank", name, false, false, List.of(), name.length(), options);
    }

    @Test
    void namesAreFoundAsSambaReadsThem() {
        assertThat(AccountRules.named(List.of(GROUP)))
                .containsExactly("group ci", "group staff", "user Jane Doe", "user bob");
        assertThat(AccountRules.named(List.of(Sample.group()))).isEmpty();
    }

    @Test
    void reportsMissingAndMismatchedAccountsWithRemedies() {
        Map<String, Long> there = Map.of("user bob", 1001L, "group staff", 50L, "group ci", 900L, "user Jane Doe", 7L);
        String text = AccountRules.text(there);
        assertThat(AccountRules.compare(GROUP, "a", text, "b", there)).isEmpty();

        List<Reason> reasons =
                AccountRules.compare(GROUP, "a", text, "b", Map.of("user bob", 1002L, "user Jane Doe", 7L));
        assertThat(reasons)
                .extracting(Reason::code, Reason::weight, Reason::mend)
                .containsExactly(
                        tuple("ACCOUNT-MISSING", Weight.BLOCKS, "on b, run: groupadd -g 900 ci"),
                        tuple("ACCOUNT-MISSING", Weight.WARNS, "on b, run: groupadd -g 50 staff"),
                        tuple("ACCOUNT-DIFFERS", Weight.WARNS, "on b, run: usermod -u 1001 bob"));
        assertThat(reasons.get(2).text()).contains("share build, docs", "1002 on b", "1001 on a");
    }

    @Test
    void reportsOnlyMissingAccountsWithoutABackup() {
        assertThat(AccountRules.compare(GROUP, "a", "", "b", Map.of("user bob", 1L, "group ci", 2L, "group staff", 3L)))
                .extracting(Reason::mend)
                .containsExactly("correct the name, or see: sfo user add --help");
    }
}
