package sfo.agent.cli;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import sfo.protocol.control.Requests;

class EngineOptionTest {
    private static final String CREATE = "volume create g1/x --engine drbd --backing a=/dev/sdb ";

    private final FakeOperations agent = new FakeOperations();
    private final FakeConsole script = FakeConsole.script();

    @Test
    void theSizeIsLeftToTheAgent() {
        assertThat(script.types(agent, CREATE + "--backing b=/dev/sdc --dry-run"))
                .isZero();

        Requests.NewVolumes request = (Requests.NewVolumes) agent.asked.get(0);
        assertThat(request.managedDrbd()).isTrue();
        assertThat(request.dryRun()).isTrue();
        assertThat(request.volumes().get(0).bytes()).isZero();
    }

    @Test
    void aConversionNeedsConsentAndItsDryRunDoesNot() {
        assertThat(script.types(agent, "volume convert tank")).isNotZero();
        assertThat(script.types(agent, "volume convert tank --dry-run")).isZero();
        assertThat(script.types(agent, "volume convert tank -y")).isZero();
        assertThat(agent.asked).containsExactly("convert g1/tank as a dry run", "convert g1/tank");
    }

    @ParameterizedTest
    @CsvSource({
        "--wipe, for each of a",
        "--backing b=/srv/file, a block device under /dev",
        "--backing b=/dev/x;y, a block device under /dev",
        "--backing b=/dev/sdc --mode async, can be combined with --engine drbd",
        "--drbd r0, can be combined with --engine drbd"
    })
    void badArgumentsAreRefused(String arguments, String error) {
        assertThat(script.types(agent, CREATE + arguments)).isEqualTo(2);
        assertThat(script.err.toString().replaceAll("\\s+", " ")).contains(error);
        assertThat(agent.asked).isEmpty();
    }
}
