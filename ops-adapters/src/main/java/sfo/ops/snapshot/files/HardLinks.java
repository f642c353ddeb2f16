package sfo.ops.snapshot.files;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import sfo.ops.api.HostException;

/**
 * Finds the other hard links of changed files by asking the file system, instead of searching the tree. A result is
 * used only if it accounts for the inode's whole link count.
 */
final class HardLinks {
    /** The number of lookups is limited, because each runs a command. */
    private static final int MAX_LOOKUPS = 200;

    private HardLinks() {}

    /** The paths plus all their hard links in the source and target trees; empty if some links cannot be found. */
    static Optional<Set<Path>> complete(Selection selection, Set<Path> paths, Cancellation cancellation)
            throws IOException, HostException {
        record Lookup(Tree tree, long inode) {}
        Set<Lookup> done = new HashSet<>();
        Set<Path> all = new HashSet<>(paths);
        Deque<Path> pending = new ArrayDeque<>(paths);
        while (!pending.isEmpty()) {
            cancellation.check();
            Path path = pending.remove();
            for (Tree tree : List.of(selection.source(), selection.target())) {
                Inode inode = tree.find(path);
                if (inode.isLinked() && done.add(new Lookup(tree, inode.number()))) {
                    Set<Path> names = selection.hints().names(tree, inode.number());
                    if (done.size() > MAX_LOOKUPS || !areAllNames(names, tree, inode)) {
                        return Optional.empty();
                    }
                    names.stream().filter(all::add).forEach(pending::add);
                }
            }
        }
        return Optional.of(all);
    }

    private static boolean areAllNames(Set<Path> names, Tree tree, Inode inode) throws IOException {
        for (Path name : names) {
            if (tree.find(name).number() != inode.number()) {
                return false;
            }
        }
        return names.size() == inode.links();
    }
}
