package sfo.agent.rules.definition;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import sfo.protocol.control.Import;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.KernelServer;
import sfo.protocol.model.NfsExport;
import sfo.protocol.model.NfsExports;
import sfo.protocol.model.Share;

/** Adds the access warnings that depend on the destination group or on the other shares of an import. */
final class ImportWarnings {
    private final GroupDefinition group;

    /** NFS exports by their original path. For a skipped export, {@code what()} is that path. */
    private final TreeMap<String, Import.Item> exports = new TreeMap<>();

    ImportWarnings(GroupDefinition group, List<Import.Item> items) {
        this.group = group;
        for (Import.Item item : items) {
            if (item instanceof Import.Found found && found.protocol() == Share.Protocol.NFS) {
                exports.putIfAbsent(found.path(), found);
            } else if (item instanceof Import.Skipped skipped && !skipped.what().equals(skipped.file())) {
                exports.put(skipped.what(), skipped);
            }
        }
    }

    List<String> of(Import.Found share) {
        List<String> warnings = new ArrayList<>(share.warnings());
        if (share.protocol() == Share.Protocol.NFS) {
            String prefix = share.path().endsWith("/") ? share.path() : share.path() + "/";
            exports.subMap(prefix, prefix + Character.MAX_VALUE).forEach((path, inner) -> {
                if (!(inner instanceof Import.Found found && sameAccess(found, share))) {
                    warnings.add(
                            "Clients of this export also reach " + path + ", without the restrictions of that export.");
                }
            });
            if (!group.byKernel().contains(KernelServer.NFS)) {
                NfsExports.ancestors(share.path()).stream()
                        .filter(path -> exports.get(path) instanceof Import.Found outer && hides(outer, share))
                        .forEach(path -> warnings.add("NFSv4 clients can mount this export only if " + path
                                + " admits them too. NFSv3 and the kernel server have no such limit."));
            }
        } else if (!share.guest() && !share.options().containsKey("valid users")) {
            group.domain()
                    .ifPresent(domain -> warnings.add("Every user of domain " + domain.realm()
                            + " can connect, because the share has no \"valid users\"."));
        }
        return warnings;
    }

    private static boolean sameAccess(Import.Found a, Import.Found b) {
        return a.readOnly() == b.readOnly()
                && a.clients().equals(b.clients())
                && withoutPaths(a).equals(withoutPaths(b));
    }

    private static Map<String, String> withoutPaths(Import.Found export) {
        Map<String, String> options = new TreeMap<>(export.options());
        options.keySet().removeAll(Set.of(NfsExport.MOUNT_PATH, NfsExport.MOUNT_PATH_V4));
        return options;
    }

    /**
     * Whether the outer export may block clients of the inner one. Ganesha checks an NFSv4 client against every export
     * on the path that it mounts.
     */
    private static boolean hides(Import.Found outer, Import.Found inner) {
        boolean admitsAll = outer.clients().isEmpty()
                || outer.clients().contains("*")
                || (!inner.clients().isEmpty() && outer.clients().containsAll(inner.clients()));
        return !admitsAll && NfsExports.ancestors(v4Path(inner)).contains(v4Path(outer));
    }

    private static String v4Path(Import.Found export) {
        Map<String, String> options = export.options();
        return options.getOrDefault(NfsExport.MOUNT_PATH_V4, options.getOrDefault(NfsExport.MOUNT_PATH, export.path()));
    }
}
