package sfo.ops.replaced;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import sfo.ops.api.Adapter;
import sfo.ops.api.Call;
import sfo.ops.api.ForwardingAdapter;
import sfo.ops.api.HostException;
import sfo.ops.api.Io;
import sfo.ops.server.GroupServers;
import sfo.ops.server.RunFiles;
import sfo.ops.server.ShareDirectories;
import sfo.ops.share.nfs.HiddenDirectories;
import sfo.ops.share.smb.GuardedShares;
import sfo.ops.share.smb.PersistentHandles;
import sfo.protocol.model.Share;
import sfo.protocol.plan.Facts;
import sfo.protocol.plan.Resource;
import sfo.protocol.plan.Resource.NfsServer;
import sfo.protocol.plan.Resource.SmbServer;

/** Restarts an SMB or NFS server when its {@link OpenedPaths} require that. Adds the fact {@code replaced}. */
record ShareGuard<R extends Resource>(Adapter<R> inner, GroupServers servers) implements ForwardingAdapter<R> {
    private static final Logger LOG = LoggerFactory.getLogger(ShareGuard.class);
    private static final String REPLACED = "replaced";

    private OpenedPaths opened(R resource) {
        return new OpenedPaths(servers.server(resource.group(), resource instanceof SmbServer ? "smb" : "nfs"));
    }

    private boolean needsRestart(R resource) throws HostException {
        return Io.TYPED.get(
                "cannot inspect the files of " + resource.title(),
                () -> opened(resource).needsRestart());
    }

    @Override
    public Facts inspect(R resource, Call call) throws HostException {
        Facts facts = inner.inspect(resource, call);
        return !facts.isNothing() && needsRestart(resource) ? facts.with(REPLACED, "yes") : facts;
    }

    @Override
    public boolean holds(R resource, Facts facts) {
        return facts.get(REPLACED).isEmpty() && inner.holds(resource, facts);
    }

    @Override
    public void apply(R resource, Call call) throws HostException {
        if (needsRestart(resource)) {
            inner.revert(resource, Facts.NOTHING, call);
        }
        if (resource instanceof SmbServer smb) {
            openDirectories(
                    smb.shares(),
                    smb.mounts(),
                    GuardedShares.runsAdopted(servers, opened(resource).server()));
        } else if (resource instanceof NfsServer nfs) {
            openDirectories(nfs.shares(), nfs.mounts(), false);
        }
        inner.apply(resource, call);
        record(resource);
    }

    private static void openDirectories(List<Share> shares, Map<String, String> mounts, boolean adoptedSamba)
            throws HostException {
        for (Map.Entry<String, String> mount : mounts.entrySet()) {
            try {
                VolumeModes.of(Path.of(mount.getValue()), mount.getKey(), shares, adoptedSamba)
                        .open();
            } catch (IOException e) {
                // Only log the error, because a full or read-only volume must still be served.
                LOG.warn("Cannot open the shared directories in {}: {}", mount.getValue(), e.toString());
            }
        }
    }

    @Override
    public void keep(R resource, Call call) throws HostException {
        inner.keep(resource, call);
        record(resource);
    }

    @Override
    public void revert(R resource, Facts before, Call call) throws HostException {
        inner.revert(resource, before, call);
    }

    private void record(R resource) throws HostException {
        OpenedPaths opened = opened(resource);
        List<Path> paths = new ArrayList<>();
        if (resource instanceof SmbServer smb) {
            addShares(smb.shares(), smb.mounts(), paths);
            Stream.of(
                            "private/passdb",
                            "private/secrets",
                            "private/netlogon_creds_cli",
                            "state/account_policy",
                            "state/group_mapping",
                            "state/registry",
                            "state/share_info",
                            "state/winbindd_idmap")
                    .forEach(database -> paths.add(Path.of(smb.state(), database + ".tdb")));
            paths.addAll(PersistentHandles.databases(smb));
            // Also track smbd's message socket. Without it, smbd misses the request to reload its shares.
            String pid = RunFiles.read(opened.server().file("pid/smbd.pid")).strip();
            paths.add(Path.of(smb.state(), "private/msg.sock", pid));
        } else if (resource instanceof NfsServer nfs) {
            addShares(nfs.shares(), nfs.mounts(), paths);
            paths.add(Path.of(nfs.state(), "statd/current"));
            if (nfs.kernel()) {
                paths.add(Path.of(nfs.state(), "nfsdcld/main.sqlite"));
                // A directory loses its cover when it is deleted.
                paths.addAll(HiddenDirectories.of(nfs));
            }
        }
        Io.TYPED.run("cannot record the files of " + resource.title(), () -> opened.record(paths));
    }

    private static void addShares(List<Share> shares, Map<String, String> mounts, List<Path> paths)
            throws HostException {
        for (Share share : shares) {
            paths.add(ShareDirectories.of(share, mounts));
        }
    }
}
