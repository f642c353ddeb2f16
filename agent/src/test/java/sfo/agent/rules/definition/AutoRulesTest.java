package sfo.agent.rules.definition;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import sfo.agent.rules.Sample;
import sfo.agent.rules.readiness.Prerequisites;
import sfo.protocol.control.Views;
import sfo.protocol.model.AutoService;
import sfo.protocol.model.AutoService.Kind;
import sfo.protocol.model.AutoService.Retention;
import sfo.protocol.model.AutoService.Selection;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.Invalid;
import sfo.protocol.model.Reason;
import sfo.protocol.model.ServiceHistory;
import sfo.protocol.model.ServiceRun;
import sfo.protocol.model.ServiceRun.Outcome;
import sfo.protocol.model.Volume;
import sfo.testing.Make;

/** Tests the validation, retention, file selection and status of jobs. */
class AutoRulesTest {
    private static final Instant NOON = Sample.NOON;

    private static GroupDefinition btrfs() {
        Volume v = Sample.volume("tank");
        return Sample.group()
                .withVolumes(List.of(new Volume(
                        v.name(),
                        v.bytes(),
                        Volume.FileSystem.BTRFS,
                        v.mode(),
                        v.onLinkLoss(),
                        v.port(),
                        v.backing())));
    }

    private static AutoService snap(String name, int count, int days) {
        return Make.autoService(
                name,
                Kind.SNAP,
                "tank",
                "0 * * * *",
                "UTC",
                new Retention(count, days),
                "",
                "",
                false,
                Selection.NONE,
                true,
                NOON);
    }

    private static AutoService sync(String to) {
        return Make.autoService(
                "offsite",
                Kind.SYNC,
                "tank",
                "0 * * * *",
                "UTC",
                Retention.NONE,
                "",
                to,
                false,
                Selection.NONE,
                true,
                NOON);
    }

    @Test
    void checksSnapshotAndScrubSupportOfTheVolume() {
        assertThat(AutoRules.with(Sample.group(), snap("s", 3, 0)).services()).hasSize(1);
        GroupDefinition onSharedDisk = Sample.group().withVolumes(List.of(Sample.shared("tank")));
        assertThatThrownBy(() -> AutoRules.with(onSharedDisk, snap("s", 3, 0)))
                .isInstanceOf(Invalid.class)
                .hasMessageContaining("xfs")
                .hasMessageContaining("--fs btrfs");
        assertThat(AutoRules.with(btrfs(), snap("s", 3, 0)).services()).hasSize(1);
        AutoService scrub = Sample.scrub("s", "tank", "@daily", NOON);
        assertThat(AutoRules.with(Sample.group(), scrub).services()).containsExactly(scrub);
        assertThat(AutoRules.hasChecksums(Sample.group().volumes().get(0))).isFalse();
        assertThat(AutoRules.hasChecksums(btrfs().volumes().get(0))).isTrue();
        assertThat(AutoRules.with(Sample.group(), sync("/backup")).services()).hasSize(1);
        assertThat(AutoRules.with(btrfs(), sync("btrfs://vault/srv")).services())
                .hasSize(1);
        assertThatThrownBy(() -> AutoRules.with(btrfs(), sync("zfs://vault/back/tank")))
                .hasMessageContainingAll("with zfs", "zfs://vault/back/tank", "has btrfs", "--fs zfs");
    }

    @Test
    void requiresUniqueNameExistingVolumeAndValidSchedule() {
        GroupDefinition one = AutoRules.with(btrfs(), snap("s", 3, 0));
        assertThatThrownBy(() -> AutoRules.with(one, snap("s", 4, 0))).hasMessageContaining("does not already use");
        assertThatThrownBy(() -> AutoRules.with(one, Sample.scrub("t", "pool", "@daily", NOON)))
                .hasMessageContaining("\"pool\": expected one of tank");
        assertThatThrownBy(() -> AutoRules.with(one, Sample.scrub("t", "tank", "0 0 31 2 *", NOON)))
                .hasMessageContainingAll("0 0 31 2 *", "future");
        assertThatThrownBy(() -> AutoRules.without(one, "t")).hasMessageContaining("\"t\": expected one of s");
        assertThat(AutoRules.without(one, "s").services()).isEmpty();
        assertThatThrownBy(() -> DefinitionRules.withoutVolume(one.withShares(List.of()), "tank"))
                .hasMessageContainingAll("jobs", "remove s");
    }

