package sfo.agent.rules.access;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import sfo.agent.rules.Sample;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.Share;

class ExposureRulesTest {
    private static Share share(String name, String path, String rule) {
        String[] option = rule.split("=", 2);
        return new Share(
                name,
                rule.equals("nfs") ? Share.Protocol.NFS : Share.Protocol.SMB,
                "tank",
                path,
                rule.equals("read-only"),
                rule.equals("guest"),
                rule.startsWith("10.") ? List.of(rule) : List.of(),
                1,
                option.length == 2 ? Map.of(option[0], option[1]) : Map.of());
    }

    @ParameterizedTest
    @CsvSource({
        "'', guest, '', valid users=alice, true",
        "'', guest, data/private, users, true",
        "data/public, nfs, data, users, true",
        "data, guest, database, users, false",
        "'', guest, '', nfs, false",
        "'', users, '', valid users=alice, true",
        "'', valid users=alice bob, '', valid users=alice, true",
        "'', valid users=bob alice, '', valid users=alice bob, false",
        "'', 10.0.0.0/8, '', 10.1.0.0/16, true",
        "'', 10.1.0.0/16, '', 10.1.0.7, true",
        "'', users, '', smb encrypt=required, true",
        "'', users, '', vfs objects=acl_xattr, true",
        "'', users, '', invalid users=bob, true",
        "'', users, '', read-only, true"
    })
    void onlyTheWiderOfTwoOverlappingSharesIsReported(
            String path, String rule, String otherPath, String otherRule, boolean exposes) {
        GroupDefinition group =
                Sample.group().withShares(List.of(share("wide", path, rule), share("narrow", otherPath, otherRule)));
        assertThat(ExposureRules.of(group))
                .hasSize(exposes ? 1 : 0)
                .allSatisfy(reason -> assertThat(reason.text()).matches("...:wide .*:narrow .*"));
    }

    @Test
    void aChangeIsWarnedAboutOnlyIfItIsInvolved() {
        Share restricted = share("narrow", "", "users");
        Share apart = share("apart", "other", "users");
        GroupDefinition group = Sample.group().withShares(List.of(share("wide", "", "guest"), restricted, apart));
        assertThat(ExposureRules.involving(group, List.of(restricted))).hasSize(1);
        assertThat(ExposureRules.involving(group, List.of(apart))).isEmpty();
    }
}
