package sfo.ops.share.nfs;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.exec.Architecture;
import sfo.ops.server.GroupServers;
import sfo.ops.server.RunFiles;
import sfo.ops.server.ShareDirectories;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.Reason;
import sfo.protocol.model.ReasonCode;
import sfo.protocol.model.Share;

/** What {@code sfo check} reports about a group's NFS exports on this appliance. */
public final class NfsFindings {
    private static final AclSearch SEARCH = new AclSearch(10_000, 1_000);
    private static final Duration SEARCH_TIME = Duration.ofMillis(500);

    /** Ganesha's VFS module calls this function only if it was built with ENABLE_VFS_POSIX_ACL. */
    private static final String ACL_FUNCTION = "posix_acl_2_fsal_acl";

    private final List<Path> vfsModules;

    public NfsFindings() {
        this(Architecture.libraryPaths("ganesha/libfsalvfs.so"));
    }

    /** @param vfsModules where Ganesha's VFS module may be installed */
    NfsFindings(List<Path> vfsModules) {
        this.vfsModules = vfsModules;
    }

    /**
     * @param kernel whether the group uses the kernel's server
     * @param mounts the mount points by volume name; empty on a standby
     */
    public List<Reason> of(String appliance, List<Share> shares, boolean kernel, Map<String, String> mounts, Call call)
            throws HostException {
        List<Share> exports = shares.stream()
                .filter(share -> share.protocol() == Share.Protocol.NFS)
                .toList();
        List<Reason> found = new ArrayList<>();
        if (NfsLocks.enabled(exports)) {
            StatusMonitor.lacks()
                    .forEach(lack -> found.add(ReasonCode.ADAPTER_LACKS.blocks(
                            "NFSv3 locks need " + lack.what() + " on " + appliance,
                            "on " + appliance + ", run: " + lack.mend())));
        }
        if (!kernel && !exports.isEmpty() && !mounts.isEmpty() && !ganeshaReadsAcls()) {
            ignoredAcl(appliance, exports, mounts, call).ifPresent(found::add);
        }
        return found;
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

    private boolean ganeshaReadsAcls() throws HostException {
        Optional<Path> module = vfsModules.stream().filter(Files::exists).findFirst();
        return module.isPresent() && RunFiles.read(module.get()).contains(ACL_FUNCTION);
    }

    private static Optional<Reason> ignoredAcl(
            String appliance, List<Share> exports, Map<String, String> mounts, Call call) throws HostException {
        Map<Path, String> names = new LinkedHashMap<>();
        for (Share export : exports) {
            if (!export.options().getOrDefault("Disable_ACL", "").matches("(?i)true|yes|on")) {
                names.putIfAbsent(ShareDirectories.of(export, mounts), export.name());
            }
        }
        return SEARCH.first(List.copyOf(names.keySet()), call.atMost(SEARCH_TIME))
                .map(path -> {
                    Path root = names.keySet().stream()
                            .filter(path::startsWith)
                            .findFirst()
                            .orElseThrow();
                    return ReasonCode.NFS_ACL_IGNORED.warns(
                            path.toString().replaceAll("\\p{Cntrl}", "?") + " in export " + names.get(root)
                                    + " has a POSIX ACL, which the NFS-Ganesha on " + appliance
                                    + " cannot enforce. NFS clients get access by the mode bits alone",
                            "use the kernel NFS server, which enforces ACLs (the --kernel nfs option of: sfo group set),"
                                    + " or accept this with the export option Disable_ACL=true");
                });
    }
}
