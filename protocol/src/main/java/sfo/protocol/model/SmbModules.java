package sfo.protocol.model;

import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;

/** Decides which SMB shares of a group use Samba's VFS modules, which some distributions package separately. */
public final class SmbModules {
    /** The plugin for shares with the option {@link #MODULES}. They cannot be served without it. */
    public static final String PLUGIN = "SmbModules";

    /** The plugin that shows snapshots to SMB clients. Without it, shares are served without Previous Versions. */
    public static final String PREVIOUS_VERSIONS_PLUGIN = "PreviousVersions";

    public static final String MODULES = "vfs objects";

    /** Our own share option: {@code btrfs} or {@code zfs} says where the snapshots are, and {@code no} hides them. */
    public static final String PREVIOUS_VERSIONS = "previous versions";

    private SmbModules() {}

    public static boolean neededBy(GroupDefinition group) {
        return group.shares().stream()
                .anyMatch(share -> share.options().containsKey(MODULES)
                        || OfficeShares.isAudited(share)
                        || OfficeShares.recycleDays(share).isPresent());
    }

    public static boolean hasWindowsAcls(Share share) {
        return Rights.listed(share, MODULES).contains("acl_xattr");
    }

    public static boolean showsPreviousVersions(GroupDefinition group) {
        return withPreviousVersions(group, group.shares()).stream()
                .anyMatch(share ->
                        !share.options().getOrDefault(PREVIOUS_VERSIONS, "no").equalsIgnoreCase("no"));
    }

    /**
     * Returns the shares with Previous Versions configured. An SMB share shows the snapshots that snap services take of
     * its volume.
     */
    public static List<Share> withPreviousVersions(GroupDefinition group, List<Share> shares) {
        Map<String, String> fileSystems = new HashMap<>();
        group.services().stream()
                .filter(service -> service.kind() == AutoService.Kind.SNAP)
                .flatMap(service -> group.volume(service.volume()).stream())
                .filter(volume ->
                        volume.fileSystem() == Volume.FileSystem.BTRFS || volume.fileSystem() == Volume.FileSystem.ZFS)
                .forEach(volume -> fileSystems.put(
                        volume.name(), volume.fileSystem().name().toLowerCase(Locale.ROOT)));
        return shares.stream()
                .map(share -> {
                    String fileSystem = fileSystems.get(share.volume());
                    return fileSystem == null || share.protocol() != Share.Protocol.SMB
                            ? share
                            : withDefault(share, fileSystem);
                })
                .toList();
    }

    private static Share withDefault(Share share, String fileSystem) {
        Map<String, String> options = new TreeMap<>(share.options());
        options.putIfAbsent(PREVIOUS_VERSIONS, fileSystem);
        return share.withOptions(options);
    }
}
