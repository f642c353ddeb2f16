package sfo.ops.volume.sendreceive;

import java.util.ArrayList;
import java.util.List;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.volume.fs.Zfs;
import sfo.ops.volume.fs.ZfsFeatures;
import sfo.protocol.model.Reason;
import sfo.protocol.model.ReasonCode;
import sfo.protocol.model.Volume;

/** Readiness findings for btrfs and ZFS volumes. A failed inspection only warns, so a slow pool does not block a failover. */
record SnapshotFindings(Zfs zfs, String group, Volume volume) {
    List<Reason> ofReplicated(SnapshotStore replica, boolean primary, Call call) {
        List<Reason> findings = new ArrayList<>();
        try {
            if (replica.isTaken(call)) {
                return List.of(replica.foreign());
            }
            List<String> children = primary ? replica.children(call) : List.of();
            if (!children.isEmpty()) {
                findings.add(ReasonCode.CHILD_NOT_REPLICATED.lossy(
                        "volume " + name()
                                + " has nested subvolumes or datasets that would be missing after a failover: "
                                + String.join(", ", children),
                        "Replace each with a plain directory, or move its files to a volume of its own"));
            }
            if (volume.dataset().isPresent()) {
                new ZfsFeatures(zfs).aclFinding(volume.dataset().get(), call).ifPresent(findings::add);
            }
        } catch (HostException e) {
            findings.add(unchecked(e));
        }
        return List.copyOf(findings);
    }

    List<Reason> ofPool(Call call) {
        if (volume.bySnapshots() || volume.fileSystem() != Volume.FileSystem.ZFS) {
            return List.of();
        }
        try {
            return new ZfsFeatures(zfs).poolFindings(volume.pool(group), call);
        } catch (HostException e) {
            return List.of(unchecked(e));
        }
    }

    private Reason unchecked(HostException cause) {
        return ReasonCode.VOLUME_UNCHECKED.warns(
                "cannot inspect volume " + name() + ": " + cause.getMessage(), "sfo volume show " + name());
    }

    private String name() {
        return group + "/" + volume.name();
    }
}
