package sfo.agent.rules.definition;

import java.util.HashMap;
import java.util.HashSet;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import sfo.protocol.control.Requests;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.Invalid;
import sfo.protocol.model.KernelServer;
import sfo.protocol.model.NfsClient;
import sfo.protocol.model.NfsExport;
import sfo.protocol.model.NfsExports;
import sfo.protocol.model.Share;

/** Fits the NFS exports of one import into a group, one at a time. */
final class ImportedExports {
    private static final int LONGEST_STEM = 72;
    /** Ganesha's default for the anonymous user and group. An exports file always yields explicit IDs. */
    private static final String GANESHA_NOBODY = "4294967294";

    private final boolean kernel;
    private final NfsExports exports;
    private final Set<String> names = new HashSet<>();
    private final Map<String, Integer> lastSuffix = new HashMap<>();

    ImportedExports(GroupDefinition group) {
        kernel = group.byKernel().contains(KernelServer.NFS);
        exports = NfsExports.of(group);
        exports.all().forEach(export -> names.add(lower(export.share().name())));
    }

    /** A valid share name made from a path. */
    static String name(String path) {
        String word = path.replaceAll("[^A-Za-z0-9_.]+", "-");
        return word.substring(Math.max(0, word.length() - LONGEST_STEM)).replaceAll("^[-_.]+|[-_.]+$", "");
    }

    /**
     * The share as it will be created. An export's name is only a label, so a number is appended if the name is taken.
     * An SMB share is returned unchanged.
     *
     * @throws Invalid if the group's NFS server cannot serve the export beside the others
     */
    Requests.NewShare add(Requests.NewShare share) {
        if (share.protocol() != Share.Protocol.NFS) {
            return share;
        }
        String name = share.name();
        Map<String, String> options = new TreeMap<>(share.options());
        options.putIfAbsent(NfsExport.MOUNT_PATH, "/" + name);
        while (names.contains(lower(name))) {
            name = share.name() + "-" + (1 + lastSuffix.merge(lower(share.name()), 1, Integer::sum));
        }
        options.remove(NfsExport.MOUNT_PATH, "/" + name);
        if (kernel) {
            forKernel(options);
        }
        Requests.NewShare added = new Requests.NewShare(
                name,
                share.protocol(),
                share.volume(),
                share.path(),
                share.readOnly(),
                share.guest(),
                share.clients(),
                options);
        exports.add(added.as(1));
        names.add(lower(name));
        return added;
    }

    private static void forKernel(Map<String, String> options) {
        options.forEach((key, value) -> {
            if (!NfsExport.OPTIONS.contains(key) && !NfsExport.KERNEL_OPTIONS.contains(key)) {
                throw new Invalid(
                        key,
                        value,
                        "a setting that the group's kernel NFS server has per export. To import the export without it, remove the setting from a copy of the file");
            }
        });
        options.putIfAbsent(NfsClient.ANON_UID, GANESHA_NOBODY);
        options.putIfAbsent(NfsClient.ANON_GID, GANESHA_NOBODY);
    }

    private static String lower(String name) {
        return name.toLowerCase(Locale.ROOT);
    }
}
