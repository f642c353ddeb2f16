package sfo.ops.volume.fs;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonProperty;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;
import sfo.ops.api.HostException;
import sfo.ops.exec.Durable;
import sfo.protocol.json.Json;
import sfo.protocol.model.Claim;

/**
 * The claim on a mounted file system, stored as JSON in {@code .sfo/claim}. The file is written in place, because a
 * full volume must be able to fail over too. On a full btrfs volume even an in-place write fails, so the claim is then
 * stored in the name of a hard link to the file.
 */
public final class ClaimFile {
    private static final String FOLDER = ".sfo";
    private static final String FILE = "claim";
    /** The prefix of the hard link's name, which is followed by the claim as JSON. */
    private static final String SECOND_NAME = FILE + "=";

    /** The file is padded with spaces to one sector, which a disk writes atomically. */
    private static final int SECTOR = 512;

    /**
     * The file's content. The generation is required, so that a damaged file is not read as generation 0.
     *
     * @param handle identifies the file that the claim was written to. If the handle does not match, the file is a
     *     restored copy
     */
    record Stored(
            @JsonProperty(required = true) long generation,
            String appliance,
            String id,
            @JsonInclude(JsonInclude.Include.NON_ABSENT) Optional<String> handle) {
        Stored {
            Objects.requireNonNull(appliance, "appliance");
            Objects.requireNonNull(id, "id");
        }

        Claim claim() {
            return new Claim(generation, appliance, id);
        }
    }

    private ClaimFile() {}

    /** Returns the highest claim that is stored on the volume. */
    public static Optional<Claim> read(Path point) throws HostException {
        Path file = point.resolve(FOLDER).resolve(FILE);
        try {
            List<String> texts = new ArrayList<>();
            if (Files.exists(file)) {
                texts.add(Files.readString(file));
                if ((int) Files.getAttribute(file, "unix:nlink") > 1) {
                    secondName(point).ifPresent(name -> texts.add(name.substring(SECOND_NAME.length())));
                }
            }
            Optional<String> handle = handle(point);
            return texts.stream()
                    .map(text -> Json.read(text, Stored.class))
                    .filter(stored -> handle.isEmpty()
                            || stored.handle().isEmpty()
                            || stored.handle().equals(handle))
                    .map(Stored::claim)
                    .max(Comparator.naturalOrder());
        } catch (IOException | UncheckedIOException e) {
            throw new HostException(
                    "cannot read " + file + ", so the appliance that last served this volume is unknown: "
                            + e.getMessage() + "; inspect the file and remove it if it is damaged",
                    e);
        }
    }

    /**
     * The claim file's handle; empty on a volume that is replicated by snapshots, because handles differ on its
     * replica.
     */
    private static Optional<String> handle(Path point) throws HostException, IOException {
        boolean stable = Mounts.at(point)
                .filter(mount -> mount.root().equals("/")
                        && List.of("ext4", "xfs", "btrfs").contains(mount.type()))
                .isPresent();
        return FileId.of(point.resolve(FOLDER).resolve(FILE))
                .map(FileId::handle)
                .filter(handle -> stable && !handle.isEmpty());
    }

    /** Stores the claim durably. */
    public static void write(Path point, Claim claim) throws HostException {
        Path folder = point.resolve(FOLDER);
        try {
            Optional<String> handle = handle(point);
            boolean written = tryWrite(folder.resolve(FILE), claim, handle);
            if (!handle(point).equals(handle)) {
                // The first write created a new file. Write again to store that file's handle.
                written = tryWrite(folder.resolve(FILE), claim, handle(point));
            }
            Optional<Path> earlier = secondName(point).map(folder::resolve);
            if (!written) {
                Path named = folder.resolve(SECOND_NAME + Json.text(claim));
                if (earlier.isPresent()) {
                    Files.move(earlier.get(), named, StandardCopyOption.ATOMIC_MOVE);
                } else {
                    Files.createLink(named, folder.resolve(FILE));
                }
                Durable.sync(folder);
            } else if (earlier.isPresent()) {
                Durable.delete(earlier.get());
            }
        } catch (IOException | UncheckedIOException e) {
            throw new HostException("cannot write the claim to " + point + ": " + e.getMessage(), e);
        }
    }

    /** Writes the claim in place. Returns false if the file exists and there is no space to change it. */
    private static boolean tryWrite(Path file, Claim claim, Optional<String> handle) throws IOException {
        try {
            if (Files.exists(file) && Files.size(file) == SECTOR) {
                // Open with SYNC in case the agent is killed between the write and the flush. The next agent would see
                // the claim and not flush it.
                try (FileChannel channel = FileChannel.open(file, StandardOpenOption.WRITE, StandardOpenOption.SYNC)) {
                    Channels.newOutputStream(channel).write(sector(claim, handle));
                    channel.force(true);
                }
            } else {
                Durable.write(file, sector(claim, Optional.empty()));
            }
            return true;
        } catch (IOException e) {
            if (Files.exists(file) && String.valueOf(e.getMessage()).contains("No space left")) {
                return false;
            }
            throw e;
        }
    }

    private static byte[] sector(Claim claim, Optional<String> handle) {
        Stored stored = new Stored(claim.generation(), claim.appliance(), claim.id(), handle);
        return String.format("%-" + SECTOR + "s", Json.text(stored)).getBytes(StandardCharsets.UTF_8);
    }

    private static Optional<String> secondName(Path point) throws IOException {
        try (Stream<Path> all = Files.list(point.resolve(FOLDER))) {
            return all.map(path -> String.valueOf(path.getFileName()))
                    .filter(name -> name.startsWith(SECOND_NAME))
                    .findAny();
        }
    }

    /**
     * Whether the file system has stopped after an error. Tests by opening a file for writing, because XFS, and ext4 on
     * some kernels, still show as mounted read-write.
     */
    static boolean refusesWrites(Path point) {
        try {
            FileChannel.open(point.resolve(FOLDER).resolve(FILE), StandardOpenOption.WRITE)
                    .close();
            return false;
        } catch (NoSuchFileException neverServed) {
            return false;
        } catch (IOException refused) {
            return true;
        }
    }
}
