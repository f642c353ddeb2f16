package sfo.ops.volume.guard;

import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A fingerprint of a backing, taken while its mirror is not writing to it. Stored as one line, with the fields in this
 * order.
 *
 * @param boot the kernel's boot ID
 * @param id a file's inode, or a device's number and its sequence number in this boot
 * @param bytes a file's size
 * @param writes a file's modification time, or the sectors written to a device in this boot
 * @param content a hash of the blocks that mounting or repairing the file system changes
 */
record Stamp(String boot, boolean device, String id, long bytes, long writes, String content) {
    private static final Pattern BOOT = Pattern.compile("[-0-9a-f]{36}");
    private static final Pattern LINE =
            Pattern.compile("(" + BOOT + ") (device|file) (\\S+) (\\d{1,18}) (\\d{1,19}) ([0-9a-f]{16})");

    static Optional<Stamp> parse(String line) {
        Matcher fields = LINE.matcher(line);
        return fields.matches()
                ? Optional.of(new Stamp(
                        fields.group(1),
                        fields.group(2).equals("device"),
                        fields.group(3),
                        Long.parseLong(fields.group(4)),
                        Long.parseUnsignedLong(fields.group(5)),
                        fields.group(6)))
                : Optional.empty();
    }

    /**
     * Compares this stamp with the stored one, to tell whether the backing has changed.
     *
     * @param stored the stamp file's content: the last stamp, or only a boot ID if the mirror was still writing, or an
     *     empty string if nothing is stored
     */
    Trust since(String stored) {
        if (wasWrittenSinceBoot(stored)) {
            return Trust.CHANGED;
        }
        return parse(stored).map(this::since).orElse(Trust.UNVERIFIED);
    }

    private Trust since(Stamp last) {
        if (!content.equals(last.content)) {
            return Trust.CHANGED;
        }
        if (device != last.device) {
            return Trust.UNVERIFIED;
        }
        if (device) {
            return id.equals(last.id) && writes > last.writes ? Trust.CHANGED : Trust.UNCHANGED;
        }
        if (writes == last.writes) {
            return Trust.UNCHANGED;
        }
        // Copying or extending a file also sets its modification time, so a new inode or a larger size does not prove a
        // change.
        return id.equals(last.id) && bytes <= last.bytes ? Trust.CHANGED : Trust.UNVERIFIED;
    }

    /** See {@link ChangeDetector#inspectLeniently}. */
    Trust sinceLeniently(String stored) {
        Trust trust = since(stored);
        return trust == Trust.CHANGED && !wasWrittenSinceBoot(stored) ? Trust.UNVERIFIED : trust;
    }

    private boolean wasWrittenSinceBoot(String stored) {
        return device && BOOT.matcher(stored).lookingAt() && !stored.startsWith(boot) && writes > 0;
    }
}
