package sfo.agent.rules.readiness;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import sfo.agent.rules.Sample;
import sfo.ops.api.Lack;
import sfo.protocol.control.Views.SurveyView;
import sfo.protocol.model.AutoService;
import sfo.protocol.model.Feature;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.ServerSettings;
import sfo.protocol.model.Share;
import sfo.protocol.model.SmbModules;
import sfo.protocol.model.Volume;
import sfo.testing.Make;

class SmbModulePrerequisitesTest {
    private static final List<Lack> LACKS = List.of(Lack.install("Samba's VFS modules", "samba-vfs-modules"));
    private static final SurveyView WITHOUT_MODULES = new SurveyView(
            "b",
            List.of(),
            List.of(
                    Lack.plugin(SmbModules.PLUGIN, "share", LACKS),
                    Lack.plugin(SmbModules.PREVIOUS_VERSIONS_PLUGIN, "share", LACKS)),
            false,
            List.of("a"),
            List.of(),
            Feature.supported());

    @ParameterizedTest
    @CsvSource({
        "EXT4, comment, x, ''",
        "EXT4, vfs objects, recycle, BLOCKS",
        "EXT4, recycle, 30, BLOCKS",
        "BTRFS, comment, x, WARNS",
        "ZFS, comment, x, WARNS",
        "BTRFS, previous versions, no, ''"
    })
    void aVolumeWithASnapshotService(Volume.FileSystem fileSystem, String key, String value, String weight) {
        GroupDefinition group = Sample.group()
                .withVolumes(List.of(Sample.on(fileSystem, Sample.volume("tank"))))
                .withShares(List.of(new Share(
                        "docs", Share.Protocol.SMB, "tank", "", false, false, List.of(), 1, Map.of(key, value))))
                .withServices(List.of(Make.autoService(
                        "nightly",
                        AutoService.Kind.SNAP,
                        "tank",
                        "@daily",
                        "UTC",
                        new AutoService.Retention(1, 0),
                        "",
                        "",
                        false,
                        AutoService.Selection.NONE,
                        true,
                        Sample.NOON)));

        assertThat(Prerequisites.toFailOver(group, WITHOUT_MODULES, "a"))
                .extracting(reason -> reason.weight() + " " + reason.mend())
                .isEqualTo(
                        weight.isEmpty()
                                ? List.of()
                                : List.of(weight + " on b, run: apt-get install samba-vfs-modules"));
    }

    @ParameterizedTest
    @CsvSource({"homes, yes", "audit, yes", "recycle, 30"})
    void thePreviousReleaseCannotServeTheOfficeOptions(String key, String value) {
        GroupDefinition group = Sample.group()
                .withShares(List.of(new Share(
                        "docs",
                        Share.Protocol.SMB,
                        "tank",
                        "docs/%u",
                        false,
                        false,
                        List.of(),
                        1,
                        Map.of(key, value))));
        var previous = new SurveyView("b", List.of(), List.of(), false, List.of("a"), List.of(), Feature.BASELINE);

        assertThat(Prerequisites.toChange(Sample.group(), group, List.of(previous)))
                .singleElement()
                .satisfies(reason -> assertThat(reason.text()).contains("older release", "--" + key));
    }

    @Test
    void aServerNameNeedsThisReleaseButNotItsDaemons() {
        GroupDefinition named = Sample.group().withServerSettings(ServerSettings.DEFAULT.withNames(List.of("files")));
        var previous = new SurveyView("b", List.of(), List.of(), false, List.of("a"), List.of(), Feature.BASELINE);
        var withoutDaemons = new SurveyView(
                "b",
                List.of(),
                List.of(Lack.plugin(ServerSettings.DISCOVERY_PLUGIN, "share", List.of(Lack.install("wsdd2", "wsdd2")))),
                false,
                List.of("a"),
                List.of(),
                Feature.supported());

        assertThat(Prerequisites.toVote(named, previous)).isPresent();
        assertThat(Prerequisites.toChange(Sample.group(), named, List.of(withoutDaemons)))
                .isEmpty();
        assertThat(Prerequisites.toFailOver(named, withoutDaemons, "a"))
                .extracting(reason -> reason.weight() + " " + reason.mend())
                .containsExactly("WARNS on b, run: apt-get install wsdd2");
    }
}
