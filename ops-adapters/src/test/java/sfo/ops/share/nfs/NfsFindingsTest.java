package sfo.ops.share.nfs;

import static org.assertj.core.api.Assertions.assertThat;
import static sfo.ops.Sandbox.call;
import static sfo.ops.Sandbox.require;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import sfo.ops.Samples;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.exec.Exec;
import sfo.protocol.model.Reason;
import sfo.protocol.model.Share;
import sfo.testing.HostTest;

@HostTest
class NfsFindingsTest {
    @TempDir
    @SuppressWarnings("NullAway.Init")
    Path volume;

    @BeforeEach
    void files() throws IOException {
        require("setfacl");
        Files.createDirectories(volume.resolve("export/a/b"));
        Files.writeString(volume.resolve("export/a/b/file"), "");
        Files.writeString(volume.resolve("libfsalvfs.so"), "nfs4_acl_release_entry");
    }

    private void setfacl(String entries, String path) throws HostException {
        new Exec().need(call(), "setfacl", "-m", entries, volume.resolve(path).toString());
    }

    private List<Reason> findings(boolean kernel, Map<String, String> options, Map<String, String> mounts)
            throws HostException {
        Share export = Samples.export("docs", 1, "export", options);
        return new NfsFindings(List.of(volume.resolve("libfsalvfs.so")))
                .of("a", List.of(export), kernel, mounts, call());
    }

    private List<Reason> findings() throws HostException {
        return findings(false, Map.of(), Map.of("tank", volume.toString()));
    }

    @ParameterizedTest
    @CsvSource({"u:2001:-, export/a/b/file", "g:2001:rx, export", "d:u:2001:r, export/a"})
    void anAclIsReportedWithItsPathAndExport(String entry, String path) throws Exception {
        assertThat(findings()).isEmpty();
        setfacl(entry, path);

        assertThat(findings()).singleElement().satisfies(reason -> {
            assertThat(reason.code()).isEqualTo("NFS-ACL-IGNORED");
            assertThat(reason.text()).startsWith(volume.resolve(path) + " in export docs has a POSIX ACL");
        });
    }

    @Test
    void aclsOutsideTheExportAndDefaultModesAreNotReported() throws Exception {
        Files.createSymbolicLink(volume.resolve("export/link"), Files.createDirectory(volume.resolve("other")));
        setfacl("u:2001:r", "other");
        setfacl("d:g::rwx", "export/a");

        assertThat(findings()).isEmpty();
    }

    @Test
    void thereIsNoWarningIfAclsAreEnforcedOrDisabledOrOnAStandby() throws Exception {
        setfacl("u:2001:r", "export");
        assertThat(findings(true, Map.of(), Map.of("tank", volume.toString()))).isEmpty();
        assertThat(findings(false, Map.of("Disable_ACL", "true"), Map.of("tank", volume.toString())))
                .isEmpty();
        assertThat(findings(false, Map.of(), Map.of())).isEmpty();
        Files.writeString(volume.resolve("libfsalvfs.so"), "\0posix_acl_2_fsal_acl\0");
        assertThat(findings()).isEmpty();
    }

    @Test
    void theSearchStopsAtItsLimits() throws Exception {
        setfacl("u:2001:r", "export/a/b/file");
        List<Path> roots = List.of(volume.resolve("export"), volume.resolve("missing"));

        assertThat(new AclSearch(3, 1).first(roots, call())).contains(volume.resolve("export/a/b/file"));
        assertThat(new AclSearch(2, 1).first(roots, call())).isEmpty();
        assertThat(new AclSearch(3, 1).first(roots, Call.within(Duration.ZERO))).isEmpty();
    }
}
