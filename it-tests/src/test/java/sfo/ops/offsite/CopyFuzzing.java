package sfo.ops.offsite;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import sfo.ops.api.HostException;
import sfo.ops.exec.Exec;

/** Lets the fuzzer reach the parsers of an rsync destination's listings and metadata files. */
public final class CopyFuzzing {
    private CopyFuzzing() {}

    /** @param parts rsync's listing, the list of files, the earlier checksums, and their time */
    public static void listings(String[] parts, Path directory) throws IOException, HostException {
        DestinationMarks.paths(DestinationMarks.LISTED, parts[0]);
        DestinationMarks.paths(DestinationMarks.DELETED, parts[0]);
        Files.writeString(directory.resolve(RsyncCopy.FILE_LIST), parts[1]);
        Files.writeString(directory.resolve(RsyncCopy.FILE_SUMS), parts[2]);
        Files.writeString(directory.resolve(FileSums.SETTLED), parts[3]);
        new FileSums(new Exec(), directory, directory)
                .split(directory, directory.resolve("kept"), directory.resolve("changed"));
    }

    public static boolean isSecret(Path path) {
        return StateSecrets.NEEDED.matcher(path.toString()).matches();
    }
}
