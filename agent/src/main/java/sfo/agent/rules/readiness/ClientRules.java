package sfo.agent.rules.readiness;

import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import sfo.protocol.model.Durability;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.KernelServer;
import sfo.protocol.model.Reason;
import sfo.protocol.model.ReasonCode;
import sfo.protocol.model.Share;
import sfo.protocol.model.Volume;

/** Warns of what clients can lose in a failover or a move. */
public final class ClientRules {
    private static final int LISTED = 5;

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
        if (group.serverSettings().unmodified()) {
            reasons.add(ReasonCode.SERVERS_UNMODIFIED.warns(
                    "Group " + group.name()
                            + " runs its servers unmodified. A power cut can lose acknowledged changes other"
                            + " than writes, and a move interrupts SMB requests and makes NFS clients wait for the full grace period."
                            + " SMB shares show no Previous Versions.",
                    "run on the active appliance: sfo group set " + group.name() + " --unmodified-servers off"));
        }
        reasons.addAll(clientDurability(group));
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

    private static List<Reason> clientDurability(GroupDefinition group) {
        String loss =
                " set to --durability client. A power cut or a crash can lose the SMB and NFS changes that clients have not flushed.";
        if (group.serverSettings().clientDurability()) {
            return List.of(ReasonCode.DURABILITY_CLIENT.warns(
                    "Group " + group.name() + " is" + loss,
                    "if that is not acceptable, run on the active appliance: sfo group set " + group.name()
                            + " --durability strict"));
        }
        List<String> names = sharesWith(Durability.CLIENT, group)
                .filter(share -> !isKernelExport(share, group))
                .map(Share::name)
                .toList();
        return names.isEmpty()
                ? List.of()
                : List.of(ReasonCode.DURABILITY_CLIENT.warns(
                        "Group " + group.name() + " has shares (" + abbreviated(names) + ") that are" + loss,
                        "if that is not acceptable, run for each: sfo share set " + group.name()
                                + " NAME --durability strict"));
    }

    /** The cases in which client durability does not make a share faster. */
    public static List<Reason> overriddenDurability(GroupDefinition group) {
        List<Reason> reasons = new ArrayList<>();
        for (Share.Protocol protocol : Share.Protocol.values()) {
            List<Share> fast = sharesWith(Durability.CLIENT, group)
                    .filter(share -> share.protocol() == protocol)
                    .toList();
            if (fast.isEmpty()) {
                continue;
            }
            List<String> overlapping = MixedShares.among(
                    sharesWith(Durability.STRICT, group)
                            .filter(share -> share.protocol() == protocol)
                            .toList(),
                    fast);
            if (isKernelExport(fast.get(0), group)) {
                reasons.add(ReasonCode.DURABILITY_OVERRIDDEN.warns(
                        "Client durability does not speed up the exports of group " + group.name()
                                + ", because the kernel NFS server has no such mode.",
                        "serve the exports with NFS-Ganesha, or set them to --durability strict"));
            } else if (!overlapping.isEmpty()) {
                reasons.add(ReasonCode.DURABILITY_OVERRIDDEN.warns(
                        "Strict " + protocol + " shares of group " + group.name() + " (" + abbreviated(overlapping)
                                + ") overlap shares with client durability. Every change to their common files is flushed.",
                        "give the shares separate directories, or the same --durability"));
            }
        }
        return reasons;
    }

    private static Stream<Share> sharesWith(Durability durability, GroupDefinition group) {
        return group.shares().stream()
                .filter(share -> share.allowsChanges() && Durability.of(share, group.serverSettings()) == durability);
    }

    private static boolean isKernelExport(Share share, GroupDefinition group) {
        return share.protocol() == Share.Protocol.NFS && group.byKernel().contains(KernelServer.NFS);
    }

    private static String abbreviated(List<String> names) {
        return names.size() <= LISTED
                ? String.join(", ", names)
                : String.join(", ", names.subList(0, LISTED)) + " and " + (names.size() - LISTED) + " more";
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
