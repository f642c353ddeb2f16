package sfo.testing;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.Properties;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import sfo.ops.api.Call;
import sfo.ops.exec.Exec;

/** Tier selection, and the summary that fails a run which proves nothing. */
class TiersTest {
    @TempDir
    Path root;

    private TierFilter filter(Map<String, String> settings) throws IOException {
        Properties properties = new Properties();
        properties.putAll(settings);
        return new TierFilter(properties, Files.writeString(root.resolve("slices.txt"), "# CIT\none  AIT\ntwo  BIT\n"));
    }

    @Test
    void aSliceLimitsOnlyTheLongTier() throws IOException {
        TierFilter filter = filter(Map.of("sfo.tiers", "host,long", "sfo.slice", "one"));
        assertThat(filter.selects(Tier.LONG, "AIT")).isTrue();
        assertThat(filter.selects(Tier.LONG, "BIT")).isFalse();
        assertThat(filter.selects(Tier.HOST, "BIT")).isTrue();
        assertThat(filter.selects(Tier.QUICK, "AIT")).isFalse();
    }

    @Test
    void aNamedTestRunsWhateverItsTier() throws IOException {
        assertThat(filter(Map.of("sfo.tiers", "quick", "it.test", "AIT")).selects(Tier.LONG, "AIT"))
                .isTrue();
    }

    @Test
    void aLongTestInNoSliceIsAnError() throws IOException {
        TierFilter filter = filter(Map.of("sfo.tiers", "quick"));
        assertThatThrownBy(() -> filter.selects(Tier.LONG, "CIT")).hasMessageContaining("CIT");
    }

    @ParameterizedTest
    @CsvSource({
        "quick passed;host passed, true, '', 0",
        "quick passed, false, '', 1",
        "quick passed;host skipped, false, '', 1",
        "quick passed;host passed;host skipped, false, '', 0",
        "quick passed;host passed;host skipped, true, '', 1",
        "quick passed;host passed;host unsupported, true, '', 0",
        "quick passed;quick skipped;host passed, false, '', 1",
        "quick passed;host failed, false, '', 1",
        "long passed, false, CrashIT, 0",
        "'', false, MistypedIT, 1"
    })
    void theSummarySetsTheExitCode(String outcomes, boolean ci, String selection, int exit) throws Exception {
        Files.writeString(
                Files.createDirectories(root.resolve("module/target")).resolve("log"),
                outcomes.replace(' ', '\t').replace(';', '\n'));
        Exec.Output summary = new Exec()
                .run(
                        Call.within(Duration.ofMinutes(1)),
                        "env",
                        "-C",
                        root.toString(),
                        "CI=" + ci,
                        Path.of("bin/test-summary").toAbsolutePath().toString(),
                        "log",
                        "quick,host",
                        selection);
        assertThat(summary.exit()).as("%s", summary).isEqualTo(exit);
    }
}
