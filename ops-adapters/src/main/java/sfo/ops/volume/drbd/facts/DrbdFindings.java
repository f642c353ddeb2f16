package sfo.ops.volume.drbd.facts;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import sfo.ops.volume.drbd.kernel.DrbdPeer;
import sfo.ops.volume.drbd.kernel.DrbdSettings;
import sfo.ops.volume.drbd.kernel.Drbdadm;
import sfo.protocol.model.Reason;
import sfo.protocol.model.ReasonCode;
import sfo.protocol.model.Volume;

/** Reports DRBD settings that can lose or stall writes. */
public record DrbdFindings(String group, Volume volume) {
    public static final Path HELPER = Path.of("/sys/module/drbd/parameters/usermode_helper");

    /** @param helper the content of {@link #HELPER}; empty if the module is not loaded */
    public Optional<Reason> handlerOff(String helper) {
        return volume.managedDrbd().isPresent() && helper.strip().equals("disabled")
                ? Optional.of(ReasonCode.DRBD_HANDLER_OFF.warns(
                        "the DRBD module runs no handler, so after a disk failure, volume " + group + "/"
                                + volume.name() + " can be served with old data",
                        "remove usermode_helper from /etc/modprobe.d, then run: printf /sbin/drbdadm >" + HELPER))
                : Optional.empty();
    }

    public List<Reason> of(DrbdSettings settings) {
        String resource = Drbdadm.resource(volume);
        String subject = "DRBD resource " + resource + " of volume " + group + "/" + volume.name();
        String adjust = " on both appliances, then run: drbdadm adjust " + resource;
        List<Reason> reasons = new ArrayList<>();
        List<DrbdPeer> replicas = settings.replicas(volume);
        if (replicas.size() > 1) {
            reasons.add(ReasonCode.DRBD_PEER_UNKNOWN.lossy(
                    subject + " has several peers with a disk, "
                            + replicas.stream().map(DrbdPeer::name).sorted().toList()
                            + ", and their names do not identify the other appliance. The state shown may be another peer's",
                    "Use the appliance names as DRBD host names. To fail over now, check drbdadm status " + resource
                            + " and use --accept-loss"));
        }
        for (DrbdPeer peer : replicas) {
            String protocol = peer.value("protocol").toUpperCase(Locale.ROOT);
            if (protocol.equals("A") || protocol.equals("B")) {
                reasons.add(ReasonCode.MIRROR_ASYNC.lossy(
                        subject + " uses protocol " + protocol
                                + ", which acknowledges writes before they are on the replica's disk. A failover can lose them",
                        "Fail over with --accept-loss. To prevent future loss, set protocol C" + adjust));
            }
            if (peer.value("fencing").equals("resource-and-stonith")
                    && volume.managedDrbd().isEmpty()) {
                reasons.add(stall(
                        subject + " has fencing resource-and-stonith, so after losing the replica, writes stall"
                                + " until the fence-peer handler succeeds",
                        "Test the handler, or set fencing resource-only" + adjust));
            }
            if (needsEveryNode(peer.value("quorum"), settings.peers().size() + 1)) {
                reasons.add(stall(
                        subject + " has quorum " + peer.value("quorum") + ", so writes "
                                + (peer.value("on-no-quorum").equals("io-error") ? "fail" : "stall")
                                + " for as long as the replica is lost",
                        "Configure a diskless tiebreaker and quorum majority" + adjust));
            }
        }
        for (String flushes : List.of("disk-flushes", "md-flushes")) {
            if (settings.peers().stream().anyMatch(peer -> peer.value(flushes).equals("no"))) {
                reasons.add(ReasonCode.FLUSHES_DISABLED.warns(
                        subject + " has " + flushes
                                + " no, so a power cut of both appliances can lose acknowledged writes",
                        "Unless the disks' caches survive a power cut, set " + flushes + " yes" + adjust));
            }
        }
        if (settings.peers().stream()
                .anyMatch(peer -> !peer.diskless() && peer.value("ko-count").equals("0"))) {
            reasons.add(stall(
                    subject + " has ko-count 0, so a hung replica stalls writes indefinitely",
                    "Set ko-count 7 in the net section" + adjust));
        }
        return reasons;
    }

    private static boolean needsEveryNode(String quorum, int nodes) {
        return quorum.equals("all")
                || quorum.equals(String.valueOf(nodes))
                || (quorum.equals("majority") && nodes == 2);
    }

    private static Reason stall(String text, String remedy) {
        return ReasonCode.DRBD_MAY_STALL.warns(text, remedy);
    }

    /** Such a resource can serve old data after its disk has failed. */
    public Optional<Reason> withoutHandler(DrbdSettings running) {
        return volume.managedDrbd().isPresent() && !running.handlesDiskFailures()
                ? Optional.of(ReasonCode.DRBD_HANDLER_OFF.warns(
                        "the DRBD resource of volume " + group + "/" + volume.name()
                                + " runs without its failure handler, as when a release before 0.4.0 started it",
                        "run: drbdadm adjust " + Drbdadm.resource(volume)))
                : Optional.empty();
    }
}
