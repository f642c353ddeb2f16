package sfo.agent.journal;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import akka.persistence.serialization.MessageFormats.PersistentMessage;
import akka.persistence.serialization.MessageFormats.PersistentPayload;
import akka.protobufv3.internal.ByteString;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.iq80.leveldb.DB;
import org.iq80.leveldb.DBFactory;
import org.iq80.leveldb.DBIterator;
import org.iq80.leveldb.Options;
import org.iq80.leveldb.WriteOptions;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import sfo.agent.startup.StartRefused;
import sfo.protocol.events.GroupEvent;

/** Tests the journal's startup check. Each LevelDB implementation has a subclass. */
abstract class JournalContract {
    private static final int EVENTS = 20;

    @TempDir
    Path data = Path.of("set by JUnit");

    Path journal = Path.of("set below");

    abstract DBFactory library();

    @BeforeEach
    void folder() {
        journal = data.resolve("journal");
    }

    @Test
    void createsANewJournalWithItsOwner() {
        assertThat(Journal.check(library(), data, "a", false)).isEmpty();
        assertThat(journal.resolve("OWNER")).hasContent("a");
        assertThat(Journal.check(library(), data, "a", false)).isEmpty();
    }

    @Test
    void repairsFlippedBitKeepsCopyAndWarnsUntilAcknowledged() throws IOException {
        Path log = damagedLog();
        byte[] damaged = Files.readAllBytes(log);

        JournalRepair repair = Journal.check(library(), data, "a", false).orElseThrow();

        assertThat(repair.found()).contains("Corruption");
        assertThat(repair.copy().resolve(log.getFileName())).hasBinaryContent(damaged);
        assertThat(Journal.check(library(), data, "a", false)).contains(repair);
        assertThat(read(0)).contains("event 0");
        Journal.acknowledgeRepair(data);
        assertThat(Journal.check(library(), data, "a", false)).isEmpty();
    }

    /** Stores an event under Akka's key format: the entity's number, the sequence number and 0. */
    private void store(long number, String type) throws IOException {
        ByteBuffer key = ByteBuffer.allocate(20).putInt(11).putLong(number).putInt(0);
        PersistentMessage event = PersistentMessage.newBuilder()
                .setPersistenceId("group-web")
                .setSequenceNr(number)
                .setPayload(PersistentPayload.newBuilder()
                        .setSerializerId(31)
                        .setPayload(ByteString.copyFromUtf8("{}"))
                        .setPayloadManifest(ByteString.copyFromUtf8(type)))
                .build();
        try (DB db = library().open(journal.toFile(), new Options())) {
            db.put(key.array(), event.toByteArray(), new WriteOptions().sync(true));
        }
    }

    @Test
    void reportsAndPreservesEventOfNewerVersion() throws IOException {
        Journal.check(library(), data, "a", false);
        store(7, GroupEvent.Released.class.getName());
        assertThat(Journal.check(library(), data, "a", false)).isEmpty();
        store(8, GroupEvent.class.getName() + "$Moved#2");
        for (int i = 0; i < 2; i++) {
            assertThatThrownBy(() -> Journal.check(library(), data, "a", false))
                    .isInstanceOf(StartRefused.class)
                    .hasMessageContaining("\"sfo.protocol.events.GroupEvent$Moved#2\" (number 8 of group-web)")
                    .hasMessageContaining("Install that version");
        }
        assertThat(data.resolve("journal.repaired")).doesNotExist();
        try (DB db = library().open(journal.toFile(), new Options())) {
            assertThat(db.get(ByteBuffer.allocate(20)
                            .putInt(11)
                            .putLong(8)
                            .putInt(0)
                            .array()))
                    .isNotNull();
        }
    }

    Path damagedLog() throws IOException {
        Journal.check(library(), data, "a", false);
        write(200);
        Path log = newest(".log");
        flip(log, Files.size(log) / 2);
        return log;
    }

