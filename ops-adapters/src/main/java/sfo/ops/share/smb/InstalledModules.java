package sfo.ops.share.smb;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import sfo.ops.api.Lack;

/** Finds Samba's VFS modules and features on this host, without starting a process. */
public final class InstalledModules {
    private static final List<String> DIRECTORIES = List.of(
            "/usr/lib/x86_64-linux-gnu/samba/vfs",
            "/usr/lib/aarch64-linux-gnu/samba/vfs",
            "/usr/lib64/samba/vfs",
            "/usr/lib/samba/vfs",
            "/usr/local/samba/lib/vfs");

    private static final boolean DIRECTORY_LEASES = exports("lp_smb3_directory_leases");

    private InstalledModules() {}

    /** Samba 4.22 added directory leases. An earlier version would log the unknown parameter for every client. */
    static boolean hasDirectoryLeases() {
        return DIRECTORY_LEASES;
    }

    /** Whether Samba's configuration library has a function. True if in doubt, because Samba ignores a parameter that it does not know. */
    private static boolean exports(String name) {
        for (String directory : DIRECTORIES) {
            Path library = Path.of(directory, "../../libsmbconf.so.0").normalize();
            if (Files.exists(library)) {
                try {
                    return Files.readString(library, StandardCharsets.ISO_8859_1)
                            .contains(name);
                } catch (IOException unreadable) {
                    return true;
                }
            }
        }
        return true;
    }

    /** What is missing for shares that load modules or show Previous Versions. */
    public static List<Lack> lacks() {
        return has(PreviousVersions.MODULE) && SmbOptions.MODULES.stream().allMatch(InstalledModules::has)
                ? List.of()
                : List.of(new Lack("Samba's VFS modules", "apt-get install samba-vfs-modules"));
    }

    static boolean has(String module) {
        return DIRECTORIES.stream().anyMatch(directory -> Files.exists(Path.of(directory, module + ".so")));
    }
}
