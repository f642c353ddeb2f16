package sfo.protocol.control;

import java.util.List;

/**
 * The place where an appliance stores the snapshots of an ext4 or XFS volume, as image files.
 *
 * @param device identifies the directory's file system, which several volumes may share
 * @param freeBytes the space that images may use
 * @param clones whether an image shares its unchanged blocks with the volume's backing file
 * @param snapshots the names of the snapshots that are already there
 */
public record ImageSpace(
        String volume, String directory, long device, long freeBytes, boolean clones, List<String> snapshots) {}
