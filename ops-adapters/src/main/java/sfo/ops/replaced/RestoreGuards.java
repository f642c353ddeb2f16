package sfo.ops.replaced;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiFunction;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import sfo.ops.api.Adapter;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.api.Io;
import sfo.ops.api.Restores;
import sfo.ops.api.Restores.LunVersion;
import sfo.ops.exec.Exec;
import sfo.ops.exec.Poll;
import sfo.ops.iscsi.AllocatedFiles;
import sfo.ops.server.GroupServers;
import sfo.ops.share.smb.GuardedShares;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.IscsiTarget;
import sfo.protocol.model.Lun;
import sfo.protocol.model.Reason;
import sfo.protocol.model.ReasonCode;
import sfo.protocol.model.Share;
import sfo.protocol.model.SmbModules;
import sfo.protocol.model.Volume;
import sfo.protocol.plan.Resource;
import sfo.protocol.plan.Resource.ImportedPool;
import sfo.protocol.plan.Resource.IscsiServer;
import sfo.protocol.plan.Resource.MountedVolume;
import sfo.protocol.plan.Resource.NfsServer;
import sfo.protocol.plan.Resource.SmbServer;

/** Connects this package to a host: wraps its adapters, reports what was replaced and carries out the operator's choice. */
public final class RestoreGuards implements Restores, AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(RestoreGuards.class);
    private static final Poll POLL = Poll.every(Duration.ofMillis(100));

    private final Exec exec;
    private final GroupServers servers;
    private final Path run;
    private final BiFunction<String, String, Path> mountPoints;
    private final DirectoryEvents events = new DirectoryEvents();
    private final Map<Path, StateDirectory> directories = new ConcurrentHashMap<>();
    private final Map<String, ServedLuns> luns = new ConcurrentHashMap<>();
    private volatile Consumer<String> probe = group -> {};

    /** @param run a directory that is cleared at boot */
    public RestoreGuards(Exec exec, GroupServers servers, Path run, BiFunction<String, String, Path> mountPoints) {
        this.exec = exec;
        this.servers = servers;
        this.run = run;
        this.mountPoints = mountPoints;
    }

    /** {@code listener} is called with a group whose resources should be probed and repaired now. */
    public void whenRestartIsDue(Consumer<String> listener) {
        probe = listener;
    }

    /** Wraps the adapter in the guard for its kind of resource. Returns it unchanged if that kind has no guard. */
    @SuppressWarnings("unchecked") // The adapter's kind is checked first.
    public <R extends Resource> Adapter<R> around(Adapter<R> adapter) {
        Class<?> kind = adapter.kind();
        if (kind == MountedVolume.class || kind == ImportedPool.class) {
            return new MountGuard<>(adapter, this::directory);
        }
        if (kind == SmbServer.class || kind == NfsServer.class) {
            return new ShareGuard<>(adapter, servers);
        }
        return kind == IscsiServer.class
                ? (Adapter<R>) new LunGuard((Adapter<IscsiServer>) adapter, this::luns)
                : adapter;
    }

    private StateDirectory directory(String group, String volume) {
        return directories.computeIfAbsent(
                mountPoints.apply(group, volume),
                point -> new StateDirectory(
                        exec, events, point, run.resolve(group + "@" + volume), () -> restartIfDue(group)));
    }

    private ServedLuns luns(String group) {
        return luns.computeIfAbsent(
                group,
                any -> new ServedLuns(
                        exec,
                        servers,
                        events,
                        new AllocatedFiles(exec, mountPoints),
                        group,
                        run.resolve(group + ".luns.json")));
    }

    private LunFile file(String group, Lun lun) throws IOException {
        return LunFile.of(mountPoints.apply(group, lun.volume()), lun.path());
    }

    private OpenedPaths opened(String group, Share.Protocol protocol) {
        return new OpenedPaths(servers.server(group, protocol == Share.Protocol.SMB ? "smb" : "nfs"));
    }

    private void restartIfDue(String group) throws IOException {
        if (opened(group, Share.Protocol.SMB).needsRestart()
                || opened(group, Share.Protocol.NFS).needsRestart()) {
            probe.accept(group);
        }
    }

    /** Saves a change that the agent has just made in a {@code .sfo} directory, so that a restore cannot undo it. */
    public void onStateChanged(Path state) {
        Optional.ofNullable(directories.get(state.getParent())).ifPresent(StateDirectory::awaitSaved);
    }

    /**
     * Returns the findings in {@code offline}, plus findings about replaced LUN files and share directories. If a LUN's
     * original file is still kept, the LUN is reported as replaced instead of offline. Also repairs the
     * {@link VolumeModes}, which a restore may have changed.
     */
    public List<Reason> report(GroupDefinition group, List<Reason> offline) throws HostException {
        try {
            restartIfDue(group.name());
            repairModes(group);
            List<Reason> found = new ArrayList<>(offline);
            for (Reason reason : replacedLuns(group.name(), group.targets(), state -> true)) {
                found.removeIf(other -> other.resource().equals(reason.resource()));
                found.add(ReasonCode.LUN_REPLACED
                        .warns(reason.text(), reason.mend())
                        .about(reason.resource()));
            }
            for (Share.Protocol protocol : Share.Protocol.values()) {
                opened(group.name(), protocol)
                        .moved()
                        .forEach((directory, movedTo) -> group.shares().stream()
                                .filter(share -> share.protocol() == protocol
                                        && mountPoints
                                                .apply(group.name(), share.volume())
                                                .resolve(share.directory())
                                                .equals(directory))
                                .forEach(share ->
                                        found.add(RestoreFindings.ofShare(group.name(), share, directory, movedTo))));
            }
            return found;
        } catch (IOException e) {
            // Only log the error, because the health probes report a volume that cannot be read.
            LOG.debug("Cannot look for replaced files in group {}", group.name(), e);
            return offline;
        }
    }

    /** See {@link sfo.ops.api.Host#repairModes}. */
    public void repairModes(GroupDefinition group) throws HostException {
        List<Share> shares = SmbModules.withPreviousVersions(group, group.shares());
        boolean adoptedSamba = GuardedShares.runsAdopted(servers, servers.server(group.name(), "smb"));
        for (Volume volume : group.volumes()) {
            Path root = mountPoints.apply(group.name(), volume.name());
            if (StateDirectory.isWritable(root)) {
                VolumeModes modes = VolumeModes.of(root, volume.name(), shares, adoptedSamba);
                try {
                    modes.close(group.targets().stream()
                            .flatMap(target -> target.luns().stream())
                            .filter(lun -> lun.volume().equals(volume.name()))
                            .toList());
                    modes.open();
                } catch (IOException e) {
                    LOG.warn("Cannot close the LUNs and snapshots in {} to local accounts: {}", root, e.toString());
                }
            }
        }
    }

    /**
     * The LUNs whose data a planned move would lose. Read errors are only logged, so that a group can be moved away
     * from failed storage.
     */
    public List<Reason> obstacles(String group, List<IscsiTarget> targets) {
        try {
            return replacedLuns(group, targets, LunLinks.State.UNSAVED::equals);
        } catch (HostException | IOException e) {
            LOG.warn("Cannot look for replaced LUN files in group {}: {}", group, e.toString());
            return List.of();
        }
    }

    private List<Reason> replacedLuns(String group, List<IscsiTarget> targets, Predicate<LunLinks.State> wanted)
            throws HostException, IOException {
        Map<LunFile, Function<LunLinks.State, Optional<Reason>>> findings = new LinkedHashMap<>();
        for (IscsiTarget target : targets) {
            for (Lun lun : target.luns()) {
                if (AllocatedFiles.isMounted(mountPoints.apply(group, lun.volume()))) {
                    LunFile file = file(group, lun);
                    findings.put(file, state -> RestoreFindings.ofLun(group, target, lun, file, state));
                }
            }
        }
        Map<LunFile, LunLinks.State> states = luns(group).states(findings.keySet());
        return findings.entrySet().stream()
                .flatMap(entry ->
                        Optional.ofNullable(states.get(entry.getKey()))
                                .filter(wanted)
                                .flatMap(entry.getValue())
                                .stream())
                .toList();
    }

    @Override
    public void identifyNewVolume(String group, String volume, Call call) throws HostException {
        directory(group, volume).createIdentity(call);
    }

    @Override
    public void requireResolved(String group, IscsiTarget target) throws HostException {
        Io.TYPED.run("cannot inspect the files of target " + target.name(), () -> {
            List<Reason> open = replacedLuns(group, List.of(target), state -> true);
            if (!open.isEmpty()) {
                throw new HostException(
                        open.get(0).text() + " First, " + open.get(0).mend());
            }
        });
    }

    @Override
    public String resolveLun(String group, Lun lun, LunVersion version, Call call) throws HostException {
        ServedLuns served = luns(group);
        probeUntil(group, served::knowsServer, "waiting for the iSCSI server", call);
        return Io.TYPED.get(
                "cannot inspect the file of LUN " + lun.number(),
                () -> "LUN " + lun.number() + " serves the "
                        + (version == LunVersion.ORIGINAL ? "original" : "restored")
                        + " file"
                        + served.resolve(file(group, lun), lun, version, call)
                                .map(kept -> "; the other version is kept until you delete it: " + kept)
                                .orElse(""));
    }

    @Override
    public String reopenShares(String group, Call call) throws HostException {
        List<OpenedPaths> restarting = new ArrayList<>();
        Set<String> originals = new TreeSet<>();
        Io.TYPED.run("cannot inspect the shares of group " + group, () -> {
            for (Share.Protocol protocol : Share.Protocol.values()) {
                OpenedPaths opened = opened(group, protocol);
                Collection<Path> moved = opened.moved().values();
                if (!moved.isEmpty()) {
                    moved.forEach(path -> originals.add(path.toString()));
                    opened.requestRestart();
                    restarting.add(opened);
                }
            }
        });
        probeUntil(
                group, () -> restarting.stream().noneMatch(OpenedPaths::isRestarting), "restarting the servers", call);
        return restarting.isEmpty()
                ? Restores.super.reopenShares(group, call)
                : "the new directories are served; NFS clients must mount again. Earlier writes remain in "
                        + String.join(", ", originals);
    }

    /** Restarts the group's SMB server if it runs, and waits until it serves again. */
    public void restartSmb(String group, Call call) throws HostException {
        if (!servers.processes(servers.server(group, "smb")).isEmpty()) {
            OpenedPaths opened = opened(group, Share.Protocol.SMB);
            opened.requestRestart();
            probeUntil(
                    group,
                    () -> !opened.isRestarting(),
                    "restarting the SMB server",
                    call.atMost(Duration.ofMinutes(2)));
        }
    }

    private void probeUntil(String group, BooleanSupplier done, String doing, Call call) throws HostException {
        while (!done.getAsBoolean()) {
            call.check(doing + "; see: sfo status " + group);
            probe.accept(group);
            POLL.pause();
        }
    }

    @Override
    public void close() {
        events.close();
    }
}
