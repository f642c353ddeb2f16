package sfo.ops.offsite;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.Writer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.exec.Exec;
import sfo.ops.server.RunFiles;
import sfo.protocol.model.Destination;

/**
 * Keeps the checksums of a copy's files current. A run reads only the files whose size or time has changed.
 *
 * @param directory has the run's {@link RsyncCopy#FILE_LIST}, and receives the checksums
 * @param scratch a directory that does not exist yet
 */
record FileSums(Exec exec, Path directory, Path scratch) {
    /**
     * The file that stores a time shortly before the snapshot. A file modified after that time may have changed twice
     * within one second, so its checksum cannot be reused.
     */
    static final String SETTLED = RsyncCopy.FILE_SUMS + "-settled";

    private static final DateTimeFormatter TIME =
            DateTimeFormatter.ofPattern("yyyy/MM/dd HH:mm:ss").withZone(ZoneOffset.UTC);
    private static final Pattern FILE = Pattern.compile("(.*)\t\\d+ (\\S+ \\S+)", Pattern.DOTALL);

    /** Returns a remark if the copy gets no checksums. */
    Optional<String> update(Path source, Instant takenAt, Destination to, Call call) throws HostException {
        Path earlier = scratch.resolve(RsyncCopy.META);
        RunFiles.folder(earlier, "rwx------");
        RunFiles.write(earlier.resolve(RsyncCopy.FILE_SUMS), "");
        try {
            new RsyncCopy(exec, to).fetch(List.of(RsyncCopy.META + "/" + RsyncCopy.FILE_SUMS + "*"), scratch, call);
        } catch (HostException writeOnly) {
            return Optional.of("no checksums, because the destination cannot be read");
        }
        Path kept = scratch.resolve("kept");
        Path changed = scratch.resolve("changed");
        Path added = scratch.resolve("added");
        split(earlier, kept, changed);
        new Rsync(exec, Destination.parse(source.toString()), false)
                .checksums(List.of("--from0", "--files-from=" + changed, "--", source + "/"), added, call);
        exec.need(
                call,
                "sort",
                "-o",
                directory.resolve(RsyncCopy.FILE_SUMS).toString(),
                kept.toString(),
                added.toString());
        RunFiles.write(directory.resolve(SETTLED), TIME.format(takenAt.minus(Duration.ofMinutes(1))));
        return Optional.empty();
    }

    /**
     * Compares the sorted file list with the previous checksums. Writes the checksums that are still valid to
     * {@code kept}, and the names of all other files to {@code changed}.
     */
    void split(Path earlier, Path kept, Path changed) throws HostException {
        String settled = RunFiles.read(earlier.resolve(SETTLED));
        try (BufferedReader files = Files.newBufferedReader(directory.resolve(RsyncCopy.FILE_LIST), ISO_8859_1);
                BufferedReader sums = Files.newBufferedReader(earlier.resolve(RsyncCopy.FILE_SUMS), ISO_8859_1);
                Writer keptSums = Files.newBufferedWriter(kept, ISO_8859_1);
                Writer names = Files.newBufferedWriter(changed, ISO_8859_1)) {
            String sum = sums.readLine();
            for (String line = files.readLine(); line != null; line = files.readLine()) {
                Matcher file = FILE.matcher(line);
                if (!file.matches()) {
                    continue;
                }
                while (sum != null && sum.compareTo(line) < 0) {
                    sum = sums.readLine();
                }
                if (sum != null && sum.startsWith(line + "\t") && file.group(2).compareTo(settled) < 0) {
                    keptSums.write(sum + "\n");
                } else {
                    names.write("/" + Rsync.unescapeBytes(file.group(1)) + "\0");
                }
            }
        } catch (IOException e) {
            throw new HostException("cannot update the checksums in " + directory + ": " + e, e);
        }
    }
}
