package sfo.ops.share.smb;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import sfo.ops.api.Lack;

/** Finds Samba's VFS modules on this host, without starting a process. */
public final class InstalledModules {
    private static final List<String> DIRECTORIES = List.of(
            "/usr/lib/x86_64-linux-gnu/samba/vfs",
            "/usr/lib/aarch64-linux-gnu/samba/vfs",
            "/usr/lib64/samba/vfs",
            "/usr/lib/samba/vfs",
            "/usr/local/samba/lib/vfs");

    private InstalledModules() {}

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
