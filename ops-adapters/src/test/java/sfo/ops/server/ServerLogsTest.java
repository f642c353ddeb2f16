package sfo.ops.server;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ServerLogsTest {
    @ParameterizedTest
    @CsvSource({
        "x :CRIT :no keytab|x :FATAL :cause|frame|frame|frame, x :FATAL :cause",
        "starting|bind failed|closing|closing|closed, bind failed",
        "one|two||three|four, two; three; four",
        "' | ', ''"
    })
    void prefersTheMostSevereLines(String log, String quoted) {
        assertThat(ServerLogs.select(log.replace('|', '\n'))).isEqualTo(quoted);
    }

    @Test
    void quotesEveryLogBrieflyAndNoOtherFile(@TempDir Path directory) throws Exception {
        Files.writeString(directory.resolve("output.log"), "an old error\n" + "x".repeat(100_000));
        Files.writeString(directory.resolve("smbd.log"), "the cause");
        Files.writeString(directory.resolve("smb.conf"), "a setting");
        assertThat(ServerLogs.quote(directory))
                .contains("xxx", "the cause")
                .doesNotContain("a setting", "an old error")
                .hasSizeLessThan(500);
    }
}
