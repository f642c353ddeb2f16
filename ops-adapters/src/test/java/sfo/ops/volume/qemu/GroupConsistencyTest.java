package sfo.ops.volume.qemu;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static sfo.ops.volume.qemu.MirrorRig.GROUP;
import static sfo.ops.volume.qemu.MirrorRig.PORT;
import static sfo.ops.volume.qemu.MirrorRig.call;
import static sfo.ops.volume.qemu.MirrorRig.claim;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import sfo.ops.volume.SideBySide;
import sfo.protocol.model.Claim;
import sfo.protocol.model.MirrorState.Sync;
import sfo.protocol.model.Volume;
import sfo.protocol.model.Volume.FileSystem;
import sfo.protocol.model.Volume.LinkLoss;
import sfo.protocol.model.Volume.Mode;
import sfo.testing.HostTest;
import sfo.testing.LongTest;

/** A database has its log on one volume and its tables on another; one of two links breaks, then the primary dies. */
@Timeout(value = 120, unit = TimeUnit.SECONDS, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
@Execution(ExecutionMode.CONCURRENT)
@SideBySide
@HostTest
@LongTest
class GroupConsistencyTest {
    private static final Claim FIRST = claim(1, "a");
    private static final int BLOCK = 4096;
    private static final Volume LOG = volume("log", PORT);
    private static final Volume TABLES = volume("tables", PORT + 1);

    private MirrorRig rig;

    private static Volume volume(String name, int port) {
        return new Volume(name, 16L << 20, FileSystem.EXT4, Mode.SYNCHRONOUS, LinkLoss.SOLO, port, Map.of());
    }

    @BeforeEach
    void start() throws Exception {
        rig = new MirrorRig();
        for (Volume volume : List.of(LOG, TABLES)) {
            rig.a.mirror.create(GROUP, volume, call());
            rig.b.mirror.create(GROUP, volume, call());
            rig.a.promote(volume, FIRST);
            rig.mirror(rig.a, rig.b, volume, FIRST);
        }
    }

    @AfterEach
    void end() throws Exception {
        if (rig != null) {
            rig.end();
        }
    }

    /** Writes each number to the log and, once it is safe there, to the tables. */
    private final class Database {
        private final Thread thread = new Thread(this::run, "database");
        private volatile boolean stop;
        private volatile long safe;
        private volatile String end = "";

        Database() {
            rig.atEnd(() -> {
                stop = true;
                thread.join(20_000);
                return end;
            });
            thread.setDaemon(true);
            thread.start();
            awaitMore(20);
        }

        private void run() {
            try (FileChannel log = open(LOG);
                    FileChannel tables = open(TABLES)) {
                for (long number = 1; !stop; number++) {
                    write(log, number);
                    write(tables, number);
                    safe = number;
                }
            } catch (IOException e) {
                end = String.valueOf(e.getMessage());
            }
        }

        private FileChannel open(Volume volume) throws IOException {
            return FileChannel.open(rig.a.mirror.disk(GROUP, volume.name()), StandardOpenOption.WRITE);
        }

        private void write(FileChannel disk, long number) throws IOException {
            disk.write(ByteBuffer.allocate(BLOCK).putLong(0, number), 0);
            disk.force(false);
        }

        void awaitMore(int numbers) {
            long then = safe;
            Awaitility.await("more than " + then)
                    .pollInterval(Duration.ofMillis(10))
                    .atMost(Duration.ofSeconds(30))
                    .until(() -> safe >= then + numbers || !end.isEmpty());
            assertThat(end).isEmpty();
        }
    }

    /** From the moment on in which so many more bytes were sent to that replica. */
    private void breakLink(Volume of, String how, int bytes) throws Exception {
        String rule =
                "add rule inet broken out tcp dport " + of.port() + " quota over " + bytes + " bytes " + how + "\n";
        inside("add table inet broken\nadd chain inet broken out { type filter hook output priority -1; }\n" + rule);
    }

    private void inside(String rules) throws Exception {
        rig.a.in(() -> rig.exec.need(call(), List.of("nft", "-f", "-"), rules));
    }

    private long survives(Volume on) throws IOException {
        return number(rig.image("b", on.name()));
    }

    private static long number(Path image) throws IOException {
        try (FileChannel disk = FileChannel.open(image)) {
            ByteBuffer number = ByteBuffer.allocate(Long.BYTES);
            disk.read(number, 0);
            return number.getLong(0);
        }
    }

    private void primaryDies() throws IOException {
        rig.a.kill(LOG);
        rig.a.kill(TABLES);
    }

    @ParameterizedTest
    @CsvSource({"log, drop", "log, reject with tcp reset", "tables, reject with tcp reset"})
    void theSurvivorsLogAndTablesAreOfOneInstantWhicheverLinkBrokeFirst(String first, String how) throws Exception {
        Database database = new Database();
        int bytes = ThreadLocalRandom.current().nextInt(500_000);
        Volume broken = first.equals("log") ? LOG : TABLES;
        breakLink(broken, how, bytes);
        rig.a.await(broken, Sync.SOLO);
        database.awaitMore(20);
        primaryDies();

        long log = survives(LOG);
        System.out.printf("%s, %s after %d bytes: %d of %d%n", first, how, bytes, log, database.safe);
        assertThat(log - survives(TABLES)).as("log %d", log).isBetween(0L, 1L);
        assertThat(log).as("it went on alone").isLessThan(database.safe);
    }

    /** Negative control, and the limit of it all: nobody is there to end the other link. */
    @Test
    void withoutAnAgentTheyArePartedAfterAWhileAndTheTimesTell() throws Exception {
        Database database = new Database();
        rig.a.mirror.close();
        breakLink(LOG, "reject with tcp reset", 0);
        rig.b.await(LOG, Sync.LOST);
        database.awaitMore(20);
        database.awaitMore(20);
        primaryDies();

        assertThat(survives(TABLES)).isGreaterThan(survives(LOG) + 20);
        rig.b.await(TABLES, Sync.LOST);
        assertThat(since(TABLES)).isAfter(since(LOG).plusSeconds(8));
    }

    private Instant since(Volume volume) {
        return rig.b.state(volume).since().orElseThrow();
    }

    @Test
    void whatWasLostTogetherIsWrittenOverTogether() throws Exception {
        Database database = new Database();
        breakLink(LOG, "reject with tcp reset", 0);
        rig.a.await(LOG, Sync.SOLO);
        rig.a.await(TABLES, Sync.SOLO);
        rig.b.await(TABLES, Sync.LOST);
        long log = survives(LOG);
        assertThatThrownBy(() -> rig.begin(rig.a, rig.b, TABLES, FIRST))
                .hasMessageContaining("volume tables is waiting up to 60 s for volume log");
        assertThat(rig.b.state(TABLES).sync()).isEqualTo(Sync.LOST);
        assertThat(log - survives(TABLES)).isBetween(0L, 1L);

        inside("delete table inet broken\n");
        CompletableFuture<Void> other = CompletableFuture.runAsync(() -> begin(LOG));
        begin(TABLES);
        other.get(30, TimeUnit.SECONDS);
        rig.a.await(LOG, Sync.REPLICATING);
        rig.a.await(TABLES, Sync.REPLICATING);
        database.awaitMore(20);
        primaryDies();
        assertThat(survives(TABLES)).isGreaterThanOrEqualTo(database.safe);
    }

    private void begin(Volume volume) {
        try {
            rig.begin(rig.a, rig.b, volume, FIRST);
        } catch (Exception e) {
            throw new IllegalStateException(volume.name(), e);
        }
    }
}
