package sfo.ops.volume.quota;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiFunction;
import java.util.stream.Collectors;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.api.Io;
import sfo.ops.api.Quotas;
import sfo.ops.exec.Exec;
import sfo.ops.server.GroupServers;
import sfo.ops.server.Preload;
import sfo.ops.server.RunFiles;
import sfo.ops.volume.btrfs.BtrfsHandle;
import sfo.ops.volume.fs.Mounts;
import sfo.ops.volume.quota.VolumeLimits.Limit;
import sfo.protocol.control.QuotaUsage;
import sfo.protocol.model.ByteSizes;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.KernelServer;
import sfo.protocol.model.Quota;
import sfo.protocol.model.Reason;
import sfo.protocol.model.ReasonCode;
import sfo.protocol.model.Share;
import sfo.protocol.model.ShellWord;
import sfo.protocol.model.Volume;

/** Makes each limited folder a subvolume, and limits the bytes that it refers to. Snapshots therefore do not count. */
public final class BtrfsQuotas implements Quotas {
    private final Exec exec;
    private final GroupServers servers;
    private final BiFunction<String, String, Path> mountPoints;
    private final Set<Path> converting = ConcurrentHashMap.newKeySet();

    /** Why the last attempt to set the limits of a volume failed. */
    private final Map<Path, String> failures = new ConcurrentHashMap<>();

    public BtrfsQuotas(Exec exec, GroupServers servers, BiFunction<String, String, Path> mountPoints) {
        this.exec = exec;
        this.servers = servers;
        this.mountPoints = mountPoints;
    }

    private VolumeLimits limits(GroupDefinition group, String volume) {
        return new VolumeLimits(mountPoints.apply(group.name(), volume));
    }

    private static boolean isNew(Quota quota, GroupDefinition before) {
        return Quota.of(before).stream().noneMatch(quota::limitsSame);
    }

    /** The quotas that can be set here. A group that was rebuilt on another file system has others too. */
    private List<Quota> possible(GroupDefinition group) throws HostException {
        List<Quota> possible = new ArrayList<>();
        for (Quota quota : Quota.of(group)) {
            if (quota.isPossibleIn(group)
                    && Mounts.at(limits(group, quota.share().volume()).root()).isPresent()) {
                possible.add(quota);
            }
        }
        return possible;
    }

    private static List<Path> plainFolders(VolumeLimits limits, Quota quota) throws IOException, HostException {
        List<Path> plain = new ArrayList<>();
        for (Path folder : limits.paths(Limit.of(quota))) {
            if (!BtrfsHandle.isSubvolume(limits.root().resolve(folder))) {
                plain.add(folder);
            }
        }
        return plain;
    }

    @Override
    public List<Reason> obstacles(GroupDefinition before, GroupDefinition after) {
        List<Reason> found = new ArrayList<>();
        try {
            for (Quota quota : possible(after)) {
                if (isNew(quota, before)) {
                    obstacle(quota, before).ifPresent(found::add);
                }
            }
        } catch (IOException | HostException e) {
            found.add(ReasonCode.QUOTA_UNAVAILABLE.blocks(
                    "cannot inspect the directory: " + e, "remove the cause, and repeat the command"));
        }
        return found;
    }

    private Optional<Reason> obstacle(Quota quota, GroupDefinition before) throws IOException, HostException {
        VolumeLimits limits = limits(before, quota.share().volume());
        if (RunFiles.read(limits.quotaGroups().resolve("mode")).startsWith("squota")) {
            return Optional.of(ReasonCode.QUOTA_UNAVAILABLE.blocks(
                    "volume " + quota.share().volume() + " has simple quotas, which count deleted files in snapshots",
                    "to remove them, run: btrfs quota disable " + limits.root()));
        }
        if (hasOlderServer(before)) {
            return Optional.of(ReasonCode.QUOTA_UNAVAILABLE.blocks(
                    "an earlier release started the servers of group " + before.name() + ", which cannot serve quotas",
                    "to start new servers, run: sfo move " + before.name()
                            + (before.members().size() > 2 ? " --to APPLIANCE" : "")));
        }
        for (Path folder : quota.writers(before).isEmpty() ? List.<Path>of() : plainFolders(limits, quota)) {
            if (!RunFiles.list(limits.root().resolve(folder)).isEmpty()) {
                return Optional.of(ReasonCode.QUOTA_NEEDS_PAUSE.blocks(
                        "a quota needs a copy of the files in "
                                + shown(quota.share().volume(), folder.toString())
                                + ", and clients could change them meanwhile",
                        procedure(quota, before)));
            }
        }
        return Optional.empty();
    }

