package sfo.ops.volume.fs;

import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.slf4j.LoggerFactory;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.api.Io;
import sfo.ops.exec.Exec;
import sfo.ops.server.RunFiles;
import sfo.ops.volume.btrfs.BtrfsHandle;
import sfo.ops.volume.btrfs.SubvolumeTree;
import sfo.ops.volume.snapshot.SnapshotVolume;
import sfo.protocol.model.Destination;
import sfo.protocol.model.ShellWord;

/**
 * Snapshot, send and scrub operations on a btrfs volume, using the btrfs commands. Snapshots are subvolumes in one
 * directory under the volume's root.
 */
public final class BtrfsVolume implements SnapshotVolume {
    /** The exit code of btrfs scrub for uncorrectable errors. */
    private static final int UNCORRECTABLE = 3;
    /** The exit code of btrfs scrub cancel if no scrub is running. */
    private static final int NOT_RUNNING = 2;

    /** Matches a fully received subvolume. btrfs sets the received UUID only when the transfer is complete. */
    private static final Pattern RECEIVED = Pattern.compile("received_uuid [0-9a-f-]{36} .*path (.+)");

    /**
     * A stream leaves nested subvolumes out. At the destination, those of snapshot NAME are therefore received separately,
     * at their paths below a directory whose name is NAME with this suffix. They arrive before NAME, and go after it.
     */
    public static final String NESTED = ".nested";

    private static final Exec.Output NOTHING_TO_DO = new Exec.Output(0, "", "");

    private final Exec exec;
    private final Path root;

    public BtrfsVolume(Exec exec, Path root) {
        this.exec = exec;
        this.root = root;
    }

    private Path path(String name) {
        return root.resolve(FOLDER).resolve(name);
    }

    @Override
    public List<String> names(Call call) throws HostException {
        return RunFiles.list(root.resolve(FOLDER)).stream()
                .map(p -> String.valueOf(p.getFileName()))
                .filter(name -> !name.startsWith(SubvolumeTree.UNFINISHED))
                .sorted()
                .toList();
    }

