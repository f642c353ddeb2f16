package sfo.ops.snapshot.files;

import java.io.ByteArrayInputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import sfo.ops.api.HostException;

/** Reads what changed from incremental send streams. The result is empty for too many changes, or an unknown record. */
public final class SendStreams {
    private static final int MAX_PATHS = 20_000;
    private static final int MAX_RANGES = 100_000;
    private static final int MAX_RECORD_BYTES = 1 << 20;

    // From fs/btrfs/send.h in Linux.
    private static final int BTRFS_HEADER = 17;
    private static final int BTRFS_COMMAND_HEADER = 10;
    private static final int BTRFS_SNAPSHOT = 2;
    private static final int BTRFS_END = 21;
    private static final int BTRFS_PATH = 15;
    private static final int BTRFS_PATH_TO = 16;

    // From dmu_replay_record in ZFS's sys/zfs_ioctl.h.
    private static final int ZFS_RECORD = 312;
    private static final int ZFS_BEGIN = 0;
    private static final int ZFS_OBJECT = 1;
    private static final int ZFS_FREE_OBJECTS = 2;
    private static final int ZFS_WRITE = 3;
    private static final int ZFS_FREE = 4;
    private static final int ZFS_END = 5;
    private static final int ZFS_SPILL = 7;

    private SendStreams() {}

    public static Optional<Set<Path>> btrfsPaths(InputStream stream, Cancellation cancellation)
            throws IOException, HostException {
        Set<Path> paths = new HashSet<>();
        discard(stream, BTRFS_HEADER);
        while (paths.size() < MAX_PATHS) {
            cancellation.check();
            ByteBuffer header = read(stream, BTRFS_COMMAND_HEADER);
            InputStream attributes =
                    new ByteArrayInputStream(read(stream, header.getInt()).array());
            int command = header.getShort();
            if (command == BTRFS_END) {
                return Optional.of(paths);
            }
            while (command != BTRFS_SNAPSHOT && attributes.available() > 0) {
                ByteBuffer attribute = read(attributes, 2 * Short.BYTES);
                int type = attribute.getShort();
                byte[] value = read(attributes, Short.toUnsignedInt(attribute.getShort()))
                        .array();
                if (type == BTRFS_PATH || type == BTRFS_PATH_TO) {
                    paths.add(Tree.path(value));
                }
            }
        }
        return Optional.empty();
    }

    /** The written and freed ranges, by inode number. */
    public static Optional<Map<Long, List<Hints.Range>>> zfsRanges(InputStream stream, Cancellation cancellation)
            throws IOException, HostException {
        Map<Long, List<Hints.Range>> ranges = new HashMap<>();
        for (int count = 0; count < MAX_RANGES; ) {
            cancellation.check();
            ByteBuffer record = read(stream, ZFS_RECORD).order(ByteOrder.nativeOrder());
            switch (record.getInt(0)) {
                case ZFS_BEGIN, ZFS_FREE_OBJECTS -> discard(stream, record.getInt(4));
                case ZFS_OBJECT -> discard(stream, (record.getInt(28) + 7) & ~7);
                case ZFS_SPILL -> discard(stream, record.getLong(16));
                case ZFS_FREE -> count += add(ranges, record.getLong(8), record.getLong(16), record.getLong(24));
                case ZFS_WRITE -> {
                    count += add(ranges, record.getLong(8), record.getLong(24), record.getLong(32));
                    discard(stream, record.getLong(32));
                }
                case ZFS_END -> {
                    return Optional.of(ranges);
                }
                default -> {
                    return Optional.empty();
                }
            }
        }
        return Optional.empty();
    }

    /**
     * Adds a range, merging it with the previous one if they are adjacent. Returns the number of new list entries. A
     * length of -1 means up to the end of the file.
     */
    private static int add(Map<Long, List<Hints.Range>> all, long inode, long start, long length) {
        if (start < 0) {
            return 0;
        }
        List<Hints.Range> ranges = all.computeIfAbsent(inode, any -> new ArrayList<>(1));
        boolean adjacent = !ranges.isEmpty() && ranges.getLast().end() == start;
        long from = adjacent ? ranges.removeLast().start() : start;
        ranges.add(new Hints.Range(from, length < 0 || start + length < 0 ? Long.MAX_VALUE : start + length));
        return adjacent ? 0 : 1;
    }

    /** Skips bytes by reading them, because a pipe does not support {@code skip}. */
    private static void discard(InputStream stream, long bytes) throws IOException {
        for (long left = bytes; left > 0; ) {
            left -= read(stream, (int) Math.min(left, 1 << 16)).capacity();
        }
    }

    private static ByteBuffer read(InputStream stream, int length) throws IOException {
        if (length < 0 || length > MAX_RECORD_BYTES) {
            throw new IOException("the send stream has a record of " + Integer.toUnsignedString(length) + " bytes");
        }
        byte[] bytes = new byte[length];
        new DataInputStream(stream).readFully(bytes);
        return ByteBuffer.wrap(bytes).order(ByteOrder.LITTLE_ENDIAN);
    }
}
