package sfo.ops.share.importer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.tuple;
import static sfo.ops.Sandbox.call;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import sfo.ops.exec.Exec;
import sfo.protocol.control.TargetImport;
import sfo.protocol.model.Invalid;

class TargetImporterTest {
    private static final String IQN = "iqn.2020-01.test.example:disk";
    private static final String SECRET = "correct-horse-battery";
    private static final String SAVECONFIG = """
            {"storage_objects": [
               {"name": "d", "plugin": "fileio", "dev": "/old/d.img", "size": 16777216, "wwn": "6f1b0c52-7c1e-4d0a-9d55-0a1b2c3d4e5f",
                "attributes": {"block_size": 512}},
               {"name": "e", "plugin": "block", "dev": "/dev/vg0/e", "readonly": false, "wwn": "e-1"}],
             "targets": [{"fabric": "iscsi", "wwn": "iqn.2020-01.test.example:disk", "tpgs": [{
               "tag": 1, "enable": true,
               "attributes": {"authentication": 1, "generate_node_acls": 0, "demo_mode_write_protect": 1},
               "portals": [{"ip_address": "0.0.0.0", "port": 3260}],
               "luns": [{"index": 0, "storage_object": "/backstores/fileio/d"}, {"index": 1, "storage_object": "/backstores/block/e"}],
               "node_acls": [{"node_wwn": "iqn.1993-08.org.debian:01:ab", "chap_userid": "esx", "chap_password": "correct-horse-battery",
                 "mapped_luns": [{"index": 0, "tpg_lun": 0, "write_protect": false}, {"index": 7, "tpg_lun": 1}]}]}]}]}
            """;

    @TempDir
    Path directory = Path.of("");

    private TargetImporter read(String text) throws IOException {
        return TargetImporter.read(List.of(Files.writeString(directory.resolve("file"), text)));
    }

    private static String target(String lines) {
        return "<target " + IQN + ">\n" + lines + "\n</target>\n";
    }

    @Test
    void tgtNumbersStoresInTheOrderOfTheirPathsAroundExplicitNumbers() throws IOException {
        assertThat(read(target("backing-store /old/z\nbacking-store /old/a"))
                        .found()
                        .get(0)
                        .luns())
                .extracting(TargetImport.FoundLun::number, TargetImport.FoundLun::path)
                .containsExactly(tuple(1, "/old/a"), tuple(2, "/old/z"));
        assertThat(read(target("""
                <backing-store /old/z>
                  lun 1
                  scsi_sn SN-1
                </backing-store>
                <backing-store "/old/a b">
                  vendor_id Acme
                </backing-store>""")).found().get(0))
                .extracting(TargetImport.Found::luns, TargetImport.Found::lost)
                .containsExactly(
                        List.of(
                                new TargetImport.FoundLun(2, "/old/a b", Optional.empty(), Optional.empty()),
                                new TargetImport.FoundLun(1, "/old/z", Optional.of("SN-1"), Optional.empty())),
                        List.of("vendor_id"));
    }

    @Test
    void tgtKeepsAccessRulesFromIncludedFilesAsWindowsSavesThem() throws IOException {
        Files.createDirectory(directory.resolve("conf.d"));
        Files.writeString(
                directory.resolve("conf.d/vm.conf"),
                "\uFEFF"
                        + target("backing-store = /old/a # data\ninitiator-address 10.77.0.0/24\nincominguser esx "
                                        + SECRET + "\noutgoinguser back other-secret-here")
                                .replace("\n", "\r\n"));
        TargetImporter importer = read("default-driver iscsi\ninclude conf.d/*.conf\n");
        assertThat(importer.found()).singleElement().satisfies(found -> {
            assertThat(found.clients()).containsExactly("10.77.0.0/24");
            assertThat(found.chapUser()).contains("esx");
            assertThat(found.lost()).hasSize(1);
            assertThat(found.toString()).doesNotContain(SECRET, "other-secret-here");
        });
        assertThat(importer.secret("esx")).isEqualTo(SECRET);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "readonly 1",
                "params readonly=1",
                "block-size 4096",
                "device-type cd",
                "bs-type rbd",
                "driver iser",
                "include /no/such/acl.conf",
                "incominguser esx tiny",
                "initiator-name iqn.1993-08.org.debian:01:ab\ninitiator-address 10.77.0.5"
            })
    void aTgtTargetIsSkippedIfItWouldOfferMoreOrOtherData(String line) throws IOException {
        TargetImporter importer = read(target("backing-store /old/a\n" + line));
        assertThat(importer.found()).isEmpty();
        assertThat(importer.skipped()).singleElement().satisfies(skipped -> {
            assertThat(skipped.what()).isEqualTo(IQN);
            assertThat(skipped.why()).doesNotContain("tiny");
        });
    }

    @Test
    void targetcliKeepsTheNumbersThatInitiatorsSee() throws IOException {
        TargetImport.Found found = read(SAVECONFIG).found().get(0);
        assertThat(found.luns())
                .containsExactly(
                        new TargetImport.FoundLun(
                                0,
                                "/old/d.img",
                                Optional.of("6f1b0c52-7c1e-4d0a-9d55-0a1b2c3d4e5f"),
                                Optional.of(16L << 20)),
                        new TargetImport.FoundLun(7, "/dev/vg0/e", Optional.of("e-1"), Optional.empty()));
        assertThat(found.initiators()).containsExactly("iqn.1993-08.org.debian:01:ab");
        assertThat(found.chapUser()).contains("esx");
        assertThat(found.lost()).isEmpty();
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            "write_protect": false   | "write_protect": true
            "readonly": false        | "readonly": true
            "block_size": 512        | "block_size": 4096
            "enable": true           | "enable": false
            "generate_node_acls": 0  | "generate_node_acls": 1
            "chap_userid": "esx"     | "chap_userid": ""
            "plugin": "block"        | "plugin": "ramdisk"
            "fabric": "iscsi"        | "fabric": "qla2xxx"
            "node_acls": [           | "node_acls": [{"node_wwn": "iqn.1993-08.org.debian:01:cd", "mapped_luns": []},
            "node_acls"              | "none"
            """)
    void aTargetcliTargetIsSkippedIfItWouldOfferMoreOrOtherData(String from, String to) throws IOException {
        TargetImporter importer = read(SAVECONFIG.replace(from, to));
        assertThat(importer.found()).isEmpty();
        assertThat(importer.skipped()).extracting(TargetImport.Skipped::what).containsExactly(IQN);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "<target a>\nlun 1",
                "</target>",
                "<target a>\n</backing-store>",
                "[global]",
                "{\"a\": hunter2hunter2}",
                "{} {}"
            })
    void aMalformedFileIsRefusedWithoutItsContent(String text) {
        assertThatThrownBy(() -> read(text)).isInstanceOf(Invalid.class).hasMessageNotContaining("hunter2");
    }

    @Test
    void aShareImportPointsToTheTargetImport() throws IOException {
        for (String text : List.of(SAVECONFIG, target("backing-store /old/a"))) {
            Path file = Files.writeString(directory.resolve("file"), text);
            assertThatThrownBy(() -> ShareImporter.read(List.of(file), new Exec(), call()))
                    .isInstanceOf(Invalid.class)
                    .hasMessageContaining("sfo target import");
        }
    }
}