    @Override
    public void take(String name, Call call) throws HostException {
        Path made = path(name);
        Path folder = root.resolve(FOLDER);
        Io.TERSE.run("cannot create " + folder, () -> {
            if (!Files.isDirectory(folder)) {
                // A snapshot keeps the permissions of its time, so local accounts must not reach it.
                Files.createDirectory(
                        folder, PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rwxr-x---")));
                Files.setAttribute(folder, "unix:gid", FOLDER_GROUP);
            }
        });
        new SubvolumeTree(exec, root).snapshot(made, call);
        // Make the snapshot durable.
        exec.need(call, "btrfs", "filesystem", "sync", root.toString());
    }

    @Override
    public void remove(String name, Call call) throws HostException {
        SubvolumeTree snapshot = new SubvolumeTree(exec, path(name));
        if (Files.exists(path(name).resolve(SubvolumeTree.CHILDREN))) {
            // A snapshot that has lost some of its subvolumes must not be restored.
            SubvolumeTree hidden = new SubvolumeTree(exec, path(SubvolumeTree.UNFINISHED + "-removal"));
            hidden.deleteIfExists(call);
            snapshot.renameTo(hidden.root());
            snapshot = hidden;
        }
        snapshot.delete(call);
        forgetQuotaGroups(call);
    }

    /** Older kernels keep the quota group of a deleted subvolume for ever. Newer ones refuse this, and remove it later. */
    private void forgetQuotaGroups(Call call) throws HostException {
        boolean enabled = Io.TYPED.get("cannot inspect " + root, () -> {
            try (BtrfsHandle volume = new BtrfsHandle(root)) {
                return Files.exists(volume.quotaGroups());
            }
        });
        if (enabled) {
            Exec.Output cleared = exec.run(call, "btrfs", "qgroup", "clear-stale", root.toString());
            LoggerFactory.getLogger(BtrfsVolume.class)
                    .debug("Clearing the stale quota groups of {} exited with {}", root, cleared.exit());
        }
    }

    @Override
    public List<Child> children(Call call) throws HostException {
        return new SubvolumeTree(exec, root)
                .children(call).stream()
                        .map(path -> new Child(path, Optional.of(path), true))
                        .toList();
    }

    private List<String> sendableChildren(Path subvolume, Call call) throws HostException {
        List<String> children = new SubvolumeTree(exec, subvolume).children(call);
        List<String> parents = SubvolumeTree.parentsAmong(children);
        if (!parents.isEmpty()) {
            throw new HostException(
                    "a btrfs stream would omit what is nested in these subvolumes of " + root + ": "
                            + String.join(", ", parents)
                            + ". Nothing was sent. Use an rsync destination, which includes them, or replace them with directories.");
        }
        return children;
    }

    @Override
    public Optional<Path> folder(String name) {
        return Optional.of(path(name));
    }

    @Override
    public void check(Destination to, Call call) throws HostException {
        sendableChildren(root, call);
        if (to.host().isPresent()) {
            return;
        }
        Path folder = Path.of(to.text());
        Io.TERSE.run("cannot inspect " + folder, () -> {
            if (!Files.isDirectory(folder)) {
                throw new HostException("destination " + folder
                        + " is not a directory on this appliance; mount or create it on each appliance");
            }
            if (folder.toRealPath().startsWith(root.toRealPath())) {
                throw new HostException("destination " + folder + ": expected a directory outside the volume");
            }
        });
        sent(to, call);
    }

    private List<String> command(Destination to, String... words) {
        List<String> argv = new ArrayList<>(SnapshotVolume.at(to));
        argv.addAll(List.of(words));
        return argv;
    }

    @Override
    public List<String> sent(Destination to, Call call) throws HostException {
        List<String> names = new ArrayList<>();
        for (String line : exec.need(call, command(to, "btrfs", "subvolume", "list", "-R", to.text()), "")
                .lines()
                .toList()) {
            Matcher matcher = RECEIVED.matcher(line);
            if (matcher.find() && !matcher.group(1).contains(NESTED + "/")) {
                names.add(String.valueOf(Path.of(matcher.group(1)).getFileName()));
            }
        }
        // btrfs lists the whole file system, so keep only the names in the destination directory. If the SSH key is not
        // allowed to run ls, use the unfiltered list.
        Exec.Output directory = exec.run(call, command(to, "ls", "-1", to.text() + "/"), "");
        if (directory.ok()) {
            names.retainAll(directory.out().lines().toList());
        }
        return names;
    }

    /** A word of a command at the destination, which a client may have chosen. ssh passes the words to a shell. */
    public static String quoted(Destination to, String path) {
        return to.host().isPresent() ? ShellWord.of(path) : path;
    }

    @Override
    public void send(String name, Optional<String> since, Destination to, Call call) throws HostException {
        Exec.Output output = sendChildren(name, since, to, call);
        boolean childrenArrived = output.ok();
        if (childrenArrived) {
            output = stream(path(name), since.map(this::path), to.text(), to, call);
        }
        if (!output.ok()) {
            // Try to free the space of a partial copy. It may not exist, or the destination may be unreachable.
            boolean removed = !childrenArrived
                    || output.err().contains("empty stream")
                    || exec.run(call, deletion(name, to), "").ok();
            removed &= removeNested(name, to, call).ok();
            String message = "cannot send snapshot " + name + " to " + to.text() + ": "
                    + output.err().strip()
                    + (removed
                            ? ""
                            : "; if a partial copy remains there, run: btrfs subvolume delete " + to.text() + "/"
                                    + name);
            throw removed && output.err().contains("send ioctl failed with -5:")
                    ? new Unreadable(message)
                    : new HostException(message);
        }
        exec.need(call, command(to, "btrfs", "filesystem", "sync", to.text()), "");
    }

    /** Returns the output of the first stream that fails. */
    private Exec.Output sendChildren(String name, Optional<String> since, Destination to, Call call)
            throws HostException {
        List<String> children = sendableChildren(path(name), call);
        if (children.isEmpty()) {
            return NOTHING_TO_DO;
        }
        Path nested = Path.of(to.text(), name + NESTED);
        List<String> inBase = since.isPresent() ? new SubvolumeTree(exec, path(since.get())).children(call) : List.of();
        // The directories above the subvolumes lack their own modes here, so only the owner may enter.
        List<String> mkdir = command(to, "mkdir", "-p", "-m", "700", nested.toString());
        children.stream()
                .map(child ->
                        quoted(to, nested.resolve(child).resolveSibling("").toString()))
                .distinct()
                .forEach(mkdir::add);
        exec.need(call, mkdir, "");
        for (String child : children) {
            Exec.Output output = stream(
                    path(name).resolve(child),
                    since.filter(any -> inBase.contains(child))
                            .map(base -> path(base).resolve(child)),
                    quoted(to, nested.resolve(child).resolveSibling("").toString()),
                    to,
                    call);
            if (!output.ok()) {
                return output;
            }
        }
        return NOTHING_TO_DO;
    }

    private Exec.Output stream(Path snapshot, Optional<Path> base, String directory, Destination to, Call call)
            throws HostException {
        List<String> from = new ArrayList<>(List.of("btrfs", "send", "-q"));
        base.ifPresent(parent -> from.addAll(List.of("-p", parent.toString())));
        from.add(snapshot.toString());
        return exec.pipe(call, from, command(to, "btrfs", "receive", directory));
    }

    private List<String> deletion(String name, Destination to) {
        return command(to, "btrfs", "subvolume", "delete", to.text() + "/" + name);
    }

    private boolean hasNested(String name, Destination to, Call call) throws HostException {
        return exec.run(call, command(to, "ls", "-d", to.text() + "/" + name + NESTED), "")
                .ok();
    }

    private Exec.Output removeNested(String name, Destination to, Call call) throws HostException {
        if (!hasNested(name, to, call)) {
            return NOTHING_TO_DO;
        }
        String nested = to.text() + "/" + name + NESTED;
        List<String> find = command(to, "find", nested, "-inum", SubvolumeTree.ROOT.toString(), "-prune");
        find.addAll(List.of("-exec", "btrfs", "subvolume", "delete", quoted(to, "{}"), "+"));
        Exec.Output deleted = exec.run(call, find, "");
        return deleted.ok() ? exec.run(call, command(to, "rm", "-r", nested), "") : deleted;
    }

    @Override
    public void edit(String name, List<Path> files, Edit edit, Call call) throws HostException {
        SubvolumeTree snapshot = new SubvolumeTree(exec, path(name));
        List<String> children = snapshot.children(call).stream()
                .filter(child -> files.stream()
                        .anyMatch(file -> file.startsWith(path(name).resolve(child))))
                .toList();
        snapshot.setReadOnly(children, false);
        edit.apply(path(name));
        exec.need(call, "btrfs", "filesystem", "sync", root.toString());
        snapshot.setReadOnly(children, true);
    }

    @Override
    public void removeSent(String name, Destination to, Call call) throws HostException {
        exec.need(call, deletion(name, to), "");
        Exec.Output nested = removeNested(name, to, call);
        if (!nested.ok()) {
            throw new HostException("cannot remove " + to.text() + "/" + name + NESTED + ": "
                    + nested.err().strip());
        }
    }

    @Override
    public String setAside(List<String> names, Destination to, Call call) throws HostException {
        for (String name : names) {
            String path = to.text() + "/" + name;
            exec.need(call, command(to, "mv", "-T", path, path + ".earlier"), "");
            if (hasNested(name, to, call)) {
                exec.need(call, command(to, "mv", "-T", path + NESTED, path + ".earlier" + NESTED), "");
            }
        }
        return to.text() + "/*.earlier";
    }

    @Override
    public String scrub(Call call) throws HostException {
        Exec.Output output = exec.run(call, "btrfs", "scrub", "start", "-B", "-R", root.toString());
        if (!output.ok() && output.exit() != UNCORRECTABLE) {
            throw new HostException("btrfs scrub exited with " + output.exit() + ": "
                    + (output.err().isBlank() ? output.out() : output.err()).strip());
        }
        long errors = 0;
        for (String kind :
                List.of("read_errors", "csum_errors", "verify_errors", "super_errors", "uncorrectable_errors")) {
            errors += count(output.out(), kind);
        }
        long mended = count(output.out(), "corrected_errors");
        String bytes =
                (count(output.out(), "data_bytes_scrubbed") + count(output.out(), "tree_bytes_scrubbed")) + " bytes";
        if (errors > mended || output.exit() == UNCORRECTABLE) {
            throw new HostException(errors + " errors, " + mended + " repaired, in " + bytes
                    + "; find the affected files in the kernel log (dmesg) and restore them from a backup");
        }
        return bytes + " read, " + (errors == 0 ? "no errors" : errors + " errors, all repaired");
    }

    private static long count(String said, String kind) {
        return said.lines()
                .map(String::strip)
                .filter(line -> line.startsWith(kind + ":"))
                .mapToLong(
                        line -> Long.parseLong(line.substring(kind.length() + 1).strip()))
                .sum();
    }

    /** Cancels the scrub explicitly, because it continues in the kernel after its process is killed. */
    @Override
    public void endScrub(Call call) throws HostException {
        Exec.Output output = exec.run(call, "btrfs", "scrub", "cancel", root.toString());
        if (!output.ok() && output.exit() != NOT_RUNNING) {
            throw new HostException(
                    "cannot cancel the scrub of " + root + ": " + output.err().strip());
        }
    }
}
