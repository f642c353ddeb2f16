package sfo.it.cluster.client;

import java.util.Locale;

/** How a kernel client mounts a share. */
public enum Protocol {
    NFS3,
    /** Version 4.2. */
    NFS4,
    /** As an unknown user, whom a guest share accepts, unless the options name a user or {@code guest}. */
    SMB,
    /** ext4 on a target's first LUN, through open-iscsi. */
    ISCSI;

    @Override
    public String toString() {
        return name().toLowerCase(Locale.ROOT);
    }
}
