package sfo.agent.rules.readiness;

import java.util.ArrayList;
import java.util.List;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.KernelServer;
import sfo.protocol.model.Reason;
import sfo.protocol.model.ReasonCode;
import sfo.protocol.model.Share;
import sfo.protocol.model.Volume;

/** Warns of what clients can lose in a failover or a move. */
public final class ClientRules {
    private ClientRules() {}

    /** The cases in which a server acknowledges a change before it is stored (ADR 0010). */
    public static List<Reason> durability(GroupDefinition group) {
        List<Reason> reasons = new ArrayList<>();
        if (group.serverSettings().relaxed()) {
            reasons.add(ReasonCode.DURABILITY_RELAXED.warns(
                    "Group " + group.name() + " is set to --durability relaxed. A power cut can lose acknowledged"
                            + " changes other than writes, such as a rename or a server-side copy.",
                    "run on the active appliance: sfo group set " + group.name() + " --durability strict"));
        }
        for (Volume volume : group.volumes()) {
            if (group.byKernel().contains(KernelServer.NFS)
                    && volume.fileSystem() == Volume.FileSystem.BTRFS
                    && group.shares().stream().anyMatch(share -> isWritableExport(share, volume))) {
                reasons.add(ReasonCode.CHANGES_NOT_DURABLE.warns(
                        "The kernel NFS server cannot make btrfs store a change other than a write. A power cut can lose"
                                + " acknowledged changes to volume " + group.name() + "/" + volume.name()
                                + ", such as a rename.",
                        "serve the exports with NFS-Ganesha, or put them on an ext4, XFS or ZFS volume"));
            }
        }
        return reasons;
    }

    private static boolean isWritableExport(Share share, Volume volume) {
        return share.protocol() == Share.Protocol.NFS && share.volume().equals(volume.name()) && !share.readOnly();
    }

    /** Whether the finding is shown only before a planned handover. Open files and locks are normal at other times. */
    public static boolean isOnlyForHandover(Reason finding) {
        return ReasonCode.SMB_FILES_OPEN.isOf(finding) || ReasonCode.NFS_GRACE_EXPECTED.isOf(finding);
    }

    /** Whether an operator at a terminal must confirm a handover with this finding. */
    public static boolean needsConfirmation(Reason finding) {
        return finding.code().equals(ReasonCode.RESERVATIONS_NOT_KEPT.code());
    }

    /** Selects the active appliance's findings that describe how a handover affects clients. */
    public static List<Reason> costsOfHandover(List<Reason> findings) {
        return findings.stream()
                .filter(finding -> isOnlyForHandover(finding) || needsConfirmation(finding))
                .toList();
    }
}
