package sfo.protocol.model;

import java.util.Set;

/** Keys of {@link Share#options} that not every release accepts. */
public final class ShareOptions {
    /** An agent of the first release cannot start an SMB server if a share has one of these options. */
    public static final Set<String> ADDED_AFTER_FIRST_RELEASE =
            Set.of("dont descend", "follow symlinks", "hide special files", "hide unwriteable files", "nt acl support");

    private ShareOptions() {}
}
