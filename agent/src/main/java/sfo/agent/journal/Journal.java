package sfo.agent.journal;

import akka.persistence.serialization.MessageFormats.PersistentMessage;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.Comparator;
import java.util.HashSet;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.iq80.leveldb.DB;
import org.iq80.leveldb.DBException;
import org.iq80.leveldb.DBFactory;
import org.iq80.leveldb.DBIterator;
import org.iq80.leveldb.Options;
import org.iq80.leveldb.ReadOptions;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import sfo.agent.startup.StartRefused;
import sfo.ops.exec.Durable;
import sfo.protocol.events.GroupEvent;
import sfo.protocol.events.SagaEvent;
import sfo.protocol.events.StoredEvent;
import sfo.protocol.json.Json;

/**
 * Checks the journal before the actor system starts, because Akka hangs on a journal that it cannot open and silently
 * ignores a flipped bit. A damaged journal is copied and then repaired, and the repair is recorded. A journal that
 * belongs to another appliance or is in use is not modified.
 */
public final class Journal {
    private static final Logger log = LoggerFactory.getLogger(Journal.class);
    private static final DateTimeFormatter STAMP =
            DateTimeFormatter.ofPattern("yyyyMMdd-HHmmss-SSS", Locale.ROOT).withZone(ZoneOffset.UTC);

    /** The suffix after the appliance's name in the OWNER file of a witness. */
    private static final String ONLY_VOTES = " only votes";

    /** The marker file that holds the safety copy's name until a repair has succeeded. */
    private static final String REPAIRING = "REPAIRING";

    private final DBFactory library;
    private final Path data;
    private final Path folder;
    private final String appliance;
    private final boolean witness;
    /** The event types that have already been checked. */
    private final Set<String> known = new HashSet<>();

    private int edits;

    private Journal(DBFactory library, Path data, String appliance, boolean witness) {
        this.library = library;
        this.data = data;
        this.appliance = appliance;
        this.witness = witness;
        folder = data.resolve("journal");
    }

    /**
     * @param witness whether this agent only votes. A witness refuses a member's journal, because it could not finish
     *     that member's open operations
     * @return the last repair, unless an operator has acknowledged it
     * @throws StartRefused if the journal is another appliance's, is in use, was written by a newer version, or is
     *     unreadable even after a repair; its contents are preserved
     */
    public static Optional<JournalRepair> check(Path data, String appliance, boolean witness) {
        return check(LevelDb.library(data), data, appliance, witness);
    }

    static Optional<JournalRepair> check(DBFactory library, Path data, String appliance, boolean witness) {
        Journal journal = new Journal(library, data, appliance, witness);
        try {
            journal.owned();
            if (!(library instanceof JavaLevelDb)) {
                TableSizes.correct(journal.folder);
            }
            journal.openAndRead();
            journal.compact();
            return journal.repaired();
        } catch (IOException e) {
            throw new StartRefused("cannot use the journal in " + journal.folder + ": " + e, e);
        }
    }

    /** Records that an operator has dealt with any loss from the repair. */
    public static void acknowledgeRepair(Path data) throws IOException {
        Files.deleteIfExists(data.resolve("journal.repaired"));
    }

    private void owned() throws IOException {
        Path owner = folder.resolve("OWNER");
        if (Files.exists(owner)) {
            String text = Files.readString(owner).strip();
            boolean voted = text.endsWith(ONLY_VOTES);
            String name = voted ? text.substring(0, text.length() - ONLY_VOTES.length()) : text;
            if (!name.equals(appliance)) {
                throw new StartRefused(
                        folder + " is the journal of the appliance \"" + name + "\", but this appliance is \""
                                + appliance + "\": correct sfo.appliance or sfo.data, or move that directory away");
            } else if (witness && !voted) {
                throw new StartRefused(
                        folder + " is the journal of an appliance that may serve groups, but this agent is"
                                + " a witness: remove witness = true, or set sfo.data to another directory");
            } else if (voted && !witness) {
                durable(owner, owner());
            }
            return;
        }
        Files.createDirectories(folder);
        try (DirectoryStream<Path> content = Files.newDirectoryStream(folder, p -> !p.endsWith("OWNER.new"))) {
            if (content.iterator().hasNext()) {
                throw new StartRefused(folder + " is not empty and has no OWNER file; if the journal belongs to this"
                        + " appliance, run: echo " + owner().strip() + " > " + owner
                        + "; otherwise move that directory away");
            }
        }
        durable(owner, owner());
    }

