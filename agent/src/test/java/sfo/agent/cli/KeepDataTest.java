package sfo.agent.cli;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import sfo.protocol.control.Requests;
import sfo.protocol.model.Volume;

/** Tests {@code --keep-data}. The fake agent runs on b and finds a 1 GiB pool named "old" on every device. */
class KeepDataTest {
    private static final String CREATE = "volume create g1/x --keep-data --backing b=/dev/sdb";

    private final FakeOperations agent = new FakeOperations();
    private final FakeConsole script = FakeConsole.script();

    private void assertOnlyChecked() {
        assertThat(agent.asked).isNotEmpty().allMatch(request -> ((Requests.NewVolumes) request).dryRun());
    }

    @Test
    void sizeAndTypeComeFromTheDevice() {
        assertThat(script.types(agent, CREATE + " -y")).isZero();

        Requests.NewVolumes request = (Requests.NewVolumes) agent.asked.get(agent.asked.size() - 1);
        assertThat(request.keepData()).isTrue();
        assertThat(request.dryRun()).isFalse();
        assertThat(request.volumes().get(0).bytes()).isEqualTo(1L << 30);
        assertThat(request.volumes().get(0).fileSystem()).isEqualTo(Volume.FileSystem.ZFS);
        assertThat(script.out.toString()).startsWith("Pool old will be renamed to g1.x");
    }

    @Test
    void aPoolIsNotRenamedWithoutConsent() {
        assertThat(FakeConsole.person("no").types(agent, CREATE)).isEqualTo(3);
        assertThat(script.types(agent, CREATE)).isEqualTo(2);
        assertOnlyChecked();
    }

    @Test
    void aDryRunAsksTheAgentToCheck() {
        assertThat(script.types(agent, CREATE + " --size 1G --fs zfs --dry-run"))
                .isZero();
        assertThat(script.types(agent, "volume create g1/x --size 1G --dry-run"))
                .isZero();
        assertThat(agent.asked).hasSize(2);
        assertOnlyChecked();
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            g1/x --backing b=/dev/sdb --size 2G | 1073741824
            g1/x --backing b=/dev/sdb --fs ext4 | zfs
            g1/x --backing a=/dev/sdb           | b=DEVICE
            g1/x --btrfs /srv/pool/x            | --keep-data
            g1 --drbd web-*                     | pattern
            """)
    void conflictingOptionsAreRejected(String arguments, String message) {
        assertThat(script.types(agent, "volume create " + arguments + " --keep-data -y"))
                .isEqualTo(2);
        assertThat(script.err.toString()).contains(message);
        assertThat(agent.asked).isEmpty();
    }
}
