package sfo.protocol.model;

import java.util.Locale;

/** An in-kernel server that a group can use instead of a user-space daemon. */
public enum KernelServer {
    /** Replaces NFS-Ganesha. */
    NFS("KernelNfs"),
    /** LIO, which replaces tgt. */
    ISCSI("KernelIscsi");

    /** The plugin name under which surveys report this server's prerequisites. */
    private final String plugin;

    KernelServer(String plugin) {
        this.plugin = plugin;
    }

    public String plugin() {
        return plugin;
    }

    /** The name on the command line. */
    public String word() {
        return name().toLowerCase(Locale.ROOT);
    }

    /** @throws Invalid unless the text is a server's {@link #word} */
    public static KernelServer parse(String text) {
        for (KernelServer server : values()) {
            if (server.word().equals(text.toLowerCase(Locale.ROOT))) {
                return server;
            }
        }
        throw new Invalid("kernel server", text, "nfs or iscsi");
    }
}
