package sfo.agent.rules.definition;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.assertj.core.api.InstanceOfAssertFactories;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import sfo.agent.rules.Sample;
import sfo.agent.rules.Says;
import sfo.agent.rules.definition.DiscoveryRules.Taken;
import sfo.protocol.control.Views.FoundView;
import sfo.protocol.control.Views.StorageView;
import sfo.protocol.control.Views.SurveyView;
import sfo.protocol.control.Views.TravelView;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.Invalid;
import sfo.protocol.model.Reason;
import sfo.protocol.model.Reason.Weight;
import sfo.protocol.model.Volume;
import sfo.testing.Make;

/** The group "files" is active on a, and b is its standby. */
class DiscoveryRulesTest {
    private static final Volume WEB_1 = Sample.volume("web-1").on(Map.of("a", "drbd:web-1", "b", "drbd:web-1"));
    private static final GroupDefinition GROUP =
            Sample.with(List.of(), List.of(WEB_1, Sample.volume("docs")), List.of());

    private static FoundView found(String name) {
        return new FoundView(name, 1L << 30, "", "", name.endsWith("busy") ? "it is in use" : "", false);
    }

    private static StorageView storage(String kind, String... names) {
        return new StorageView(
                kind, Arrays.stream(names).map(DiscoveryRulesTest::found).toList(), "");
    }

    private static SurveyView has(String appliance, StorageView... storage) {
        return Make.surveyView(appliance, List.of(), List.of()).with(List.of(storage));
    }

    private static List<TravelView> travels(String self, SurveyView... surveys) {
        return DiscoveryRules.travels(List.of(GROUP), GROUP, "a", self, List.of(surveys));
    }

    private static List<String> said(List<TravelView> travels) {
        return travels.stream()
                .map(one -> one.found().name() + " | " + one.volume() + one.take() + one.against())
                .toList();
    }

    @ParameterizedTest
    @CsvSource({
        "drbd:web-*, drbd:web-1, true",
        "drbd:web-*, drbd:web-, true",
        "drbd:web-*, btrfs:web-1, false",
        "drbd:web-?, drbd:web-12, false",
        "drbd:w.b, drbd:web, false",
        "drbd:*, drbd:.x, true",
        "btrfs:/tank/*, btrfs:/tank/home, true",
        "btrfs:/tank/*, btrfs:/tank/home/inner, false",
        "btrfs:/tank/*, btrfs:/tank/.snapshots, false",
        "btrfs:/tank/*/vm, btrfs:/tank/a/vm, true",
        "btrfs:/tank/(, btrfs:/tank/(, true"
    })
    void matchesPatternsLikeAShell(String pattern, String name, boolean matches) {
        assertThat(DiscoveryRules.matches(pattern, name)).isEqualTo(matches);
    }

    @Test
    void showsTheVolumeOrTheCommandThatAddsIt() {
        StorageView drbd = storage("drbd:", "drbd:web-1", "drbd:web-2", "drbd:Web", "drbd:docs", "drbd:busy");
        assertThat(said(travels(
                        "a",
                        has("a", drbd, storage("btrfs:", "btrfs:/tank/home"), storage("mirror:", "mirror:files/docs")),
                        has("b", drbd, storage("btrfs:")))))
                .containsExactly(
                        "btrfs:/tank/home | sfo volume create files/home --btrfs /tank/home",
                        "drbd:Web | \"Web\" is not a valid volume name; to choose a name, run: sfo volume create files/NAME --drbd Web",
                        "drbd:busy | it is in use",
                        "drbd:docs | \"docs\" is already a volume of the group; to choose a name, run: sfo volume create files/NAME --drbd docs",
                        "drbd:web-1 | files/web-1",
                        "drbd:web-2 | sfo volume create files/web-2 --drbd web-2",
                        "mirror:files/docs | files/docs");
    }

    @Test
    void storageOnOneMemberCanBeAddedOnlyIfItsKindAllows() {
        SurveyView a = has("a", storage("drbd:", "drbd:web-2"), storage("btrfs:", "btrfs:/tank/home"));
        assertThat(said(travels("a", a, has("b", storage("drbd:"), storage("btrfs:", "btrfs:/tank/home")))))
                .satisfiesExactly(
                        Says.text("btrfs:/tank/home |", "already exists on b"),
                        Says.text("drbd:web-2 |", "does not exist on b"));
        assertThat(said(travels("b", a, has("b", storage("btrfs:", "btrfs:/tank/other")))))
                .satisfiesExactly(Says.text("btrfs:/tank/other |", "only on b", "not the active appliance"));
    }

