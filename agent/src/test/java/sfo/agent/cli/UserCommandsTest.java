package sfo.agent.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import sfo.agent.operations.UserOperations;
import sfo.protocol.control.Requests;

class UserCommandsTest {
    private final FakeOperations agent = new FakeOperations();

    @TempDir
    Path directory;

    @Test
    void addPromptsTwiceAndPassesIdsOn() {
        FakeConsole person = FakeConsole.person("s3cret", "s3cret");
        assertThat(person.types(agent, "user add g1 carol --uid 1001 --group staff,web:2000"))
                .isZero();
        Map<String, Optional<Long>> groups = Map.of("staff", Optional.empty(), "web", Optional.of(2000L));
        assertThat(agent.asked)
                .containsExactly(List.of(
                        new Requests.NewUser("g1", "carol", Optional.of(1001L), groups),
                        new UserOperations.Password.Typed("s3cret")));
    }

    @ParameterizedTest
    @ValueSource(strings = {" two wörds", " two wörds\n", " two wörds\r\n", "\uFEFF two wörds\r\n\r\n"})
    void aPasswordFileIsReadHoweverItWasSaved(String text) throws IOException {
        Path file = Files.writeString(directory.resolve("password"), text);
        Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rw-------"));
        assertThat(FakeConsole.script().types(agent, "user passwd g1 alice --json --password " + file))
                .isZero();
        assertThat(agent.asked).containsExactly("alice has password < two wörds>");
    }

    @Test
    void theSpaceThatEchoAddsOnWindowsIsNamed() throws IOException {
        Path file = Files.writeString(directory.resolve("password"), "Example-1x \r\n");
        Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rw-------"));
        FakeConsole console = FakeConsole.script();

        assertThat(console.types(agent, "user passwd g1 alice --password " + file))
                .isEqualTo(2);
        assertThat(console.err.toString()).contains("ends with a space").doesNotContain("Example-1x");
        assertThat(agent.asked).isEmpty();

        assertThat(FakeConsole.person("kept ", "kept ").types(agent, "user passwd g1 alice"))
                .isZero();
        assertThat(agent.asked).containsExactly("alice has password <kept >");
    }

    @Test
    void invalidPasswordsChangeNothingAndAreNotRepeated() {
        FakeConsole mistyped = FakeConsole.person("one", "two");
        FakeConsole script = FakeConsole.script();
        assertThat(mistyped.types(agent, "user passwd g1 alice")).isEqualTo(2);
        assertThat(FakeConsole.person("").types(agent, "user passwd g1 alice --password -"))
                .isEqualTo(2);
        assertThat(script.types(agent, "user passwd g1 alice")).isEqualTo(2);
        assertThat(script.types(agent, "user passwd g1 alice --password hunter2"))
                .isEqualTo(2);
        assertThat(mistyped.err.toString()).contains("do not match");
        assertThat(script.err.toString()).contains("--password FILE").doesNotContain("hunter2");
        assertThat(agent.asked).isEmpty();
    }

    @Test
    void aDryRunDescribesAChangeOfGroups() {
        FakeConsole script = FakeConsole.script();
        assertThat(script.types(agent, "user set g1 alice --group finance --remove-group staff --dry-run"))
                .isZero();
        assertThat(script.out.toString()).contains("finance", "staff", "No changes were made");
        assertThat(agent.asked).isEmpty();
    }

    @Test
    void listShowsIdsAndUsersThatWereAddedWithSmbpasswd() {
        FakeConsole script = FakeConsole.script();
        assertThat(script.types(agent, "user list g1")).isZero();
        assertThat(script.out.toString())
                .containsPattern("alice +70000 +alice:70000 staff:70001 +set")
                .contains("(added with smbpasswd)");
    }

    @Test
    void anImportSavesRandomPasswordsInANewPrivateFileBeforeItSetsThem() throws IOException {
        Path file = Files.writeString(directory.resolve("staff.csv"), "name,password\nann,hunter2\nbob,\n");
        Path saved = directory.resolve("staff-passwords.csv");
        String command = "user import g1 " + file;
        FakeConsole script = FakeConsole.script();
        Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rw-r--r--"));
        assertThat(script.types(agent, command)).isEqualTo(2);
        Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rw-------"));
        assertThat(script.types(agent, command + " --dry-run")).isZero();
        assertThat(script.types(agent, command + " --save-passwords " + file)).isEqualTo(2);
        assertThat(script.types(agent, command + " --save-passwords " + directory + "/no/file"))
                .isEqualTo(2);
        assertThat(saved).doesNotExist();
        assertThat(agent.asked).isEmpty();

        assertThat(script.types(agent, command + " --json")).isZero();
        List<String> lines = Files.readAllLines(saved);
        assertThat(lines).hasSize(2).last().asString().matches("bob,\\w{4}(-\\w{4}){3}");
        assertThat(Files.getPosixFilePermissions(saved)).isEqualTo(PosixFilePermissions.fromString("rw-------"));
        assertThat(agent.asked).containsExactly(List.of("ann,hunter2", lines.getLast()));
        assertThat(script.out.toString() + script.err)
                .doesNotContain("hunter2", lines.getLast().substring(4));
    }

    @Test
    void setMakesOneKindOfChange() {
        FakeConsole script = FakeConsole.script();
        for (String options : List.of("", " --disable --enable", " --disable --group staff")) {
            assertThat(script.types(agent, "user set g1 alice" + options)).isEqualTo(2);
        }
        assertThat(script.types(agent, "user set g1 alice --disable")).isZero();
        assertThat(script.types(agent, "user set g1 alice --enable")).isZero();
        assertThat(agent.asked).containsExactly("disable alice", "enable alice");
    }
}
