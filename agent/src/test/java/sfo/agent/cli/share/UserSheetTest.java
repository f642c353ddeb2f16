package sfo.agent.cli.share;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_16;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.List;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;
import sfo.protocol.model.Invalid;

class UserSheetTest {
    private static final String CLEAN = "name,groups,password\nann,\"sales,office\",\"Grüße;\"\"1\"\nbob,,\n";
    private static final List<String> USERS = List.of("ann [office, sales] Grüße;\"1", "bob [] null");

    private static List<String> users(byte[] content) {
        UserSheet sheet = UserSheet.parse(content);
        return sheet.rows().stream()
                .map(row -> row.name() + " " + new TreeSet<>(row.groups().keySet()) + " "
                        + sheet.passwords().get(row))
                .toList();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                CLEAN,
                "\uFEFFName;Groups;Password\r\nAnn;\"Sales; Office\";\"Grüße;\"\"1\"\r\nBOB;;\r\n",
                "PASSWORD\tUser name\tGroup\n\"Grüße;\"\"1\"\t ann \tsales, office\n\tbob",
                "Staff, by name;;\n;;\n\nname;groups;password\n;;\nann;sales,office;\"Grüße;\"\"1\"\n\nbob\n;;\n",
                "sep=;\n\"name\";\"groups\";\"password\"\n\"ann\";\"sales\noffice\";\"Grüße;\"\"1\"\n\"bob\";\"\";\"\"\n",
                "Name,Login,groups,password,\nAnn Lee,ann,sales;office,\"Grüße;\"\"1\",\nBob Ray,bob,,,\n"
            })
    void aFileIsReadHoweverItWasSaved(String text) {
        assertThat(users(text.getBytes(UTF_8))).isEqualTo(USERS);
    }

    @Test
    void unicodeTextIsReadAndAPasswordInAnotherEncodingIsRefused() {
        assertThat(users(CLEAN.getBytes(UTF_16))).isEqualTo(USERS);
        assertThatThrownBy(() -> users(CLEAN.getBytes(ISO_8859_1))).hasMessageContainingAll("line 2", "CSV UTF-8");
        assertThat(UserSheet.parse("name,Full name,uid\nann,Ann Müller,1001".getBytes(ISO_8859_1)))
                .satisfies(sheet -> assertThat(sheet.ignored()).containsExactly("Full name"))
                .satisfies(sheet -> assertThat(sheet.rows().getFirst().uid()).contains(1001L));
    }

    static Stream<Arguments> faults() {
        String header = "name,groups,password\n";
        return Stream.of(
                Arguments.of("ann,sales,hunter2\n", 1, "no header"),
                Arguments.of("", 1, "no header"),
                Arguments.of("Staff\n" + header, 2, "0 users"),
                Arguments.of(header + "ann,\"a\nb\",\n\nAnn Lee,,hunter2", 5, "ann lee"),
                Arguments.of(header + "ann,Human Resources,hunter2", 2, "human resources"),
                Arguments.of(header + ",sales,hunter2", 2, "user \"\""),
                Arguments.of(header + "ann,,\nANN,,hunter2", 3, "already in line 2"),
                Arguments.of(header + "ann,sales,office,hunter2", 2, "more fields"),
                Arguments.of(header + "ann,,\nbob,,\"hunter2\ncarl,,", 3, "quoted field"),
                Arguments.of(header + "ann,,hunter2 ", 2, "space"),
                Arguments.of(header + "ann,," + "hunter2".repeat(40), 2, "255 bytes"),
                Arguments.of("name,uid\nann,1001\nTotal,1001", 3, "row of totals"),
                Arguments.of("name;uid\nann;1.001", 2, "1.001"),
                Arguments.of(header + "ann\n".repeat(UserSheet.MAX_USERS + 1), 1, "1 to 2000"));
    }

    @ParameterizedTest
    @MethodSource("faults")
    void aFaultIsNamedWithItsLineAndWithoutAPassword(String text, int line, String cause) {
        assertThatThrownBy(() -> users(text.getBytes(UTF_8)))
                .isInstanceOf(Invalid.class)
                .hasMessageContainingAll("line " + line + ":", cause)
                .hasMessageNotContaining("hunter2");
    }

    @Test
    void aLargeFileIsRefused() {
        assertThatThrownBy(() -> users(new byte[UserSheet.MAX_BYTES + 1])).hasMessageContaining("1 MiB");
    }
}
