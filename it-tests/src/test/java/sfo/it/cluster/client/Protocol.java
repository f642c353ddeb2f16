package sfo.it.cluster.client;

import java.util.Locale;

/** How a kernel client mounts a share. */
public enum Protocol {
    NFS3,
    /** Version 4.2. */
    NFS4,
    /**
     * Logs in as an unknown user, which a guest share accepts. The mount options can name a user or {@code guest}
     * instead.
     */
    SMB,
    /** ext4 on a target's first LUN, through open-iscsi. */
    ISCSI;

    @Override
    public String toString() {
        return name().toLowerCase(Locale.ROOT);
    }
}
