package sfo.ops.linux;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import org.junit.jupiter.api.Test;

class SlowFlushesTest {
    @Test
    void findsTheDisksThatAPoolFlushes() {
        String pool = "\ttank ONLINE 0 0 0\n\t  /dev/sda1 ONLINE 0 0 0\n";
        String cache = "\tcache\n\t  /dev/sdc1 ONLINE 0 0 0\n";

        assertThat(SlowFlushes.poolDisks(pool + cache)).containsExactly(Path.of("/dev/sda1"));
        assertThat(SlowFlushes.poolDisks(pool + "\tlogs\t\n\t  /dev/sdb1 ONLINE 0 0 0\n" + cache))
                .containsExactly(Path.of("/dev/sdb1"));
        assertThat(SlowFlushes.poolDisks("[/dev/sdd].write_io_errs 0\n[/dev/sdd].read_io_errs 0\n"))
                .containsExactly(Path.of("/dev/sdd"));
    }
}