    /** Such a server would show the whole volume as free, and NFS-Ganesha would not enter a subvolume. */
    private boolean hasOlderServer(GroupDefinition group) throws HostException {
        for (String kind : group.byKernel().contains(KernelServer.NFS) ? List.of("smb") : List.of("smb", "nfs")) {
            GroupServers.Server server = servers.server(group.name(), kind);
            if (!Files.exists(server.file(Preload.SHOW_QUOTAS.file))
                    && !servers.processes(server).isEmpty()) {
                return !group.serverSettings().unmodified();
            }
        }
        return false;
    }

    /** The commands that convert a quota's folders while no client writes to them. */
    private static String procedure(Quota quota, GroupDefinition group) {
        Share own = quota.share();
        List<Share> writers = quota.writers(group);
        List<String> steps = new ArrayList<>();
        for (Share writer : writers) {
            steps.add(set(group, writer) + " --read-only"
                    + (writer.options().containsKey("write list") ? " --option 'write list='" : ""));
        }
        List<Share> others = writers.stream()
                .filter(writer ->
                        writer.protocol() != own.protocol() || !writer.name().equals(own.name()))
                .toList();
        boolean exists = group.shares().stream()
                .anyMatch(share ->
                        share.protocol() == own.protocol() && share.name().equals(own.name()));
        steps.add(
                exists
                        ? set(group, own) + " --quota " + ByteSizes.exact(quota.bytes())
                                + (others.size() < writers.size() ? reopening(own) : "")
                        : "this command again");
        others.forEach(other -> steps.add(set(group, other) + reopening(other)));
        // The steps end with the rights that the shares have now, but each is compared with the one before.
        boolean shared = group.shares().stream().filter(quota::overlaps).count() > 1;
        return steps.stream()
                .map(step -> shared && step.startsWith("sfo ") ? step + " --accept-exposure" : step)
                .collect(Collectors.joining("; then: ", "run: ", ""));
    }

    private static String set(GroupDefinition group, Share share) {
        return "sfo share set " + group.name() + " " + share.arguments();
    }

    private static String reopening(Share share) {
        String list = share.options().get("write list");
        return (share.readOnly() ? "" : " --read-write")
                + (list == null ? "" : " --option " + ShellWord.of("write list=" + list));
    }

    @Override
    public void prepare(GroupDefinition before, GroupDefinition after, Call call) throws HostException {
        for (Quota quota : possible(after)) {
            VolumeLimits limits = limits(after, quota.share().volume());
            if (!converting.add(limits.root())) {
                throw new HostException("another command is preparing a quota on " + limits.root() + "; wait for it");
            }
            try {
                Io.TYPED.run(
                        "cannot prepare the quota of share " + quota.share().name(),
                        () -> prepare(limits, quota, before, call));
            } finally {
                converting.remove(limits.root());
            }
        }
    }

    private void prepare(VolumeLimits limits, Quota quota, GroupDefinition before, Call call)
            throws IOException, HostException {
        Conversion conversion = new Conversion(exec, limits.root());
        conversion.tidy(call);
        boolean writable = !quota.writers(before).isEmpty();
        if (!writable || isNew(quota, before)) {
            for (Path folder : plainFolders(limits, quota)) {
                conversion.convert(folder, writable, call);
            }
        }
        if (!limits.isEnabled()) {
            exec.need(call, "btrfs", "quota", "enable", limits.root().toString());
            exec.need(call, "btrfs", "quota", "rescan", "-w", limits.root().toString());
        }
    }

    @Override
    public void enforce(GroupDefinition group) {
        for (Volume volume : group.volumes()) {
            VolumeLimits limits = limits(group, volume.name());
            List<Quota> quotas = on(group, volume);
            try {
                if (!quotas.stream().allMatch(quota -> quota.isPossibleIn(group))) {
                    throw new HostException("it is not a btrfs file system of its own");
                }
                if (volume.fileSystem() == Volume.FileSystem.BTRFS
                        && Mounts.at(limits.root()).isPresent()) {
                    limits.set(quotas.stream().map(Limit::of).toList());
                }
                failures.remove(limits.root());
            } catch (IOException | HostException e) {
                failures.put(limits.root(), String.valueOf(e.getMessage()));
            }
        }
    }