    @Test
    void namesMembersWithoutASurvey() {
        SurveyView a = has("a", storage("drbd:", "drbd:web-2"));
        assertThat(said(travels("a", a, has("b", new StorageView("drbd:", List.of(), "drbdadm hangs")))))
                .containsExactly("drbd:web-2 | cannot list the storage on b: drbdadm hangs");
        assertThat(said(travels("a", a)).get(0)).contains("on b", "no report");
        assertThat(said(travels("c", has("c", storage("drbd:", "drbd:web-2")))).get(0))
                .contains("c is not a member");
        assertThat(said(DiscoveryRules.travels(List.of(), Sample.members("a", "b", "c"), "a", "a", List.of(a)))
                        .get(0))
                .contains("3 members");
    }

    @Test
    void mapsAPoolToItsVolume() {
        GroupDefinition group =
                Sample.with(List.of(), List.of(Sample.on(Volume.FileSystem.ZFS, Sample.volume("pool"))), List.of());
        SurveyView a =
                has("a", storage("zpool:", "zpool:files.pool", "zpool:busy"), storage("mirror:", "mirror:files/x"));
        assertThat(said(DiscoveryRules.travels(List.of(group), group, "a", "a", List.of(a))))
                .containsExactly(
                        "mirror:files/x | it no longer belongs to a group",
                        "zpool:busy | it is in use",
                        "zpool:files.pool | files/pool");
    }

    private static Taken taken(String pattern, String... resources) {
        StorageView drbd = storage("drbd:", resources);
        return DiscoveryRules.taken(GROUP, pattern, travels("a", has("a", drbd), has("b", drbd)));
    }

    @Test
    void patternSelectsMatchesOutsideAnyGroup() {
        Taken taken = taken("drbd:web-*", "drbd:web-1", "drbd:web-2", "drbd:web-3", "drbd:other");
        assertThat(taken.against()).isEmpty();
        assertThat(taken.more()).extracting(one -> one.found().name()).containsExactly("drbd:web-2", "drbd:web-3");
    }

    @Test
    void skipsAndReportsStorageThatAMemberLacks() {
        List<TravelView> found = travels(
                "a",
                has("a", storage("drbd:", "drbd:web-2", "drbd:web-3", "drbd:only-a")),
                has("b", storage("drbd:", "drbd:web-2")));
        Taken taken = DiscoveryRules.taken(GROUP, "drbd:web-*", found);
        assertThat(taken.against()).isEmpty();
        assertThat(taken.more()).extracting(one -> one.found().name()).containsExactly("drbd:web-2");
        assertThat(taken.skipped())
                .satisfiesExactly(Says.reason("CANNOT-TRAVEL", Weight.WARNS, "drbd:web-3", "does not exist on b"));
        assertThat(DiscoveryRules.taken(GROUP, "drbd:only-*", found).against())
                .as("nothing is left")
                .hasSize(1);
    }

    @Test
    void oneUnusableMatchRefusesThePattern() {
        assertThat(taken("drbd:*", "drbd:web-2", "drbd:busy").against())
                .containsExactly(new Reason("CANNOT-TRAVEL", Weight.BLOCKS, "drbd:busy: it is in use", ""));
        StorageView two = storage("btrfs:", "btrfs:/tank/a/vm", "btrfs:/tank/b/vm");
        Taken alike = DiscoveryRules.taken(
                GROUP, "btrfs:/tank/*/vm", travels("a", has("a", two), has("b", storage("btrfs:"))));
        assertThat(alike.against())
                .extracting(Reason::text)
                .satisfiesExactly(
                        Says.text("named vm", "sfo volume create files/NAME --btrfs /tank/a/vm"),
                        Says.text("named vm", "sfo volume create files/NAME --btrfs /tank/b/vm"));
    }

    @Test
    void unmatchedPatternListsExistingStorage() {
        assertThatThrownBy(() -> taken("drbd:wep-*", "drbd:web-1", "drbd:web-2"))
                .isInstanceOf(Invalid.class)
                .hasMessageContainingAll("--drbd", "\"wep-*\"", "found: web-1, web-2");
    }

