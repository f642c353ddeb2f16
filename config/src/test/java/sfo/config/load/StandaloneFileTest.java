package sfo.config.load;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.file.Path;
import org.junit.jupiter.api.Test;

class StandaloneFileTest {
    private static final String SHARE = """
              {
                name = dept-1
                protocol = smb
                volume = tank
                path = "departments/1"
                write = ["@sales", "@management"]
                read = [auditor]
              }
            """;

    private static String read(int shares) {
        return StandaloneFile.read(Path.of("g1.conf"), "shares = [\n" + SHARE.repeat(shares) + "]", top -> "parsed");
    }

    @Test
    void readsTheLargestGroup() {
        assertThat(read(4_000)).isEqualTo("parsed");
    }

    @Test
    void refusesAFileThatTheParserHasNoMemoryFor() {
        assertThatThrownBy(() -> read(12_000))
                .isInstanceOf(SettingsErrors.class)
                .hasMessageContaining("at most 450000");
    }
}
