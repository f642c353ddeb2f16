package sfo.ops.share.nfs;

import java.nio.file.Files;
import java.util.ArrayList;
import java.util.List;
import sfo.ops.api.HostException;
import sfo.ops.server.GroupServers;
import sfo.ops.server.Preload;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.Reason;
import sfo.protocol.model.ReasonCode;
import sfo.protocol.model.Share;

/** What {@code sfo check} reports about a group's NFS exports on this appliance. */
public final class NfsFindings {
    private NfsFindings() {}

    /** Reports what this appliance lacks for the exports that ask for NFSv3 locks. */
    public static List<Reason> ofRequiredLocks(String appliance, List<Share> shares) throws HostException {
        List<Share> exports = shares.stream()
                .filter(share -> share.protocol() == Share.Protocol.NFS)
                .toList();
        return !NfsLocks.enabled(exports)
                ? List.of()
                : StatusMonitor.lacks().stream()
                        .map(lack -> ReasonCode.ADAPTER_LACKS.blocks(
                                "NFSv3 locks need " + lack.what() + " on " + appliance,
                                "on " + appliance + ", run: " + lack.mend()))
                        .toList();
    }

    /**
     * Warns if the group's settings enable NFSv3 locks but this appliance cannot serve them. That setting is on by
     * default, so it does not block a failover, whereas an explicit export option does.
     */
    public static List<Reason> ofDefaultLocks(String appliance, GroupDefinition group) {
        boolean wanted = group.serverSettings().nfs3Locks()
                && group.shares().stream().anyMatch(share -> share.protocol() == Share.Protocol.NFS);
        return !wanted
                ? List.of()
                : StatusMonitor.lacks().stream()
                        .map(lack -> ReasonCode.NFS_LOCKS_REFUSED.warns(
                                appliance + " lacks " + lack.what()
                                        + ". While it serves the group, NFSv3 locks are refused and existing ones are lost",
                                "on " + appliance + ", run: " + lack.mend()))
                        .toList();
    }

    /** Reports what currently limits the running server's clients: a grace period, or unavailable NFSv3 locks. */
    public static List<Reason> ofServer(GroupServers servers, String group) throws HostException {
        List<Reason> found = new ArrayList<>(new NfsGrace(servers, group).current());
        StatusMonitor.failure(servers.server(group, "nfs")).ifPresent(found::add);
        return found;
    }

    /** Reports an NFS-Ganesha that runs without the library that enforces ACLs and hides the agent's directories. */
    public static List<Reason> ofAccess(GroupServers servers, String group) throws HostException {
        GroupServers.Server server = servers.server(group, "nfs");
        if (!servers.programs(server).containsKey("ganesha.nfsd")
                || Preload.GANESHA_ACCESS.isLoadedIn(servers, server)) {
            return List.of();
        }
        String library = "/run/" + Preload.GANESHA_ACCESS.file;
        return List.of(ReasonCode.NFS_ACL_IGNORED.warns(
                "The NFS server of group " + group + " runs without " + library + ". It may ignore POSIX ACLs, and an"
                        + " export of a volume's root serves .sfo, luns and .snapshots.",
                (Files.exists(server.file(Preload.GANESHA_ACCESS.file))
                                ? "allow that library in the server's AppArmor or SELinux policy, and restart the server"
                                : "an earlier release started the server. Upgrade every member, and restart the server")
                        + " with: sfo move " + group));
    }
}
