package sfo.testing;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import sfo.ops.api.Call;
import sfo.ops.exec.Exec;

/** Tests which steps {@code .ci/run} starts and stops, using fake steps. */
@LongTest
class CiScheduleTest {
    @TempDir
    Path root;

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            # seconds for slices | deadline | each slice does | exit code | outcomes of the two slices
            900 | 4740 | true                      | 0 | passed passed
            0   | 4740 | true                      | 0 | ''
            900 | 4740 | false                     | 1 | FAILED FAILED
            900 | 20   | sleep 99                  | 0 | stopped
            900 | 20   | echo failed: x; sleep 99  | 1 | FAILED
            """)
    void runsSlicesAfterSlowFixedStepsUntilTheDeadline(
            int sliceSeconds, int deadline, String slice, int exit, String outcomes) throws Exception {
        Exec.Output run = run(sliceSeconds, deadline, "slice-*) " + slice);

        assertThat(run.exit()).as("%s", run).isEqualTo(exit);
        assertThat(outcomes("slice-")).isEqualTo(outcomes);
    }

    @Test
    void runsTheRecommendedSetupOnItsImageWithoutTimeForSlices() throws Exception {
        Exec.Output run = run(0, 4740, "machine-image) touch image ;; recommended) test ! -e image");

        assertThat(run.exit()).as("%s", run).isEqualTo(1);
        assertThat(outcomes("recommended")).isEqualTo("FAILED");
    }

    @Test
    void runsTheChecksBesideOtherStepsAndEndsThemAllBeforeTheScenarios() throws Exception {
        Exec.Output run = run(0, 4740, """
                checks) timeout 60 sh -c 'until [ -e begun ]; do sleep 0.1; done' ;;
                simulate) false ;;
                machine-image) touch begun; sleep 2; touch image ;;
                demo-embedded) test -e image""");

        assertThat(run.exit()).as("%s", run).isEqualTo(1);
        assertThat(outcomes("simulate")).isEqualTo("FAILED");
        for (String step : List.of("checks", "machine-image", "demo-embedded")) {
            assertThat(outcomes(step)).as(step).isEqualTo("passed");
        }
    }

    @Test
    void aFixedStepThatTheDeadlineStopsFailsTheRun() throws Exception {
        Exec.Output run = run(900, 1, "recommended) sleep 2 ;; host) sleep 99");
        assertThat(run.exit()).as("%s", run).isEqualTo(1);
        assertThat(outcomes("recommended")).isEqualTo("passed");
        assertThat(outcomes("host")).isEqualTo("FAILED");
    }

    @ParameterizedTest
    @CsvSource({"safety, 1", "recommended, 1", "smb, 0"})
    void aTimeoutIsRepeatedOnlyOutsideTheSafetySteps(String step, int exit) throws Exception {
        String script = """
                cd "$0"; mkdir -p .ci it-tests/target; cp "$1" .ci/step; echo "$2 AnIT" >it-tests/slices.txt
                install /dev/stdin mvnw <<'END'
                #!/bin/sh
                for word; do case $word in -Doutcomes.file=*) echo AnIT >"it-tests/target/${word#*=}.repeat"; exit 1 ;; esac; done
                END
                SFO_FLAKY=flaky .ci/step "$2"
                """;
        Exec.Output run = new Exec()
                .run(
                        Call.within(Duration.ofMinutes(2)),
                        "sh",
                        "-ec",
                        script,
                        root.toString(),
                        Path.of("../.ci/step").toRealPath().toString(),
                        step);

        assertThat(run.exit()).as("%s", run).isEqualTo(exit);
    }

    @Test
    void endsWithTheFailuresOfEveryStep() throws Exception {
        Exec.Output run = run(0, 4740, "safety|host) echo \"[ERROR]   $1.test\"; seq 100; false");

        assertThat(run.out().substring(run.out().lastIndexOf("========")))
                .contains("[ERROR]   safety.test", "[ERROR]   host.test");
    }

    /** @param steps the cases of a shell's case statement on the step's name. Other steps pass */
    private Exec.Output run(int sliceSeconds, int deadline, String steps) throws Exception {
        return new Exec()
                .run(
                        Call.within(Duration.ofMinutes(2)),
                        "sh",
                        "-ec",
                        """
                cd "$0"; mkdir .ci it-tests; cp "$1" .ci/run
                printf 'recommended RIT\\nslice-1 AIT\\nslice-2 BIT\\n' >it-tests/slices.txt
                printf '#!/bin/sh\\ncase $1 in %s ;; esac\\n' "$2" | install /dev/stdin .ci/step
                SFO_CI_LAST_START=0 SFO_CI_SLICE_SECONDS=$3 SFO_CI_DEADLINE=$4 .ci/run
                """,
                        root.toString(),
                        Path.of("../.ci/run").toRealPath().toString(),
                        steps,
                        "" + sliceSeconds,
                        "" + deadline);
    }

    private String outcomes(String prefix) throws IOException {
        return Files.readAllLines(root.resolve("it-tests/target/ci/last.tsv")).stream()
                .filter(line -> line.startsWith(prefix))
                .map(line -> line.split("\t")[1])
                .collect(Collectors.joining(" "));
    }
}
