package sfo.protocol.model;

/**
 * Where a primary's copy stood when it was last mirrored. A replica that stopped at the same time has a
 * {@linkplain VolumeProgress#index progress index} between the two bounds.
 *
 * @param shared a replica below this index has gone back in time
 * @param last a replica with acknowledged writes above this index has writes that the primary lacks
 */
public record BranchPoint(String fileSystem, long shared, long last) {}