    /** A power cut leaves a write either truncated, or at full length with a zeroed tail. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aTornLastRecordLosesNoEarlierEvent(boolean zeros) throws IOException {
        Journal.check(library(), data, "a", false);
        write(EVENTS);
        Path log = newest(".log");
        byte[] whole = Files.readAllBytes(log);
        int end = lastByte(whole) + 1;
        int begin = end - recordBytes(EVENTS - 1);
        Map<Path, byte[]> before = files();
        for (int at = begin; at <= end; at++) {
            restore(before);
            Files.write(log, Arrays.copyOf(Arrays.copyOf(whole, at), zeros ? whole.length : at));
            Optional<JournalRepair> repaired = Journal.check(library(), data, "a", false);
            List<String> events = readAll();
            assertThat(events)
                    .as("torn at byte %d of %d", at - begin, end - begin)
                    .startsWith(all(EVENTS - 1));
            assertThat(all(EVENTS))
                    .as("torn at byte %d of %d", at - begin, end - begin)
                    .containsAll(events);
            assertThat(repaired)
                    .as("torn at byte %d of %d, and no event that anybody went by is lost", at - begin, end - begin)
                    .isEmpty();
            if (at == end) {
                assertThat(events).hasSize(EVENTS);
            }
        }
    }

    @Test
    void aFlippedBitIsAlwaysReportedAndNeverReplayed() throws IOException {
        Journal.check(library(), data, "a", false);
        write(EVENTS);
        Path log = newest(".log");
        byte[] whole = Files.readAllBytes(log);
        int end = lastByte(whole) + 1;
        Map<Path, byte[]> before = files();
        for (int at = end - 3 * recordBytes(EVENTS - 1); at < end; at++) {
            restore(before);
            byte[] flipped = whole.clone();
            flipped[at] ^= (byte) (1 << (at % 8));
            // Pad a damaged last record with zeros, as in the log of a crashed agent. Without the zeros, LevelDB treats
            // a last record with an excessive length as an incomplete write.
            boolean last = at >= end - recordBytes(EVENTS - 1);
            Files.write(log, last ? Arrays.copyOf(flipped, flipped.length + 4096) : flipped);
            Optional<JournalRepair> repaired = Journal.check(library(), data, "a", false);
            Set<String> events = Set.copyOf(readAll());
            assertThat(repaired).as("byte %d of %d", at, end).isPresent();
            assertThat(all(EVENTS)).as("byte %d of %d", at, end).containsAll(events);
        }
    }

    /** The records are larger than a log block, so they are split into fragments. */
    @Test
    void dropsATornMultiBlockRecordWithoutReportingDamage() throws IOException {
        Journal.check(library(), data, "a", false);
        try (DB db = library().open(journal.toFile(), new Options())) {
            for (int i = 0; i < 3; i++) {
                db.put(key(i), ("event " + i + "x".repeat(100_000)).getBytes(StandardCharsets.UTF_8));
            }
        }
        Path log = newest(".log");
        byte[] whole = Files.readAllBytes(log);
        Map<Path, byte[]> before = files();
        int end = lastByte(whole) + 1;
        // Tear the record inside each fragment and at the fragment boundaries.
        for (int at : new int[] {7 << 15, (7 << 15) + 3, 230_000, 8 << 15, 270_000, 9 << 15, end - 1}) {
            restore(before);
            Files.write(log, Arrays.copyOf(Arrays.copyOf(whole, at), whole.length + 4096));
            assertThat(Journal.check(library(), data, "a", false))
                    .as("torn at %d", at)
                    .isEmpty();
            assertThat(readAll()).as("torn at %d", at).hasSize(2);
        }
    }

