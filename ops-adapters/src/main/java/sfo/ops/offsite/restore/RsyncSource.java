package sfo.ops.offsite.restore;

import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.api.SiteCopies.Check;
import sfo.ops.api.SiteCopies.Copy;
import sfo.ops.exec.Exec;
import sfo.ops.offsite.RsyncCopy;
import sfo.ops.offsite.ScratchDirectory;
import sfo.ops.offsite.StateSecrets;
import sfo.ops.server.RunFiles;
import sfo.ops.volume.snapshot.Place;
import sfo.protocol.model.CopyManifest;
import sfo.protocol.model.Destination;
import sfo.protocol.model.Volume;

/** A directory that rsync wrote. */
record RsyncSource(Exec exec, Place place, String location) implements CopySource {
    private static final String INTERRUPTED =
            "its last sync is still running or was interrupted, so files may be missing or from different times";

    private RsyncCopy files() {
        return new RsyncCopy(exec, Destination.parse(location));
    }

    @Override
    public List<Copy> find(Call call) throws HostException {
        return files()
                .manifest(RsyncCopy.META + "/" + RsyncCopy.MANIFEST, call)
                .map(manifest -> new Copy(location, "", manifest))
                .stream()
                .toList();
    }

    @Override
    public Check check(Copy copy, Call call) throws HostException {
        CopyManifest manifest = copy.manifest();
        if (!manifest.complete()) {
            return new Check(List.of(INTERRUPTED), List.of());
        }
        try (ScratchDirectory scratch = ScratchDirectory.create()) {
            List<String> damaged = fetchMetadata(copy, scratch.path(), call);
            Path metadata = scratch.path().resolve(RsyncCopy.META);
            Check files = damaged.isEmpty()
                    ? checkFiles(manifest, metadata, call)
                    : new Check(
                            damaged.stream()
                                    .map(file -> RsyncCopy.META + "/" + file + " is missing or damaged")
                                    .toList(),
                            List.of());
            if (RunFiles.read(metadata.resolve(RsyncCopy.BEGUN))
                    .equals(manifest.takenAt().toString())) {
                return files;
            }
            return files.defects().isEmpty() && files.remarks().isEmpty()
                    ? new Check(List.of(), List.of("a later sync did not finish, but has not replaced any file"))
                    : new Check(
                            Stream.concat(Stream.of(INTERRUPTED), files.defects().stream())
                                    .toList(),
                            files.remarks());
        }
    }

    private Check checkFiles(CopyManifest manifest, Path metadata, Call call) throws HostException {
        if (!manifest.checksums().containsKey(RsyncCopy.FILE_LIST)) {
            return new Check(List.of(), List.of("it has no list of its files, so they were not checked"));
        }
        Path expected = metadata.resolve(RsyncCopy.FILE_LIST);
        Path actual = metadata.resolveSibling("actual");
        files().list(actual, call);
        Optional<String> missing = onlyIn(expected, actual, call);
        if (missing.isPresent()) {
            return new Check(List.of("files are missing or were changed after the sync: " + missing.get()), List.of());
        }
        if (!manifest.checksums().containsKey(RsyncCopy.FILE_SUMS)) {
            return new Check(List.of(), List.of("it has no checksums, so only names, sizes and times were checked"));
        }
        Path sums = metadata.resolve(RsyncCopy.FILE_SUMS);
        files().listSums(actual, call);
        Optional<String> corrupt = onlyIn(sums, actual, call);
        return corrupt.isPresent()
                ? new Check(List.of("files have the wrong checksum: " + corrupt.get()), List.of())
                : new Check(
                        List.of(),
                        onlyIn(actual, sums, call)
                                .map(files -> "it has files that the last sync did not copy, which are restored too: "
                                        + files)
                                .stream()
                                .toList());
    }

    /** Downloads the copy's metadata files. Discards those that do not match the manifest, and returns their names. */
    private List<String> fetchMetadata(Copy copy, Path into, Call call) throws HostException {
        files().fetch(List.of(RsyncCopy.META + "/***"), into, call);
        Path directory = into.resolve(RsyncCopy.META);
        Map<String, String> found = RsyncCopy.checksums(exec, directory, call);
        List<String> damaged = copy.manifest().checksums().entrySet().stream()
                .filter(file -> !file.getValue().equals(found.get(file.getKey())))
                .map(Map.Entry::getKey)
                .sorted()
                .toList();
        for (String file : damaged) {
            RunFiles.delete(directory.resolve(file));
        }
        return damaged;
    }

    /** Describes the entries of {@code list} that {@code other} lacks: the first five names, and the total. */
    private Optional<String> onlyIn(Path list, Path other, Call call) throws HostException {
        Exec.Output output = exec.pipe(
                call,
                List.of("comm", "-23", list.toString(), other.toString()),
                List.of("sed", "-n", "1,5{s/\\t.*//;p};$="));
        if (!output.ok()) {
            throw new HostException(
                    "cannot compare the lists of files: " + output.err().strip());
        }
        List<String> lines = output.out().lines().toList();
        int last = lines.size() - 1;
        return last < 0
                ? Optional.empty()
                : Optional.of(String.join(", ", lines.subList(0, last)) + " (" + lines.get(last) + " in all)");
    }

    @Override
    public void restore(Copy copy, CopySource.Target target, Call call) throws HostException {
        try (ScratchDirectory scratch = ScratchDirectory.create()) {
            Path before = scratch.path().resolve("before");
            Path after = scratch.path().resolve("after");
            files().list(before, call);
            files().download(target.directory(copy.manifest().directory()), target.options(), call);
            files().list(after, call);
            fetchMetadata(copy, scratch.path(), call);
            Path secrets = scratch.path().resolve(RsyncCopy.META).resolve(RsyncCopy.SECRETS);
            for (Volume volume : copy.manifest().group().volumes()) {
                // If this volume is not part of the restored group, put its secrets on the group's first volume.
                Volume home = target.group()
                        .volume(volume.name())
                        .orElse(target.group().volumes().get(0));
                StateSecrets.copy(
                        secrets.resolve(volume.name()),
                        place.root(target.group().name(), home.name()).resolve(".sfo"));
            }
            if (onlyIn(before, after, call).isPresent() || !find(call).equals(List.of(copy))) {
                throw new HostException(
                        "a sync has written to " + location + " during the restore; disable that service");
            }
        }
    }
}
