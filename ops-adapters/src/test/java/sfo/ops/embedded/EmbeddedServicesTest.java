package sfo.ops.embedded;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;
import static sfo.ops.Sandbox.call;
import static sfo.ops.embedded.EmbeddedPair.GROUP;

import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import sfo.ops.api.ServiceRuns;
import sfo.ops.api.ServiceRuns.Seen;
import sfo.ops.api.TakenAway;
import sfo.ops.embedded.Volumes.VolumeId;
import sfo.ops.offsite.Copying;
import sfo.protocol.model.AutoService;
import sfo.protocol.model.AutoService.Kind;
import sfo.protocol.model.AutoService.Retention;
import sfo.protocol.model.AutoService.Selection;
import sfo.protocol.model.ServiceHistory;
import sfo.protocol.model.ServiceRun;
import sfo.protocol.plan.Facts;
import sfo.protocol.plan.Resource;
import sfo.testing.HostTest;
import sfo.testing.Make;

/** Checks that changes made by jobs reach both replicas of an embedded volume. */
@Timeout(60)
class EmbeddedServicesTest {
    private static final Instant OLD = Instant.parse("2020-01-01T00:00:00Z");
    private static final VolumeId TANK = new VolumeId(GROUP, "tank");

    @AutoClose
    private EmbeddedPair pair;

    private Path archive;
    private ServiceRuns runs;

    @BeforeEach
    void serve(@TempDir Path dir) throws Exception {
        pair = new EmbeddedPair(dir.resolve("world"));
        archive = Files.createDirectories(dir.resolve("archive"));
        pair.startOnA();
        pair.handle().write(0, EmbeddedPair.bytes("hello"));
        runs = pair.a.serviceRuns();
    }

    private static AutoService service(Kind kind, String to, Selection selection) {
        Retention retention = kind == Kind.SNAP ? new Retention(3, 0) : Retention.NONE;
        return Make.autoService(
                "s", kind, "tank", "@daily", "UTC", retention, "", to, false, selection, true, Instant.EPOCH);
    }

    private AutoService let(AutoService service) throws Exception {
        EmbeddedPair.apply(pair.a, new Resource.AutoServices(GROUP, List.of(service)));
        return service;
    }

    private Path onA() {
        return pair.a.volumes().data(TANK);
    }

    private Path onB() {
        return pair.b.volumes().data(TANK);
    }

    @Test
    void snapshotAndHistoryReachBothReplicas() throws Exception {
        AutoService snap = let(service(Kind.SNAP, "", Selection.NONE));
        runs.snapshot(GROUP, snap, "s-1", call());
        pair.handle().write(0, EmbeddedPair.bytes("later"));
        for (Path side : List.of(onA(), onB())) {
            assertThat(side.resolve(".snapshots/s-1/data/file")).hasContent("hello");
        }
        ServiceHistory history =
                ServiceHistory.NONE.and(new ServiceRun("a", OLD, Optional.empty(), ServiceRun.Outcome.RUNNING, ""));
        runs.keep(GROUP, snap, history, call());
        assertThat(runs.history(GROUP, snap, call())).isEqualTo(history);
        assertThat(onB().resolve(".sfo/auto/s.json")).hasSameTextualContentAs(onA().resolve(".sfo/auto/s.json"));
        assertThat(runs.snapshots(GROUP, snap, call())).containsExactly("s-1");
        runs.removeSnapshot(GROUP, snap, "s-1", call());
        assertThat(onB().resolve(".snapshots")).isEmptyDirectory();
        assertThat(runs.scrub(GROUP, let(service(Kind.SCRUB, "", Selection.NONE)), call()))
                .endsWith("no errors");
        EmbeddedPair.revert(pair.a, new Resource.AutoServices(GROUP, List.of()), Facts.NOTHING);
        assertThatThrownBy(() -> runs.snapshots(GROUP, snap, call())).isInstanceOf(TakenAway.class);
    }

    @Test
    @HostTest
    void tieredFileIsRemovedFromBothReplicas() throws Exception {
        assumeTrue(Copying.lacks().isEmpty(), "needs rsync");
        for (Path side : List.of(onA(), onB())) {
            Files.setLastModifiedTime(side.resolve("data/file"), FileTime.from(OLD));
        }
        AutoService tier = let(service(Kind.TIER, archive.toString(), new Selection("", 1, 0)));
        List<Seen> found = runs.candidates(GROUP, tier, seen -> true, 10, call());
        assertThat(found).extracting(Seen::path).containsExactly("data/file");
        assertThat(runs.move(GROUP, tier, found, call()).moved()).isEqualTo(1);
        assertThat(archive.resolve("data/file")).hasContent("hello");
        assertThat(onA().resolve("data/file")).doesNotExist();
        assertThat(onB().resolve("data/file")).doesNotExist();
    }
}
