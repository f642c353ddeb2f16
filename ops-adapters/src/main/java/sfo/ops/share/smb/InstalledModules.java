package sfo.ops.share.smb;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import sfo.ops.api.Lack;

/** Finds Samba's VFS modules and features on this host, without starting a process. */
public final class InstalledModules {
    private static final List<String> DIRECTORIES = List.of(
            "/usr/lib/x86_64-linux-gnu/samba/vfs",
            "/usr/lib/aarch64-linux-gnu/samba/vfs",
            "/usr/lib64/samba/vfs",
            "/usr/lib/samba/vfs",
            "/usr/local/samba/lib/vfs");

    private record Query(String function, FileTime libraryVersion) {}

    /**
     * Caches the results of {@link #exports} per library version, because Samba may be upgraded while the agent runs.
     */
    private static final Map<Query, Boolean> EXPORTED = new ConcurrentHashMap<>();

    private InstalledModules() {}

    /**
     * Whether Samba has directory leases (4.22 and later). An earlier version would log the unknown parameter for every
     * client.
     */
    static boolean hasDirectoryLeases() {
        return exports("lp_smb3_directory_leases").orElse(true);
    }

    /** Whether Samba has persistent handles (4.25 and later). */
    static boolean hasPersistentHandles() {
        return exports("lp_persistent_handles").orElse(false);
    }

    /** Whether Samba's configuration library has a function; empty if the library cannot be read. */
    private static Optional<Boolean> exports(String name) {
        for (String directory : DIRECTORIES) {
            Path library = Path.of(directory, "../../libsmbconf.so.0").normalize();
            if (Files.exists(library)) {
                try {
                    Query query = new Query(name, Files.getLastModifiedTime(library));
                    if (!EXPORTED.containsKey(query)) {
                        EXPORTED.put(
                                query,
                                Files.readString(library, StandardCharsets.ISO_8859_1)
                                        .contains(name));
                    }
                    return Optional.ofNullable(EXPORTED.get(query));
                } catch (IOException unreadable) {
                    return Optional.empty();
                }
            }
        }
        return Optional.empty();
    }

    /** What is missing for shares that load modules or show Previous Versions. */
    public static List<Lack> lacks() {
        return has(PreviousVersions.MODULE) && SmbOptions.MODULES.stream().allMatch(InstalledModules::has)
                ? List.of()
                : List.of(Lack.install("Samba's VFS modules", "samba-vfs-modules"));
    }

    /** The directories from which a running server loads modules. */
    static List<String> directories(boolean domainMember) {
        return DIRECTORIES.stream()
                .map(Path::of)
                .flatMap(vfs -> domainMember ? Stream.of(vfs, vfs.resolveSibling("idmap")) : Stream.of(vfs))
                .filter(Files::isDirectory)
                .map(Path::toString)
                .toList();
    }

    static boolean has(String module) {
        return DIRECTORIES.stream().anyMatch(directory -> Files.exists(Path.of(directory, module + ".so")));
    }
}
