package sfo.ops.offsite.restore;

import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.api.SiteCopies.Check;
import sfo.ops.exec.Exec;
import sfo.ops.offsite.Rsync;
import sfo.ops.offsite.RsyncCopy;
import sfo.ops.server.RunFiles;
import sfo.protocol.model.CopyManifest;

/** An rsync copy that release 0.3.0 wrote, or whose first run has not finished. Its files are its only state. */
record UnlistedCopy(RsyncCopy files) {
    private static final String INTERRUPTED =
            "its last sync is still running or was interrupted, so files may be missing or from different times";

    /** @param metadata the copy's verified metadata files */
    Check check(CopyManifest manifest, Path metadata, Call call) throws HostException {
        if (!manifest.complete()) {
            return new Check(List.of(INTERRUPTED), List.of());
        }
        Check checked = checkFiles(manifest, metadata, call);
        if (RunFiles.read(metadata.resolve(RsyncCopy.BEGUN))
                .equals(manifest.takenAt().toString())) {
            return checked;
        }
        return checked.defects().isEmpty()
                ? new Check(
                        List.of(),
                        Stream.concat(
                                        Stream.of("a later sync did not finish, but has not replaced any file"),
                                        checked.remarks().stream())
                                .toList())
                : new Check(
                        Stream.concat(Stream.of(INTERRUPTED), checked.defects().stream())
                                .toList(),
                        checked.remarks());
    }

    private Check checkFiles(CopyManifest manifest, Path metadata, Call call) throws HostException {
        if (!manifest.checksums().containsKey(RsyncCopy.FILE_LIST)) {
            return new Check(List.of(), List.of("it has no list of its files, so they were not checked"));
        }
        Path expected = metadata.resolve(RsyncCopy.FILE_LIST);
        Path actual = metadata.resolveSibling("actual");
        files.list(actual, call);
        Optional<String> missing = onlyIn(expected, actual, call);
        if (missing.isPresent()) {
            return new Check(List.of("files are missing or were changed after the sync: " + missing.get()), List.of());
        }
        if (!manifest.checksums().containsKey(RsyncCopy.FILE_SUMS)) {
            return new Check(List.of(), List.of("it has no checksums, so only names, sizes and times were checked"));
        }
        Path sums = metadata.resolve(RsyncCopy.FILE_SUMS);
        files.listSums(actual, call);
        Optional<String> corrupt = onlyIn(sums, actual, call);
        return corrupt.isPresent()
                ? new Check(List.of("files have the wrong checksum: " + corrupt.get()), List.of())
                : new Check(
                        List.of(),
                        onlyIn(actual, sums, call)
                                .map(names -> "it has files that the last sync did not copy, which are restored too: "
                                        + names)
                                .stream()
                                .toList());
    }

    /** Describes the entries of {@code list} that {@code other} lacks: the first names, and the total. */
    private Optional<String> onlyIn(Path list, Path other, Call call) throws HostException {
        Exec.Output output = files.exec()
                .pipe(
                        call,
                        List.of("comm", "-23", list.toString(), other.toString()),
                        List.of("sed", "-n", "1," + StoredState.MOST_NAMED + "{s/\\t.*//;p};$="));
        if (!output.ok()) {
            throw new HostException(
                    "cannot compare the lists of files: " + output.err().strip());
        }
        List<String> lines = output.out().lines().map(Rsync::unescape).toList();
        int last = lines.size() - 1;
        return last < 0
                ? Optional.empty()
                : Optional.of(String.join(", ", lines.subList(0, last)) + " (" + lines.get(last) + " in all)");
    }
}
