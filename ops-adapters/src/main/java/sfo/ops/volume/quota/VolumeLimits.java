package sfo.ops.volume.quota;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import sfo.ops.api.HostException;
import sfo.ops.api.Io;
import sfo.ops.exec.Durable;
import sfo.ops.path.Held;
import sfo.ops.server.RunFiles;
import sfo.ops.volume.btrfs.BtrfsHandle;
import sfo.protocol.model.Quota;

/**
 * The limits on one mounted volume. btrfs stores them, so they move with the volume. A record on the volume says which
 * of them are ours. Restores and {@code user-folder.sh} read it to give a new folder its limit.
 */
public record VolumeLimits(Path root) {
    private static final String RECORD = ".sfo/quotas";

    /** No tree is this high. With less, btrfs stops counting instead of tracing a large snapshot that is dropped. */
    private static final String ALWAYS_TRACE = "8";

    /** For each volume, the paths whose limits are lifted now. The list is also the lock for the volume's limits. */
    private static final Map<Path, List<Path>> LIFTED = new ConcurrentHashMap<>();

    /** @param each whether it applies to each folder in the directory, instead of the directory itself */
    record Limit(long bytes, boolean each, Path directory) {
        static Limit of(Quota quota) {
            return new Limit(quota.bytes(), quota.isPerHome(), Path.of(quota.directory()));
        }

        private static Limit parse(String line) {
            String[] fields = line.split(" ", 3);
            return new Limit(Long.parseLong(fields[0]), fields[1].equals("each"), Path.of(fields[2]));
        }

        private String line() {
            return bytes + (each ? " each " : " whole ") + directory + "\n";
        }

        private boolean appliesTo(Path folder) {
            return directory.equals(each ? folder.getParent() : folder);
        }
    }

    /** @param used empty if the folder is a plain directory, which btrfs cannot limit */
    record Folder(Path path, OptionalLong used) {}

    private List<Path> lifted() {
        return LIFTED.computeIfAbsent(root, any -> new ArrayList<>());
    }

    private List<Limit> recorded() throws HostException {
        return RunFiles.read(root.resolve(RECORD)).lines().map(Limit::parse).toList();
    }

    /** The directories that must be created as subvolumes, by their paths relative to the volume's root. */
    public Predicate<Path> limitedFolders() throws HostException {
        List<Limit> limits = recorded();
        return folder -> limits.stream().anyMatch(limit -> limit.appliesTo(folder));
    }

    /**
     * Runs work that must succeed even in a full folder. After a crash, the next {@link #set} restores the limits.
     *
     * @param paths what the work changes. Each begins with a slash, which is the volume's root
     */
    public <T> T without(Collection<Path> paths, Io.Query<T> work) throws IOException, HostException {
        try {
            synchronized (lifted()) {
                lifted().addAll(paths);
                apply(recorded());
            }
            return work.get();
        } finally {
            synchronized (lifted()) {
                paths.forEach(lifted()::remove);
                apply(recorded());
            }
        }
    }

    /** Makes these the volume's limits. */
    void set(List<Limit> wanted) throws IOException, HostException {
        synchronized (lifted()) {
            List<Limit> before = recorded();
            if (!before.equals(wanted)) {
                apply(before.stream()
                        .filter(old -> wanted.stream()
                                .noneMatch(now -> now.each == old.each && now.directory.equals(old.directory)))
                        .map(old -> new Limit(0, old.each, old.directory))
                        .toList());
                // A limit that the record no longer names must not come back after a power cut.
                Durable.syncFileSystem(root);
                String text = wanted.stream().map(Limit::line).collect(Collectors.joining());
                Durable.write(root.resolve(RECORD), text.getBytes(StandardCharsets.UTF_8));
            }
            apply(wanted);
        }
        if (!wanted.isEmpty() && isEnabled()) {
            keepCounting();
        }
    }

    private void apply(List<Limit> limits) throws IOException, HostException {
        if (limits.isEmpty() || !isEnabled()) {
            return;
        }
        Path groups = quotaGroups();
        for (Limit limit : limits) {
            for (Path folder : paths(limit)) {
                Path inVolume = Path.of("/").resolve(folder);
                boolean isLifted =
                        lifted().stream().anyMatch(path -> path.startsWith(inVolume) || inVolume.startsWith(path));
                long bytes = isLifted ? 0 : limit.bytes;
                withSubvolume(folder, subvolume -> {
                    if (number(groups, subvolume, "max_referenced") != bytes) {
                        subvolume.limit(bytes);
                    }
                    return bytes;
                });
            }
        }
    }

    /** The folders that a limit applies to, with their usage at the last commit. */
    List<Folder> folders(Limit limit) throws IOException, HostException {
        Path groups = quotaGroups();
        List<Folder> folders = new ArrayList<>();
        for (Path folder : paths(limit)) {
            folders.add(new Folder(
                    folder,
                    isEnabled(groups)
                            ? withSubvolume(folder, subvolume -> number(groups, subvolume, "referenced"))
                            : OptionalLong.empty()));
        }
        return folders;
    }

    /** The existing folders that a limit applies to, relative to the volume's root. */
    List<Path> paths(Limit limit) throws HostException {
        Path directory = root.resolve(limit.directory);
        List<Path> entries = limit.each ? RunFiles.list(directory) : List.of(directory);
        return entries.stream()
                .filter(Files::isDirectory)
                .map(root::relativize)
                .sorted()
                .toList();
    }

    private interface Request {
        long on(BtrfsHandle subvolume) throws IOException;
    }

    private OptionalLong withSubvolume(Path folder, Request request) throws IOException {
        try (Held held = Held.exactly(root, folder, entry -> {});
                BtrfsHandle handle = new BtrfsHandle(held.path())) {
            return BtrfsHandle.isSubvolume(held.path().resolve("."))
                    ? OptionalLong.of(request.on(handle))
                    : OptionalLong.empty();
        } catch (NoSuchFileException | Held.Redirected replaced) {
            return OptionalLong.empty();
        }
    }

    private static long number(Path groups, BtrfsHandle subvolume, String name) throws IOException {
        Path file = groups.resolve("0_" + subvolume.subvolumeId()).resolve(name);
        return Long.parseUnsignedLong(Files.readString(file).strip());
    }

    Path quotaGroups() throws IOException {
        try (BtrfsHandle volume = new BtrfsHandle(root)) {
            return volume.quotaGroups();
        }
    }

    boolean isEnabled() throws IOException {
        return isEnabled(quotaGroups());
    }

    private static boolean isEnabled(Path groups) {
        return Files.isDirectory(groups);
    }

    /** Whether the usage is right. Before Linux 6.1, btrfs does not say, but neither does it stop counting. */
    boolean isCounted() throws IOException, HostException {
        return !RunFiles.read(quotaGroups().resolve("inconsistent")).strip().equals("1");
    }

    /** The threshold is a setting of each mount, so btrfs may have stopped counting before it was set. */
    private void keepCounting() throws IOException, HostException {
        Path threshold = quotaGroups().resolve("drop_subtree_threshold");
        if (Files.exists(threshold) && !RunFiles.read(threshold).strip().equals(ALWAYS_TRACE)) {
            Files.writeString(threshold, ALWAYS_TRACE);
        }
        if (!isCounted()) {
            try (BtrfsHandle volume = new BtrfsHandle(root)) {
                volume.recount();
            }
        }
    }
}
