package sfo.ops.offsite;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.api.SiteCopies.Check;
import sfo.ops.api.SiteCopies.Copy;
import sfo.ops.autoservice.Place;
import sfo.ops.autoservice.RsyncCopy;
import sfo.ops.autoservice.ScratchDirectory;
import sfo.ops.autoservice.StateSecrets;
import sfo.ops.exec.Exec;
import sfo.ops.server.RunFiles;
import sfo.protocol.model.Destination;
import sfo.protocol.model.Volume;

/** A directory that rsync wrote. */
record RsyncSource(Exec exec, Place place, String location) implements CopySource {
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
        if (!copy.manifest().complete()) {
            return new Check(
                    List.of(
                            "its last sync is still running or was interrupted, so files are missing or from different times"),
                    List.of());
        }
        try (ScratchDirectory scratch = ScratchDirectory.create()) {
            List<String> defects = new ArrayList<>();
            fetchMetadata(copy, scratch.path(), call)
                    .forEach(file -> defects.add(RsyncCopy.META + "/" + file + " is missing or damaged"));
            Path expected = scratch.path().resolve(RsyncCopy.META).resolve(RsyncCopy.FILE_LIST);
            if (!copy.manifest().checksums().containsKey(RsyncCopy.FILE_LIST) || Files.notExists(expected)) {
                return new Check(defects, List.of("it has no list of its files, so they were not checked"));
            }
            Path actual = scratch.path().resolve("actual");
            files().list(actual, call);
            onlyIn(expected, actual, call)
                    .ifPresent(files -> defects.add("files are missing or were changed after the sync: " + files));
            return new Check(
                    defects,
                    defects.isEmpty()
                            ? onlyIn(actual, expected, call)
                                    .map(files ->
                                            "it has files that the last sync did not copy, which are restored too: "
                                                    + files)
                                    .stream()
                                    .toList()
                            : List.of());
        }
    }

    /** Returns the files that do not match the manifest, and discards them. */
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

    /** Names the first entries of a list that the other lacks, and counts them all. */
    private Optional<String> onlyIn(Path list, Path other, Call call) throws HostException {
        Exec.Output output = exec.pipe(
                call,
                List.of("comm", "-23", list.toString(), other.toString()),
                List.of("sed", "-n", "1,5{s/\\t[^\\t]*$//;p};$="));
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
        Path into = target.root().resolve(copy.manifest().directory());
        exec.need(call, "mkdir", "-p", into.toString());
        files().download(into, target.options(), call);
        try (ScratchDirectory scratch = ScratchDirectory.create()) {
            fetchMetadata(copy, scratch.path(), call);
            Path secrets = scratch.path().resolve(RsyncCopy.META).resolve(RsyncCopy.SECRETS);
            for (Volume volume : copy.manifest().group().volumes()) {
                // If the first volume is left out, its passwords belong on the one that is first now.
                Volume home = target.group()
                        .volume(volume.name())
                        .orElse(target.group().volumes().get(0));
                StateSecrets.copy(
                        secrets.resolve(volume.name()),
                        place.root(target.group().name(), home.name()).resolve(".sfo"));
            }
        }
        if (!find(call).equals(List.of(copy))) {
            throw new HostException("a sync has written to " + location + " during the restore; disable that service");
        }
    }
}
