package sfo.ops.share;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Collectors;
import sfo.ops.api.HostException;
import sfo.ops.api.Io;
import sfo.ops.path.Held;
import sfo.ops.server.ShareDirectories;
import sfo.ops.share.nfs.KernelExports;
import sfo.ops.share.nfs.NfsConf;
import sfo.ops.share.smb.SmbConf;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.KernelServer;
import sfo.protocol.model.Share;
import sfo.protocol.plan.Resource;

/** Finds problems that would prevent a share from being served, without contacting a server. */
public final class ShareChecks {
    private ShareChecks() {}

    /** Throws if a server would reject the settings of one of these shares. */
    public static void validate(GroupDefinition group, List<Share> shares, Map<String, String> mounts)
            throws HostException {
        Map<Boolean, List<Share>> bySmb =
                shares.stream().collect(Collectors.partitioningBy(share -> share.protocol() == Share.Protocol.SMB));
        SmbConf.render(
                new Resource.SmbServer(group.name(), bySmb.getOrDefault(true, List.of()), mounts, "/", group.domain()),
                Path.of("/"));
        Resource.NfsServer nfs =
                new Resource.NfsServer(group.name(), bySmb.getOrDefault(false, List.of()), mounts, "/");
        if (group.byKernel().contains(KernelServer.NFS)) {
            KernelExports.of(nfs);
        } else {
            NfsConf.render(nfs);
        }
    }

    /** Throws unless each share has a usable directory. Creates the default directory if it is missing. */
    public static void requireDirectories(List<Share> shares, Map<String, String> mounts, boolean kernelNfs)
            throws HostException {
        ShareDirectories.require(shares, mounts);
        for (Share share : shares) {
            Optional<String> fault = fault(share, mounts, kernelNfs);
            if (fault.isPresent()) {
                throw new HostException("share " + share.name() + ": " + fault.get());
            }
            requireNoLinkToRecords(share, mounts);
        }
    }

    /** A client may have made the link. The agent's records include password hashes and the servers' state. */
    private static void requireNoLinkToRecords(Share share, Map<String, String> mounts) throws HostException {
        Path directory = ShareDirectories.of(share, mounts);
        Io.TYPED.run("share " + share.name() + ": " + directory + " cannot be read", () -> {
            Path real = directory.toRealPath();
            Path root =
                    Path.of(Objects.requireNonNull(mounts.get(share.volume()))).toRealPath();
            boolean hasRecords = real.getNameCount() <= root.getNameCount() || (real + "/").contains("/.sfo/");
            if (hasRecords && !real.equals(root.resolve(share.directory()).normalize())) {
                throw new HostException("share " + share.name() + ": " + directory + " is a symbolic link to " + real
                        + ", which contains the agent's records; share another directory");
            }
        });
    }

    /** What is wrong with the directory of a share whose volume is mounted. */
    public static Optional<String> fault(Share share, Map<String, String> mounts, boolean kernelNfs)
            throws HostException {
        Path directory = ShareDirectories.of(share, mounts);
        if (!Files.isDirectory(directory)) {
            return Optional.of(directory + " is missing or is not a directory");
        }
        try {
            Path real = directory.toRealPath();
            Path root =
                    Path.of(Objects.requireNonNull(mounts.get(share.volume()))).toRealPath();
            // Allow links to any of the group's volumes, which are all mounted in the same parent directory.
            if (!real.startsWith(root.resolveSibling(""))) {
                return Optional.of(directory + " is a symbolic link to " + real + ", outside the group's volumes");
            }
            if (share.protocol() == Share.Protocol.NFS
                    && !kernelNfs
                    && !real.equals(root.resolve(share.directory()).normalize())) {
                return Optional.of(directory + " contains a symbolic link, which NFS-Ganesha does not export");
            }
            return Held.fault(root.resolveSibling(""), root.getFileName() + "/" + share.directory());
        } catch (IOException e) {
            return Optional.of(directory + " cannot be read: " + e);
        }
    }
}
