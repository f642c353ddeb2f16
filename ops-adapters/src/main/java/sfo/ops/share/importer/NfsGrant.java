package sfo.ops.share.importer;

import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import sfo.protocol.control.Import;
import sfo.protocol.model.Invalid;
import sfo.protocol.model.Share;

/**
 * The access that one client has to an export.
 *
 * @param client as written in the configuration; {@code *} for everyone
 * @param options named as in {@link Share#options}
 * @param lost settings that have no equivalent share option
 */
record NfsGrant(String client, boolean readOnly, Map<String, String> options, List<String> lost) {
    /** @throws Invalid if one client may what another may not: a share has one set of rights, and nobody gets more than before */
    static Import.Found share(
            String file, String name, String path, List<NfsGrant> grants, List<String> sourceWarnings) {
        String folder = ShareImporter.folder(path);
        NfsGrant first = grants.get(0);
        Set<String> lost = new LinkedHashSet<>();
        for (NfsGrant grant : grants) {
            if (grant.readOnly != first.readOnly || !grant.options.equals(first.options)) {
                throw new Invalid(
                        "client",
                        grant.client,
                        "the same access options as \"" + first.client
                                + "\": all clients of a share have the same options");
            }
            lost.addAll(grant.lost);
        }
        List<String> warnings = new ArrayList<>(sourceWarnings);
        List<String> clients = Clients.of(grants.stream().map(NfsGrant::client).toList(), lost, warnings);
        return new Import.Found(
                file,
                Share.Protocol.NFS,
                name,
                folder,
                first.readOnly,
                false,
                clients,
                first.options,
                List.copyOf(lost),
                List.copyOf(warnings));
    }
}
