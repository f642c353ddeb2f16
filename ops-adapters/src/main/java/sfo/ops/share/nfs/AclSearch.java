package sfo.ops.share.nfs;

import com.sun.jna.Native;
import com.sun.jna.Pointer;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.NotDirectoryException;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;

/**
 * Looks for a POSIX ACL in directory trees. The search is breadth-first and bounded, so its cost does not depend on the
 * size of the trees.
 */
final class AclSearch {
    /** The size of an ACL attribute with only the three entries that the mode bits express. */
    private static final int MINIMAL_ACL_BYTES = 4 + 3 * 8;

    private static final class Libc {
        static {
            Native.register(Libc.class, "c");
        }

        private Libc() {}

        static native long lgetxattr(String path, String name, @Nullable Pointer value, long size);
    }

    private final int limit;
    private final int directoryLimit;

    /**
     * @param limit the maximum total number of entries to examine below the roots
     * @param directoryLimit the maximum number of entries to examine in one directory
     */
    AclSearch(int limit, int directoryLimit) {
        this.limit = limit;
        this.directoryLimit = directoryLimit;
    }

    /** The first file or directory with an ACL. Follows no symbolic link, and gives up at the call's deadline. */
    Optional<Path> first(List<Path> roots, Call call) throws HostException {
        Optional<Path> root = roots.stream().filter(AclSearch::hasAcl).findFirst();
        if (root.isPresent()) {
            return root;
        }
        Set<Path> queued = new HashSet<>(roots);
        Deque<Path> directories = new ArrayDeque<>(roots);
        int left = limit;
        while (!directories.isEmpty() && left > 0 && !call.left().isZero()) {
            for (Path entry : entries(directories.remove(), Math.min(left, directoryLimit))) {
                if (call.left().isZero()) {
                    break;
                }
                if (hasAcl(entry)) {
                    return Optional.of(entry);
                }
                if (Files.isDirectory(entry, LinkOption.NOFOLLOW_LINKS) && queued.add(entry)) {
                    directories.add(entry);
                }
                left--;
            }
        }
        return Optional.empty();
    }

    private static List<Path> entries(Path directory, int most) throws HostException {
        try (Stream<Path> entries = Files.list(directory)) {
            return entries.limit(most).toList();
        } catch (NoSuchFileException | NotDirectoryException removed) {
            return List.of();
        } catch (IOException | UncheckedIOException e) {
            throw new HostException("cannot search " + directory + " for POSIX ACLs: " + e, e);
        }
    }

    /**
     * Whether the file has an ACL beyond its mode bits. False if lgetxattr fails, which happens if the attribute is
     * missing, the file system has no ACLs, or the file was just removed.
     */
    private static boolean hasAcl(Path path) {
        return Stream.of("system.posix_acl_access", "system.posix_acl_default")
                .anyMatch(name -> Libc.lgetxattr(path.toString(), name, null, 0) > MINIMAL_ACL_BYTES);
    }
}