    @Test
    void skipsRunsThatWereDueWhileDisabled() {
        GroupDefinition one = AutoRules.with(btrfs(), snap("s", 3, 0));
        GroupDefinition off = AutoRules.enabled(one, "s", false, NOON.plusSeconds(60));
        assertThat(off.services().get(0).enabled()).isFalse();
        assertThat(off.version()).isGreaterThan(one.version());
        assertThat(AutoRules.enabled(off, "s", false, NOON.plusSeconds(90))).isEqualTo(off);
        GroupDefinition on = AutoRules.enabled(off, "s", true, NOON.plusSeconds(120));
        assertThat(on.services().get(0).since()).isEqualTo(NOON.plusSeconds(120));
    }

    @Test
    void namesMembersWithoutCopyTools() {
        List<Views.SurveyView> surveys = List.of(Make.surveyView(
                "b", List.of(), List.of(new Views.PluginView(AutoService.COPYING, "x", "y", false, List.of("rsync")))));
        GroupDefinition copies = AutoRules.with(btrfs(), sync("/backup"));
        assertThat(Prerequisites.toChange(btrfs(), copies, surveys))
                .extracting(Reason::text)
                .containsExactly("b lacks rsync");
        assertThat(Prerequisites.toChange(copies, AutoRules.with(copies, snap("other", 1, 0)), surveys))
                .isEmpty();
        assertThat(Prerequisites.toFailOver(copies, surveys.get(0), "a"))
                .extracting(Reason::weight)
                .containsExactly(Reason.Weight.WARNS);
    }

    @Test
    void namesSnapshotsByTimeAndExpiresThemByCount() {
        AutoService service = snap("s", 2, 0);
        List<String> names = List.of(
                AutoRules.snapshot(service, List.of(), NOON.minusSeconds(7200)),
                AutoRules.snapshot(service, List.of(), NOON),
                AutoRules.snapshot(service, List.of(), NOON.minusSeconds(3600)));
        assertThat(names.get(1)).isEqualTo("s-2026-05-04T120000.000Z");
        assertThat(AutoRules.expired(service, names, NOON)).containsExactly("s-2026-05-04T100000.000Z");
    }

    @Test
    void expiresSnapshotsByAgeButKeepsTheNewest() {
        AutoService service = snap("s", 0, 3);
        List<String> daily = IntStream.rangeClosed(1, 5)
                .mapToObj(days -> service.snapshotAt(NOON.minus(Duration.ofDays(days))))
                .toList();
        assertThat(AutoRules.expired(service, daily, NOON)).isEqualTo(daily.subList(3, 5));
        List<String> weekly = IntStream.of(7, 14)
                .mapToObj(days -> service.snapshotAt(NOON.minus(Duration.ofDays(days))))
                .toList();
        assertThat(AutoRules.expired(service, weekly, NOON)).containsExactly(weekly.get(1));
        assertThat(AutoRules.expired(snap("s", 1, 30), daily, NOON)).isEqualTo(daily.subList(1, 5));
    }

    @Test
    void aClockThatWasAYearAheadCostsNoSnapshotAndMisdatesOnlyOne() {
        AutoService service = snap("s", 0, 30);
        Instant nextYear = NOON.plus(Duration.ofDays(365));
        List<String> names = Stream.of(NOON.minusSeconds(7200), NOON.minusSeconds(3600), nextYear)
                .map(service::snapshotAt)
                .toList();
        assertThat(AutoRules.expired(service, names, nextYear)).isEmpty();
        assertThat(AutoRules.snapshot(service, names, NOON)).isEqualTo(service.snapshotAt(NOON));
        assertThat(AutoRules.expired(snap("s", 1, 0), names, NOON)).containsExactly(names.get(0));
    }

