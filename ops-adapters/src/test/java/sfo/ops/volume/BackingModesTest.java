package sfo.ops.volume;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import sfo.ops.Samples;
import sfo.ops.Sandbox;
import sfo.protocol.model.Volume;
import sfo.testing.HostTest;

@HostTest
class BackingModesTest extends Sandbox {
    private final Backing backing =
            new Backing(dir.resolve("tank.img"), Samples.volume("tank", 64L << 20, Volume.FileSystem.EXT4));

    @Test
    void aNewFileIsClosedToLocalAccounts() throws Exception {
        backing.make();

        assertThat(sh("stat -c %a tank.img")).isEqualTo("600");
    }

    @Test
    void closesTheFilesOfAnEarlierRelease() throws Exception {
        sh("umask 22; touch tank.img tank.kept-2a other");
        backing.closeToOthers();

        assertThat(sh("stat -c %a tank.img tank.kept-2a other").lines()).containsExactly("600", "600", "644");
    }
}
