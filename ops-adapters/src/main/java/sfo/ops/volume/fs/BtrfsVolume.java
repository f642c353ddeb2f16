package sfo.ops.volume.fs;

import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.api.Io;
import sfo.ops.exec.Exec;
import sfo.ops.server.RunFiles;
import sfo.ops.volume.snapshot.SnapshotVolume;
import sfo.protocol.model.Destination;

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
                .filter(name -> !name.equals(SubvolumeTree.UNFINISHED))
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
        new SubvolumeTree(exec, path(name)).delete(call);
    }

    @Override
    public List<Child> children(Call call) throws HostException {
        return new SubvolumeTree(exec, root)
                .children(call).stream()
                        .map(path -> new Child(path, Optional.of(path), true))
                        .toList();
    }

    private void requireNoChildren(Path subvolume, Call call) throws HostException {
        List<String> children = new SubvolumeTree(exec, subvolume).children(call);
        if (!children.isEmpty()) {
            throw new HostException(
                    "a btrfs stream would omit the subvolumes nested in " + root + ": " + String.join(", ", children)
                            + ". Nothing was sent. Use an rsync destination, which includes them, or replace them with directories.");
        }
    }

    @Override
    public Optional<Path> folder(String name) {
        return Optional.of(path(name));
    }

    @Override
    public void check(Destination to, Call call) throws HostException {
        requireNoChildren(root, call);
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
            if (matcher.find()) {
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

    @Override
    public void send(String name, Optional<String> since, Destination to, Call call) throws HostException {
        requireNoChildren(path(name), call);
        List<String> from = new ArrayList<>(List.of("btrfs", "send", "-q"));
        since.ifPresent(parent -> from.addAll(List.of("-p", path(parent).toString())));
        from.add(path(name).toString());
        Exec.Output output = exec.pipe(call, from, command(to, "btrfs", "receive", to.text()));
        if (!output.ok()) {
            // Try to free the space of a partial copy. It may not exist, or the destination may be unreachable.
            Exec.Output removed =
                    exec.run(call, command(to, "btrfs", "subvolume", "delete", to.text() + "/" + name), "");
            String message = "cannot send snapshot " + name + " to " + to.text() + ": "
                    + output.err().strip()
                    + (removed.ok()
                            ? ""
                            : "; if a partial copy remains there, run: btrfs subvolume delete " + to.text() + "/"
                                    + name);
            throw removed.ok() && output.err().contains("send ioctl failed with -5:")
                    ? new Unreadable(message)
                    : new HostException(message);
        }
        exec.need(call, command(to, "btrfs", "filesystem", "sync", to.text()), "");
    }

    @Override
    public void edit(String name, Edit edit, Call call) throws HostException {
        exec.need(call, "btrfs", "property", "set", "-ts", path(name).toString(), "ro", "false");
        edit.apply(path(name));
        exec.need(call, "btrfs", "filesystem", "sync", root.toString());
        exec.need(call, "btrfs", "property", "set", "-ts", path(name).toString(), "ro", "true");
    }

    @Override
    public void removeSent(String name, Destination to, Call call) throws HostException {
        exec.need(call, command(to, "btrfs", "subvolume", "delete", to.text() + "/" + name), "");
    }

    @Override
    public String setAside(List<String> names, Destination to, Call call) throws HostException {
        for (String name : names) {
            String path = to.text() + "/" + name;
            exec.need(call, command(to, "mv", "-T", path, path + ".earlier"), "");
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
