package sfo.ops.replaced;

import java.nio.file.Path;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** The files in {@code .sfo} that a restore must not change, classified by how they are normally written. */
enum StateFile {
    /** Written once. */
    CONSTANT("identity|adopted"),
    /** Changed in place by a server that keeps it open. */
    DATABASE("private/(passdb|secrets)\\.tdb|nfsdcld/main\\.sqlite"
            + "|state/(account_policy|group_mapping|registry|share_info|winbindd_idmap)\\.tdb"),
    /** Rewritten or replaced, and never deleted while it is needed. */
    SETTING("(chap|reservations)/(?!.*\\.new$)[^/]+|auto/[^/]+\\.kind|nfs-lease|statd/current/state"),
    /** Holds files of the other kinds. */
    DIRECTORY("private|state|nfsdcld|chap|reservations|auto|statd(/current(/sm)?)?|v4recov(/node\\d+)?"),
    /** A file or directory that exists for as long as an NFS client may reclaim its locks. */
    CLIENT("(v4recov|statd/current/sm)/.+");

    private final Pattern pattern;

    StateFile(String pattern) {
        this.pattern = Pattern.compile(pattern);
    }

    /** @param path relative to {@code .sfo} */
    static Optional<StateFile> of(Path path) {
        return Stream.of(values())
                .filter(kind -> kind.pattern.matcher(path.toString()).matches())
                .findFirst();
    }
}