    /** A corrupt length that reaches past the end of the log must not be mistaken for an incomplete write. */
    @Test
    void garbageInTheMiddleOfTheLogIsDamage() throws IOException {
        Journal.check(library(), data, "a", false);
        write(EVENTS);
        Path log = newest(".log");
        byte[] whole = Files.readAllBytes(log);
        Map<Path, byte[]> before = files();
        int at = lastByte(whole) + 1 - 3 * recordBytes(EVENTS - 1);
        for (int length = 0; length < 7; length++) {
            restore(before);
            byte[] altered = Arrays.copyOf(whole, whole.length + (1 << 15));
            Arrays.fill(altered, at + length, at + length + 7, (byte) 0x11);
            Files.write(log, altered);
            assertThat(Journal.check(library(), data, "a", false))
                    .as("from byte %d of a header on", length)
                    .isPresent();
            assertThat(readAll()).startsWith(all(EVENTS - 3));
        }
    }

    @Test
    void aRepairKeepsIntactMultiBlockRecords() throws IOException {
        Journal.check(library(), data, "a", false);
        byte[] large = new byte[100_000];
        new Random(7).nextBytes(large);
        try (DB db = library().open(journal.toFile(), new Options())) {
            for (int i = 0; i < 9; i++) {
                db.put(key(i), large, new WriteOptions().sync(true));
            }
        }
        Path log = newest(".log");
        for (int i : List.of(2, 5)) {
            flip(log, i * 100_000L + 50_000);
        }
        assertThat(Journal.check(library(), data, "a", false)).isPresent();
        try (DB db = library().open(journal.toFile(), new Options())) {
            for (int i = 0; i < 9; i++) {
                if (i == 2 || i == 5) {
                    assertThat(db.get(key(i))).as("%d", i).isNull();
                } else {
                    assertThat(db.get(key(i))).as("%d", i).isEqualTo(large);
                }
            }
        }
    }

    private static String[] all(int events) {
        return IntStream.range(0, events).mapToObj(i -> "event " + i).toArray(String[]::new);
    }

    private List<String> readAll() throws IOException {
        List<String> events = new ArrayList<>();
        try (DB db = library().open(journal.toFile(), new Options());
                DBIterator all = db.iterator()) {
            for (all.seekToFirst(); all.hasNext(); ) {
                events.add(new String(all.next().getValue(), StandardCharsets.UTF_8));
            }
        }
        return events;
    }

    /**
     * The size of a LevelDB record: checksum, length and type; sequence and count; type, key and value with their
     * lengths.
     */
    private static int recordBytes(int event) {
        return 7 + 12 + 1 + 1 + key(event).length + 1 + ("event " + event).length();
    }

    private static int lastByte(byte[] bytes) {
        int at = bytes.length - 1;
        while (bytes[at] == 0) {
            at--;
        }
        return at;
    }

    private Map<Path, byte[]> files() throws IOException {
        Map<Path, byte[]> files = new TreeMap<>();
        try (Stream<Path> all = Files.list(journal)) {
            for (Path file : all.toList()) {
                files.put(file, Files.readAllBytes(file));
            }
        }
        return files;
    }

    /** Restores the files, and removes all traces of a repair. */
    private void restore(Map<Path, byte[]> files) throws IOException {
        Journal.acknowledgeRepair(data);
        try (Stream<Path> all = Files.walk(data)) {
            for (Path file : all.filter(Files::isRegularFile).toList()) {
                if (file.startsWith(journal) || file.toString().contains("damaged")) {
                    Files.delete(file);
                }
            }
        }
        for (Map.Entry<Path, byte[]> file : files.entrySet()) {
            Files.write(file.getKey(), file.getValue());
        }
    }

