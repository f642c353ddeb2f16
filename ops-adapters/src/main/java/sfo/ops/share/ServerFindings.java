package sfo.ops.share;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import sfo.ops.api.HostException;
import sfo.ops.exec.ProcFs;
import sfo.ops.server.GroupServers;
import sfo.ops.server.GroupServers.Server;
import sfo.ops.server.Preload;
import sfo.ops.server.ShareDirectories;
import sfo.ops.share.smb.GuardedShares;
import sfo.ops.share.smb.PersistentHandles;
import sfo.protocol.model.ContinuousShares;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.KernelServer;
import sfo.protocol.model.Reason;
import sfo.protocol.model.ReasonCode;
import sfo.protocol.model.Share;

/** Reports how a move or a failover would affect the clients of a group's running SMB and NFS servers. */
public record ServerFindings(GroupServers servers) {
    private static final Duration RELOAD = Duration.ofSeconds(10);

    /** @param mounts the mount points of the group's volumes */
    public List<Reason> of(GroupDefinition group, Map<String, String> mounts) throws HostException {
        List<Reason> found = new ArrayList<>();
        Server smb = servers.server(group.name(), "smb");
        boolean unsynced = isUnsynced(smb)
                || (!group.byKernel().contains(KernelServer.NFS) && isUnsynced(servers.server(group.name(), "nfs")));
        if (unsynced
                && !group.serverSettings().relaxed()
                && !group.serverSettings().unmodified()) {
            found.add(ReasonCode.CHANGES_NOT_DURABLE.warns(
                    "An earlier release started the servers of group " + group.name()
                            + ". A power cut can lose acknowledged changes, such as a rename.",
                    "to restart them, run on the active appliance: sfo group set " + group.name()
                            + " --durability strict"));
        }
        outdated(group).ifPresent(found::add);
        GuardedShares.finding(servers, smb, group.members().size()).ifPresent(found::add);
        Set<Path> files = openFiles(smb, mounts.values());
        if (PersistentHandles.areUsedFor(group.shares())) {
            for (Share share : group.shares()) {
                if (ContinuousShares.isOne(share)) {
                    Path kept = ShareDirectories.of(share, mounts);
                    files.removeIf(file -> file.startsWith(kept));
                }
            }
        }
        int open = files.size();
        if (open > 0) {
            found.add(ReasonCode.SMB_FILES_OPEN.warns(
                    open + (open == 1 ? " SMB file is" : " SMB files are") + " open in group " + group.name()
                            + ". Clients must reopen their files after a move, and lose their locks.",
                    "ask the users to save and close their files first"));
        }
        return found;
    }

    /** The generated files that have changed since their server loaded them, except during a reload. */
    public List<Reason> edits(String group) {
        List<Reason> found = new ArrayList<>();
        for (Path file : List.of(
                servers.server(group, "smb").file("smb.conf"),
                servers.server(group, "nfs").file("ganesha.conf"))) {
            long edited = file.toFile().lastModified();
            long loaded = Path.of(file + ".loaded").toFile().lastModified();
            if (loaded > 0 && edited > loaded && System.currentTimeMillis() - edited > RELOAD.toMillis()) {
                found.add(ReasonCode.CONFIG_EDITED.warns(
                        file + " was edited by hand, and the next change or move discards that",
                        "make the change with: sfo share set --help"));
            }
        }
        return found;
    }

    /** Names the servers that a release before 0.4.0 started. They keep serving, but nothing adapts to them. */
    private Optional<Reason> outdated(GroupDefinition group) throws HostException {
        List<String> kinds = new ArrayList<>();
        for (String kind : List.of("smb", "nfs", "iscsi")) {
            Server server = servers.server(group.name(), kind);
            boolean kernel = kind.equals("nfs") && group.byKernel().contains(KernelServer.NFS);
            // Since 0.4.0, each start writes this file.
            if (!kernel
                    && !Files.exists(server.file(Preload.UNPROVED))
                    && !servers.processes(server).isEmpty()) {
                kinds.add(kind);
            }
        }
        return kinds.isEmpty()
                ? Optional.empty()
                : Optional.of(ReasonCode.CODE_REPLACED.warns(
                        "A release before 0.4.0 started these servers of group " + group.name() + ": "
                                + String.join(", ", kinds) + ". They may ignore newer settings.",
                        "to start new servers, run: sfo move " + group.name()
                                + (group.members().size() > 2 ? " --to APPLIANCE" : "")));
    }

    private boolean isUnsynced(Server server) throws HostException {
        return !servers.processes(server).isEmpty() && !Preload.SYNC_CHANGES.isLoadedIn(servers, server);
    }

    private Set<Path> openFiles(Server server, Collection<String> mounts) throws HostException {
        Set<Path> files = new HashSet<>();
        for (ProcessHandle process : servers.processes(server)) {
            try (Stream<Path> descriptors = Files.list(Path.of("/proc/" + process.pid() + "/fd"))) {
                descriptors.forEach(descriptor -> {
                    Path file = ProcFs.target(descriptor);
                    if (mounts.stream().anyMatch(mount -> isClientFile(file, Path.of(mount)))
                            && Files.isRegularFile(descriptor)) {
                        files.add(file);
                    }
                });
            } catch (IOException | UncheckedIOException e) {
                if (process.isAlive()) {
                    throw new HostException("cannot list the open files of process " + process.pid() + ": " + e, e);
                }
            }
        }
        return files;
    }

    private static boolean isClientFile(Path file, Path mount) {
        return file.startsWith(mount) && !file.startsWith(mount.resolve(".sfo"));
    }
}
