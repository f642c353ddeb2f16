package sfo.testing;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.Properties;
import java.util.concurrent.TimeoutException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.platform.engine.UniqueId;
import sfo.ops.api.Call;
import sfo.ops.exec.Exec;

/** Tests how tiers and slices select tests, and when the test summary fails a run. */
class TiersTest {
    @TempDir
    Path root;

    private TierFilter filter(Map<String, String> settings) throws IOException {
        Properties properties = new Properties();
        properties.putAll(settings);
        return new TierFilter(
                properties, Files.writeString(root.resolve("slices.txt"), "# CIT\none  AIT\ntwo  BIT AIT#sharp\n"));
    }

    @Test
    void aSliceLimitsOnlyTheLongTier() throws IOException {
        TierFilter filter = filter(Map.of("sfo.tiers", "host,long", "sfo.slice", "one"));
        assertThat(filter.selects(Tier.LONG, "AIT", "any")).isTrue();
        assertThat(filter.selects(Tier.LONG, "BIT", "any")).isFalse();
        assertThat(filter.selects(Tier.HOST, "BIT", "any")).isTrue();
        assertThat(filter.selects(Tier.QUICK, "AIT", "any")).isFalse();
    }

    @Test
    void aMethodCanBelongToAnotherSliceThanItsClass() throws IOException {
        assertThat(filter(Map.of("sfo.tiers", "long", "sfo.slice", "one")).selects(Tier.LONG, "AIT", "sharp"))
                .isFalse();
        TierFilter two = filter(Map.of("sfo.tiers", "long", "sfo.slice", "two"));
        assertThat(two.selects(Tier.LONG, "AIT", "sharp")).isTrue();
        assertThat(two.selects(Tier.LONG, "AIT", "other")).isFalse();
    }

    @Test
    void aRepetitionSelectsOnlyTheTestsThatTimedOut() throws IOException {
        UniqueId owner = UniqueId.forEngine("junit-jupiter").append("class", "sfo.it.BIT");
        UniqueId round = UniqueId.forEngine("junit-jupiter")
                .append("class", "sfo.it.AIT")
                .append("test-template", "slow(java.lang.String)")
                .append("test-template-invocation", "#2");
        TierFilter filter = filter(
                Map.of("sfo.tiers", "long", "sfo.only", OutcomeLog.selector(owner) + "," + OutcomeLog.selector(round)));
        assertThat(filter.selects(Tier.LONG, "AIT", "slow")).isTrue();
        assertThat(filter.selects(Tier.LONG, "AIT", "other")).isFalse();
        assertThat(filter.selects(Tier.LONG, "BIT", "any")).isTrue();
        assertThat(filter.selects(Tier.HOST, "BIT", "any")).isFalse();
    }

    @Test
    void aFailedAssertionIsNeverOnlyATimeout() {
        IOException timeout = new IOException(new TimeoutException());
        assertThat(OutcomeLog.isOnlyTimeout(timeout)).isTrue();
        assertThat(OutcomeLog.isOnlyTimeout(new AssertionError("a write is lost")))
                .isFalse();
        timeout.addSuppressed(new AssertionError("a write is lost"));
        assertThat(OutcomeLog.isOnlyTimeout(timeout)).isFalse();
    }

    @ParameterizedTest
    @CsvSource({
        "quick passed;host timeout name AIT#slow, AIT#slow",
        "quick passed;host timeout name AIT#slow;host failed name, ''",
        "quick skipped;host timeout name AIT#slow, ''"
    })
    void aTimeoutIsRepeatedOnlyIfNothingElseFailed(String outcomes, String repeated) throws Exception {
        assertThat(summarize(outcomes, true, "").exit()).isEqualTo(1);
        Path list = root.resolve("it-tests/target/log.repeat");
        assertThat(Files.exists(list) ? Files.readString(list).strip() : "").isEqualTo(repeated);
    }

    @Test
    void aNamedTestRunsWhateverItsTier() throws IOException {
        assertThat(filter(Map.of("sfo.tiers", "quick", "it.test", "AIT")).selects(Tier.LONG, "AIT", "any"))
                .isTrue();
    }

    @Test
    void aLongTestInNoSliceIsAnError() throws IOException {
        TierFilter filter = filter(Map.of("sfo.tiers", "quick"));
        assertThatThrownBy(() -> filter.selects(Tier.LONG, "CIT", "any")).hasMessageContaining("CIT");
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
        Exec.Output summary = summarize(outcomes, ci, selection);
        assertThat(summary.exit()).as("%s", summary).isEqualTo(exit);
    }

    private Exec.Output summarize(String outcomes, boolean ci, String selection) throws Exception {
        Files.writeString(
                Files.createDirectories(root.resolve("it-tests/target")).resolve("log"),
                outcomes.replace(' ', '\t').replace(';', '\n'));
        return new Exec()
                .run(
                        Call.within(Duration.ofMinutes(1)),
                        "sh",
                        "-c",
                        "cd \"$0\" && exec env \"$@\"",
                        root.toString(),
                        "CI=" + ci,
                        Path.of("bin/test-summary").toAbsolutePath().toString(),
                        "log",
                        "quick,host",
                        selection);
    }
}
