package sfo.ops.offsite;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.List;
import java.util.regex.Pattern;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.api.Io;
import sfo.ops.exec.ReadLock;
import sfo.ops.server.RunFiles;

/** The files in a volume's {@code .sfo} that hold passwords, CHAP secrets, the domain account and Samba's ID mappings. */
public final class StateSecrets {
    /** The directories that are left out of a copy that must not contain secrets. */
    static final List<String> CONFIDENTIAL = List.of(".sfo/private", ".sfo/chap");

    public static final List<String> DIRECTORIES = List.of("private", "state", "chap");

    static final Pattern NEEDED = Pattern.compile(
            "private/(passdb|secrets)\\.tdb|state/(account_policy|group_mapping|share_info|winbindd_idmap)\\.tdb|chap/[^.].*");

    /** The offset at which a tdb's write locks begin. Lower offsets are used only to lock the tdb while opening it. */
    private static final int TDB_TRANSACTION_LOCK = 8;

    private static final Duration LOCK_WAIT = Duration.ofSeconds(10);

    private StateSecrets() {}

    /**
     * Reads a file. A tdb is read under a lock, because Samba changes it in place; other files are replaced atomically.
     */
    private static byte[] read(Path file) throws IOException, HostException {
        return file.toString().endsWith(".tdb")
                ? ReadLock.read(file, TDB_TRANSACTION_LOCK, Call.within(LOCK_WAIT))
                : Files.readAllBytes(file);
    }

    /**
     * Copies the secrets. Files are overwritten in place, because the agent would revert a replaced database. No server
     * may be using {@code to}.
     */
    public static void copy(Path from, Path to) throws HostException {
        for (String directory : DIRECTORIES) {
            for (Path file : RunFiles.list(from.resolve(directory))) {
                Path path = from.relativize(file);
                if (NEEDED.matcher(path.toString()).matches() && Files.isRegularFile(file, LinkOption.NOFOLLOW_LINKS)) {
                    RunFiles.folder(to.resolve(directory), directory.equals("state") ? "rwxr-xr-x" : "rwx------");
                    Io.TYPED.run(
                            "cannot copy " + file,
                            () -> Files.setPosixFilePermissions(
                                    Files.write(to.resolve(path), read(file)),
                                    PosixFilePermissions.fromString("rw-------")));
                }
            }
        }
    }
}
