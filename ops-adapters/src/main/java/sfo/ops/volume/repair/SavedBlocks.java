package sfo.ops.volume.repair;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.FileTime;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import sfo.ops.api.HostException;
import sfo.ops.api.Io;
import sfo.ops.exec.Durable;
import sfo.ops.server.RunFiles;
import sfo.ops.volume.Comparison.LocalCopy;
import sfo.ops.volume.Comparison.Range;

/**
 * Saves the replica's content of the differing blocks that no checksum covers, for one comparison. The file
 * {@code blocks} holds the content, and each line of {@code index} describes one block of it.
 */
final class SavedBlocks {
    private static final Logger LOG = LoggerFactory.getLogger(SavedBlocks.class);
    static final int BLOCK = 4096;
    private static final int MOST_BLOCKS = (64 << 20) / BLOCK;
    private static final int MOST_PIECES = 1024;
    private static final int KEPT_COMPARISONS = 4;
    /** The data directory also holds the journal. */
    private static final long MIN_FREE = 256L << 20;

    private static final byte[] ZEROS = new byte[BLOCK];

    private final VolumeRepair volume;
    private final Optional<Instant> behindSince;
    private final Path directory;
    private final List<Long> saved = new ArrayList<>();
    /** The blocks for which the data directory had no room. */
    private final List<Long> unsaved = new ArrayList<>();

    private String writeError = "";
    private int pieces;
    /** Why further blocks are overwritten without being saved. */
    private Optional<String> ended = Optional.empty();

    /** @param behindSince empty if the replica receives every write */
    SavedBlocks(VolumeRepair volume, Optional<Instant> behindSince) {
        this.volume = volume;
        this.behindSince = behindSince;
        this.directory =
                directory(volume.copy()).resolve(Instant.now().toString().replace(":", ""));
    }

    static Path directory(LocalCopy copy) {
        return copy.file("overwritten");
    }

    boolean hasEnded() {
        return ended.isPresent();
    }

    /** @param verified the offsets of the blocks for which a checksum has decided */
    void save(Range piece, Set<Long> verified) throws HostException {
        if (ended.isPresent() || verified.size() >= piece.bytes() / BLOCK) {
            return;
        }
        try {
            Map<Long, byte[]> differing = differing(piece);
            differing.keySet().removeAll(verified);
            if (behindSince.isEmpty() && !differing.isEmpty()) {
                // A write that was on its way to the replica has arrived by now.
                Map<Long, byte[]> again = differing(piece);
                differing.entrySet().removeIf(it -> !Arrays.equals(it.getValue(), again.get(it.getKey())));
            }
            differing.keySet().retainAll(new FileNames(volume.copy()).possiblyUsed(differing.keySet()));
            store(differing);
            if (++pieces >= MOST_PIECES || saved.size() + unsaved.size() >= MOST_BLOCKS) {
                ended = Optional.of("the limit of saved blocks was reached at byte " + piece.end());
                if (behindSince.isEmpty()) {
                    volume.log().addUnchecked(ended.get(), List.of());
                }
            }
        } catch (Replica.Unsupported e) {
            // A mirror that cannot resync until the upgrade is the greater danger.
            ended = Optional.of(String.valueOf(e.getMessage()));
        }
    }

    private void store(Map<Long, byte[]> blocks) throws HostException {
        try {
            if (unsaved.isEmpty()) {
                append(blocks);
                return;
            }
        } catch (IOException e) {
            writeError = "they could not be saved: " + e.getMessage();
        }
        unsaved.addAll(blocks.keySet());
    }

    /** Leaves out zeros, which are what the replica has where the primary has written for the first time. */
    Map<Long, byte[]> differing(Range piece) throws HostException {
        Optional<byte[]> here = volume.copy().backing().read(piece.at(), (int) piece.bytes());
        byte[] there = volume.replica().read(piece.at(), (int) piece.bytes()).orElse(new byte[0]);
        Map<Long, byte[]> differing = new HashMap<>();
        for (int at = 0; at + BLOCK <= there.length; at += BLOCK) {
            byte[] block = Arrays.copyOfRange(there, at, at + BLOCK);
            if (!Arrays.equals(block, ZEROS)
                    && (here.isEmpty() || !Arrays.equals(block, 0, BLOCK, here.get(), at, at + BLOCK))) {
                differing.put(piece.at() + at, block);
            }
        }
        return differing;
    }