    private static List<Quota> on(GroupDefinition group, Volume volume) {
        return Quota.of(group).stream()
                .filter(quota -> quota.share().volume().equals(volume.name()))
                .toList();
    }

    @Override
    public List<Reason> findings(GroupDefinition group) throws HostException {
        List<Reason> found = new ArrayList<>();
        for (Volume volume : group.volumes()) {
            VolumeLimits limits = limits(group, volume.name());
            String failure = failures.get(limits.root());
            if (failure != null) {
                found.add(ReasonCode.QUOTA_NOT_ENFORCED.warns(
                        "cannot set the quotas of volume " + volume.name() + ": " + failure,
                        "remove the cause, or the quotas with: sfo share set " + group.name() + " SHARE --quota 0"));
            } else if (!on(group, volume).isEmpty() && Mounts.at(limits.root()).isPresent()) {
                found.addAll(Io.TYPED.get(
                        "cannot read the quotas of " + limits.root(), () -> findings(group, volume, limits)));
            }
        }
        return found;
    }

    private List<Reason> findings(GroupDefinition group, Volume volume, VolumeLimits limits)
            throws IOException, HostException {
        if (!limits.isEnabled()) {
            return List.of(ReasonCode.QUOTA_NOT_ENFORCED.warns(
                    "quotas were disabled on " + limits.root(), "run: btrfs quota enable " + limits.root()));
        }
        List<Reason> found = new ArrayList<>();
        if (!limits.isCounted()) {
            found.add(ReasonCode.QUOTA_NOT_ENFORCED.warns(
                    "btrfs is counting the usage on " + limits.root() + " again, and clients can exceed their quotas",
                    "wait until it has finished"));
        }
        if (!converting.contains(limits.root())) {
            new Conversion(exec, limits.root())
                    .leftovers()
                    .forEach(
                            kept -> found.add(
                                    ReasonCode.QUOTA_FILES_KEPT.warns(
                                            kept + " is left from setting a quota",
                                            "the next change of a share deletes it, unless it has later changes; then copy those back, and delete it")));
        }
        for (Quota quota : on(group, volume)) {
            found.addAll(findings(group, quota, usage(limits, quota)));
        }
        return List.copyOf(found);
    }

    private static List<Reason> findings(GroupDefinition group, Quota quota, List<QuotaUsage> folders) {
        List<Reason> found = new ArrayList<>();
        String unlimited = folders.stream()
                .filter(folder -> !folder.enforced())
                .limit(5)
                .map(folder -> shown(folder.volume(), folder.path()))
                .collect(Collectors.joining(", "));
        if (!unlimited.isEmpty()) {
            found.add(ReasonCode.QUOTA_NOT_ENFORCED.warns(
                    "the quota of share " + quota.share().name() + " does not hold for a plain directory: " + unlimited,
                    procedure(quota, group)));
        }
        found.addAll(Reason.abridged(folders.stream()
                .filter(QuotaUsage::nearlyFull)
                .map(folder -> ReasonCode.QUOTA_NEARLY_FULL.warns(
                        shown(folder.volume(), folder.path()) + " uses " + folder.percent() + "% of its quota of "
                                + ByteSizes.format(folder.limitBytes()),
                        "delete files, also from its recycle bin, or run: " + set(group, quota.share())
                                + " --quota SIZE"))
                .toList()));
        return found;
    }

    /** A client can choose the name of a folder. */
    private static String shown(String volume, String path) {
        return volume + "/" + path.replaceAll("\\p{Cc}", "?");
    }

    @Override
    public List<QuotaUsage> usage(GroupDefinition group) throws HostException {
        List<QuotaUsage> all = new ArrayList<>();
        for (Quota quota : possible(group)) {
            all.addAll(Io.TYPED.get(
                    "cannot read the usage of share " + quota.share().name(),
                    () -> usage(limits(group, quota.share().volume()), quota)));
        }
        return all;
    }

    private static List<QuotaUsage> usage(VolumeLimits limits, Quota quota) throws IOException, HostException {
        return limits.folders(Limit.of(quota)).stream()
                .map(folder -> new QuotaUsage(
                        quota.share().name(),
                        quota.share().volume(),
                        folder.path().toString(),
                        folder.used().orElse(0),
                        quota.bytes(),
                        folder.used().isPresent()))
                .toList();
    }
}
