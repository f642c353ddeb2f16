package sfo.ops.share.importer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;
import static sfo.ops.Sandbox.call;

import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import sfo.ops.Samples;
import sfo.ops.exec.Exec;
import sfo.ops.share.nfs.NfsConf;
import sfo.ops.share.smb.SmbConf;
import sfo.protocol.control.Import;
import sfo.protocol.model.Invalid;
import sfo.protocol.model.Share;
import sfo.protocol.model.Share.Protocol;
import sfo.protocol.plan.Resource;
import sfo.testing.HostTest;

/** Imports configuration files like those of long-lived, manually maintained servers. */
@Timeout(20)
class ShareImporterTest {
    @TempDir
    Path folder;

    @Test
    void readsExportsWithTheirAccessRules() throws Exception {
        List<Import.Item> items = old("exports");
        assertThat(found(items))
                .extracting(Import.Found::path)
                .containsExactly(
                        "/srv/projects",
                        "/srv/build",
                        "/srv/old scans",
                        "/srv/scans 2",
                        "/srv/media/film",
                        "/srv/both",
                        "/srv/blank",
                        "/srv/byname",
                        "/srv/two",
                        "/srv/world",
                        "/home");
        assertThat(found(items))
                .allSatisfy(share -> assertThat(share.protocol()).isEqualTo(Protocol.NFS))
                .extracting(Import.Found::readOnly)
                .containsExactly(false, false, true, true, true, false, false, false, false, true, false);
        assertThat(share(items, "/srv/projects").clients()).containsExactly("10.0.0.0/24", "10.1.0.7");
        assertThat(share(items, "/srv/projects").lost()).isEmpty();
        assertThat(share(items, "/srv/build").options())
                .containsEntry("Squash", "No_Root_Squash")
                .doesNotContainKey("PrivilegedPort");
        assertThat(share(items, "/srv/build").clients()).containsExactly("10.0.0.0/24", "build*.example.com");
        assertThat(share(items, "/srv/old scans").options())
                .isEqualTo(Map.of(
                        "Mount_Path",
                        "/srv/old scans",
                        "PrivilegedPort",
                        "true",
                        "Squash",
                        "All_Squash",
                        "Anonymous_Uid",
                        "1001",
                        "Anonymous_Gid",
                        "100"));
        assertThat(share(items, "/srv/media/film").lost()).containsExactly("async", "crossmnt");
        assertThat(share(items, "/srv/two").clients()).containsExactly("10.0.0.1", "10.0.0.2");
        assertThat(share(items, "/srv/world").clients()).isEmpty();
    }

    @Test
    void skipsAndExplainsExportThatWouldWidenAccess() throws Exception {
        Map<String, String> why = skipped(old("exports"));
        assertThat(why.keySet()).containsExactlyInAnyOrder("/srv/secret", "relative");
        assertThat(why.get("/srv/secret")).contains("sec=krb5p", "does not support Kerberos");
    }

    @Test
    void ganeshasExportsInheritAndAreNamedByTheirPseudoPath() throws Exception {
        List<Import.Item> items = old("ganesha.conf");
        assertThat(found(items)).extracting(Import.Found::name).containsExactly("/export/vm", "/limited", "/but-one");
        Import.Found images = share(items, "/srv/vm images");
        assertThat(images.options())
                .isEqualTo(Map.of("Squash", "No_Root_Squash", "Protocols", "4", "Mount_Path", "/export/vm"));
        assertThat(images.readOnly()).isFalse();
        assertThat(images.clients()).isEmpty();
        assertThat(images.lost()).containsExactly("transports = TCP");
        Import.Found limited = share(items, "/srv/limited");
        assertThat(limited.clients()).containsExactly("10.0.0.0/24", "10.1.0.7", "127.0.0.1");
        assertThat(limited.readOnly()).isTrue();
        assertThat(limited.options()).isEqualTo(Map.of("PrivilegedPort", "true", "Mount_Path", "/limited"));
        assertThat(share(items, "/srv/but-one").options()).containsEntry("Client_Rules", "10.0.0.66(none) *");

        Map<String, String> why = skipped(items);
        assertThat(why.get("/srv/ceph")).contains("CEPH");
        assertThat(why.get("/srv/nobody")).contains("RO or RW");
        assertThat(why).containsKey("[global] NFS_CORE_PARAM, LOG");
    }

