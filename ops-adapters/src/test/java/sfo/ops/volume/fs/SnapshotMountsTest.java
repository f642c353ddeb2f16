package sfo.ops.volume.fs;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import sfo.ops.Sandbox;
import sfo.testing.HostTest;

@HostTest
class SnapshotMountsTest extends Sandbox {
    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void theAgentsOwnViewIsClosedToLocalAccountsAndLeavesNothing(boolean evicted) throws Exception {
        sh(
                "chmod 755 .; umask 22; mkdir -p group/tank; mkdir snapshot; mount -t tmpfs none snapshot; echo old >snapshot/file");
        SnapshotMounts mounts = new SnapshotMounts(EXEC, new Zfs(EXEC, List.of()));
        Path volume = dir.resolve("group/tank");
        Path point = SnapshotMounts.point(volume, ".source");
        mounts.bind(dir.resolve("snapshot"), point, call());

        assertThat(point.resolve("file")).hasContent("old");
        assertThat(attempt("setpriv", "--reuid=2001", "--regid=2001", "--clear-groups", "cat", point.resolve("file"))
                        .err())
                .contains("Permission denied");
        if (evicted) {
            mounts.evict(volume, call());
        } else {
            mounts.unmount(point, call());
        }
        assertThat(sh("ls -A group")).isEqualTo("tank");
    }
}
