package sfo.protocol.model;

import java.util.Locale;

/** A server of the kernel's, which may serve a group in the place of a program. */
public enum KernelServer {
    /** in the place of NFS-Ganesha */
    NFS("KernelNfs"),
    /** LIO, in the place of tgt */
    ISCSI("KernelIscsi");

    /** By this name surveys say what it lacks. */
    private final String plugin;

    KernelServer(String plugin) {
        this.plugin = plugin;
    }

    public String plugin() {
        return plugin;
    }

    /** As operators write it. */
    public String word() {
        return name().toLowerCase(Locale.ROOT);
    }

    /** @throws Invalid unless it is the {@link #word} of one */
    public static KernelServer parse(String text) {
        for (KernelServer server : values()) {
            if (server.word().equals(text.toLowerCase(Locale.ROOT))) {
                return server;
            }
        }
        throw new Invalid("kernel server", text, "nfs or iscsi");
    }
}
