package sfo.ops.share.importer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import sfo.protocol.control.Import;

/** Each restriction in an exports or ganesha.conf file is imported, refused or reported. */
class NfsImportTest {
    @TempDir
    Path dir;

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            *(sec=sys,ro,sec=krb5p,rw,no_root_squash) | true | Root_Squash
            *(sec=krb5p,rw,sec=sys) | false | Root_Squash
            -sec=sys *(rw) | true | Root_Squash
            -all_squash -rw * | false | All_Squash
            *(rw,fsid=1,mp,async,insecure_locks,nohide) | false | Root_Squash
            """)
    void importsTheRightsOfClientsWithoutKerberos(String clients, boolean readOnly, String squash) throws Exception {
        Import.Found share = Imported.of(dir, "/a " + clients).share();
        assertThat(share.readOnly()).isEqualTo(readOnly);
        assertThat(share.options().getOrDefault("Squash", "Root_Squash")).isEqualTo(squash);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            all(rw) | names are not resolved
            *(ro=host) | ro=host
            *(rw,allsquash) | allsquash
            *(refer=/b@host) | refer=
            *(xprtsec=mtls) | TLS
            """)
    void refusesAnExportThatCannotBeEnforced(String clients, String reason) throws Exception {
        assertThat(Imported.of(dir, "/a " + clients).refusal()).contains(reason);
    }

    @Test
    void joinsTheLinesOfOnePathAcrossFiles() throws Exception {
        assertThat(Imported.of(dir, "/a *(rw)", "/a/ 10.0.0.1(ro)").refusal()).contains("10.0.0.1");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            EXPORT_DEFAULTS { SecType = krb5p; } | '' | krb5p
            EXPORT_DEFAULTS { SecType = krb5p; } %include "1.conf" | '' | krb5p
            EXPORT_DEFAULTS { CLIENT { Clients = 10.0.0.1; Access_Type = RO; } } | '' | CLIENT
            %include absent.conf | '' | absent.conf
            %url rados://pool/object | '' | rados://
            NFS_CORE_PARAM { Bind_Addr = 127.0.0.1; } | '' | Bind_Addr
            NFS_CORE_PARAM { Protocols = 4; } | Protocols = 3; | NFS_CORE_PARAM
            LOG {} | Transports = RDMA; | RDMA
            LOG {} | MaxOffsetWrite = 4096; | 4096
            LOG {} | Clients = 10.0.0.1; | CLIENT block
            LOG {} | Protocols = 4; Protocols = 3; | one value
            """)
    void refusesAGaneshaExportThatCannotBeEnforced(String otherFile, String own, String reason) throws Exception {
        assertThat(Imported.of(dir, export(own), otherFile).refusal()).contains(reason);
    }

    @Test
    void appliesServerSettingsFromAnIncludedDirectory() throws Exception {
        Files.writeString(
                Files.createDirectory(dir.resolve("d")).resolve("base.conf"),
                "NFS_CORE_PARAM { NFS_Protocols = 4; Bind_Addr = 10.0.0.1; } EXPORT_DEFAULTS { Squash = AllSquash; }");
        Import.Found share = Imported.of(dir, export("Attr_Expiration_Time = 0;") + "~%dir d")
                .share();
        assertThat(share.options()).isEqualTo(Map.of("Protocols", "4", "Squash", "All_Squash"));
        assertThat(share.warnings()).singleElement().asString().contains("Bind_Addr");
    }

    @Test
    void aMissingSemicolonDoesNotHideARestriction() throws Exception {
        assertThatThrownBy(() -> Imported.of(dir, export("Tag = a SecType = krb5p;")))
                .hasMessageContaining("missing semicolon");
    }

    private static String export(String settings) {
        return "EXPORT { Path = /a; Access_Type = RW; " + settings + " }";
    }
}
