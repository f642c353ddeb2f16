package sfo.ops.linux;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import sfo.ops.exec.Exec;
import sfo.protocol.control.Views.PluginView;
import sfo.testing.HostTest;

class VersionsTest {
    private static String version(String plugin, String family) {
        return Versions.of(new PluginView(plugin, family, "", true, List.of()), new Exec());
    }

    @ParameterizedTest
    @HostTest
    @CsvSource({
        "PrimaryVolume, qemu-storage-daemon",
        "Drbd, drbdadm",
        "BtrfsSnapshots, btrfs",
        "DiskReservations, sg_persist",
        "IscsiSessions, iscsiadm",
        "MountedVolume, mount",
        "GroupHost, ip",
        "IsolationLease, nft",
        "SmbServer, smbd",
        "NfsServer, ganesha.nfsd",
        "IscsiServer, tgtd",
        "'auto-sync, auto-tier', rsync"
    })
    void readsTheVersionOfEachProgram(String plugin, String program) {
        assumeTrue(Exec.find(program).isPresent(), program + " is not installed");
        assertThat(version(plugin, "any")).matches("\\d+(\\.\\d+)+");
    }

    @Test
    void aMissingProgramHasNoVersion() {
        assertThat(version("AnsweringShares", "share")).isEmpty();
        assertThat(version("fence_of_nobody", "fence")).isEmpty();
    }
}
