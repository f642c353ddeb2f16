package sfo.agent.rules.definition;

import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import sfo.protocol.control.Import;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.Share;

/** Adds the access warnings that depend on the destination group or on the other shares of an import. */
final class ImportWarnings {
    private final GroupDefinition group;

    /** NFS exports by their original path. A refused export is named by its path. */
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
                && a.options().equals(b.options());
    }
}
