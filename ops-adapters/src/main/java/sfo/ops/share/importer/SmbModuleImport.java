package sfo.ops.share.importer;

import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import sfo.ops.share.smb.SmbOptions;
import sfo.protocol.model.SmbModules;

/** Imports a share's VFS modules. Each is kept, replaced, dropped, or causes the share to be refused. */
final class SmbModuleImport {
    /** Modules that are safe to drop, because they never restrict access. An unknown module might restrict it. */
    private static final Set<String> DISPENSABLE = Set.of(
            "aio_fbsd",
            "aio_fork",
            "aio_linux",
            "aio_pthread",
            "audit",
            "btrfs",
            "cacheprime",
            "cap",
            "commit",
            "default_quota",
            "dfs_samba4",
            "extd_audit",
            "fake_perms",
            "fileid",
            "full_audit",
            "io_uring",
            "linux_xfs_sgid",
            "netatalk",
            "offline",
            "prealloc",
            "preopen",
            "readahead",
            "syncops",
            "time_audit",
            "tmprotect",
            "truenas_audit",
            "widelinks",
            "winmsa",
            "xattr_tdb",
            "zfs_core",
            "zfs_space");

    private static final Set<String> SNAPSHOTS = Set.of("shadow_copy", "shadow_copy2", "shadow_copy_zfs", "snapper");

    /** Modules that keep ACLs in the old server's database, or in a form that acl_xattr does not read. */
    private static final Set<String> OTHER_ACLS = Set.of("acl_tdb", "ixnas", "nfs4acl_xattr", "zfsacl");

    private SmbModuleImport() {}

    /**
     * The modules to load, in their original order.
     *
     * @throws Invalid if a module that controls access cannot be kept
     */
    static List<String> modules(SmbSettings settings, List<String> lost, List<String> warnings) {
        Set<String> kept = new LinkedHashSet<>();
        for (String module : SmbSettings.words(settings.get(SmbModules.MODULES))) {
            if (SmbOptions.MODULES.contains(module)) {
                kept.add(module);
                if (module.equals("acl_xattr")) {
                    warnings.add("Windows ACLs hold only if the files were copied with their extended attributes"
                            + " (rsync -aAX, as root) and the accounts keep their SIDs (see: sfo user add --help).");
                }
                continue;
            }
            lost.add(SmbModules.MODULES + " = " + module);
            if (SNAPSHOTS.contains(module)) {
                warnings.add("Previous Versions shows the snapshots of the group's snapshot jobs on btrfs or ZFS,"
                        + " and not those that the old server took.");
            } else if (OTHER_ACLS.contains(module) && !settings.isYes(module + ":ignoresystemacls")) {
                kept.add("acl_xattr");
                warnings.add("Existing Windows ACLs (" + module + ") are no longer enforced, including their deny"
                        + " entries. Unix permissions apply until you set the ACLs again; acl_xattr then stores them.");
            } else if (!DISPENSABLE.contains(module)) {
                throw ShareImporter.unsupported(
                        SmbModules.MODULES,
                        settings.get(SmbModules.MODULES),
                        "module " + module + " would no longer control access");
            }
        }
        return List.copyOf(kept);
    }
}
