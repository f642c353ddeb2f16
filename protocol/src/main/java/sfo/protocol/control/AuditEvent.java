package sfo.protocol.control;

import java.time.Instant;
import java.util.Locale;
import java.util.Optional;

/**
 * An entry of a group's audit log.
 *
 * @param user for a failed logon, the name that the client gave
 * @param path begins with the name of its volume; empty for a logon
 * @param detail the new path after a rename, or why a logon failed
 */
public record AuditEvent(Instant time, String user, String address, Action action, String path, String detail) {
    public enum Action {
        DELETE,
        RENAME,
        RIGHTS,
        FAILED_LOGON
    }

    public AuditEvent at(Instant other) {
        return new AuditEvent(other, user, address, action, path, detail);
    }

    /**
     * Selects the newest events. Letter case is ignored, as SMB does.
     *
     * @param path consecutive names of a path; empty for all events
     * @param user empty for all users
     */
    public record Query(String path, String user, Optional<Instant> before, int limit) {
        public static final int MOST_EVENTS = 10_000;

        public boolean selects(AuditEvent event) {
            return (user.isEmpty() || user.equalsIgnoreCase(event.user))
                    && before.map(event.time::isBefore).orElse(true)
                    && (path.isEmpty()
                            || concerns(event.path)
                            || (event.action == Action.RENAME && concerns(event.detail)));
        }

        /** A file is also affected by what happens to the folders above it. */
        private boolean concerns(String changed) {
            String wanted = delimited(path.replace('\\', '/'));
            String whole = delimited(changed.replace('\\', '/'));
            String belowVolume = whole.substring(Math.max(0, whole.indexOf('/', 1)));
            return whole.contains(wanted)
                    || (belowVolume.length() > 1 && (wanted.startsWith(whole) || wanted.startsWith(belowVolume)));
        }

        private static String delimited(String path) {
            return ("/" + path + "/").replace("//", "/").toLowerCase(Locale.ROOT);
        }
    }
}