    private String owner() {
        return appliance + (witness ? ONLY_VOTES : "") + "\n";
    }

    private void openAndRead() throws IOException {
        Optional<Exception> found = damage();
        if (found.isPresent() && endsUnfinished()) {
            found = damage();
        }
        if (found.isPresent()) {
            repair(found.get());
        }
        Durable.delete(folder.resolve(REPAIRING));
    }

    private Optional<Exception> damage() {
        try {
            read();
            return Optional.empty();
        } catch (IOException | DBException e) {
            if (!damaged(e)) {
                throw inUse(e);
            }
            return Optional.of(e);
        }
    }

    /**
     * Drops a final record that a crash left incomplete. That is not damage, because the write was never acknowledged.
     */
    private boolean endsUnfinished() throws IOException {
        try (Stream<Path> files = Files.list(folder)) {
            Optional<Path> newest = files.filter(file -> file.toString().endsWith(".log"))
                    .max(Comparator.comparing(file -> String.valueOf(file.getFileName())));
            return newest.isPresent() && JournalLog.dropUnfinished(newest.get());
        }
    }

    /** Whether the error means that the journal is damaged. LevelDB reports the kind of error only in its message. */
    private static boolean damaged(Exception e) {
        String message = String.valueOf(e.getMessage());
        return message.contains("Corruption") || message.contains("No such file");
    }

    private StartRefused inUse(Exception e) {
        String message = String.valueOf(e.getMessage());
        if (message.contains("lock")) {
            return new StartRefused(
                    "the journal in " + folder + " is in use by another process (" + message
                            + "); find it with: fuser -v " + folder.resolve("LOCK"),
                    e);
        }
        return new StartRefused("cannot open the journal in " + folder + ": " + message, e);
    }

    /** Reads every block and verifies its checksum. Opening the database reads only the log, not the tables. */
    private void read() throws IOException {
        try (DB db = library.open(
                folder.toFile(), new Options().createIfMissing(true).paranoidChecks(true))) {
            ReadOptions verified = new ReadOptions().verifyChecksums(true).fillCache(false);
            try (DBIterator all = db.iterator(verified)) {
                for (all.seekToFirst(); all.hasNext(); ) {
                    JournalEntry.of(all.next()).ifPresent(this::known);
                }
            }
        } catch (RuntimeException e) {
            // The iterator wraps the error for a damaged block.
            if (e.getCause() instanceof IOException found) {
                throw found;
            }
            throw e;
        }
    }

    /** Compacts the journal at startup. This is rarely needed, because the running agent compacts it too. */
    private void compact() {
        if (edits < Compaction.THRESHOLD * 4) {
            return;
        }
        try (DB db = library.open(folder.toFile(), new Options())) {
            int removed = Compaction.run(db, 0, Integer.MAX_VALUE);
            if (removed > 0) {
                db.compactRange(null, null);
                log.info("removed {} obsolete events from the journal", removed);
            }
        } catch (IOException | DBException e) {
            log.warn("cannot compact the journal in {}; it is used as it is", folder, e);
        }
    }

    private void known(JournalEntry entry) {
        PersistentMessage event = entry.message;
        String type = entry.manifest();
        if (entry.is(GroupEvent.Defined.class) || entry.is(SagaEvent.AdjustEnded.class)) {
            edits++;
        }
        if (!known.contains(type) && !isKnown(type)) {
            throw new StartRefused("the journal in " + folder
                    + " contains an event that this version of the agent does not"
                    + " know, \"" + type + "\" (number " + event.getSequenceNr() + " of " + event.getPersistenceId()
                    + "): a newer version wrote it. No changes were made, and running services are not affected. Install that version"
                    + " or a later one, then start the agent");
        }
        known.add(type);
    }