    private void append(Map<Long, byte[]> blocks) throws IOException, HostException {
        if (blocks.isEmpty()) {
            return;
        }
        if (saved.isEmpty()) {
            create();
        }
        if (Files.getFileStore(directory).getUsableSpace() < MIN_FREE) {
            throw new IOException("the file system of " + directory + " is nearly full");
        }
        List<Long> offsets = blocks.keySet().stream().sorted().toList();
        ByteArrayOutputStream content = new ByteArrayOutputStream();
        StringBuilder index = new StringBuilder();
        for (long at : offsets) {
            content.writeBytes(blocks.getOrDefault(at, ZEROS));
            index.append(at).append('\n');
        }
        append("blocks", content.toByteArray());
        append("index", index.toString().getBytes(StandardCharsets.UTF_8));
        Durable.sync(directory);
        saved.addAll(offsets);
    }

    private void append(String name, byte[] content) throws IOException {
        Files.write(
                directory.resolve(name),
                content,
                StandardOpenOption.CREATE,
                StandardOpenOption.APPEND,
                StandardOpenOption.DSYNC);
    }

    private void create() throws IOException, HostException {
        Files.createDirectories(
                directory, PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rwx------")));
        try (Stream<Path> all = Files.list(directory(volume.copy()))) {
            for (Path old : all.filter(it -> !it.equals(directory))
                    .sorted(Comparator.reverseOrder())
                    .skip(KEPT_COMPARISONS - 1)
                    .toList()) {
                RunFiles.delete(old);
            }
        }
    }

    /** Adds the files' names to the index, and reports the differences that no write explains. May take long. */
    void report() throws HostException {
        String name = volume.copy().name();
        ended.ifPresent(why -> LOG.warn("Not every overwritten block of volume {} was saved: {}", name, why));
        if (!unsaved.isEmpty()) {
            reportUnsaved();
        }
        if (saved.isEmpty()) {
            return;
        }
        Path index = directory.resolve("index");
        LOG.info("Saved {} overwritten blocks of volume {}; see {}", saved.size(), name, index);
        String place = index + " on " + volume.self();
        List<FileNames.Use> uses;
        try {
            uses = new FileNames(volume.copy()).of(saved);
        } catch (HostException e) {
            LOG.info("The files of the blocks in {} are unknown: {}", index, e.getMessage());
            if (behindSince.isEmpty()) {
                volume.log().add(new RepairLog.Event(Instant.now(), false, place, saved.size(), List.of()));
            }
            return;
        }
        Map<Long, String> names = new HashMap<>();
        uses.forEach(
                use -> names.putIfAbsent(use.at(), " " + use.offset() + " " + FileNames.printable("" + use.file())));
        StringBuilder lines = new StringBuilder();
        saved.forEach(at -> lines.append(at).append(names.getOrDefault(at, "")).append('\n'));
        Io.TYPED.run(
                "cannot write " + index,
                () -> Durable.write(index, lines.toString().getBytes(StandardCharsets.UTF_8)));
        List<FileNames.Use> unexplained =
                uses.stream().filter(use -> !wasWritten(use.file())).toList();
        if (!unexplained.isEmpty()) {
            volume.log()
                    .add(new RepairLog.Event(
                            Instant.now(),
                            false,
                            place,
                            unexplained.stream()
                                    .map(FileNames.Use::at)
                                    .distinct()
                                    .count(),
                            unexplained.stream()
                                    .map(use -> use.file().toString())
                                    .distinct()
                                    .toList()));
        }
    }

    private void reportUnsaved() throws HostException {
        LOG.warn(
                "Blocks of volume {} were overwritten, although {}",
                volume.copy().name(),
                writeError);
        List<String> files = volume.copy().backing().volume().hasPool()
                ? List.of()
                : FileNames.names(new FileNames(volume.copy())
                        .of(unsaved).stream()
                                .filter(use -> !wasWritten(use.file()))
                                .toList());
        if (!files.isEmpty()) {
            volume.log().addUnchecked(writeError, files);
        }
    }

    private boolean wasWritten(Path file) {
        try {
            return behindSince.isPresent()
                    && ((FileTime) Files.getAttribute(file, "unix:ctime"))
                            .toInstant()
                            .isAfter(behindSince.get());
        } catch (IOException removedSince) {
            return true;
        }
    }
}
