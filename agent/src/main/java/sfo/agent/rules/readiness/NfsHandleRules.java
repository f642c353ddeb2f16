package sfo.agent.rules.readiness;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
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
    /** The file in a config backup that has the version of the appliance's NFS-Ganesha. */
    public static final String VERSION_FILE = "nfs-ganesha-version";

    private NfsHandleRules() {}

    /** Warns if the server on {@code self} cannot read the client records of {@code from}. An empty version is unknown. */
    public static Optional<Reason> records(String from, String theirs, String self, String ours) {
        return theirs.isEmpty() || ours.isEmpty() || recordFormat(theirs).equals(recordFormat(ours))
                ? Optional.empty()
                : Optional.of(ReasonCode.NFS_RECORDS_DIFFER.warns(
                        "NFS-Ganesha " + ours + " on " + self + " cannot read the client records of version " + theirs
                                + " on " + from + ", so NFSv4 clients lose their locks when " + self + " takes over",
                        "install the same version on both; before the next move, stop the programs that hold locks"));
    }

    /** Versions 4 to 6 share one format, and 9 to 15 another. Other versions are known to read only their own. */
    private static String recordFormat(String version) {
        String major = version.split("\\.", 2)[0];
        return major.matches("[456]") ? "4" : major.matches("9|1[0-5]") ? "9" : major;
    }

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
