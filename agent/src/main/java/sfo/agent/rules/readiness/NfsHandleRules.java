package sfo.agent.rules.readiness;

import java.util.ArrayList;
import java.util.List;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.Reason;
import sfo.protocol.model.ReasonCode;
import sfo.protocol.model.Share;
import sfo.protocol.model.Volume;

/**
 * Warns about NFS exports whose file handles do not survive a failover.
 *
 * <p>A snapshot replica is a different file system. Ganesha puts the real file system ID into each handle and has no
 * setting that replaces it. A btrfs handle also holds the subvolume ID, inode number and generation, which
 * {@code btrfs receive} assigns anew, so the kernel's server is affected too.
 */
public final class NfsHandleRules {
    private NfsHandleRules() {}

    /** One warning for each snapshot-replicated volume that has NFS exports. */
    public static List<Reason> warnings(GroupDefinition group) {
        List<Reason> reasons = new ArrayList<>();
        for (Volume volume : group.volumes()) {
            boolean exported = group.shares().stream()
                    .anyMatch(share -> share.protocol() == Share.Protocol.NFS
                            && share.volume().equals(volume.name()));
            if (exported && volume.bySnapshots()) {
                reasons.add(
                        ReasonCode.NFS_REMOUNT_NEEDED.warns(
                                "Volume " + group.name() + "/" + volume.name()
                                        + " is replicated by snapshots. Expect stale file handles on its NFS clients after a failover or undo.",
                                "remount the exports on each client afterwards, or put them on a mirrored, DRBD or shared-disk volume"));
            }
        }
        return reasons;
    }
}
