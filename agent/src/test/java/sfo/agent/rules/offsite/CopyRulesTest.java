package sfo.agent.rules.offsite;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import sfo.protocol.control.Views;
import sfo.protocol.json.Json;
import sfo.protocol.model.AutoService;
import sfo.protocol.model.CopyManifest;
import sfo.protocol.model.Feature;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.Invalid;
import sfo.protocol.model.IscsiTarget;
import sfo.protocol.model.Lun;
import sfo.protocol.model.Reason;
import sfo.protocol.model.ReasonCode;
import sfo.protocol.model.Share;
import sfo.protocol.model.Volume;
import sfo.testing.Make;

class CopyRulesTest {
    private static final Lun LUN = new Lun(1, "docs", "luns/vm-1", 16 << 20, "12345678");
    private static final GroupDefinition GROUP = new GroupDefinition(
                    "g1",
                    1,
                    "a",
                    List.of("a", "b"),
                    List.of(),
                    List.of(volume("tank"), volume("docs")),
                    List.of(new Share("s", Share.Protocol.SMB, "docs", "data", false, false, List.of(), 1, Map.of())))
            .withTargets(targets(LUN));

    private static Volume volume(String name) {
        return new Volume(
                name, 1 << 30, Volume.FileSystem.BTRFS, Volume.Mode.SYNCHRONOUS, Volume.LinkLoss.SOLO, 1, Map.of());
    }

    private static List<IscsiTarget> targets(Lun lun) {
        return List.of(new IscsiTarget("vm", IscsiTarget.iqn("g1", "vm"), 1, List.of(lun), List.of(), List.of()));
    }

    private static AutoService sync(String volume, String path, String to) {
        return Make.autoService(
                "copy",
                AutoService.Kind.SYNC,
                volume,
                "@daily",
                "UTC",
                AutoService.Retention.NONE,
                path,
                to,
                to.startsWith("/"),
                AutoService.Selection.NONE,
                true,
                Instant.EPOCH);
    }

    private static CopyManifest copy(GroupDefinition group, String volume, String path, int second, int idOfDocs) {
        return new CopyManifest(
                group,
                sync(volume, path, "/b"),
                Instant.ofEpochSecond(second),
                Map.of("tank", new UUID(0, 0), "docs", new UUID(1, idOfDocs)),
                true,
                true,
                true,
                Map.of(),
                Map.of(),
                List.of());
    }

    private static Views.SurveyView survey(List<String> features) {
        return new Views.SurveyView("b", List.of(), List.of(), false, List.of("a"), List.of(), features);
    }

    @Test
    void whatNoCopyHasIsALossAndIsNotServed() {
        CopySet onlyTank = new CopySet(List.of(copy(GROUP, "tank", "", 1, 1)));
        assertThat(onlyTank.losses()).hasSize(1);
        assertThat(onlyTank.restorable().volumes()).containsExactly(volume("tank"));
        assertThat(onlyTank.restorable().shares()).isEmpty();

        CopySet withoutLuns = new CopySet(List.of(copy(GROUP, "tank", "", 1, 1), copy(GROUP, "docs", "data", 1, 1)));
        assertThat(withoutLuns.losses()).singleElement().asString().contains("vm/1");
        assertThat(withoutLuns.restorable().shares()).isEqualTo(GROUP.shares());
        assertThat(withoutLuns.restorable().targets()).isEmpty();
    }

    @Test
    void aLunHasTheSizeAtWhichItWasCopied() {
        CopySet set = new CopySet(List.of(
                copy(GROUP.withTargets(targets(LUN.withBytes(32 << 20))), "tank", "", 2, 1),
                copy(GROUP, "docs", "", 1, 1)));
        assertThat(set.losses()).isEmpty();
        assertThat(set.restorable().targets()).isEqualTo(targets(LUN));
    }

    @Test
    void theCopyOfAnEarlierVolumeIsForeignButThatOfALaterOneIsNot() {
        CopySet set = new CopySet(List.of(copy(GROUP, "tank", "", 2, 2)));
        assertThat(set.isForeign(copy(GROUP, "docs", "", 1, 1))).isTrue();
        assertThat(set.isForeign(copy(GROUP, "docs", "", 3, 3))).isFalse();
    }