    @Test
    void importsTheGeneratedConfiguration() throws Exception {
        List<Import.Item> items =
                ShareImporter.read(List.of(resource("/sfo/ops/share/ganesha.conf")), new Exec(), call());
        assertThat(found(items)).extracting(Import.Found::name).containsExactly("/home", "/limited");
    }

    @Test
    @HostTest
    void smbConfIsReadAsSambaUnderstandsIt() throws Exception {
        assumeTrue(Exec.find("testparm").isPresent(), "testparm: apt-get install samba-common-bin");
        List<Import.Item> items = old("smb.conf");
        assertThat(found(items))
                .extracting(Import.Found::name)
                .containsExactlyInAnyOrder("docs", "open", "domain", "old docs", "homes", "mine", "macro", "but-one");
        Import.Found docs = share(items, "/srv/docs");
        assertThat(docs.readOnly()).isFalse();
        assertThat(docs.guest()).isFalse();
        assertThat(docs.clients()).containsExactly("127.0.0.0/8", "10.0.0.0/24");
        assertThat(docs.options())
                .as("with what [global] says of all shares")
                .isEqualTo(Map.of(
                        "comment",
                        "Letters & more",
                        "create mask",
                        "0660",
                        "smb encrypt",
                        "required",
                        "vfs objects",
                        "recycle",
                        "recycle:keeptree",
                        "yes",
                        "valid users",
                        "@staff bob"));
        assertThat(docs.lost()).isEmpty();
        assertThat(share(items, "/srv/domain").options()).containsEntry("valid users", "OFFICE\\bob");
        Import.Found open = share(items, "/srv/open");
        assertThat(open.guest()).isTrue();
        assertThat(open.readOnly()).isTrue();
        assertThat(open.clients()).as("the global list still applies").isEqualTo(docs.clients());

        Map<String, String> why = skipped(items);
        assertThat(why.get("[printers]")).contains("printers");
        assertThat(why.get("[off]")).contains("an enabled share");
        assertThat(why.get("[global]")).contains("workgroup").doesNotContain("create mask");
        assertThat(why).containsKey("[global] unknown parameter \"colour\"");
    }

    /** One share that cannot be served would make the whole import fail. */
    @Test
    void everyImportedShareCanBeServed() throws Exception {
        Map<String, String> mounts = Map.of("tank", "/sfo/tank");
        List<Import.Item> exports = new ArrayList<>(old("exports"));
        exports.addAll(old("ganesha.conf"));
        assertThat(NfsConf.render(new Resource.NfsServer("office", shares(exports), mounts, "/sfo/tank/.sfo")))
                .contains("/sfo/tank/srv/old scans", "No_Root_Squash", "PrivilegedPort = true");
        if (Exec.find("testparm").isPresent()) {
            List<Share> shares = shares(old("smb.conf"));
            assertThat(SmbConf.render(new Resource.SmbServer("office", shares, mounts, "/sfo/tank/.sfo"), folder))
                    .contains("valid users = @staff bob");
        }
    }

