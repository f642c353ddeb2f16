package sfo.ops.volume.qemu;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static sfo.ops.Samples.GROUP;
import static sfo.ops.Samples.claim;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.StandardOpenOption;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import sfo.ops.Samples;
import sfo.ops.Sandbox;
import sfo.ops.api.HostException;
import sfo.ops.volume.RecordWriter;
import sfo.protocol.model.Claim;
import sfo.protocol.model.MirrorState.Sync;
import sfo.protocol.model.Volume;
import sfo.protocol.model.Volume.FileSystem;
import sfo.protocol.model.Volume.LinkLoss;
import sfo.protocol.model.Volume.Mode;
import sfo.testing.HostTest;
import sfo.testing.LongTest;

/**
 * Simulates a database with its log on one volume and its tables on another. One volume's mirror link breaks, and then
 * the primary dies.
 */
@HostTest
@LongTest
class GroupConsistencyTest extends Sandbox {
    private static final Claim FIRST = claim(1, "a");
    private static final int BLOCK = 4096;
    private static final Volume LOG = volume("log", Samples.MIRROR_PORT);
    private static final Volume TABLES = volume("tables", Samples.MIRROR_PORT + 1);

    private final MirrorPair pair = new MirrorPair(this);

    private static Volume volume(String name, int port) {
        return new Volume(name, 16L << 20, FileSystem.EXT4, Mode.SYNCHRONOUS, LinkLoss.SOLO, port, Map.of());
    }

    @BeforeEach
    void start() throws Exception {
        for (Volume volume : List.of(LOG, TABLES)) {
            pair.a.mirror.create(GROUP, volume, call());
            pair.b.mirror.create(GROUP, volume, call());
            pair.a.promote(volume, FIRST);
            pair.mirror(pair.a, pair.b, volume, FIRST);
        }
    }

    /** Writes each number to the log and, once it is flushed there, to the tables. */
    private RecordWriter startDatabase() throws IOException {
        FileChannel log = FileChannel.open(pair.a.mirror.disk(GROUP, "log"), StandardOpenOption.WRITE);
        FileChannel tables = FileChannel.open(pair.a.mirror.disk(GROUP, "tables"), StandardOpenOption.WRITE);
        RecordWriter.Store commit = number -> {
            for (FileChannel disk : List.of(log, tables)) {
                disk.write(ByteBuffer.allocate(BLOCK).putLong(0, number + 1L), 0);
                disk.force(false);
            }
        };
        return new RecordWriter(this, commit, () -> {
            try (tables) {
                log.close();
            }
        });
    }

    /** Breaks the volume's link after this many more bytes have been sent to the replica. */
    private void breakLink(Volume of, String how, int bytes) throws Exception {
        String rule =
                "add rule inet broken out tcp dport " + of.port() + " quota over " + bytes + " bytes " + how + "\n";
        nft("add table inet broken\nadd chain inet broken out { type filter hook output priority -1; }\n" + rule);
    }

    private void nft(String rules) {
        run(in(pair.a.namespace), "nft", rules);
    }

    private long survives(Volume on) throws IOException {
        try (FileChannel disk = FileChannel.open(pair.image("b", on.name()))) {
            ByteBuffer number = ByteBuffer.allocate(Long.BYTES);
            disk.read(number, 0);
            return number.getLong(0);
        }
    }

    private void primaryDies() throws HostException {
        pair.a.kill(LOG);
        pair.a.kill(TABLES);
    }

    @ParameterizedTest
    @CsvSource({"log, drop", "log, reject with tcp reset", "tables, reject with tcp reset"})
    void replicasAreCrashConsistentWhicheverLinkBreaksFirst(String first, String how) throws Exception {
        RecordWriter database = startDatabase();
        int bytes = ThreadLocalRandom.current().nextInt(500_000);
        Volume broken = first.equals("log") ? LOG : TABLES;
        breakLink(broken, how, bytes);
        pair.a.await(broken, Sync.SOLO);
        database.awaitWrites();
        primaryDies();

        long log = survives(LOG);
        System.out.printf("%s, %s after %d bytes: %d of %d%n", first, how, bytes, log, database.acknowledged());
        assertThat(log - survives(TABLES)).as("log %d", log).isBetween(0L, 1L);
        assertThat(log).as("it went on alone").isLessThan(database.acknowledged());
    }

    /** Negative control, and a known limit: without an agent, nothing disconnects the other link. */
    @Test
    void withoutAnAgentTheReplicasDivergeAndTheirTimesShowIt() throws Exception {
        RecordWriter database = startDatabase();
        pair.a.mirror.close();
        breakLink(LOG, "reject with tcp reset", 0);
        pair.b.await(LOG, Sync.LOST);
        database.awaitWrites();
        database.awaitWrites();
        primaryDies();

        assertThat(survives(TABLES)).isGreaterThan(survives(LOG) + 20);
        pair.b.await(TABLES, Sync.LOST);
        assertThat(since(TABLES)).isAfter(since(LOG).plusSeconds(8));
    }

    private Instant since(Volume volume) {
        return pair.b.state(volume).since().orElseThrow();
    }

    @Test
    void replicasThatWereLostTogetherAreResyncedTogether() throws Exception {
        RecordWriter database = startDatabase();
        breakLink(LOG, "reject with tcp reset", 0);
        pair.a.await(LOG, Sync.SOLO);
        pair.a.await(TABLES, Sync.SOLO);
        pair.b.await(TABLES, Sync.LOST);
        long log = survives(LOG);
        assertThatThrownBy(() -> pair.begin(pair.a, pair.b, TABLES, FIRST))
                .hasMessageContaining("volume tables is waiting up to 60 s for volume log");
        assertThat(pair.b.state(TABLES).sync()).isEqualTo(Sync.LOST);
        assertThat(log - survives(TABLES)).isBetween(0L, 1L);

        nft("delete table inet broken\n");
        CompletableFuture<Void> other = CompletableFuture.runAsync(() -> begin(LOG));
        begin(TABLES);
        other.get(30, TimeUnit.SECONDS);
        pair.a.await(LOG, Sync.REPLICATING);
        pair.a.await(TABLES, Sync.REPLICATING);
        database.awaitWrites();
        primaryDies();
        assertThat(survives(TABLES)).isGreaterThanOrEqualTo(database.acknowledged());
    }

    private void begin(Volume volume) {
        try {
            pair.begin(pair.a, pair.b, volume, FIRST);
        } catch (Exception e) {
            throw new IllegalStateException(volume.name(), e);
        }
    }
}
