package sfo.ops.volume.qemu;

import static org.assertj.core.api.Assertions.assertThat;
import static sfo.ops.Samples.claim;

import java.nio.file.Files;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import sfo.ops.Sandbox;
import sfo.ops.exec.Exec;
import sfo.ops.volume.Mirror;
import sfo.ops.volume.qemu.daemon.StorageDaemon;
import sfo.ops.volume.state.Evidence;
import sfo.protocol.model.MirrorState.Sync;
import sfo.protocol.model.Volume;
import sfo.testing.HostTest;

/** A promotion restarts the replica's daemon if a package update has replaced its code. */
@HostTest
class DaemonRenewalTest extends Sandbox {
    private final MirrorPair pair = new MirrorPair(this, new Exec(this::withOwnLibrary));

    private List<String> withOwnLibrary(List<String> argv) {
        return argv.get(0).equals(StorageDaemon.TOOL)
                ? Stream.concat(Stream.of("env", "LD_LIBRARY_PATH=" + dir), argv.stream())
                        .toList()
                : argv;
    }

    @ParameterizedTest
    @CsvSource({"true, true", "true, false", "false, true"})
    void promotionRenewsOnlyAnOutdatedDaemonAndKeepsTheData(boolean updated, boolean planned) throws Exception {
        Volume volume = serve();
        long daemon = pair.b.side().core.pid().orElseThrow();
        if (updated) {
            Files.delete(dir.resolve("libz.so.1"));
        }
        Files.writeString(pair.a.point().resolve("data/file"), "kept");
        pair.a.unmount(volume, claim(1, "a"));
        if (planned) {
            pair.a.demote(volume, claim(1, "a"));
        } else {
            pair.a.killDaemons(volume);
        }

        pair.b.promote(volume, claim(2, "b"));

        assertThat(pair.b.side().core.pid().orElseThrow() != daemon).isEqualTo(updated);
        assertThat(pair.b.side().protection.isUnchanged()).isEqualTo(Evidence.YES);
        if (planned) {
            pair.b.connect(
                    volume,
                    claim(2, "b"),
                    pair.a.openTarget(volume, claim(2, "b"), true),
                    true,
                    Mirror.OtherSide.EQUAL);
            pair.b.await(volume, Sync.REPLICATING);
        }
        pair.b.mount(volume, claim(2, "b"));
        assertThat(pair.b.point().resolve("data/file")).hasContent("kept");
    }

    @Test
    void halfInstalledUpdateIsNoReasonToRestart() throws Exception {
        Volume volume = serve();
        Files.delete(dir.resolve("libz.so.1"));
        Files.writeString(dir.resolve("libz.so.1"), "incomplete");
        assertThat(pair.b.side().core.hasWorkingUpdate(call())).isFalse();
        pair.a.unmount(volume, claim(1, "a"));
    }

    private Volume serve() throws Exception {
        Volume volume = MirrorPair.volume(Volume.FileSystem.EXT4);
        run("sh", "-ec", "cp /lib/$(uname -m)-*/libz.so.1 $0", dir);
        pair.serve(volume, claim(1, "a"));
        return volume;
    }
}