    private static List<Share> shares(List<Import.Item> items) {
        List<Share> shares = new ArrayList<>();
        for (Import.Found one : found(items)) {
            int id = shares.size() + 1;
            String path = one.path().substring(1);
            shares.add(Samples.imported(one, "s" + id, id, path));
        }
        return shares;
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            hello                                       | smb.conf ([NAME]
            <project name="x">${y}</project>            | EXPORT { ... }
            EXPORT { Path = /srv; FSAL { Name = VFS; }  | a } for each {; block export is not closed
            EXPORT { Path = "/srv                       | a closing quote
            EXPORT { Path = /srv; } }                   | a { before each }
            """)
    void errorNamesMalformedFileAndExpectation(String text, String expected) {
        assertThatThrownBy(() -> read(text)).isInstanceOf(Invalid.class).hasMessageContainingAll("file \"", expected);
    }

    @Test
    void reportsAMissingOversizedOrEmptyFile() throws Exception {
        assertThatThrownBy(() -> ShareImporter.read(List.of(folder.resolve("no")), new Exec(), call()))
                .isInstanceOf(Invalid.class)
                .hasMessageContaining("an existing file");
        assertThatThrownBy(() -> read("#".repeat(600_000)))
                .isInstanceOf(Invalid.class)
                .hasMessageContaining("512 KiB");
        assertThat(skipped(read("# none yet\n"))).containsValue("the file is empty or contains only comments");
    }

    @Test
    void skipsTruncatedExportAndImportsOthers() throws Exception {
        List<Import.Item> items = read("/srv/a *(ro)\n/srv/b 10.0.0.0/24(rw,sy");
        assertThat(found(items)).extracting(Import.Found::path).containsExactly("/srv/a");
        assertThat(skipped(items).get("/srv/b")).contains("CLIENT(OPTION,...)");
        assertThat(found(read("/srv/a *(ro) \\"))).hasSize(1);
    }

    @Test
    @Timeout(300)
    void parsesThousandsOfExportsAndNoise() throws Exception {
        String many = IntStream.range(0, 5000)
                .mapToObj(i -> "/srv/projects/" + i + " 10.0.0.0/24(rw,sync,no_subtree_check)\n")
                .collect(Collectors.joining());
        assertThat(found(read(many))).hasSize(5000);
        for (String noise : List.of("\\", "\"", "(", "{}", "{", "a{b=c;}", "b=c;", "\n", "/", "%x ", "'", ",")) {
            for (String kind : List.of("/srv ", "EXPORT {", "EXPORT { Path = /a; ")) {
                assertThat(readOrRefused(kind + noise.repeat(100_000 / noise.length())))
                        .hasSizeLessThan(2);
            }
        }
        long seed = System.nanoTime() & 0xffff;
        byte[] bytes = new byte[100_000];
        new Random(seed).nextBytes(bytes);
        for (String kind : List.of("/srv ", "EXPORT {")) {
            String text = kind + new String(bytes, StandardCharsets.ISO_8859_1).replace('[', ' ');
            // Any line that begins with a path can be a valid export.
            long paths = Pattern.compile("(?m)^[\\s\\x1c-\\x1f\"]*/")
                    .matcher(text)
                    .results()
                    .count();
            assertThat(readOrRefused(text)).as("seed %d", seed).hasSizeLessThanOrEqualTo((int) paths);
        }
    }

    private List<Import.Found> readOrRefused(String text) throws Exception {
        try {
            return found(read(text));
        } catch (Invalid refused) {
            assertThat(refused).hasMessageContaining("expected");
            return List.of();
        }
    }

    private List<Import.Item> read(String text) throws Exception {
        return ShareImporter.read(List.of(Files.writeString(folder.resolve("settings"), text)), new Exec(), call());
    }

    private static List<Import.Item> old(String name) throws Exception {
        return ShareImporter.read(List.of(resource("old/" + name)), new Exec(), call());
    }

    private static Path resource(String name) throws Exception {
        return Path.of(Objects.requireNonNull(ShareImporterTest.class.getResource(name), name)
                .toURI());
    }

    private static List<Import.Found> found(List<Import.Item> items) {
        return items.stream()
                .filter(Import.Found.class::isInstance)
                .map(Import.Found.class::cast)
                .toList();
    }

    private static Import.Found share(List<Import.Item> items, String path) {
        return found(items).stream()
                .filter(share -> share.path().equals(path))
                .findFirst()
                .orElseThrow();
    }

    private static Map<String, String> skipped(List<Import.Item> items) {
        return items.stream()
                .filter(Import.Skipped.class::isInstance)
                .map(Import.Skipped.class::cast)
                .collect(Collectors.toMap(Import.Skipped::what, Import.Skipped::why));
    }
}