    @Test
    void doesNotRepairAJournalThatCannotBeCopied() throws IOException {
        Path log = damagedLog();
        byte[] damaged = Files.readAllBytes(log);
        // Makes the copy fail, as a full disk would.
        Files.createSymbolicLink(journal.resolve("nowhere"), data.resolve("is nothing"));

        assertThatThrownBy(() -> Journal.check(library(), data, "a", false))
                .isInstanceOf(StartRefused.class)
                .hasMessageContaining("was not repaired, because creating a safety copy failed")
                .hasMessageContaining("Free space on the disk of " + data);
        assertThat(log).hasBinaryContent(damaged);
        try (Stream<Path> all = Files.list(data)) {
            assertThat(all.map(f -> f.getFileName().toString())).noneMatch(name -> name.contains("damaged"));
        }
        Files.delete(journal.resolve("nowhere"));
        assertThat(Journal.check(library(), data, "a", false)).isPresent();
    }

    @Test
    void aWitnessCanBecomeAMemberButNotTheReverse() {
        Journal.check(library(), data, "w", true);
        assertThat(Journal.check(library(), data, "w", true)).isEmpty();
        assertThat(Journal.check(library(), data, "w", false)).isEmpty();
        assertThatThrownBy(() -> Journal.check(library(), data, "w", true))
                .isInstanceOf(StartRefused.class)
                .hasMessageContainingAll("may serve groups", "witness = true", "sfo.data");
        assertThatThrownBy(() -> Journal.check(library(), data, "a", true)).hasMessageContaining("appliance \"w\"");
    }

    @Test
    void refusesAnotherAppliancesJournal() throws IOException {
        Journal.check(library(), data, "b", false);
        write(1);
        assertThatThrownBy(() -> Journal.check(library(), data, "a", false))
                .isInstanceOf(StartRefused.class)
                .hasMessageContaining("is the journal of the appliance \"b\", but this appliance is \"a\"");
        assertThat(Journal.check(library(), data, "b", false)).isEmpty();
        assertThat(read(0)).contains("event 0");
    }

    @Test
    void refusesAJournalWithoutAnOwner() throws IOException {
        Journal.check(library(), data, "a", false);
        Files.delete(journal.resolve("OWNER"));
        assertThatThrownBy(() -> Journal.check(library(), data, "a", false))
                .isInstanceOf(StartRefused.class)
                .hasMessageContaining("echo a > " + journal.resolve("OWNER"));
    }

    @Test
    void refusesAJournalThatIsInUse() throws IOException {
        Journal.check(library(), data, "a", false);
        try (DB used = library().open(journal.toFile(), new Options())) {
            assertThat(used).isNotNull();
            assertThatThrownBy(() -> Journal.check(library(), data, "a", false))
                    .isInstanceOf(StartRefused.class)
                    .hasMessageContaining("in use by another process")
                    .hasMessageContaining("fuser");
        }
        try (Stream<Path> files = Files.list(data)) {
            assertThat(files.map(f -> f.getFileName().toString())).noneMatch(name -> name.contains("damaged"));
        }
    }

    void write(int events) throws IOException {
        try (DB db = library().open(journal.toFile(), new Options())) {
            for (int i = 0; i < events; i++) {
                db.put(key(i), ("event " + i).getBytes(StandardCharsets.UTF_8), new WriteOptions().sync(true));
            }
        }
    }

    Optional<String> read(int event) throws IOException {
        try (DB db = library().open(journal.toFile(), new Options())) {
            return Optional.ofNullable(db.get(key(event))).map(v -> new String(v, StandardCharsets.UTF_8));
        }
    }

    static byte[] key(int i) {
        return String.format("%06d", i).getBytes(StandardCharsets.UTF_8);
    }

    Path newest(String part) throws IOException {
        try (Stream<Path> files = Files.list(journal)) {
            List<Path> found = files.filter(f -> f.getFileName().toString().contains(part))
                    .sorted()
                    .toList();
            return found.get(found.size() - 1);
        }
    }

    static void flip(Path file, long at) throws IOException {
        try (RandomAccessFile bytes = new RandomAccessFile(file.toFile(), "rw")) {
            bytes.seek(at);
            int value = bytes.read();
            bytes.seek(at);
            bytes.write(value ^ 4);
        }
    }
}
