package sfo.ops.linux;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.exec.Exec;
import sfo.protocol.control.Views.PluginView;
import sfo.protocol.model.AutoService;
import sfo.protocol.model.Domain;
import sfo.protocol.model.KernelServer;
import sfo.protocol.model.Volume;

/** Queries the versions of the external programs. */
final class Versions {
    private static final Duration LIMIT = Duration.ofSeconds(5);
    private static final Pattern NUMBER = Pattern.compile("\\d+(\\.\\d+)+");
    private static final List<String> IP = List.of("ip", "-V");
    private static final List<String> TGT = List.of("tgtd", "--version");
    private static final List<String> GANESHA = List.of("ganesha.nfsd", "-v");
    /** The versions, by the program's modification time. */
    private static final Map<Long, String> GANESHA_BUILDS = new ConcurrentHashMap<>();

    private static final List<String> KERNEL = List.of("uname", "-r");
    /** The version command of each plugin. DRBD reports the kernel module's version while that is loaded. */
    private static final Map<String, List<String>> VERSION_COMMANDS = Map.ofEntries(
            Map.entry("PrimaryVolume", List.of("qemu-storage-daemon", "--version")),
            Map.entry("MirroredVolume", List.of("qemu-storage-daemon", "--version")),
            Map.entry(Volume.DRBD_PLUGIN, List.of("drbdadm", "--version")),
            Map.entry(Volume.BTRFS_PLUGIN, List.of("btrfs", "--version")),
            Map.entry(Volume.ZFS_PLUGIN, List.of("zpool", "version")),
            Map.entry(Volume.RESERVATIONS_PLUGIN, List.of("sg_persist", "--version")),
            Map.entry(Volume.SESSIONS_PLUGIN, List.of("iscsiadm", "--version")),
            Map.entry(Volume.EXT4_PLUGIN, List.of("mkfs.ext4", "-V")),
            Map.entry(Volume.XFS_PLUGIN, List.of("mkfs.xfs", "-V")),
            Map.entry(Volume.BTRFS_TOOLS_PLUGIN, List.of("btrfs", "--version")),
            Map.entry("MountedVolume", List.of("mount", "--version")),
            Map.entry("ImportedPool", List.of("zpool", "version")),
            Map.entry("GroupHost", IP),
            Map.entry("FreeAddress", IP),
            Map.entry("ClosedInterface", IP),
            Map.entry("RaisedInterface", IP),
            Map.entry("OpenInterface", IP),
            Map.entry("IsolationLease", List.of("nft", "--version")),
            Map.entry("SmbServer", List.of("smbd", "--version")),
            Map.entry(Domain.PLUGIN, List.of("winbindd", "--version")),
            Map.entry("NfsServer", GANESHA),
            Map.entry("IscsiServer", TGT),
            Map.entry(KernelServer.NFS.plugin(), KERNEL),
            Map.entry(KernelServer.ISCSI.plugin(), KERNEL),
            Map.entry(AutoService.COPYING, List.of("rsync", "--version")));

    private Versions() {}

    /** The plugin's version; empty if its program is missing or reports none. */
    static String of(PluginView plugin, Exec exec) {
        List<String> fence = plugin.family().equals("fence") ? List.of(plugin.name(), "--version") : List.of();
        List<String> asked = VERSION_COMMANDS.getOrDefault(plugin.name(), fence);
        if (asked.isEmpty() || Exec.find(asked.get(0)).isEmpty()) {
            return "";
        }
        if (!asked.equals(GANESHA)) {
            return ask(asked, exec);
        }
        // A failover needs this version, and should not wait for a process.
        long build = Exec.find(asked.get(0))
                .map(file -> file.toFile().lastModified())
                .orElse(0L);
        return Objects.requireNonNullElse(
                GANESHA_BUILDS.computeIfAbsent(
                        build,
                        any -> Optional.of(ask(asked, exec))
                                .filter(it -> !it.isEmpty())
                                .orElse(null)),
                "");
    }

    private static String ask(List<String> asked, Exec exec) {
        try {
            Exec.Output said = exec.run(Call.within(LIMIT), asked, "");
            // Some programs print their version on standard error.
            Matcher number = NUMBER.matcher(said.ok() ? said.out() + said.err() : said.out());
            return number.find() ? number.group() : "";
        } catch (HostException saysNothing) {
            return "";
        }
    }
}
