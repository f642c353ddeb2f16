package sfo.agent.rules.service;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import sfo.agent.rules.Sample;
import sfo.protocol.control.ImageSpace;
import sfo.protocol.model.AutoService;
import sfo.protocol.model.Reason;
import sfo.protocol.model.Volume;
import sfo.testing.Make;

/** The volume has 1 GiB. Appliance a always has ample space. */
class SnapshotCostsTest {
    private static final AutoService KEEP_FIVE = snap("nightly", "@daily", 5, 0);

    private static AutoService snap(String name, String schedule, int count, int days) {
        return Make.autoService(
                name,
                AutoService.Kind.SNAP,
                "tank",
                schedule,
                "UTC",
                new AutoService.Retention(count, days),
                "",
                "",
                false,
                AutoService.Selection.NONE,
                true,
                Sample.NOON);
    }

    private static SnapshotCosts costs(Volume volume, AutoService... services) {
        return new SnapshotCosts(
                Sample.with(List.of(), List.of(volume), List.of()).withServices(List.of(services)), services[0]);
    }

    private static List<ImageSpace> space(long gibibytes, boolean clones, String... stored) {
        return List.of(new ImageSpace("tank", "/images", 1, gibibytes << 30, clones, List.of(stored)));
    }

    private static List<Reason> warnings(List<ImageSpace> onStandby, AutoService... services) {
        return costs(Sample.volume("tank"), services).warnings(Map.of("a", space(1000, false), "b", onStandby));
    }

    @Test
    void warnsOfTheStandbyAndSuggestsARetentionThatFits() {
        assertThat(warnings(space(5, false), KEEP_FIVE)).singleElement().satisfies(reason -> {
            assertThat(reason.code()).isEqualTo("AUTO-RETENTION-TOO-LARGE");
            assertThat(reason.resource()).isEqualTo("appliance:b");
            assertThat(reason.mend()).contains("--keep 4");
        });
        assertThat(warnings(space(5, false), snap("nightly", "@daily", 4, 0))).isEmpty();
        assertThat(warnings(space(1, false), KEEP_FIVE).get(0).mend()).doesNotContain("--keep");
    }

    @Test
    void countsOtherServicesAndExistingImages() {
        assertThat(warnings(space(6, false), KEEP_FIVE, snap("weekly", "@weekly", 1, 0)))
                .hasSize(1);
        assertThat(warnings(space(5, false, KEEP_FIVE.snapshotAt(Sample.NOON)), KEEP_FIVE))
                .isEmpty();
    }

    @Test
    void clonesNeedRoomForOneCopyAndTheirChanges() {
        assertThat(warnings(space(2, true), KEEP_FIVE)).isEmpty();
        assertThat(warnings(space(1, true), KEEP_FIVE)).hasSize(1);
        assertThat(warnings(space(2, true), snap("many", "@daily", 100, 0))).hasSize(1);
    }

    @Test
    void anEnormousRetentionDoesNotOverflow() {
        assertThat(warnings(space(5, false), snap("all", "* * * * *", 0, Integer.MAX_VALUE)))
                .hasSize(2);
    }

    @Test
    void aSilentOrOlderMemberIsNotAssumedToHaveSpace() {
        assertThat(warnings(List.of(), KEEP_FIVE)).extracting(Reason::code).containsExactly("CHECK-INCOMPLETE");
    }

    @Test
    void snapshotsOfTheFileSystemNeedNoSpaceOutsideIt() {
        SnapshotCosts costs = costs(Sample.on(Volume.FileSystem.BTRFS, Sample.volume("tank")), KEEP_FIVE);
        assertThat(costs.warnings(Map.of())).isEmpty();
        assertThat(costs.describe(Map.of())).contains(".snapshots");
    }

    @ParameterizedTest
    @CsvSource({
        "@hourly, 0, 2, 48",
        "@hourly, 10, 2, 10",
        "@monthly, 9, 2, 1",
        "0 3 * * 1-5, 0, 14, 10",
        "* * * * *, 0, 365, 525600"
    })
    void derivesTheNumberOfSnapshotsFromTheirAge(String schedule, int count, int days, long expected) {
        assertThat(SnapshotCosts.kept(snap("s", schedule, count, days))).isEqualTo(expected);
    }

    @ParameterizedTest
    @CsvSource({
        "BTRFS, @daily, 30, 900, 1",
        "ZFS, @daily, 365, 500, 1",
        "ZFS, @hourly, 1, 1000, 1",
        "BTRFS, @hourly, 168, 500, 0",
        "ZFS, @daily, 365, 10, 0"
    })
    void warnsIfTheChangesDoNotFitOnTheVolume(
            Volume.FileSystem type, String schedule, int keep, long usedMebibytes, int warnings) {
        var space =
                new ImageSpace("tank", "/tank", 1, (1000 - usedMebibytes) << 20, true, List.of(), usedMebibytes << 20);
        assertThat(costs(Sample.on(type, Sample.volume("tank")), snap("s", schedule, keep, 0))
                        .warnings(Map.of("a", List.of(space), "b", List.of())))
                .hasSize(warnings)
                .allMatch(reason -> reason.code().equals("AUTO-RETENTION-TOO-LARGE"));
    }
}
