package sfo.agent.journal;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.fusesource.leveldbjni.JniDBFactory;
import org.iq80.leveldb.DB;
import org.iq80.leveldb.DBFactory;
import org.iq80.leveldb.Options;
import org.junit.jupiter.api.Test;
import sfo.agent.startup.StartRefused;
import sfo.testing.HostTest;

@HostTest
class NativeJournalTest extends JournalContract {
    @Override
    DBFactory library() {
        DBFactory library = LevelDb.library(data);
        assertThat(library).isInstanceOf(JniDBFactory.class);
        return library;
    }

    @Test
    void aFlippedBitInATableRefusesTheStartWithARemedy() throws IOException {
        Journal.check(library(), data, "a", false);
        write(200);
        // Reopening converts the log to a table.
        Journal.check(library(), data, "a", false);
        Path table = newest(".sst");
        flip(table, 500);
        byte[] damaged = Files.readAllBytes(table);

        assertThatThrownBy(() -> Journal.check(library(), data, "a", false))
                .isInstanceOf(StartRefused.class)
                .hasMessageContaining("could not be repaired: Corruption")
                .hasMessageContaining("move " + journal + " away");
        try (Stream<Path> kept = Files.list(data)) {
            Path copy = kept.filter(f -> f.getFileName().toString().startsWith("journal.damaged-"))
                    .findFirst()
                    .orElseThrow();
            assertThat(copy.resolve(table.getFileName())).hasBinaryContent(damaged);
        }
    }

    @Test
    void repairsAMissingManifest() throws IOException {
        Journal.check(library(), data, "a", false);
        write(10);
        Files.delete(newest("MANIFEST-"));

        assertThat(Journal.check(library(), data, "a", false)).isPresent();
        assertThat(read(9)).contains("event 9");
    }

    @Test
    void repeatedFailuresToRepairKeepOnlyTheFirstCopy() throws IOException {
        Path log = damagedLog();
        byte[] damaged = Files.readAllBytes(log);
        Path obstacle = Files.createDirectory(journal.resolve("-.log"));
        for (int start = 0; start < 3; start++) {
            assertThatThrownBy(() -> Journal.check(library(), data, "a", false))
                    .hasMessageContaining("could not be repaired");
            // Damage the log again, because the repair may have changed it before it failed on the obstacle.
            Files.write(log, damaged);
        }
        Files.delete(obstacle);
        assertThat(Journal.check(library(), data, "a", false)).isPresent();
        assertThat(data.toFile().list())
                .filteredOn(name -> name.startsWith("journal.damaged"))
                .hasSize(1);
        assertThat(journal.resolve("REPAIRING")).doesNotExist();
    }

    /** Each round leaves compressed tables, deletions and a log for the other library. */
    @Test
    void eachLibraryReadsWhatTheOtherWrote() throws IOException {
        Map<Integer, String> expected = new TreeMap<>();
        Random random = new Random(1);
        for (int round = 0; round < 9; round++) {
            DBFactory library = round % 2 == 0 ? library() : new JavaLevelDb();
            assertThat(Journal.check(library, data, "a", false)).isEmpty();
            try (DB db = library.open(journal.toFile(), new Options().writeBufferSize(64 << 10))) {
                for (int i = 0; i < 300; i++) {
                    assertThat(JniDBFactory.asString(db.get(key(i))))
                            .as("key %d in round %d", i, round)
                            .isEqualTo(expected.get(i));
                }
                if (round % 3 == 0) {
                    db.compactRange(null, null);
                }
                for (int i = 0; i < 200; i++) {
                    int written = random.nextInt(300);
                    int deleted = random.nextInt(300);
                    String value = ("round " + round).repeat(random.nextInt(500) + 1);
                    db.put(key(written), JniDBFactory.bytes(value));
                    expected.put(written, value);
                    db.delete(key(deleted));
                    expected.remove(deleted);
                }
            }
        }
    }
}
