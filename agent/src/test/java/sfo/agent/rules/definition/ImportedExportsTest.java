package sfo.agent.rules.definition;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import sfo.agent.rules.Sample;
import sfo.protocol.control.Import;
import sfo.protocol.control.Requests;
import sfo.protocol.model.NfsExport;
import sfo.protocol.model.Share;

class ImportedExportsTest {
    private static Requests.NewShare export(String name, String key, String value) {
        return new Requests.NewShare(
                name, Share.Protocol.NFS, "tank", name, false, false, List.of(), Map.of(key, value));
    }

    @Test
    void anExportWhoseNameIsTakenKeepsItsMountPath() {
        ImportedExports exports = new ImportedExports(Sample.group());
        assertThat(exports.add(export("home", NfsExport.MOUNT_PATH, "/old/home"))
                        .name())
                .isEqualTo("home-2");
        assertThat(exports.add(export("home", NfsExport.MOUNT_PATH, "/older/home"))
                        .name())
                .isEqualTo("home-3");
        assertThatThrownBy(() -> exports.add(export("again", NfsExport.MOUNT_PATH, "/old/home")))
                .hasMessageContaining("share home-2");
    }

    @Test
    void theDefaultMountPathIsNotStored() {
        assertThat(new ImportedExports(Sample.group())
                        .add(export("a", NfsExport.MOUNT_PATH, "/a"))
                        .options())
                .isEmpty();
    }

    @Test
    void aConflictingMountPathIsRefusedAtCreation() {
        assertThatThrownBy(() ->
                        DefinitionRules.withShares(Sample.group(), List.of(export("a", NfsExport.MOUNT_PATH, "/home"))))
                .hasMessageContaining("share home is mounted there");
    }

    @Test
    void warnsIfGaneshaHidesAnInnerExportFromNfsV4Clients() {
        Import.Found outer = new Import.Found(
                "f", Share.Protocol.NFS, "", "/a", false, false, List.of("10.0.0.1"), Map.of(), List.of(), List.of());
        Import.Found inner = new Import.Found(
                "f", Share.Protocol.NFS, "", "/a/b", false, false, List.of(), Map.of(), List.of(), List.of());
        assertThat(new ImportWarnings(Sample.group(), List.of(outer, inner)).of(inner))
                .singleElement()
                .asString()
                .contains("only if /a admits");
    }
}
