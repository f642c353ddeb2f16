package sfo.protocol.model;

/**
 * How far a copy of a volume has been written (ADR 0016). It is part of the volume's data, so it is mirrored, backed up and
 * restored with the clients' writes.
 *
 * @param fileSystem identifies the file system; empty if the disk has none
 * @param index rises every few seconds while the volume is written
 * @param offset where on the disk the index is, in bytes; 0 if the file system keeps it at a fixed place
 */
public record VolumeProgress(String fileSystem, long index, long offset) {
    public static final VolumeProgress NONE = new VolumeProgress("", 0, 0);

    /** Whether this is the same file system, at the same point or a later one. */
    public boolean includes(VolumeProgress other) {
        return fileSystem.equals(other.fileSystem) && index >= other.index;
    }

    public VolumeProgress at(long otherIndex) {
        return new VolumeProgress(fileSystem, otherIndex, offset);
    }
}
