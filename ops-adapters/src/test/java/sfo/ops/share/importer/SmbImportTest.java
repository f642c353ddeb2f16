package sfo.ops.share.importer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import sfo.ops.exec.Exec;
import sfo.protocol.control.Import;
import sfo.testing.HostTest;

/** Each restriction in an smb.conf is imported, refused or reported. */
@HostTest
class SmbImportTest {
    @TempDir
    Path dir;

    @BeforeAll
    static void tools() {
        assumeTrue(Exec.find("testparm").isPresent(), "testparm: apt-get install samba-common-bin");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            smb encrypt = mandatory | '' | smb encrypt | required
            server smb encrypt = required | smb encrypt = desired | smb encrypt | required
            server signing = mandatory | '' | smb encrypt | required
            min protocol = SMB3 | '' | smb encrypt | required
            FollowSymlinks = false | '' | follow symlinks | No
            '' | dont descend = "private" | dont descend | private
            deny hosts = 10.0.0.1 | hosts deny = 10.0.0.2 | hosts deny | 10.0.0.1 10.0.0.2
            """)
    void importsTheEffectiveValue(String global, String own, String key, String value) throws Exception {
        assertThat(read(global, own).share().options()).isEqualTo(Map.of(key, value));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            hosts allow = 10.0.0.60 | hosts allow = 10.0.0.0/24 | 10.0.0.60
            hosts allow = 10.0. | hosts allow = ALL | 10.0.0.0/16
            hosts allow = 10.0. | hosts deny = 10.1.0.1 | 10.0.0.0/16
            hosts deny = 10.0.0.1 | hosts allow = 10.0.0.0/30~hosts deny = ALL | 10.0.0.0/32 10.0.0.2/31
            hosts allow = fd00::/16 10. | hosts allow = fd00::1 fe00::1 | fd00::1
            """)
    void admitsOnlyClientsThatPassBothLists(String global, String own, String clients) throws Exception {
        Import.Found share = read(global, own).share();
        assertThat(share.clients()).containsExactly(clients.split(" "));
        assertThat(share.options()).isEmpty();
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            include = absent.conf | '' | absent.conf
            include = registry | '' | registry
            '' | include = %m.conf | %m.conf
            hosts allow = 10.0.0.1 | hosts allow = 10.0.0.2 | both [global] and the share
            hostname lookups = yes | hosts deny = .example.com | .example.com
            vfs objects = acl_tdb | acl_tdb:Ignore System ACLs = true | module acl_tdb
            vfs objects = recycle readonly | '' | module readonly
            '' | path = /s/%m | no variables other than
            '' | force user = %U~public = yes | on a guest share
            exec = /bin/false | preexec close = yes | who may connect
            ntlm auth = disabled | '' | Kerberos
            root dir = /jail | '' | root directory
            server signing = required | public = yes | server signing
            smb encrypt = off | smb encrypt = required | agrees with
            interfaces = lo~bind interfaces only = yes | '' | local share
            winbind use default domain = yes | invalid users = bob | invalid users = bob
            """)
    void refusesWhatCannotBeEnforced(String global, String own, String reason) throws Exception {
        assertThat(read(global, own).refusal()).contains(reason);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            '' | guest ok = yes | becomes a guest
            vfs objects = acl_xattr | '' | Windows ACLs
            vfs objects = zfsacl | '' | no longer enforced
            vfs objects = shadow_copy2 | '' | Previous Versions
            map to guest = bad user | path = /s/%U~public = yes | Guests can no longer connect
            min protocol = NT1 | '' | SMB 1
            security = ads~realm = X.EXAMPLE | '' | sfo domain join
            vfs objects = recycle | recycle:repository = /trash | instead of /trash
            obey pam restrictions = yes | '' | PAM
            """)
    void reportsWhatChanges(String global, String own, String warning) throws Exception {
        assertThat(read(global, own).share().warnings())
                .singleElement()
                .asString()
                .contains(warning);
    }

    @Test
    void acceptsHarmlessSettings() throws Exception {
        assertThat(read(
                                "map to guest = bad user~min protocol = SMB2~lock directory = /absent",
                                "public = yes~vfs objects = fruit streams_xattr~postexec = /bin/true")
                        .share()
                        .warnings())
                .isEmpty();
    }

    @Test
    void aMissingIncludeRefusesItsShareAndTheCopies() throws Exception {
        assertThat(Imported.of(dir, "[a]~path = /a~include = absent~[b]~copy = a~[c]~path = /c")
                        .share()
                        .name())
                .isEqualTo("c");
    }

    @Test
    void readsSeveralFilesAsOneConfiguration() throws Exception {
        assertThat(Imported.of(
                                dir,
                                "[a]~path = /a~include = /absent/2.conf",
                                "valid users = bob",
                                "[global]~smb encrypt = required")
                        .share()
                        .options())
                .isEqualTo(Map.of("valid users", "bob", "smb encrypt", "required"));
        assertThat(Imported.of(dir, "[a]~path = /a", "[A]~public = yes").refusal())
                .contains("only one of");
        assertThatThrownBy(() -> Imported.of(dir, "[a]~path = /a", "[global]~public = no", "[global]~public = yes"))
                .hasMessageContaining("Import each server separately");
        assertThatThrownBy(() -> read("", "include = 1.conf")).hasMessageContaining("include loop");
        assertThatThrownBy(() -> read("config backend = registry", "")).hasMessageContaining("net conf list");
    }

    @Test
    void readsAFileSavedOnWindows() throws Exception {
        assertThat(Imported.of(dir, "\uFEFF[a]\r\npath = \"/a\"\r\nvalid users = bob \\\r\n eve\r\n")
                        .share()
                        .options())
                .isEqualTo(Map.of("valid users", "bob eve"));
    }

    @Test
    void homesWithoutAPathAreExpectedUnderHome() throws Exception {
        Import.Found homes = Imported.of(dir, "[homes]~valid users = %S").share();
        assertThat(homes.path()).isEqualTo("/home/%S");
        assertThat(homes.warnings()).singleElement().asString().contains("/home/USER");
    }

    @Test
    void importsModulesWithTheirGlobalParameters() throws Exception {
        assertThat(read("vfs objects = acl_xattr full_audit~ACL_xattr : IgnoreSystem ACLs = yes~fruit:model = x", "")
                        .share()
                        .options())
                .isEqualTo(Map.of("vfs objects", "acl_xattr", "acl_xattr:ignore system acls", "yes", "audit", "yes"));
    }

    private Imported read(String global, String own) throws Exception {
        return Imported.of(dir, "[global]~" + global + "~[s]~path = /s~" + own);
    }
}
