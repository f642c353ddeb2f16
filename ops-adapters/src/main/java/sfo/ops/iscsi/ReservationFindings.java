package sfo.ops.iscsi;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BiFunction;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.network.Namespace;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.IscsiTarget;
import sfo.protocol.model.KernelServer;
import sfo.protocol.model.Lun;
import sfo.protocol.model.Reason;
import sfo.protocol.model.ReasonCode;

/** Finds the persistent reservations of a served group that a move or a failover would lose. */
public final class ReservationFindings {
    private ReservationFindings() {}

    /** @param mountPoints returns the mount point for a group and volume, below which the CHAP secrets are stored */
    public static List<Reason> of(GroupDefinition group, BiFunction<String, String, Path> mountPoints, Call call)
            throws HostException {
        boolean kernel = group.byKernel().contains(KernelServer.ISCSI);
        List<Reason> found = new ArrayList<>();
        for (IscsiTarget target : group.targets()) {
            List<Lun> unstored = new ArrayList<>();
            for (Lun lun : target.luns()) {
                if (!kernel || !LioReservations.isLinked(lun.serial())) {
                    unstored.add(lun);
                }
            }
            if (unstored.isEmpty()) {
                continue;
            }
            String secret = TargetLogin.secret(group.name(), target, mountPoints);
            String address = group.interfaces().get(0).addresses().get(0).host();
            if (Namespace.of(group.name())
                    .call(() -> hasRegistrations(address, target, secret, unstored, call), call)) {
                found.add(warning(target, kernel));
            }
        }
        return found;
    }

    private static boolean hasRegistrations(
            String address, IscsiTarget target, String secret, List<Lun> luns, Call call) {
        try (Iscsi session = TargetLogin.open(
                address, target, secret, (int) Math.max(1, call.left().toMillis()))) {
            for (Lun lun : luns) {
                if (session.registrations(lun.number()) > 0) {
                    return true;
                }
            }
            return false;
        } catch (IOException notServed) {
            // Ignore an unreachable target. Its verification reports it as NOT-SERVED or RESOURCE-OFFLINE.
            return false;
        }
    }

    private static Reason warning(IscsiTarget target, boolean kernel) {
        return ReasonCode.RESERVATIONS_NOT_KEPT.warns(
                "Initiators have registered for persistent reservations on target " + target.name() + ", which "
                        + (kernel ? "an earlier release started" : "tgt serves")
                        + ". A move or a failover drops the reservations, so a fenced initiator can write again.",
                "stop the initiators' cluster before a move, and start it again afterwards"
                        + (kernel
                                ? "; later moves keep the reservations"
                                : "; only the kernel iSCSI server keeps them"));
    }
}
