package sfo.ops.offsite;

import java.util.List;
import sfo.ops.api.HostException;
import sfo.ops.volume.snapshot.SnapshotVolume.Child;

/**
 * The nested subvolumes and datasets that a service's source directory spans. rsync and find stop at file system
 * boundaries, so each subvolume or dataset must be passed to them separately.
 *
 * @param directory the source directory, relative to the volume's root
 */
record SourceTree(String directory, List<Child> children) {
    /** Paths of the readable children, relative to the source directory, parents first. */
    List<String> below(List<String> excluded) {
        return children.stream()
                .filter(Child::visible)
                .flatMap(child -> child.path().stream())
                .filter(path -> contains(directory, path) && !path.equals(directory))
                .map(this::relative)
                .filter(path -> excluded.stream().noneMatch(each -> contains(each, path)))
                .sorted()
                .toList();
    }

    /**
     * Throws if the files of a nested subvolume or dataset are not visible. A file-level copy would omit them, and
     * {@code --delete} would remove their earlier copies from the destination.
     */
    void requireVisible(List<String> excluded) throws HostException {
        List<String> hidden = children.stream()
                .filter(child -> !child.visible())
                .filter(child ->
                        child.path().map(path -> overlaps(path, excluded)).orElse(directory.isEmpty()))
                .map(Child::name)
                .toList();
        if (!hidden.isEmpty()) {
            throw new HostException(
                    "rsync cannot copy datasets that are not mounted inside the volume: " + String.join(", ", hidden)
                            + ". Nothing was copied. Mount them there, select another directory with --path, or use a zfs:// destination.");
        }
    }

    private boolean overlaps(String path, List<String> excluded) {
        return contains(path, directory)
                || (contains(directory, path) && excluded.stream().noneMatch(each -> contains(each, relative(path))));
    }

    private String relative(String path) {
        return directory.isEmpty() ? path : path.substring(directory.length() + 1);
    }

    static boolean contains(String directory, String path) {
        return directory.isEmpty() || (path + "/").startsWith(directory + "/");
    }
}
