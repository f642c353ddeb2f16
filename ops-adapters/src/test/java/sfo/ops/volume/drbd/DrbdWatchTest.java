package sfo.ops.volume.drbd;

import static org.assertj.core.api.Assertions.assertThat;
import static sfo.ops.Sandbox.until;

import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.exec.Exec;
import sfo.ops.volume.state.MirrorRecord;
import sfo.protocol.model.MirrorState.Role;
import sfo.protocol.model.MirrorState.Sync;
import sfo.protocol.model.Volume;
import sfo.testing.HostTest;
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
        mirror = new DrbdMirror(folder, "a", new Exec(this::script));
        mirror.watch((group, volume) -> read());
        mirror.side("g1", "tank").file.save(MirrorRecord.fresh("g1", VOLUME));
        until(() -> known == Sync.REPLICATING);
    }

    @AfterEach
    void stop() throws HostException {
        mirror.close();
        // An inspection may still be queued. Without a record, it writes nothing to the directory that is being
        // deleted.
        DrbdVolume side = mirror.side("g1", "tank");
        synchronized (side) {
            side.file.forget();
        }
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
    void aFailedReadIsCorrectedWithoutAnEvent() {
        synchronized (mirror.side("g1", "tank")) {
            failing = true;
            read();
            assertThat(known).isEqualTo(Sync.FAILED);
            failing = false;
        }

        Invariants.holdsWithin(LIMIT, "the agent is notified", () -> known == Sync.REPLICATING);
    }

    @Test
    void aFailedReadDoesNotHideDivergedWrites() throws HostException {
        DrbdVolume side = mirror.side("g1", "tank");
        synchronized (side) {
            failing = true;
            side.withdrawOffer();
            side.file.save(side.file.need().as(Role.IDLE, Sync.SOLO, Instant.EPOCH));
            read();
            assertThat(failures).hasPositiveValue();
            assertThat(known).isEqualTo(Sync.SOLO);
        }
    }

    @Test
    void aBusyVolumeDoesNotDelayTheEventsOfAnother() throws Exception {
        DrbdVolume busy = mirror.side("g2", "tank");
        synchronized (busy) {
            busy.file.save(MirrorRecord.fresh("g2", VOLUME));
            for (Sync expected : List.of(Sync.OUTDATED, Sync.REPLICATING)) {
                disk = expected == Sync.OUTDATED ? "Outdated" : "UpToDate";
                Files.writeString(events, "change device name:r0 volume:0 minor:0\n", StandardOpenOption.APPEND);
                Invariants.holdsWithin(LIMIT, "the agent is notified", () -> known == expected);
            }
            busy.file.forget();
        }
    }
}
