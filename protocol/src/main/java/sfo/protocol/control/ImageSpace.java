package sfo.protocol.control;

import com.fasterxml.jackson.annotation.JsonInclude;
import java.util.List;

/**
 * The space in which an appliance stores a volume's snapshots. For ext4 and XFS, that is a directory of image files.
 * For btrfs and ZFS, it is the served volume itself.
 *
 * @param device identifies the directory's file system, which several volumes may share
 * @param freeBytes the space that images may use
 * @param clones whether an image shares its unchanged blocks with the volume's backing file
 * @param snapshots the names of the snapshots that are already there
 * @param usedBytes the data on a btrfs or ZFS volume; otherwise 0
 */
public record ImageSpace(
        String volume,
        String directory,
        long device,
        long freeBytes,
        boolean clones,
        List<String> snapshots,
        @JsonInclude(JsonInclude.Include.NON_DEFAULT) long usedBytes) {
    public ImageSpace(
            String volume, String directory, long device, long freeBytes, boolean clones, List<String> snapshots) {
        this(volume, directory, device, freeBytes, clones, snapshots, 0);
    }
}
