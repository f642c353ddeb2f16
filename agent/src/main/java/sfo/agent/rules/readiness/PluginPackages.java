package sfo.agent.rules.readiness;

import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import sfo.protocol.model.AutoService;
import sfo.protocol.model.Domain;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.Invalid;
import sfo.protocol.model.KernelServer;
import sfo.protocol.model.ServerSettings;
import sfo.protocol.model.SmbModules;
import sfo.protocol.model.Volume;

/** The Debian packages of each plugin, and which of them must stay installed. */
public final class PluginPackages {
    /** An alias for the plugins that a typical group needs. The name is that of the original plugin. */
    public static final String TYPICAL = "simple-failover";

    private static final String FENCE = "FenceAgents";

    private static final List<String> TYPICAL_PLUGINS = List.of(
            "GroupHost",
            "IsolationLease",
            "PrimaryVolume",
            "MountedVolume",
            Volume.EXT4_PLUGIN,
            "SmbServer",
            "NfsServer",
            "IscsiServer",
            AutoService.COPYING);

    /** The packages that the host or the agent needs, whatever priority the distribution gives them. */
    private static final List<String> BASE = List.of(
            "simple-failover",
            "iproute2",
            "nftables",
            "util-linux",
            "mount",
            "kmod",
            "netbase",
            "e2fsprogs",
            "dbus",
            "dbus-daemon",
            "dbus-bin",
            "systemd",
            "openssh-server");

    private static final Map<String, List<String>> PACKAGES = catalogue();

    private PluginPackages() {}

    private static Map<String, List<String>> catalogue() {
        Map<String, List<String>> all = new TreeMap<>();
        add(all, "iproute2", "GroupHost", "FreeAddress", "ClosedInterface", "RaisedInterface", "OpenInterface");
        add(all, "nftables", "IsolationLease");
        add(all, "qemu-system-common qemu-utils qemu-block-extra nftables", "PrimaryVolume", "MirroredVolume");
        add(all, "kmod", Volume.NBD_PLUGIN, KernelServer.ISCSI.plugin());
        add(all, "mount util-linux", "MountedVolume");
        add(all, "util-linux", "CheckedFileSystem", "AnsweringShares", "AnsweringTargets", "AutoServices");
        add(all, "e2fsprogs", Volume.EXT4_PLUGIN);
        add(all, "xfsprogs", Volume.XFS_PLUGIN);
        add(all, "btrfs-progs", Volume.BTRFS_TOOLS_PLUGIN, Volume.BTRFS_PLUGIN);
        add(all, "zfsutils-linux", "ImportedPool", Volume.ZFS_PLUGIN);
        add(all, "drbd-utils kmod dmsetup", Volume.DRBD_PLUGIN);
        add(all, "sg3-utils", Volume.RESERVATIONS_PLUGIN);
        add(all, "open-iscsi", Volume.SESSIONS_PLUGIN);
        add(all, "samba samba-common-bin", "SmbServer");
        add(all, "samba-vfs-modules", SmbModules.PLUGIN, SmbModules.PREVIOUS_VERSIONS_PLUGIN);
        add(all, "winbind libnss-winbind samba-common-bin", Domain.PLUGIN);
        add(all, "nfs-ganesha nfs-ganesha-vfs rpcbind netbase dbus-daemon dbus-bin libnfs-utils", "NfsServer");
        add(all, "nfs-kernel-server rpcbind netbase libnfs-utils", KernelServer.NFS.plugin());
        add(all, "avahi-daemon wsdd2", ServerSettings.DISCOVERY_PLUGIN);
        add(all, "tgt", "IscsiServer");
        add(all, "rsync", AutoService.COPYING);
        add(all, "fence-agents", FENCE);
        return all;
    }

    private static void add(Map<String, List<String>> all, String packages, String... plugins) {
        for (String plugin : plugins) {
            all.put(plugin, List.of(packages.split(" ")));
        }
    }

    /**
     * The plugins that a typed name stands for. Case is ignored.
     *
     * @throws Invalid if there are none
     */
    public static List<String> named(String name) {
        String lower = name.toLowerCase(Locale.ROOT);
        if (lower.equals(TYPICAL)) {
            return TYPICAL_PLUGINS;
        }
        if (lower.startsWith("fence_")) {
            return List.of(FENCE);
        }
        if (lower.equals("auto-sync") || lower.equals("auto-tier")) {
            return List.of(AutoService.COPYING);
        }
        return PACKAGES.keySet().stream()
                .filter(name::equalsIgnoreCase)
                .findFirst()
                .map(List::of)
                .orElseThrow(() ->
                        new Invalid("plugin", name, "one of " + TYPICAL + ", " + String.join(", ", PACKAGES.keySet())));
    }

    public static Set<String> of(List<String> plugins) {
        return plugins.stream()
                .flatMap(plugin -> PACKAGES.getOrDefault(plugin, List.of()).stream())
                .collect(Collectors.toCollection(TreeSet::new));
    }

    /**
     * The packages that must not be removed, each with the reason.
     *
     * @param groups the groups of which this appliance is a member, active or not
     * @param fences whether the settings name a fence device
     * @param base the distribution's base system
     * @param usedByHost the packages that the host itself uses, each with the reason
     */
    public static Map<String, String> needed(
            List<GroupDefinition> groups, boolean fences, Set<String> base, Map<String, String> usedByHost) {
        Map<String, String> needed = new TreeMap<>();
        for (GroupDefinition group : groups) {
            PACKAGES.forEach((plugin, packages) -> {
                if (Prerequisites.uses(group, plugin)) {
                    packages.forEach(name -> needed.putIfAbsent(name, "group " + group.name() + " uses " + plugin));
                }
            });
        }
        if (fences) {
            of(List.of(FENCE)).forEach(name -> needed.put(name, "the settings name a fence device"));
        }
        usedByHost.forEach(needed::putIfAbsent);
        Stream.concat(BASE.stream(), base.stream()).forEach(name -> needed.put(name, "part of the base system"));
        return needed;
    }
}
