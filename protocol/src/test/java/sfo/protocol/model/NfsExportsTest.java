package sfo.protocol.model;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class NfsExportsTest {
    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            10.0.0.5(no_root_squash, rw) | 10.0.0.5(rw,no_root_squash)
            10.0.0.0/255.0.0.0(sync,no_subtree_check) | 10.0.0.0/8
            10.1.*(insecure) | 10.1.0.0/16(insecure)
            fd00::/64(all_squash,no_root_squash,anonuid=-2) | fd00::/64(all_squash,anonuid=4294967294)
            node[0-9]?.example.com(ro) | node[0-9]?.example.com(ro)
            @lab(no_all_squash,vers=4) | @lab(root_squash,vers=4)
            """)
    void readsARule(String text, String canonical) {
        assertThat(NfsClient.parse(text)).hasToString(canonical).isEqualTo(NfsClient.parse(canonical));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "",
                "(rw)",
                "a (rw)",
                "a(rw",
                "a(rw)b",
                "a(rw,ro)",
                "a(async)",
                "a(anonuid=4294967296)",
                "a(anonuid=1;})",
                "a;b",
                "a\nb",
                "a,b",
                "-o",
                "-*",
                "@",
                "@-s",
                "a..b",
                "*\"",
                "[z-a]",
                "10.0.0.256",
                "10.0.0",
                "10.0.0.0/33",
                "a/24"
            })
    void refusesAMalformedRule(String text) {
        assertThatThrownBy(() -> NfsClient.parse(text))
                .isInstanceOf(Invalid.class)
                .hasMessageContaining("expected");
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "a", "/a/../b", "/a/.", "/a\"; }", "/a\tb", "/a\n", "/a ", "/a#"})
    void refusesAnUnsafeMountPath(String path) {
        assertThatThrownBy(() -> NfsExport.mountPath(path)).hasMessageContaining("an absolute path");
    }

    @Test
    void aReadOnlyShareOverridesItsRules() {
        Share share = new Share(
                "s",
                Share.Protocol.NFS,
                "tank",
                "",
                true,
                false,
                List.of("a", "b"),
                1,
                Map.of(NfsExport.RULES, "a(rw) b(none)"));
        assertThat(NfsExport.of(share).rules()).hasToString("[a(ro), b(none)]");
    }

    /** Each export is DIRECTORY, NFSv3 path and NFSv4 path. */
    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            a /a /a | a/b /a/b /a/b | ''
            a /a /a | b /ab /ab | ''
            a /old/a / | a/b /old/a/b /b | ''
            a /old/a / | b /old/b none | ''
            a /a /a | b /a/ /a | is mounted there
            a /a /x | b /x /y | is mounted there
            a /a /a | b /a/b /a/b | its directory must be tank/a/b, not tank/b
            a / / | b /b /b | its directory must be tank/a/b, not tank/b
            a /a none | a/b /b /a/b | only NFSv3 clients mount
            """)
    void checksMountPathsInEitherOrder(String first, String second, String conflict) {
        for (List<Share> shares :
                List.of(List.of(share(1, first), share(2, second)), List.of(share(1, second), share(2, first)))) {
            if (conflict.isEmpty()) {
                assertThat(NfsExports.of(shares, false).all()).hasSize(2);
            } else {
                assertThatThrownBy(() -> NfsExports.of(shares, false)).hasMessageContaining(conflict);
            }
        }
    }

    @Test
    void aRefusedExportLeavesItsOtherPathFree() {
        NfsExports exports = NfsExports.of(List.of(share(1, "a /a /a")), false);
        assertThatThrownBy(() -> exports.add(share(2, "b /b /a"))).isInstanceOf(Invalid.class);
        exports.add(share(3, "b /b /b"));
        assertThat(exports.all()).hasSize(2);
    }

    @Test
    void theKernelServerHasARootExportOnlyForNfsV4() {
        assertThat(NfsExports.of(List.of(share(1, "a /a /")), true).all()).hasSize(1);
        assertThatThrownBy(() -> NfsExports.of(List.of(share(1, "a / /")), true))
                .hasMessageContaining("only for NFSv4");
    }

    @Test
    void theSecondExportIdMustBeFree() {
        assertThatThrownBy(() -> NfsExports.of(List.of(share(1, "a /a /x"), share(65535, "b /b /b")), false))
                .hasMessageContaining("export ID 65535 is in use");
    }

    @ParameterizedTest
    @CsvSource({
        "a(none) *, true, cannot enforce",
        "*.a 10.0.0.1(ro), true, before *.a",
        "fd00::/112(ro), false, below 100"
    })
    void refusesRulesThatOnlyTheOtherServerEnforces(String rules, boolean kernel, String reason) {
        List<String> clients = Stream.of(rules.split(" ", -1))
                .map(rule -> NfsClient.parse(rule).host())
                .toList();
        List<Share> shares = List.of(new Share(
                "s", Share.Protocol.NFS, "tank", "", false, false, clients, 1, Map.of(NfsExport.RULES, rules)));
        assertThatThrownBy(() -> NfsExports.of(shares, kernel)).hasMessageContaining(reason);
        assertThat(NfsExports.of(shares, !kernel).all()).hasSize(1);
    }

    private static Share share(int id, String text) {
        String[] words = text.split(" ", -1);
        return new Share(
                "s" + id,
                Share.Protocol.NFS,
                "tank",
                words[0],
                false,
                false,
                List.of(),
                id,
                Map.of(NfsExport.MOUNT_PATH, words[1], NfsExport.MOUNT_PATH_V4, words[2]));
    }
}