    @Test
    void warnsOfMatchingStorageOutsideTheGroup() {
        GroupDefinition group = GROUP.withPatterns(List.of("drbd:web-*", "btrfs:/tank/*"));
        List<StorageView> storage = new ArrayList<>(List.of(
                storage("drbd:", "drbd:web-1", "drbd:web-3", "drbd:other"), storage("btrfs:", "btrfs:/tank/My home")));
        assertThat(DiscoveryRules.findings(List.of(group), group, true, storage))
                .satisfiesExactly(
                        Says.reason(
                                "LEFT-BEHIND",
                                Weight.WARNS,
                                "drbd:web-3",
                                "drbd:web-*",
                                "sfo volume create files/web-3 --drbd web-3",
                                "sfo group set files --no-pattern 'drbd:web-*'"),
                        Says.reason(
                                "LEFT-BEHIND",
                                Weight.WARNS,
                                "btrfs:/tank/My home",
                                "sfo volume create files/NAME --btrfs '/tank/My home'",
                                "sfo group set files --no-pattern 'btrfs:/tank/*'"));
        assertThat(DiscoveryRules.findings(List.of(group), group, false, storage))
                .as("what a survivor has for itself travels with nobody else's group")
                .extracting(Reason::text)
                .singleElement(InstanceOfAssertFactories.STRING)
                .startsWith("drbd:web-3");
        GroupDefinition other = DefinitionRules.withVolume(
                Sample.members("a", "b"), WEB_1.on(Map.of("a", "drbd:web-3", "b", "drbd:web-3")));
        assertThat(DiscoveryRules.findings(List.of(group, other), group, false, storage))
                .as("it travels with another group")
                .isEmpty();
    }

    /** Users choose subvolume names, and root pastes the suggested command into a shell. */
    @Test
    void quotesNamesInSuggestedCommands() {
        SurveyView a = has("a", storage("btrfs:", "btrfs:/tank/o';reboot;'"));
        assertThat(said(travels("a", a, has("b", storage("btrfs:")))).get(0))
                .endsWith("--btrfs '/tank/o'\\'';reboot;'\\'''");
    }

    @Test
    void reportsAnUnansweredScan() {
        GroupDefinition group = GROUP.withPatterns(List.of("drbd:web-*", "drbd:vm-*"));
        List<StorageView> silent = DiscoveryRules.unanswered(group.patterns());
        assertThat(silent).hasSize(1);
        assertThat(DiscoveryRules.findings(List.of(group), group, true, silent))
                .extracting(Reason::code)
                .containsOnly("NOT-LOOKED-AT");
    }

    @Test
    void reportsMissingStorageUnlessTheScanFailed() {
        GroupDefinition group = GROUP.withPatterns(List.of("drbd:web-*"));
        assertThat(DiscoveryRules.findings(List.of(group), group, false, List.of(storage("drbd:", "drbd:other"))))
                .satisfiesExactly(Says.reason("NOT-FOUND", Weight.WARNS, "drbd:web-1", "sfo volume found files"));
        assertThat(DiscoveryRules.findings(
                        List.of(group), group, false, List.of(new StorageView("drbd:", List.of(), "drbdadm hangs"))))
                .containsExactly(DiscoveryRules.unknown("files", "drbdadm hangs"));
        assertThat(DiscoveryRules.wanted(group.patterns())).accepts("drbd:").rejects("btrfs:", "zpool:");
    }

    @Test
    void storesAPatternOnceAndRemovesItOnRequest() {
        GroupDefinition more =
                DefinitionRules.withVolumes(GROUP, List.of(Sample.volume("new")), Optional.of("drbd:w*"));
        assertThat(more.volumes()).hasSize(3);
        assertThat(more.version()).isGreaterThan(GROUP.version());
        GroupDefinition again = DefinitionRules.withVolumes(more, List.of(), Optional.of("drbd:w*"));
        assertThat(again.patterns()).containsExactly("drbd:w*");
        assertThat(again.on(again.terms()).patterns()).containsExactly("drbd:w*");
        assertThat(DefinitionRules.withoutPattern(again, "drbd:w*").patterns()).isEmpty();
        assertThatThrownBy(() -> DefinitionRules.withoutPattern(again, "w*"))
                .hasMessageContainingAll("\"w*\"", "one of drbd:w*");
    }
}
