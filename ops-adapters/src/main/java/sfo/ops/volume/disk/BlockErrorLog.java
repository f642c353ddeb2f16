package sfo.ops.volume.disk;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import sfo.ops.api.HostException;
import sfo.ops.exec.KernelLog;
import sfo.ops.volume.BlockStat;

/**
 * Reads failed block requests from the kernel's log, because Linux has no general counter of them. Each instance keeps
 * its own read position.
 */
public final class BlockErrorLog {
    private static final Logger LOG = LoggerFactory.getLogger(BlockErrorLog.class);
    private static final int REMEMBERED = 1000;
    /**
     * Matches a failed request. Leaves out unsupported operations, discards and reservation conflicts, which say
     * nothing about the medium.
     */
    private static final Pattern REQUEST = Pattern.compile(
            "((?:I/O|critical (?:medium|target|space allocation)|protection|timeout|device offline) error),"
                    + " dev (\\S+), sector (\\d{1,18}) op 0x\\w+:\\((READ|WRITE|FLUSH)\\)");
    /** Matches the failed writes that ext4 and XFS log. Device-mapper itself logs no failed requests. */
    private static final Pattern WRITEBACK =
            Pattern.compile("^Buffer I/O error on device (\\S+),|^(\\S+): writeback error on inode");

    private static final Deque<Entry> RECENT = new ArrayDeque<>();
    private static final Optional<KernelLog> KERNEL = open();
    private static long total;

    /**
     * @param device the kernel's name, such as {@code sdb}
     * @param sector 0 if unknown
     */
    public record Entry(String device, long sector, boolean write, String text) {
        /** Whether the request lay within the first {@code bytes} of a disk or partition. False for a file. */
        public boolean isOn(Path disk, long bytes) {
            return !Files.isRegularFile(disk)
                    && BlockStat.directory(disk)
                            .filter(sysfs -> isWithin(sysfs, bytes))
                            .isPresent();
        }

        boolean isWithin(Path sysfs, long bytes) {
            try {
                Path real = sysfs.toRealPath();
                if (real.endsWith(device)) {
                    return sector < bytes / 512;
                }
                if (!real.resolveSibling("").endsWith(device)) {
                    return false;
                }
                long offset = sector - number(real.resolve("start"));
                return offset >= 0 && offset < Math.min(bytes / 512, number(real.resolve("size")));
            } catch (IOException removed) {
                return false;
            }
        }

        private static long number(Path file) throws IOException {
            return Long.parseLong(Files.readString(file).strip());
        }
    }

    private long seen = Long.MAX_VALUE;

    /** The errors of all devices since the last call. The first call returns none. */
    public List<Entry> read() throws HostException {
        synchronized (RECENT) {
            update();
            long unseen = Math.max(0, total - seen);
            seen = total;
            return RECENT.stream().skip(Math.max(0, RECENT.size() - unseen)).toList();
        }
    }

    private static Optional<KernelLog> open() {
        try {
            return Optional.of(new KernelLog());
        } catch (IOException e) {
            LOG.warn("Disk errors that only the kernel logs will not be reported: {}", e.getMessage());
            return Optional.empty();
        }
    }

    private static void update() throws HostException {
        try {
            for (String message : KERNEL.isPresent() ? KERNEL.get().read() : List.<String>of()) {
                parse(message).ifPresent(entry -> {
                    RECENT.add(entry);
                    if (++total > REMEMBERED) {
                        RECENT.remove();
                    }
                });
            }
        } catch (IOException e) {
            throw new HostException(String.valueOf(e.getMessage()), e);
        }
    }

    static Optional<Entry> parse(String message) {
        Matcher request = REQUEST.matcher(message);
        if (request.find()) {
            return Optional.of(new Entry(
                    request.group(2),
                    Long.parseLong(request.group(3)),
                    !request.group(4).equals("READ"),
                    request.group(1) + " at sector " + request.group(3) + " of " + request.group(2)));
        }
        Matcher writeback = WRITEBACK.matcher(message);
        return writeback.find()
                ? Optional.of(new Entry(writeback.group(writeback.group(1) == null ? 2 : 1), 0, true, "I/O error"))
                : Optional.empty();
    }
}
