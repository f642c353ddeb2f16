package sfo.ops.offsite;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.exec.Exec;
import sfo.ops.server.RunFiles;
import sfo.protocol.model.CopyManifest;
import sfo.protocol.model.Destination;

/** Writes the {@code .sfo} directory of an rsync destination during one run. Not thread-safe. */
final class CopyMetadata {

    private static final String PROBE = "probe";

    private final Exec exec;
    private final Destination to;
    private final DestinationMarks marks;
    private final Rsync rsync;
    private final Path tree;

    /** @param tree an empty directory in which the files are prepared */
    CopyMetadata(Exec exec, Destination to, Path tree) throws HostException {
        this.exec = exec;
        this.to = to;
        this.marks = new DestinationMarks(exec, to);
        this.rsync = new Rsync(exec, to, false);
        this.tree = tree;
        RunFiles.folder(tree.resolve(".sfo"), "rwx------");
        RunFiles.folder(directory(), "rwx------");
    }

    /** The local directory that {@link #publish} uploads. */
    Path directory(RunHistory.Run run) throws HostException {
        RunFiles.folder(tree.resolve(run.directory()), "rwx------");
        return tree.resolve(run.directory());
    }

    private Path directory() {
        return tree.resolve(RsyncCopy.META);
    }

    private List<String> upload(List<String> files, String... more) {
        List<String> arguments = RsyncCopy.only(files);
        arguments.addAll(List.of("--ignore-times", "--no-perms", "--no-owner", "--no-group", "--no-times"));
        arguments.addAll(List.of(more));
        arguments.addAll(List.of("--", tree + "/", to.text() + "/"));
        return arguments;
    }

    /**
     * Begins a run, whose time {@link #publish} records. Keeps any earlier manifest, because the copy that it describes may
     * still be usable if this run is interrupted.
     */
    void begin(RunHistory history, CopyManifest unfinished, Call call) throws HostException {
        RunFiles.write(
                directory().resolve(RsyncCopy.BEGUN), unfinished.takenAt().toString());
        if (!history.paths().contains(RsyncCopy.META + "/" + RsyncCopy.MANIFEST)) {
            writeManifest(unfinished, call, "--ignore-existing");
        }
    }

    private void writeManifest(CopyManifest manifest, Call call, String... options) throws HostException {
        RunFiles.write(directory().resolve(RsyncCopy.MANIFEST), manifest.text());
        rsync.run(upload(List.of(RsyncCopy.META + "/" + RsyncCopy.MANIFEST), options), call);
    }

    /** Uploads the run's prepared files. */
    void publish(RunHistory.Run run, Call call) throws HostException {
        rsync.run(upload(List.of(RsyncCopy.META + "/" + RsyncCopy.BEGUN, run.directory() + "/***")), call);
    }

    /** Makes the run's state the newest. The state counts as complete only afterwards, so that the one before it cannot expire too early. */
    void complete(RunHistory.Run run, CopyManifest manifest, Call call) throws HostException {
        writeManifest(manifest, call);
        RunFiles.write(directory(run).resolve(RsyncCopy.MANIFEST), manifest.text());
        rsync.run(upload(List.of(run.directory() + "/" + RsyncCopy.MANIFEST)), call);
    }

    /**
     * The rsync options that preserve file owners at the destination; empty if owners cannot be preserved. For an SSH
     * user other than root, the owners are stored in extended attributes. An existing copy is not converted to that
     * format, because its symbolic links would become regular files.
     */
    Optional<List<String>> ownerOptions(Call call) throws HostException {
        List<String> chosen = new RsyncCopy(exec, to).ownerOptions(call);
        if (!chosen.isEmpty() || !probe(call, "--ignore-times", "--super").err().matches("(?s).*\\b(chown|chgrp) .*")) {
            return Optional.of(chosen);
        }
        if (to.kind() != Destination.Kind.SSH
                || marks.hasData(call)
                || !probe(call, "--ignore-times", RsyncCopy.FAKE_SUPER_OPTION).ok()) {
            return Optional.empty();
        }
        marks.upload(List.of(RsyncCopy.FAKE_SUPER), RsyncCopy.only(List.of(RsyncCopy.FAKE_SUPER)), call);
        return Optional.of(List.of(RsyncCopy.FAKE_SUPER_OPTION));
    }

    /** Uploads an empty file that belongs to root. */
    private Exec.Output probe(Call call, String... options) throws HostException {
        String file = tree.resolve(PROBE).toString();
        RunFiles.write(Path.of(file), "");
        List<String> arguments = new ArrayList<>(List.of(options));
        arguments.addAll(List.of("--numeric-ids", "--", file, to.text() + "/" + RsyncCopy.META + "/"));
        return rsync.attempt(arguments, "", call);
    }

    /** The options that move what a transfer deletes or overwrites into a directory of the destination. */
    List<String> retainingIn(String directory) {
        // Use an absolute path over SSH, because rrsync resolves a relative path against its own root.
        String base = to.kind() == Destination.Kind.SSH
                ? to.text().substring(to.text().indexOf('/')) + "/"
                : "";
        return List.of("--backup", "--backup-dir=" + base + directory);
    }

    /** Removes files and directories below {@code .sfo}. States go first, so that none is offered without its files. */
    void remove(List<String> paths, Call call) throws HostException {
        for (boolean states : List.of(true, false)) {
            List<String> some = paths.stream()
                    .filter(path -> path.startsWith(RunHistory.STATES) == states)
                    .toList();
            if (!some.isEmpty()) {
                List<String> options = RsyncCopy.only(some.stream()
                        .flatMap(path -> Stream.of(path, path + "/***"))
                        .toList());
                options.add("--delete");
                marks.upload(
                        some.stream()
                                .map(path -> path.substring(0, path.lastIndexOf('/')))
                                .distinct()
                                .toList(),
                        options,
                        call);
            }
        }
    }
}
