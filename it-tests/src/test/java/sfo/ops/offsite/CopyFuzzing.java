package sfo.ops.offsite;

import java.nio.file.Path;
import java.time.Instant;
import sfo.ops.offsite.listing.Entry;
import sfo.ops.snapshot.files.Tree;

/** Lets the fuzzer reach the parsers of an rsync destination's listings and metadata files. */
public final class CopyFuzzing {
    private CopyFuzzing() {}

    /** @param parts rsync's listing, and a line of a state's listing */
    public static void listings(String[] parts, Path directory) {
        RunHistory.of(DestinationMarks.paths(DestinationMarks.LISTED, parts[0])).expired(1, false, Instant.EPOCH);
        DestinationMarks.paths(DestinationMarks.DELETED, parts[0]);
        Entry entry;
        try {
            entry = Entry.parse(parts[1]);
        } catch (IllegalArgumentException damaged) {
            return;
        }
        if (!new Tree(directory).at(Entry.inTree(entry.path())).normalize().startsWith(directory)) {
            throw new AssertionError("the entry leaves its tree: " + entry);
        }
    }

    public static boolean isSecret(Path path) {
        return StateSecrets.NEEDED.matcher(path.toString()).matches();
    }
}
