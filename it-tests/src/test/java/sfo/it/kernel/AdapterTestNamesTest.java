package sfo.it.kernel;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/** Scenarios name another module's tests in strings, so the compiler does not notice when one of those moves. */
class AdapterTestNamesTest {
    private static final Pattern NAME = Pattern.compile("\"((?:[a-z]+\\.)+[A-Z]\\w*Test)\"");
    private static final Path ADAPTER_TESTS = Path.of("../ops-adapters/src/test/java/sfo/ops");

    @Test
    void everyNamedTestExists() throws IOException {
        List<String> names = new ArrayList<>();
        try (var scenarios = Files.newDirectoryStream(Path.of("src/test/java/sfo/it/kernel"), "*IT.java")) {
            for (Path scenario : scenarios) {
                NAME.matcher(Files.readString(scenario)).results().forEach(match -> names.add(match.group(1)));
            }
        }
        assertThat(names)
                .isNotEmpty()
                .allMatch(name -> Files.exists(ADAPTER_TESTS.resolve(name.replace('.', '/') + ".java")));
    }
}