    @Test
    void tieringDoesNotFollowAJumpOfTheClock() {
        AutoService daily = Sample.scrub("s", "tank", "@daily", NOON);
        Instant tomorrow = NOON.plus(Duration.ofDays(1));
        assertThat(AutoRules.tieringTime(daily, Optional.of(NOON), tomorrow)).isEqualTo(tomorrow);
        assertThat(AutoRules.tieringTime(daily, Optional.empty(), NOON.plus(Duration.ofDays(365))))
                .isBefore(NOON.plus(Duration.ofDays(3)));
    }

    @Test
    void neverExpiresForeignSnapshots() {
        AutoService service = snap("s", 1, 1);
        List<String> names = List.of(
                AutoRules.snapshot(service, List.of(), NOON),
                AutoRules.snapshot(snap("s-s", 1, 1), List.of(), NOON.minus(Duration.ofDays(9))),
                AutoRules.snapshot(snap("t", 1, 1), List.of(), NOON.minus(Duration.ofDays(9))),
                "s-before-the-upgrade",
                "s-2026-05-04",
                ".sync-s");
        assertThat(AutoRules.expired(service, names, NOON)).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({
        "'', 0, 1, a/b.iso, true",
        "*.iso, 0, 0, a/b.iso, true",
        "*.iso, 0, 0, a/b.iso.part, false",
        "b?iso, 0, 0, a/b.iso, true",
        "b.i*, 0, 0, a/bxiso, false",
        "a/*, 0, 0, a/b.iso, true",
        "c/*, 0, 0, a/b.iso, false",
        "'', 10, 0, a, true",
        "'', 11, 0, a, false",
        "'', 0, 100, a, true",
        "'', 0, 101, a, false",
    })
    void tiersOnlyFilesThatMatchEveryCriterion(String pattern, int days, long bytes, String path, boolean fits) {
        Instant modified = NOON.minus(Duration.ofDays(10));
        assertThat(AutoRules.fits(new Selection(pattern, days, bytes), path, 100, modified, NOON))
                .isEqualTo(fits);
    }

    private static AutoService inZone(String zone) {
        AutoService s = Sample.scrub("s", "tank", "@daily", NOON);
        return Make.autoService(
                s.name(),
                s.kind(),
                s.volume(),
                s.schedule(),
                zone,
                s.retention(),
                s.path(),
                s.destination(),
                s.deletes(),
                s.selection(),
                s.enabled(),
                s.since());
    }

    @Test
    void newSnapshotSortsLastDespiteAWrongClock() {
        AutoService service = snap("s", 1, 0);
        String first = AutoRules.snapshot(service, List.of("t-2030-01-01T000000.000Z", "mine"), NOON);
        assertThat(first).isEqualTo("s-2026-05-04T120000.000Z");
        String second = AutoRules.snapshot(service, List.of(first), NOON.minusSeconds(3600));
        assertThat(second).isEqualTo("s-2026-05-04T120000.001Z");
        assertThat(AutoRules.snapshot(service, List.of(first), NOON.plusNanos(400_000)))
                .isEqualTo(second);
        assertThat(AutoRules.expired(service, List.of(first, second), NOON)).containsExactly(first);
    }

    /**
     * The destination's snapshots can differ from the source's, because it may have changed owners or been restored
     * from an older copy.
     */
    @Test
    void sendsFromTheNewestCommonSnapshot() {
        AutoService sync = sync("btrfs://vault/srv");
        assertThat(AutoRules.common(sync, List.of(), List.of())).isEmpty();
        assertThat(AutoRules.common(sync, List.of("1"), List.of())).isEmpty();
        assertThat(AutoRules.common(sync, List.of("1", "2", "4"), List.of("0", "1", "2", "3")))
                .contains("2");
        assertThatThrownBy(() -> AutoRules.common(sync, List.of("4"), List.of("1", "2")))
                .hasMessageContaining("it has 1, 2")
                .hasMessageContaining("full copy");
    }

    @Test
    void suspendsAServiceWhoseDestinationIsDown() {
        Map<String, List<String>> peers = Map.of("b", List.of("10.77.0.12", "10.78.0.12"));
        for (String to : List.of("b:/x", "root@10.78.0.12:/x", "rsync://10.77.0.12/m")) {
            assertThat(AutoRules.unseen(sync(to), peers, peer -> true)).contains("b");
            assertThat(AutoRules.unseen(sync(to), peers, "c"::equals)).isEmpty();
        }
        assertThat(AutoRules.unseen(sync("B:/x"), peers, peer -> true)).contains("b");
        assertThat(AutoRules.unseen(sync("/x"), peers, peer -> true)).isEmpty();
        assertThat(AutoRules.unseen(sync("vault:/x"), peers, peer -> true)).isEmpty();
        assertThat(AutoRules.suspended("files", inZone("UTC"), Optional.empty()))
                .isEmpty();
        assertThat(AutoRules.suspended("files", inZone("Mars/Base"), Optional.empty()))
                .hasValueSatisfying(reason -> assertThat(reason.text()).contains("Mars/Base", "unknown"));
        assertThatThrownBy(() -> AutoRules.with(btrfs(), inZone("Mars/Base"))).hasMessageContaining("Europe/Berlin");
        Optional<Reason> shown = AutoRules.wrong("files", sync("b:/x"), ServiceHistory.NONE, Optional.of("b"));
        assertThat(shown.orElseThrow().code()).isEqualTo("AUTO-SUSPENDED");
        assertThat(AutoRules.wrong("files", sync("b:/x").enabled(false, NOON), ServiceHistory.NONE, Optional.of("b")))
                .isEmpty();
    }

    @Test
    void showsAFailureUntilARunSucceeds() {
        ServiceRun failed = new ServiceRun("a", NOON, Optional.of(NOON), Outcome.FAILED, "no space left");
        ServiceHistory history = ServiceHistory.NONE.and(failed);
        Reason reason = wrong(history).orElseThrow();
        assertThat(reason.code()).isEqualTo("AUTO-FAILED");
        assertThat(reason.weight()).isEqualTo(Reason.Weight.WARNS);
        assertThat(reason.text()).contains("offsite", "no space left");
        ServiceRun open = new ServiceRun("a", NOON, Optional.empty(), Outcome.RUNNING, "");
        assertThat(wrong(history.and(open))).isPresent();
        assertThat(wrong(history.and(new ServiceRun("a", NOON, Optional.of(NOON), Outcome.DONE, ""))))
                .isEmpty();
    }

    private static Optional<Reason> wrong(ServiceHistory history) {
        return AutoRules.wrong("files", sync("/x"), history, Optional.empty());
    }

    @Test
    void interruptedRunIsNotShownAsRunning() {
        ServiceRun open = new ServiceRun("a", NOON, Optional.empty(), Outcome.RUNNING, "");
        ServiceHistory settled = ServiceHistory.NONE.and(open).settled();
        assertThat(settled.runs()).singleElement().satisfies(run -> {
            assertThat(run.outcome()).isEqualTo(Outcome.INTERRUPTED);
            assertThat(run.started()).isEqualTo(NOON);
        });
        assertThat(settled.settled()).isEqualTo(settled);
        ServiceHistory many = ServiceHistory.NONE;
        for (int i = 0; i < 50; i++) {
            many = many.and(open);
        }
        assertThat(many.runs()).hasSize(20);
    }

    @Test
    void refusesASecondManualRunOnOneVolume() {
        Timetable.Entry wanted = new Timetable.Entry("files", sync("/x"), Optional.empty(), false, false);
        Timetable.Entry runs = new Timetable.Entry("files", snap("s", 1, 1), Optional.empty(), true, false);
        Timetable.Entry elsewhere = new Timetable.Entry("web", snap("s", 1, 1), Optional.empty(), true, false);
        assertThat(AutoRules.busy(List.of(wanted, runs), wanted).orElseThrow()).contains("job s is running");
        assertThat(AutoRules.busy(List.of(wanted, elsewhere), wanted)).isEmpty();
    }

    @Test
    void aSnapshotStartsDuringASyncEvenIfItWasMissed() {
        var sync = new Timetable.Entry("files", sync("/x"), Optional.empty(), true, false);
        var snap = new Timetable.Entry("files", snap("s", 1, 1), Optional.empty(), false, false);
        assertThat(AutoRules.busy(List.of(sync, snap), snap)).isEmpty();
        assertThat(Timetable.turn(List.of(sync, snap), snap.service().since().plus(Duration.ofDays(40)))
                        .start())
                .containsExactly(snap.key());
    }
}
