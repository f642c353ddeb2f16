package sfo.ops.offsite.restore;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.slf4j.LoggerFactory;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.api.SiteCopies.Check;
import sfo.ops.api.SiteCopies.Copy;
import sfo.ops.exec.Exec;
import sfo.ops.offsite.RsyncCopy;
import sfo.ops.offsite.RunHistory;
import sfo.ops.offsite.ScratchDirectory;
import sfo.ops.offsite.StateSecrets;
import sfo.ops.server.RunFiles;
import sfo.ops.snapshot.files.Cancellation;
import sfo.ops.volume.snapshot.Place;
import sfo.protocol.model.CopyManifest;
import sfo.protocol.model.Destination;
import sfo.protocol.model.Invalid;
import sfo.protocol.model.SnapshotName;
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
    public List<Copy> states(Call call) throws HostException {
        Set<Copy> states = new LinkedHashSet<>();
        try (ScratchDirectory scratch = ScratchDirectory.create()) {
            files().fetch(List.of(RunHistory.STATES + "*/" + RsyncCopy.MANIFEST), scratch.path(), call);
            for (Path run : RunFiles.list(scratch.path().resolve(RunHistory.STATES)).stream()
                    .sorted()
                    .toList()) {
                String text = RunFiles.read(run.resolve(RsyncCopy.MANIFEST));
                try {
                    if (!text.isEmpty()) {
                        states.add(new Copy(location, "", CopyManifest.parse(text)));
                    }
                } catch (Invalid e) {
                    LoggerFactory.getLogger(RsyncSource.class)
                            .warn("State {} of {} cannot be restored: {}", run.getFileName(), location, e.getMessage());
                }
            }
        }
        states.addAll(find(call));
        return List.copyOf(states);
    }

    /** The downloaded metadata files of one state. */
    private final class Opened implements AutoCloseable {
        private final ScratchDirectory scratch = ScratchDirectory.create();
        private final CopyManifest manifest;
        private final Call call;
        private final List<String> damaged = new ArrayList<>();
        private RunHistory history = new RunHistory(List.of(), List.of(), List.of());
        private List<String> retained = List.of();
        private String directory = RsyncCopy.META;

        Opened(Copy copy, Call call) throws HostException {
            this.manifest = copy.manifest();
            this.call = call;
        }

        boolean isListed() {
            return manifest.checksums().containsKey(RunHistory.LIST);
        }

        Path metadata() {
            return scratch.path().resolve(directory);
        }

        /** Downloads the files, and discards those that do not match the manifest. */
        void fetch() throws HostException {
            history = RunHistory.read(exec, files().at(), call);
            if (isListed()) {
                RunHistory.Run run = history.takenAt(manifest.takenAt())
                        .orElseThrow(() -> new HostException(
                                location + " no longer has the state of " + SnapshotName.stamp(manifest.takenAt())));
                directory = run.directory();
                retained = history.retainedAfter(run);
            }
            files().fetch(List.of(directory + "/***"), scratch.path(), call);
            Map<String, String> found = RsyncCopy.checksums(exec, metadata(), call);
            for (Map.Entry<String, String> file : new TreeMap<>(manifest.checksums()).entrySet()) {
                if (!file.getValue().equals(found.get(file.getKey()))) {
                    damaged.add(file.getKey());
                    RunFiles.delete(metadata().resolve(file.getKey()));
                }
            }
        }

        StoredState state(String path) throws IOException, HostException {
            if (damaged.contains(RunHistory.LIST)) {
                throw new HostException(
                        directory + "/" + RunHistory.LIST + " is missing or damaged; choose another state with --at");
            }
            return new StoredState(
                    files(),
                    metadata().resolve(RunHistory.LIST),
                    retained,
                    path,
                    scratch.path().resolve("state"),
                    call);
        }

        /** Throws if a sync has begun meanwhile, which may have moved or replaced files that were still to be read. */
        void requireUndisturbed(String begun) throws HostException {
            files().fetch(List.of(RsyncCopy.META + "/" + RsyncCopy.BEGUN), scratch.path(), call);
            RunHistory now = RunHistory.read(exec, files().at(), call);
            if (!Set.copyOf(now.paths()).equals(Set.copyOf(history.paths())) || !begun().equals(begun)) {
                throw new HostException("a sync has written to " + location + " during the restore; disable that job");
            }
        }

        String begun() throws HostException {
            return isListed() ? "" : RunFiles.read(metadata().resolve(RsyncCopy.BEGUN));
        }

        @Override
        public void close() throws HostException {
            scratch.close();
        }
    }

    @Override
    public Check check(Copy copy, Call call) throws HostException {
        try (Opened opened = new Opened(copy, call)) {
            opened.fetch();
            // A service that no longer copies secrets removes those of its earlier states.
            boolean withdrawn =
                    opened.isListed() && !opened.history.paths().contains(opened.directory + "/" + RsyncCopy.SECRETS);
            List<String> damaged = opened.damaged.stream()
                    .filter(file -> !(withdrawn && file.startsWith(RsyncCopy.SECRETS)))
                    .map(file -> opened.directory + "/" + file + " is missing or damaged")
                    .toList();
            if (!damaged.isEmpty()) {
                return new Check(damaged, List.of());
            }
            return opened.isListed()
                    ? new Check(
                            opened.state("").damage().stream().toList(),
                            opened.damaged.isEmpty()
                                    ? List.of()
                                    : List.of("the passwords and other secrets of this state were removed"))
                    : new UnlistedCopy(files()).check(copy.manifest(), opened.metadata(), call);
        } catch (IOException e) {
            throw new HostException("cannot check " + location + ": " + e, e);
        }
    }

    @Override
    public void restore(Copy copy, CopySource.Target target, Call call) throws HostException {
        try (Opened opened = new Opened(copy, call)) {
            opened.fetch();
            String begun = opened.begun();
            Path directory = target.directory(copy.manifest().directory());
            if (opened.isListed()) {
                opened.state("").writeTo(directory, target.resumes(), target.cancellation());
            } else {
                downloadUnlisted(directory, target.options(), call);
            }
            for (Volume volume : copy.manifest().group().volumes()) {
                // If this volume is not part of the restored group, put its secrets on the group's first volume.
                Volume home = target.group()
                        .volume(volume.name())
                        .orElse(target.group().volumes().get(0));
                StateSecrets.copy(
                        opened.metadata().resolve(RsyncCopy.SECRETS).resolve(volume.name()),
                        place.root(target.group().name(), home.name()).resolve(".sfo"));
            }
            opened.requireUndisturbed(begun);
        } catch (IOException e) {
            throw new HostException("cannot restore from " + location + ": " + e, e);
        }
    }

    @Override
    public void fetch(Copy copy, String path, Path into, boolean acceptLoss, Cancellation cancellation, Call call)
            throws HostException {
        try (Opened opened = new Opened(copy, call)) {
            opened.fetch();
            String begun = opened.begun();
            if (opened.isListed()) {
                StoredState state = opened.state(path);
                requireWhole(acceptLoss ? List.of() : state.damage().stream().toList());
                if (state.hasPath()) {
                    state.writeTo(into, false, cancellation);
                }
            } else {
                requireWhole(acceptLoss ? List.of() : check(copy, call).defects());
                downloadUnlisted(into, RsyncCopy.onlyBelow(path), call);
            }
            opened.requireUndisturbed(begun);
        } catch (IOException e) {
            throw new HostException("cannot read from " + location + ": " + e, e);
        }
    }

    private void downloadUnlisted(Path into, List<String> options, Call call) throws HostException {
        files().download(
                        into,
                        Stream.concat(Stream.of(RsyncCopy.WITHOUT_DELAYED), options.stream())
                                .toList(),
                        call);
    }
}
