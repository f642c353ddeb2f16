package sfo.ops.share.smb;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import sfo.ops.Samples;
import sfo.ops.Sandbox;
import sfo.ops.share.ServerHost;
import sfo.protocol.model.Share;
import sfo.protocol.model.SmbModules;
import sfo.testing.HostTest;

/**
 * Tests that Samba finds snapshots under the names and paths that jobs use. Plain directories stand in for the
 * snapshots.
 */
@HostTest
class PreviousVersionsOnHostTest extends Sandbox {
    private final ServerHost host = new ServerHost(this, "smbd", "smbclient");

    @ParameterizedTest
    @CsvSource({"btrfs, .snapshots, docs", "zfs, .zfs/snapshot, docs", "zfs, docs/.zfs/snapshot, ''"})
    void aClientListsAndReadsTheSnapshotsOfAllServices(String fileSystem, String snapshots, String inSnapshot)
            throws Exception {
        assumeTrue(InstalledModules.lacks().isEmpty(), "needs samba-vfs-modules");
        Path volume = dir.resolve("vol");
        write(volume.resolve("docs"), "today");
        Path all = volume.resolve(snapshots);
        write(all.resolve("nightly-2026-07-01T030000.123Z").resolve(inSnapshot), "in summer");
        write(all.resolve("every.20min-2026-01-02T234000.000Z").resolve(inSnapshot), "in winter");
        write(all.resolve("sfo-00000012-5ac3f1e0").resolve(inSnapshot), "for replication");
        Share share = Samples.guestShare(
                "docs",
                1,
                "docs",
                Map.of(
                        SmbModules.PREVIOUS_VERSIONS,
                        fileSystem,
                        SmbModules.MODULES,
                        "catia fruit streams_xattr acl_xattr"));
        new SmbServerAdapter(EXEC, host.servers("agent")).apply(host.smbServer(share), call());
        host.open();

        assertThat(host.smb("docs", "%", "allinfo sub/file").lines().filter(line -> line.startsWith("@GMT")))
                .containsExactly("@GMT-2026.07.01-03.00.00", "@GMT-2026.01.02-23.40.00");
        assertThat(host.smb("docs", "%", "get @GMT-2026.07.01-03.00.00/sub/file -"))
                .contains("in summer");
        assertThat(host.smb("docs", "%", "get @GMT-2026.01.02-23.40.00/sub/file -"))
                .contains("in winter");
        assertThat(host.smb("docs", "%", "get sub/file -")).contains("today");
    }

    private static void write(Path share, String content) throws IOException {
        Files.writeString(Files.createDirectories(share.resolve("sub")).resolve("file"), content);
    }
}
