package sfo.agent.cli.render;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import sfo.protocol.model.Audience;
import sfo.protocol.model.ByteSizes;
import sfo.protocol.model.ContinuousShares;
import sfo.protocol.model.Durability;
import sfo.protocol.model.NfsClient;
import sfo.protocol.model.NfsExport;
import sfo.protocol.model.OfficeShares;
import sfo.protocol.model.Quota;
import sfo.protocol.model.Rights;
import sfo.protocol.model.Share;

/** The ACCESS and CLIENTS columns of share tables. */
public final class ShareAccess {
    /** The options that change who can connect, or what a client can see or do. */
    private static final List<String> SHOWN = List.of(
            Rights.WRITE,
            Rights.READ,
            OfficeShares.AUDIT,
            OfficeShares.RECYCLE,
            "valid users",
            "invalid users",
            "admin users",
            "read list",
            "write list",
            "force user",
            "force group",
            "guest only",
            "smb encrypt",
            "follow symlinks",
            "dont descend",
            "veto files",
            "vfs objects",
            "previous versions",
            Durability.OPTION,
            NfsClient.SQUASH,
            NfsClient.ANON_UID,
            NfsClient.ANON_GID,
            NfsClient.SECURE,
            "Manage_Gids",
            NfsClient.VERSIONS);

    private static final String NOBODY = "65534";

    private ShareAccess() {}

    /** Whether clients can write, or what that depends on. */
    public static String rights(Share share) {
        String rights = share.readOnly() ? "read" : "read-write";
        if (share.protocol() == Share.Protocol.NFS) {
            Set<String> granted = NfsExport.of(share).rules().stream()
                    .filter(rule -> !rule.denies())
                    .map(rule -> rule.settings().getOrDefault(NfsClient.ACCESS, ""))
                    .collect(Collectors.toSet());
            rights = granted.size() > 1 ? "per-client" : granted.contains("RO") ? "read" : rights;
        } else if (!Rights.of(share).read().isEmpty() && !share.readOnly()) {
            rights = Rights.of(share).write().isEmpty() ? "read" : "per-user";
        } else if (share.options().containsKey(share.readOnly() ? "write list" : "read list")) {
            rights = "per-user";
        }
        return rights + (share.guest() ? ",guest" : "") + (ContinuousShares.isOne(share) ? ",continuous" : "");
    }

    /** Lists the allowed clients, the options that change their rights, and any non-default mount paths. */
    public static String describe(Share share) {
        Optional<NfsExport> export =
                share.protocol() == Share.Protocol.NFS ? Optional.of(NfsExport.of(share)) : Optional.empty();
        List<NfsClient> rules = export.map(NfsExport::rules).orElse(List.of());
        List<String> lines = new ArrayList<>();
        if (rules.isEmpty()) {
            lines.add(addresses(share));
        }
        rules.forEach(rule -> lines.add(rule.toString()));
        for (String key : SHOWN) {
            String value = share.options().get(key);
            boolean usual = (key.startsWith("Anonymous_") && NOBODY.equals(value))
                    || (key.equals(NfsClient.SECURE) && "true".equals(value))
                    || (key.equals(Rights.WRITE) && Rights.ALL.equals(value));
            boolean overridden = !rules.isEmpty()
                    && rules.stream().allMatch(rule -> rule.settings().containsKey(key));
            if (value != null && !usual && !overridden) {
                lines.add(key + " = " + value);
            }
        }
        Quota.of(share).ifPresent(quota -> lines.add(Quota.OPTION + " = " + ByteSizes.format(quota.bytes())));
        export.ifPresent(nfs -> lines.addAll(mountPaths(nfs)));
        return String.join("\n", lines);
    }

    private static List<String> mountPaths(NfsExport export) {
        List<String> paths = export.paths();
        if (paths.size() > 1
                || NfsExport.NO_PATH.equals(export.share().options().get(NfsExport.MOUNT_PATH_V4))) {
            return List.of(
                    "NFSv3 mount: " + paths.get(0),
                    "NFSv4 mount: " + export.v4Path().orElse(NfsExport.NO_PATH));
        }
        return paths.get(0).equals("/" + export.share().name()) ? List.of() : List.of("mount: " + paths.get(0));
    }

    private static String addresses(Share share) {
        String allowed = Audience.of(share).filter(Audience.LOCAL::equals).isPresent()
                ? "local networks"
                : String.join(" ", share.clients());
        String denied = share.options().getOrDefault("hosts deny", "");
        if (denied.equalsIgnoreCase("all")) {
            return allowed.isEmpty() ? "nobody" : allowed;
        }
        if (!denied.isEmpty()) {
            // If both "hosts allow" and "hosts deny" are set, Samba also admits clients that are on neither list.
            return (allowed.isEmpty() ? "any address" : allowed + " and any other address") + " except " + denied;
        }
        if (!allowed.isEmpty()) {
            return allowed;
        }
        Rights rights = Rights.of(share);
        return share.options().containsKey("valid users")
                        || share.options().containsKey("invalid users")
                        || (rights.exist() && !rights.isUnrestricted())
                ? "any address"
                : share.protocol() == Share.Protocol.SMB && !share.guest() ? "any user" : "everyone";
    }
}
