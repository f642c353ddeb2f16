package sfo.ops.exec;

import java.util.List;

/**
 * Determines which limits apply to a command. The kind is derived from the command line, so that a caller cannot forget
 * to specify it.
 */
enum CommandKind {
    /** Killed at its deadline or at the output limit. Its output is complete, or the call fails. */
    ORDINARY,
    /**
     * A read-only file system check. It is killed at its deadline, but the deadline is extended while the check makes
     * progress.
     */
    CHECK,
    /** An offline repair. It is never killed, and the caller waits for it beyond the deadline. */
    REPAIR,
    /**
     * An online resize. It is never killed, but the caller stops waiting at the deadline: the resize may be waiting for
     * held writes that the same caller has to release.
     */
    RESIZE;

    static CommandKind of(List<String> argv) {
        String program = argv.get(0);
        return switch (program.substring(program.lastIndexOf('/') + 1)) {
            case "e2fsck", "xfs_repair" -> argv.contains("-n") ? CHECK : REPAIR;
            case "resize2fs", "xfs_growfs" -> RESIZE;
            case "btrfs" -> argv.indexOf("check") == 1 ? CHECK : resizeIf(argv.indexOf("resize") == 2);
            case "zpool" -> resizeIf(argv.indexOf("online") == 1);
            case "drbdsetup" -> resizeIf(argv.indexOf("resize") == 1);
            case "drbdadm" -> resizeIf(argv.subList(0, argv.size() - 1).contains("resize"));
            default -> ORDINARY;
        };
    }

    private static CommandKind resizeIf(boolean resizes) {
        return resizes ? RESIZE : ORDINARY;
    }

    boolean mustFinish() {
        return this == REPAIR || this == RESIZE;
    }

    /** Whether the output is a report for people, of any length, which may be abridged. */
    boolean printsReport() {
        return this != ORDINARY;
    }
}
