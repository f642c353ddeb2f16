package sfo.ops.share.smb;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ConfChangeTest {
    private static final Map<Long, SmbAccount> ACCOUNTS = SmbAccount.parse("""
    uid=1(ann) gid=1(ann) groups=1(ann),50(staff)
    uid=2(CORP\\bob) gid=9(CORP\\domain users) groups=9(CORP\\domain users),8(CORP\\sales (eu))
    uid=3(nobody) gid=3(nogroup) groups=3(nogroup)
    uid=4(eve) gid=4(eve) groups=4(eve),77
    """);

    private static String conf(String share, String parameters) {
        return "[global]\n[" + share + "]\n    path = /srv\n    " + parameters.replace("; ", "\n    ") + "\n";
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
    4 | comment = a                      | browseable = no                    | false
    1 | comment = a                      | force user = ann                   | true
    1 | comment = a                      | path = /other                      | true
    1 | guest ok = yes                   | guest ok = no                      | false
    3 | guest ok = yes                   | guest ok = no                      | true
    4 | guest ok = yes                   | guest ok = no                      | true
    1 | comment = a                      | hosts allow = fd77::7 10.0.0.0/24  | false
    1 | hosts allow = 10.0.0.7           | hosts allow = 10.0.0.8             | true
    1 | hosts allow = 10.0.0.7           | hosts deny = 10.0.0.8              | false
    1 | comment = a                      | hosts deny = 10.0.                 | true
    1 | valid users = ann eve            | valid users = @Staff               | false
    1 | valid users = ann eve            | valid users = eve,@other           | true
    4 | valid users = @staff             | valid users = @staff ann           | false
    4 | valid users = @staff ann         | valid users = ann                  | true
    1 | comment = a                      | valid users = %S                   | true
    2 | valid users = CORP\\bob          | valid users = @"CORP\\Sales (EU)"  | false
    2 | valid users = CORP\\bob          | valid users = bob                  | true
    1 | comment = a                      | invalid users = eve                | false
    1 | comment = a                      | invalid users = +staff             | true
    1 | comment = a                      | invalid users = G1\\ann            | true
    1 | comment = a                      | invalid users = S-1-5-11           | true
    1 | read only = no                   | read only = yes                    | true
    1 | read only = yes                  | read only = no                     | true
    1 | read only = no                   | read only = yes; write list = ann  | false
    1 | read list = ann                  | read only = yes                    | false
    1 | read list = eve                  | read list = eve ann                | true
    1 | admin users = ann                | admin users = eve                  | true
    1 | admin users = ann                | admin users = ann eve              | false
    """)
    void affectsOnlyAClientWhoseAccessMayHaveChanged(long uid, String before, String after, boolean affected) {
        ConfChange change = new ConfChange(conf("Docs", before), conf("Docs", after));
        assertThat(affects(change, uid, "docs")).isEqualTo(affected);
        assertThat(affects(change, uid, "IPC$")).isFalse();
    }

    @Test
    void aChangeOfHomesAffectsUsersButNoGuests() {
        ConfChange change = new ConfChange(conf("homes", "read only = no"), conf("homes", "read only = yes"));
        assertThat(affects(change, 1, "ann")).isTrue();
        assertThat(affects(change, 3, "docs")).isFalse();
    }

    @Test
    void aRemovedParameterIsResetInEveryLaterFile() {
        String plain = conf("docs", "read only = yes");
        String file = ConfChange.withResets(plain, conf("docs", "write list = ann"));
        assertThat(file).contains("write list = \n").isEqualTo(ConfChange.withResets(plain, file));
        assertThat(ConfChange.withoutResets(file)).isEqualTo(plain);
    }

    private static boolean affects(ConfChange change, long uid, String share) {
        return change.affects(
                new SmbClients.Session(100, uid, "10.0.0.7", Set.of(share)), Optional.ofNullable(ACCOUNTS.get(uid)));
    }
}
