package sfo.agent.backup;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import sfo.ops.exec.Durable;
import sfo.protocol.model.BackupRef;

/**
 * Stores backups atomically and durably as {@code APPLIANCE/EPOCH-SEQUENCE.json}. A damaged file is renamed to {@code
 * .bad}, with the reason in a {@code .why} file.
 */
final class BackupStore {
    private static final Logger LOG = LoggerFactory.getLogger(BackupStore.class);
    private static final Pattern FILE = Pattern.compile("([0-9]{1,18})-([0-9]{1,18})\\.(json|bad|tmp)");

    private final Path folder;

    /** @param bad why the backup was marked as damaged; empty if it is valid */
    record Entry(BackupRef ref, Optional<String> bad) {}

    /** @param folder the store's directory, which is created if it is missing */
    BackupStore(Path folder) throws IOException {
        this.folder = folder;
        createDirectory(folder);
    }

    /** Lists all backups, after setting aside any file that a crash left incomplete. */
    List<Entry> list() throws IOException {
        List<Entry> entries = new ArrayList<>();
        for (Path appliance : children(folder)) {
            if (!Files.isDirectory(appliance)) {
                continue;
            }
            for (Path file : children(appliance)) {
                Optional<BackupRef> ref = ref(file);
                if (ref.isPresent()) {
                    entry(ref.get(), file).ifPresent(entries::add);
                }
            }
        }
        return entries;
    }

    byte[] read(BackupRef ref) throws IOException {
        return Files.readAllBytes(file(ref, "json"));
    }

    /** Writes durably. A failure leaves the existing backups unchanged. */
    void write(BackupRef ref, byte[] text) throws IOException {
        Path target = file(ref, "json");
        createDirectory(parent(target));
        replace(target, file(ref, "tmp"), text);
    }

    void setAside(BackupRef ref, String why) throws IOException {
        setAside(ref, file(ref, "json"), why);
    }

    void delete(BackupRef ref) throws IOException {
        for (String suffix : List.of("json", "bad", "why")) {
            if (Files.deleteIfExists(file(ref, suffix))) {
                LOG.info("config backup {} ({}) was deleted", ref, suffix);
            }
        }
        Durable.sync(parent(file(ref, "json")));
    }

    private Optional<Entry> entry(BackupRef ref, Path file) throws IOException {
        String name = file.toString();
        boolean whole = Files.exists(file(ref, "json"));
        if (name.endsWith(".json")) {
            return Optional.of(new Entry(ref, Optional.empty()));
        }
        if (name.endsWith(".tmp")) {
            setAside(
                    ref,
                    file,
                    "the agent or the host stopped while the backup was being written; it was never acknowledged");
        }
        if (whole) {
            return Optional.empty();
        }
        Path why = file(ref, "why");
        return Optional.of(new Entry(
                ref, Optional.of(Files.exists(why) ? Files.readString(why).strip() : "set aside")));
    }

    private void setAside(BackupRef ref, Path file, String why) throws IOException {
        LOG.warn("config backup {} is invalid and was moved to {}: {}", ref, file(ref, "bad"), why);
        Files.move(file, file(ref, "bad"), StandardCopyOption.ATOMIC_MOVE, StandardCopyOption.REPLACE_EXISTING);
        Durable.sync(parent(file));
        try {
            Files.writeString(file(ref, "why"), why + "\n");
        } catch (IOException e) {
            LOG.warn("cannot write {}; the previous log line says why the backup is invalid", file(ref, "why"), e);
        }
    }

    private static void replace(Path target, Path aside, byte[] bytes) throws IOException {
        try (FileChannel channel = FileChannel.open(
                aside, StandardOpenOption.CREATE, StandardOpenOption.TRUNCATE_EXISTING, StandardOpenOption.WRITE)) {
            ByteBuffer buffer = ByteBuffer.wrap(bytes);
            while (buffer.hasRemaining()) {
                channel.write(buffer);
            }
            channel.force(true);
        } catch (IOException e) {
            deletePartial(aside, e);
            throw new IOException("cannot write " + target + " (" + bytes.length + " bytes): " + e.getMessage(), e);
        }
        Files.move(aside, target, StandardCopyOption.ATOMIC_MOVE, StandardCopyOption.REPLACE_EXISTING);
        Durable.sync(parent(target));
    }

    /** Deletes a partly written file. On a full disk, it would take the space that the next attempt needs. */
    private static void deletePartial(Path aside, IOException cause) {
        try {
            Files.deleteIfExists(aside);
        } catch (IOException e) {
            cause.addSuppressed(e);
        }
    }

    private static void createDirectory(Path made) throws IOException {
        if (!Files.isDirectory(made)) {
            Files.createDirectories(made);
            Durable.sync(parent(made));
        }
    }

    private static Path parent(Path file) {
        return Objects.requireNonNull(file.toAbsolutePath().getParent(), "a backup file has a parent directory");
    }

    private Path file(BackupRef ref, String suffix) {
        return folder.resolve(ref.appliance()).resolve(ref.epoch() + "-" + ref.sequence() + "." + suffix);
    }

    private static Optional<BackupRef> ref(Path file) {
        Matcher name = FILE.matcher(String.valueOf(file.getFileName()));
        return name.matches()
                ? Optional.of(new BackupRef(
                        String.valueOf(parent(file).getFileName()),
                        Long.parseLong(name.group(1)),
                        Long.parseLong(name.group(2))))
                : Optional.empty();
    }

    private static List<Path> children(Path directory) throws IOException {
        try (Stream<Path> paths = Files.list(directory)) {
            return paths.sorted().toList();
        }
    }
}
