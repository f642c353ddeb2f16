package sfo.agent.cli.render;

import java.util.ArrayList;
import java.util.List;
import sfo.protocol.model.Share;

/** The CLIENTS column of share tables: who may connect, then one line for each option that changes their rights. */
public final class ShareAccess {
    private static final List<String> SHOWN = List.of(
            "valid users",
            "invalid users",
            "read list",
            "write list",
            "force user",
            "force group",
            "guest only",
            "smb encrypt",
            "follow symlinks",
            "dont descend",
            "veto files",
            "Squash");

    private ShareAccess() {}

    public static String describe(Share share) {
        List<String> lines = new ArrayList<>(List.of(addresses(share)));
        for (String key : SHOWN) {
            if (share.options().containsKey(key)) {
                lines.add(key + " = " + share.options().get(key));
            }
        }
        return String.join("\n", lines);
    }

    private static String addresses(Share share) {
        String allowed = String.join(" ", share.clients());
        String denied = share.options().getOrDefault("hosts deny", "");
        if (denied.equalsIgnoreCase("all")) {
            return allowed.isEmpty() ? "nobody" : allowed;
        }
        if (!denied.isEmpty()) {
            // With both lists, Samba also admits a client that is on neither.
            return (allowed.isEmpty() ? "any address" : allowed + " and any other address") + " except " + denied;
        }
        if (!allowed.isEmpty()) {
            return allowed;
        }
        return share.options().containsKey("valid users") || share.options().containsKey("invalid users")
                ? "any address"
                : "everyone";
    }
}