    @Test
    void checkSuggestsKeepingDeletedFiles() {
        AutoService earlier = sync("tank", "", "/b");
        GroupDefinition before = GROUP.withServices(List.of(earlier));
        GroupDefinition after = GROUP.withServices(List.of(earlier.withNewDefaults()));
        assertThat(CopyAdvice.forCheck(before))
                .singleElement()
                .extracting(Reason::mend)
                .asString()
                .endsWith("sfo job set g1 copy --keep-deleted 30");
        assertThat(CopyAdvice.forCheck(after)).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({
        "v:/b,--keep-deleted",
        "rsync://v/b,--keep-deleted",
        "btrfs://v/b,--keep-days",
        "zfs://v/p/b,--keep-days"
    })
    void everyNewSyncKeeps30DaysAndAnEarlierOneIsReported(String to, String option) {
        AutoService earlier = sync("tank", "", to);
        AutoService made = earlier.withNewDefaults();
        assertThat(made.keepDeleted().orElse(made.retention().days())).isEqualTo(30);
        assertThat(CopyAdvice.forCheck(GROUP.withServices(List.of(earlier))))
                .extracting(Reason::mend)
                .containsExactly("run: sfo job set g1 copy " + option + " 30");
        assertThat(CopyAdvice.forCheck(GROUP.withServices(List.of(made)))).isEmpty();
    }

    @Test
    void aChosenRetentionIsNotExtended() {
        AutoService.Retention two = new AutoService.Retention(2, 0);
        assertThat(sync("tank", "", "zfs://v/p/b")
                        .withRetention(two)
                        .withNewDefaults()
                        .retention())
                .isEqualTo(two);
        assertThat(sync("tank", "", "/b")
                        .withCopyOptions(Optional.of(0), Optional.empty())
                        .withNewDefaults()
                        .keepDeleted())
                .contains(0);
    }

    @Test
    void onlyTheActiveAppliancesFailedTestOfARemoteDestinationBlocks() {
        AutoService remote = sync("tank", "", "v:/b");
        Views.SurveyView denied =
                survey(Feature.supported()).withFindings(List.of(ReasonCode.DESTINATION_UNUSABLE.warns("denied", "")));
        assertThat(CopyAdvice.access(GROUP, remote, "b", List.of(denied)))
                .extracting(Reason::weight)
                .containsExactly(Reason.Weight.BLOCKS, Reason.Weight.WARNS);
        assertThat(CopyAdvice.access(GROUP, remote, "a", List.of(denied)))
                .extracting(Reason::weight)
                .containsExactly(Reason.Weight.WARNS, Reason.Weight.WARNS);
        assertThat(CopyAdvice.access(GROUP, sync("tank", "", "/b"), "b", List.of(denied)))
                .extracting(Reason::weight)
                .containsExactly(Reason.Weight.WARNS, Reason.Weight.WARNS);
        assertThat(CopyAdvice.access(GROUP, remote, "b", List.of(survey(List.of()))))
                .extracting(Reason::weight)
                .containsExactly(Reason.Weight.WARNS, Reason.Weight.WARNS);
    }

    @Test
    void aManifestWhoseTreeWouldFillTheHeapIsRefusedBeforeItsChecksum() {
        assertThatThrownBy(() -> CopyManifest.parse("{\"copy\":[" + "{},".repeat(600_000) + "{}]}"))
                .hasMessageContaining("the JSON that a sync job wrote");
    }

    @Test
    void aStateNamesWhatItLacksOfAPath() {
        CopyManifest whole = copy(GROUP, "docs", "", 1, 1);
        CopyManifest partial =
                CopyManifest.parse(whole.withLeftOut(List.of("data/photos")).text());
        assertThat(whole.text())
                .as("the form whose digest earlier releases stored")
                .doesNotContain("leftOut");
        assertThat(new CopySet(List.of(partial)).losses()).anyMatch(loss -> loss.contains("data/photos"));
        assertThat(List.of("", "data", "data/photos", "data/photos/1"))
                .allMatch(path -> partial.gap(path).isPresent());
        assertThat(List.of("data/photo", "data/photos2", "luns"))
                .allMatch(path -> partial.gap(path).isEmpty());
    }

    @Test
    void anEarlierServiceKeepsItsStoredFormAndItsSecrets() {
        AutoService earlier = sync("tank", "", "btrfs:///b");
        assertThat(Json.text(earlier)).doesNotContain("keepDeleted", "ecrets");
        assertThat(Json.read(Json.text(earlier), AutoService.class).copiesSecrets())
                .isTrue();
        assertThat(Json.read(Json.text(earlier.withNewDefaults()), AutoService.class)
                        .copiesSecrets())
                .isFalse();
        assertThatThrownBy(() -> sync("tank", "", "zfs:///p/b").withCopyOptions(Optional.empty(), Optional.of(false)))
                .isInstanceOf(Invalid.class);
    }
}
