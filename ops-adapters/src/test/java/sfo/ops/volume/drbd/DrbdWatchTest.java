package sfo.ops.volume.drbd;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static sfo.ops.Sandbox.until;

import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.exec.Exec;
import sfo.ops.volume.drbd.kernel.DrbdFiles;
import sfo.ops.volume.engine.VolumeLock;
import sfo.ops.volume.state.MirrorRecord;
import sfo.ops.volume.state.RecordFile;
import sfo.protocol.model.MirrorState.Role;
import sfo.protocol.model.MirrorState.Sync;
import sfo.protocol.model.Volume;
import sfo.testing.HostTest;
import sfo.testing.Internals;
import sfo.testing.Invariants;

/**
 * Tests that changes of DRBD's state notify the agent, which reads a mirror's state only after a notification. The
 * kernel's answers are scripted.
 */
@HostTest
class DrbdWatchTest {
    private static final Duration LIMIT = Duration.ofSeconds(30);
    private static final Volume VOLUME = DrbdStatesTest.VOLUME;
    private static final String STATUS = """
            exists resource name:r0 role:Secondary suspended:no
            exists connection name:r0 conn-name:peer connection:Connected role:Primary
            exists device name:r0 volume:0 minor:0 disk:%s size:65496
            exists peer-device name:r0 conn-name:peer volume:0 replication:Established peer-disk:UpToDate
            """;

    @TempDir
    Path folder;

    private final AtomicInteger failures = new AtomicInteger();
    private volatile boolean failing;
    private volatile String disk = "UpToDate";
    /** The state that the agent last read. */
    private volatile Sync known = Sync.NEW;

    private DrbdMirror mirror;
    private Path events;

    @BeforeEach
    void start() throws Exception {
        events = Files.createFile(folder.resolve("events"));
        mirror = new DrbdMirror(
                new DrbdFiles("a", Map::of, 0, false, folder, folder, folder, Path.of("/proc/drbd")),
                "a",
                new Exec(this::script));
        mirror.watch((group, volume) -> read());
        Internals.of(Internals.volume(mirror, "g1", "tank"), RecordFile.class).save(MirrorRecord.fresh("g1", VOLUME));
        until(() -> known == Sync.REPLICATING);
    }

    @AfterEach
    void stop() throws HostException {
        mirror.close();
        // An inspection may still be queued. Without a record, it writes nothing to the directory that is being
        // deleted.
        Object side = Internals.volume(mirror, "g1", "tank");
        Internals.of(side, VolumeLock.class).run(() -> {
            Internals.of(side, RecordFile.class).forget();
        });
    }

    private List<String> script(List<String> argv) {
        if (argv.equals(List.of("drbdsetup", "events2"))) {
            return List.of("tail", "-n", "+1", "-f", events.toString());
        }
        if (failing) {
            failures.incrementAndGet();
            return List.of("/nowhere/drbdsetup");
        }
        return List.of("printf", STATUS, disk);
    }

    private void read() {
        try {
            known = mirror.state("g1", VOLUME, Call.within(LIMIT)).sync();
        } catch (HostException e) {
            throw new AssertionError(e);
        }
    }

    @Test
    void anEventIsNotLostIfItsInspectionFails() throws Exception {
        failing = true;
        disk = "Outdated";
        Files.writeString(events, "change device name:r0 volume:0 minor:0 disk:Outdated\n", StandardOpenOption.APPEND);
        until(() -> failures.get() > 0);
        failing = false;

        Invariants.holdsWithin(LIMIT, "the agent is notified", () -> known == Sync.OUTDATED);
    }

    @Test
    void aFailedReadIsCorrectedWithoutAnEvent() throws HostException {
        Internals.of(Internals.volume(mirror, "g1", "tank"), VolumeLock.class).run(() -> {
            failing = true;
            read();
            assertThat(known).isEqualTo(Sync.FAILED);
            failing = false;
        });

        Invariants.holdsWithin(LIMIT, "the agent is notified", () -> known == Sync.REPLICATING);
    }

    @Test
    void aFailedReadDoesNotHideDivergedWrites() throws HostException {
        Object side = Internals.volume(mirror, "g1", "tank");
        Internals.of(side, VolumeLock.class).run(() -> {
            failing = true;
            Internals.of(side, DrbdInspection.class).withdrawOffer();
            Internals.of(side, RecordFile.class)
                    .save(Internals.of(side, RecordFile.class).need().as(Role.IDLE, Sync.SOLO, Instant.EPOCH));
            read();
            assertThat(failures).hasPositiveValue();
            assertThat(known).isEqualTo(Sync.SOLO);
        });
    }

    @Test
    void aBusyVolumeDoesNotDelayTheEventsOfAnother() throws Exception {
        Object busy = Internals.volume(mirror, "g2", "tank");
        Internals.of(busy, VolumeLock.class).run(() -> {
            Internals.of(busy, RecordFile.class).save(MirrorRecord.fresh("g2", VOLUME));
            for (Sync expected : List.of(Sync.OUTDATED, Sync.REPLICATING)) {
                disk = expected == Sync.OUTDATED ? "Outdated" : "UpToDate";
                assertThatCode(() -> Files.writeString(
                                events, "change device name:r0 volume:0 minor:0\n", StandardOpenOption.APPEND))
                        .doesNotThrowAnyException();
                Invariants.holdsWithin(LIMIT, "the agent is notified", () -> known == expected);
            }
            Internals.of(busy, RecordFile.class).forget();
        });
    }
}
