package sfo.ops.offsite;

import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.exec.Exec;
import sfo.protocol.model.CopyManifest;
import sfo.protocol.model.Destination;

/**
 * Reads a copy of a volume. Uses only rsync, because the copy's host might offer nothing else. Never writes to the
 * copy.
 */
public record RsyncCopy(Exec exec, Destination at) {
    /** The directory with the manifest and the files that it lists. */
    public static final String META = ".sfo/copy";

    public static final String MANIFEST = "manifest.json";
    /** The file that stores the start time of the last run. */
    public static final String BEGUN = "begun";

    /** The list of files and the checksums that release 0.3.0 wrote, instead of the states of {@link RunHistory}. */
    public static final String FILE_LIST = "files";

    public static final String FILE_SUMS = "sums";
    /** The directory of secrets, beside a manifest. It has a subdirectory for each volume. */
    public static final String SECRETS = "secrets";
    /** An empty directory that marks a copy whose owners and ACLs are stored in extended attributes. */
    static final String FAKE_SUPER = ".sfo/fake-super";

    static final String FAKE_SUPER_OPTION = "--remote-option=--fake-super";

    /** Leaves out the directories in which the rsync of a copy without states collected delayed updates. */
    public static final String WITHOUT_DELAYED = "--exclude=.~tmp~/";

    private static final List<String> ONLY_DATA = Stream.concat(
                    Copying.OWN.stream().map(own -> "/" + own), Stream.of(Copying.LUN_LINKS))
            .map(own -> "--exclude=" + own)
            .toList();

    /** Where a stream's manifest is, relative to its snapshot. */
    public static String streamManifest(String service) {
        return ".sfo/auto/" + service + ".copy";
    }

    /** The filter that selects these paths and their parents. */
    static List<String> only(List<String> paths) {
        List<String> filter = new ArrayList<>();
        for (String path : paths) {
            for (int slash = path.indexOf('/'); slash >= 0; slash = path.indexOf('/', slash + 1)) {
                filter.add("--include=/" + path.substring(0, slash + 1));
            }
            filter.add("--include=/" + path);
        }
        filter.add("--exclude=*");
        return filter;
    }

    private List<String> from(List<String> options, String... target) {
        return Stream.of(options, List.of("--", at.text() + "/"), List.of(target))
                .flatMap(List::stream)
                .toList();
    }

    /** Downloads the regular files that exist at these paths, which may contain rsync's wildcards. */
    public void fetch(List<String> paths, Path into, Call call) throws HostException {
        List<String> options = only(paths);
        options.addAll(List.of("--no-links", "--no-D", "--no-perms", "--no-owner", "--no-group"));
        new Rsync(exec, at, false).run(from(options, into + "/"), call);
    }

    /** @throws Invalid if the file exists but is damaged */
    public Optional<CopyManifest> manifest(String path, Call call) throws HostException {
        try (ScratchDirectory scratch = ScratchDirectory.create()) {
            fetch(List.of(path), scratch.path(), call);
            try (InputStream in = Files.newInputStream(scratch.path().resolve(path))) {
                return Optional.of(
                        CopyManifest.parse(new String(in.readNBytes(CopyManifest.MAX_BYTES), StandardCharsets.UTF_8)));
            } catch (NoSuchFileException none) {
                return Optional.empty();
            } catch (IOException e) {
                throw new HostException("cannot read " + path + ": " + e.getMessage(), e);
            }
        }
    }

    /** The options with which the files' owners are read and written. */
    List<String> ownerOptions(Call call) throws HostException {
        return at.kind() == Destination.Kind.SSH
                        && new DestinationMarks(exec, at)
                                .list(only(List.of(FAKE_SUPER)), call)
                                .contains(FAKE_SUPER)
                ? List.of(FAKE_SUPER_OPTION)
                : List.of();
    }

    /**
     * Whether the copy is a local directory that stores owners in extended attributes. This happens if an unprivileged
     * SSH user wrote the copy, and its disk was later attached to this host.
     */
    private boolean isLocalWithStoredOwners() {
        return at.kind() == Destination.Kind.FOLDER && Files.isDirectory(Path.of(at.text(), FAKE_SUPER));
    }

