package sfo.ops.share.importer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.tuple;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import sfo.protocol.control.Import;
import sfo.protocol.model.NfsExport;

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
            10.0.0.256(rw) | literal IPv4
            gss/krb5i(rw) | Kerberos
            *(anonuid=nobody) | a number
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
        assertThat(rules(Imported.of(dir, "/a *(rw)", "/a/ 10.0.0.1(ro)"))).isEqualTo("10.0.0.1(ro) *(rw)");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            *(ro) @all(rw) *.a.b(ro) 10.0.0.0/8(rw) host(ro) | host(ro) 10.0.0.0/8(rw) *.a.b(ro) @all(rw) *(ro)
            10.0.0.0/8(ro) 10.0.0.0/24(rw) | 10.0.0.0/8(ro) 10.0.0.0/24(rw)
            host(ro) host(rw) *(rw) | host(ro) *(rw)
            10.0.0.9 (rw) | 10.0.0.9(ro) *(rw)
            -rw a(insecure) b(anonuid=-2) | a(insecure,anonuid=65534) b(secure,anonuid=4294967294)
            10.0.0.9(sec=krb5p) gss/krb5(rw) *(ro) | 10.0.0.9(none) *
            10.0.0.9(sec=krb5p) 10.1.0.0/16(ro) | ''
            *.a.b(rw) 0.0.0.0/0(ro) | 0.0.0.0/1(ro) 128.0.0.0/1(ro) *.a.b(rw)
            192.168.1.*(rw) *(ro) | 192.168.1.0/24(rw) *(ro)
            """)
    void ordersClientsAsTheKernelMatchesThem(String clients, String rules) throws Exception {
        assertThat(rules(Imported.of(dir, "/a " + clients))).isEqualTo(rules);
    }

    @Test
    void nfsV4PathsAreRelativeToTheExportWithFsidZero() throws Exception {
        Imported imported = Imported.of(dir, "/srv/nfs/a *(ro)~/srv/nfs -fsid=root *(ro)~/srv/nfs2 *(ro,fsid=01)");
        assertThat(imported.shares())
                .extracting(
                        share -> share.options().get(NfsExport.MOUNT_PATH),
                        share -> share.options().get(NfsExport.MOUNT_PATH_V4))
                .containsExactly(tuple("/srv/nfs/a", "/a"), tuple("/srv/nfs", "/"), tuple("/srv/nfs2", "none"));
    }

    @Test
    void appliesTheClientBlocksOfTheDefaultsAndSaysSo() throws Exception {
        Imported imported =
                Imported.of(dir, export(""), "EXPORT_DEFAULTS { CLIENT { Clients = 10.0.0.1; Access_Type = RO; } }");
        assertThat(rules(imported)).isEqualTo("10.0.0.1(ro) *(rw)");
        assertThat(imported.share().warnings()).anyMatch(warning -> warning.contains("Ganesha 4.3 ignores"));
    }

    @Test
    void refusesTheSecondExportWithOneId() throws Exception {
        Imported imported = Imported.of(dir, export("Export_Id = 1;") + export("Export_Id = 1;"));
        assertThat(imported.shares()).hasSize(1);
        assertThat(imported.items().get(1).toString()).contains("Ganesha does not serve this export");
    }

    @Test
    void includesOnlyTheFilesThatMatchAPattern() throws Exception {
        Path included = Files.createDirectory(dir.resolve("d"));
        Files.writeString(included.resolve("a.conf"), export(""));
        Files.writeString(included.resolve("a.conf.old"), export(""));
        assertThat(Imported.of(dir, "%dir d/*.conf").shares()).hasSize(1);
    }

    private static String rules(Imported imported) {
        return imported.share().options().getOrDefault(NfsExport.RULES, "");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            EXPORT_DEFAULTS { SecType = krb5p; } | '' | krb5p
            EXPORT_DEFAULTS { SecType = krb5p; } %include "1.conf" | '' | krb5p
            LOG {} | CLIENT { Clients = a; Access_Type = MDONLY; } | MDONLY
            LOG {} | CLIENT { Clients = a; Manage_Gids = true; } | the same Manage_Gids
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
        assertThat(share.options()).isEqualTo(Map.of("Protocols", "4", "Squash", "All_Squash", "Mount_Path", "/p"));
        assertThat(share.warnings()).singleElement().asString().contains("Bind_Addr");
    }

    @Test
    void aMissingSemicolonDoesNotHideARestriction() throws Exception {
        assertThatThrownBy(() -> Imported.of(dir, export("Tag = a SecType = krb5p;")))
                .hasMessageContaining("missing semicolon");
    }

    private static String export(String settings) {
        return "EXPORT { Path = /a; Pseudo = /p; Access_Type = RW; " + settings + " }";
    }
}