    private static boolean isKnown(String type) {
        try {
            // Strip the optional "#version" suffix from the class name.
            return StoredEvent.class.isAssignableFrom(
                    Class.forName(type.split("#", 2)[0], false, Journal.class.getClassLoader()));
        } catch (ClassNotFoundException e) {
            return false;
        }
    }

    /**
     * Copies the damaged journal before a repair. After a failed repair, reuses the earlier copy. Otherwise copies
     * would pile up, because systemd restarts the agent every second.
     */
    private Path safetyCopy(Exception found, Instant now) throws IOException {
        Path marker = folder.resolve(REPAIRING);
        if (Files.exists(marker)) {
            Path earlier = data.resolve(Files.readString(marker));
            if (Files.exists(earlier.resolve("OWNER"))) {
                return earlier;
            }
        }
        Path copy = data.resolve("journal.damaged-" + STAMP.format(now));
        log.error(
                "the journal in {} is damaged ({}); copying it to {} and repairing it",
                folder,
                found.getMessage(),
                copy);
        try {
            copyFolder(folder, copy);
        } catch (IOException e) {
            remove(copy);
            throw new StartRefused(
                    "the journal in " + folder + " is damaged (" + found.getMessage()
                            + ") and was not repaired, because creating a safety copy failed: " + e.getMessage()
                            + ". Free space on the disk of " + data + ", then start the agent again",
                    e);
        }
        durable(marker, String.valueOf(copy.getFileName()));
        return copy;
    }

    private void repair(Exception found) throws IOException {
        Instant now = Instant.now();
        Path copy = safetyCopy(found, now);
        // Record the damage first, so that a crash during the repair cannot hide it.
        durable(
                data.resolve("journal.repaired"),
                Json.text(new JournalRepair(now, copy, String.valueOf(found.getMessage()))));
        try {
            try (DirectoryStream<Path> logs = Files.newDirectoryStream(folder, "*.log")) {
                for (Path written : logs) {
                    JournalLog.keepWhatIsGood(written);
                }
            }
            library.repair(folder.toFile(), new Options().createIfMissing(true));
            read();
        } catch (IOException | DBException e) {
            throw new StartRefused(
                    "the journal in " + folder + " is damaged and could not be repaired: " + e.getMessage()
                            + ". A copy is in " + copy + ". To start with an empty journal, move " + folder
                            + " away: unfinished operations are lost, and this appliance recovers its groups from its peers",
                    e);
        }
    }

    private Optional<JournalRepair> repaired() throws IOException {
        Path marker = data.resolve("journal.repaired");
        return Files.exists(marker)
                ? Optional.of(Json.read(Files.readString(marker), JournalRepair.class))
                : Optional.empty();
    }

    private static void copyFolder(Path from, Path to) throws IOException {
        Files.createDirectory(to);
        try (DirectoryStream<Path> files = Files.newDirectoryStream(from)) {
            for (Path file : files) {
                Path copied = to.resolve(file.getFileName().toString());
                Files.copy(file, copied, StandardCopyOption.COPY_ATTRIBUTES);
                Durable.sync(copied);
            }
        }
        Durable.sync(to);
    }

    /** Removes a partial copy, which could be mistaken for a complete one. */
    private static void remove(Path copy) throws IOException {
        if (Files.isDirectory(copy)) {
            try (DirectoryStream<Path> files = Files.newDirectoryStream(copy)) {
                for (Path file : files) {
                    Files.delete(file);
                }
            }
            Files.delete(copy);
        }
    }

    private static void durable(Path file, String text) throws IOException {
        Durable.write(file, text.getBytes(StandardCharsets.UTF_8));
    }
}
