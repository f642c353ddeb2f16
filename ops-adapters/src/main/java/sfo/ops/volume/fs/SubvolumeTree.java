package sfo.ops.volume.fs;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.exec.Exec;
import sfo.ops.path.Held;
import sfo.ops.volume.snapshot.SnapshotVolume;

/**
 * A btrfs subvolume with the subvolumes nested in it. A plain snapshot has only an empty directory in place of each
 * nested subvolume.
 */
public record SubvolumeTree(Exec exec, Path root) {
    /** The inode number of every subvolume's root, and of nothing else. */
    public static final Long ROOT = 256L;

    /** The name of a snapshot while it is being assembled. */
    public static final String UNFINISHED = ".unfinished";

    private static final Pattern ENTRY_END = Pattern.compile("\n(?=ID \\d+ gen |\\z)");
    private static final Pattern ENTRY =
            Pattern.compile("ID (\\d+) gen \\d+ parent (\\d+) top level \\d+ path (.+)", Pattern.DOTALL);
    private static final String PLACEHOLDER_INODE = "2";

    /** Relative paths of the nested subvolumes, parents first, without auto-snap's snapshots. */
    public List<String> children(Call call) throws HostException {
        return descendants(call).stream()
                .filter(path -> !(path + "/").startsWith(SnapshotVolume.FOLDER + "/"))
                .toList();
    }

    private List<String> descendants(Call call) throws HostException {
        // This lists the whole file system. The paths of descendants are relative to the given subvolume.
        String listing = exec.need(call, "btrfs", "subvolume", "list", "-p", root.toString());
        Map<String, Map<String, String>> byParent = new HashMap<>();
        for (String line :
                ENTRY_END.splitAsStream(listing).filter(each -> !each.isEmpty()).toList()) {
            Matcher entry = ENTRY.matcher(line);
            if (!entry.matches()) {
                throw new HostException(
                        "btrfs subvolume list printed \"" + line + "\"; expected an ID, a parent and a path");
            }
            byParent.computeIfAbsent(entry.group(2), parent -> new HashMap<>()).put(entry.group(1), entry.group(3));
        }
        List<String> ids = new ArrayList<>();
        ids.add(exec.need(call, "btrfs", "inspect-internal", "rootid", root.toString())
                .strip());
        List<String> paths = new ArrayList<>();
        for (int next = 0; next < ids.size(); next++) {
            Map<String, String> children = byParent.getOrDefault(ids.get(next), Map.of());
            ids.addAll(children.keySet());
            paths.addAll(children.values());
        }
        return paths.stream().sorted().toList();
    }

    /** Takes a read-only snapshot of the whole tree. It appears at {@code target} only when it is complete. */
    void snapshot(Path target, Call call) throws HostException {
        if (Files.exists(target)) {
            throw new HostException("snapshot " + target + " already exists");
        }
        Path staging = target.resolveSibling(UNFINISHED);
        if (Files.exists(staging)) {
            new SubvolumeTree(exec, staging).delete(call);
        }
        List<String> children = children(call);
        if (children.isEmpty()) {
            exec.need(call, "btrfs", "subvolume", "snapshot", "-r", root.toString(), target.toString());
            return;
        }
        exec.need(call, "btrfs", "subvolume", "snapshot", root.toString(), staging.toString());
        for (String child : children) {
            // A client may have put a symbolic link in the place of a directory above the child.
            try (Held source = Held.exactly(root, Path.of(child), entry -> {})) {
                Held.exactly(staging, Path.of(child), entry -> {}).close();
                graft(root + "/" + child, source.path(), staging + "/" + child, call);
            } catch (IOException e) {
                throw new HostException(
                        "subvolume " + root + "/" + child + " was moved during the snapshot. Run the job again.", e);
            }
        }
        new SubvolumeTree(exec, staging).setReadOnly(children, true, call);
        exec.need(call, "mv", "--no-target-directory", staging.toString(), target.toString());
    }

    private void graft(String child, Path source, String placeholder, Call call) throws HostException {
        if (!exec.need(call, "stat", "--printf=%i", placeholder).equals(PLACEHOLDER_INODE)) {
            throw new HostException("subvolume " + child + " was moved during the snapshot. Run the job again.");
        }
        String parent = placeholder.substring(0, placeholder.lastIndexOf('/'));
        String modified = exec.need(call, "find", parent, "-maxdepth", "0", "-printf", "%T@");
        exec.need(call, "rmdir", placeholder);
        exec.need(call, "btrfs", "subvolume", "snapshot", source.toString(), placeholder);
        exec.need(call, "touch", "-m", "--date=@" + modified, parent);
    }

    /** Deletes a snapshot with the snapshots nested in it. */
    public void delete(Call call) throws HostException {
        // Refuse a plain directory, for which btrfs would list the descendants of the enclosing subvolume.
        if (!exec.need(call, "stat", "--printf=%i", root.toString()).equals(ROOT.toString())) {
            throw new HostException("cannot delete snapshot " + root + ": it is not a subvolume");
        }
        List<String> children = descendants(call);
        if (!children.isEmpty()) {
            setReadOnly(children, false, call);
        }
        for (int last = children.size() - 1; last >= 0; last--) {
            exec.need(call, "btrfs", "subvolume", "delete", root + "/" + children.get(last));
        }
        exec.need(call, "btrfs", "subvolume", "delete", root.toString());
    }

    private void setReadOnly(List<String> children, boolean readOnly, Call call) throws HostException {
        for (String path : Stream.concat(children.stream(), Stream.of("")).toList()) {
            exec.need(call, "btrfs", "property", "set", "-ts", root + "/" + path, "ro", String.valueOf(readOnly));
        }
    }
}
