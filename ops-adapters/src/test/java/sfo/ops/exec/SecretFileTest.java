package sfo.ops.exec;

import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static sfo.ops.Sandbox.call;

import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import sfo.ops.api.HostException;

class SecretFileTest {
    @ParameterizedTest
    @ValueSource(strings = {"mkfifo ", "dd if=/dev/null bs=1024k seek=4096 of="})
    @Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
    void refusesAFifoAndAHugeFile(String making, @TempDir Path folder) throws Exception {
        Path file = folder.resolve("secret");
        new Exec().need(call(), "sh", "-c", "umask 077; " + making + file);
        assertThatThrownBy(() -> SecretFile.lines(file))
                .hasMessage(file + ": expected a regular file of at most 64 KiB");
    }

    @Test
    void namesAMissingFileWithoutAJavaClass(@TempDir Path folder) {
        Path file = folder.resolve("secret");
        assertThatThrownBy(() -> SecretFile.lines(file))
                .isInstanceOf(HostException.class)
                .hasMessageContaining(file.toString())
                .hasMessageNotContaining("java.");
    }
}