    /** Lists the data in the format of {@link #FILE_LIST}. */
    public void list(Path into, Call call) throws HostException {
        new Rsync(exec, at, false).list(listing(call), into, call);
    }

    /** Has the copy's host read every file, and lists them in the format of {@link #FILE_SUMS}. */
    public void listSums(Path into, Call call) throws HostException {
        new Rsync(exec, at, false).checksums(listing(call), into, call);
    }

    /** Lists every version of the files at or below a path, in the format of {@link #FILE_LIST}: the current and the retained ones. */
    public void listVersions(String path, Path into, Call call) throws HostException {
        String pattern = Rsync.literal(path);
        List<String> filter = path.isEmpty()
                ? List.of("--include=/" + RunHistory.DELETED, "--exclude=/.sfo/*", "--exclude=/lost+found")
                : only(Stream.of(pattern, RunHistory.DELETED + "*/" + pattern)
                        .flatMap(top -> Stream.of(top, top + "/***"))
                        .toList());
        new Rsync(exec, at, false).list(from(filter), into, call);
    }

    /** Has the copy's host read the named files of one directory, and lists them in the format of {@link #FILE_SUMS}. */
    public void listSums(String directory, Path names, Path into, Call call) throws HostException {
        new Rsync(exec, at, false).checksums(named(directory, names), into, call);
    }

    /** Downloads the content and the modification times of the named files of one directory. */
    public void download(String directory, Path names, Path into, boolean keepsEqual, Call call) throws HostException {
        List<String> options = new ArrayList<>(List.of(
                "--sparse", "--no-perms", "--no-owner", "--no-group", "--no-links", "--no-D", "--no-hard-links"));
        if (!keepsEqual) {
            options.add("--ignore-times");
        }
        options.addAll(named(directory, names));
        options.add(into + "/");
        new Rsync(exec, at, false).withoutFsync().run(options, call);
    }

    private List<String> named(String directory, Path names) {
        return List.of(
                "--from0",
                "--files-from=" + names,
                "--",
                at.text() + "/" + (directory.isEmpty() ? "" : directory + "/"));
    }

    private List<String> listing(Call call) throws HostException {
        List<String> options = new ArrayList<>(ONLY_DATA);
        options.addAll(List.of("--exclude=/lost+found", WITHOUT_DELAYED));
        if (isLocalWithStoredOwners()) {
            options.add("--fake-super");
        }
        options.addAll(ownerOptions(call));
        return from(options);
    }

    /** Downloads the data with its owners, ACLs, extended attributes, hard links and holes. */
    public void download(Path into, List<String> more, Call call) throws HostException {
        download(List.of(), into, more, call);
    }

    /** @param merged further trees on the same host. A directory that is in several gets the attributes of this copy's */
    public void download(List<Destination> merged, Path into, List<String> more, Call call) throws HostException {
        List<String> options = new ArrayList<>(ONLY_DATA);
        options.addAll(List.of("--sparse", "--no-one-file-system"));
        options.addAll(more);
        if (isLocalWithStoredOwners()) {
            // Apply --fake-super only to the sender. In a local transfer, --remote-option applies to the receiver.
            options.addAll(List.of("--fake-super", "--remote-option=--super"));
        }
        options.addAll(ownerOptions(call));
        List<String> arguments = new ArrayList<>(from(options));
        merged.forEach(tree -> arguments.add(tree.text() + "/"));
        arguments.add(into + "/");
        Exec.Output output = new Rsync(exec, at, true).withoutFsync().attempt(arguments, "", call);
        if (!output.ok()) {
            throw Rsync.failure("rsync", output);
        }
    }

    /** The options that limit {@link #download(Path, List, Call)} to one path, which is empty for everything. */
    public static List<String> onlyBelow(String path) {
        return path.isEmpty() ? List.of() : only(List.of(Rsync.literal(path), Rsync.literal(path) + "/***"));
    }

    /** The SHA-256 of each file below a local directory, by its relative path. */
    public static Map<String, String> checksums(Exec exec, Path directory, Call call) throws HostException {
        return exec.need(
                        call, "env", "--chdir=" + directory, "find", ".", "-type", "f", "-exec", "sha256sum", "{}", "+")
                .lines()
                .map(line -> line.split("  \\./", 2))
                .collect(Collectors.toMap(fields -> fields[1], fields -> fields[0]));
    }
}
