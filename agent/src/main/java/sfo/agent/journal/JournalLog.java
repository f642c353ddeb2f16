package sfo.agent.journal;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.UnaryOperator;
import java.util.zip.CRC32C;
import sfo.ops.exec.Durable;

/**
 * A LevelDB log file, which holds the writes that are not yet in a table. LevelDB's own repair does not verify the
 * log's checksums, so it accepts a partly written or altered event. This class removes such events before that repair.
 *
 * <p>The file consists of 32 KiB blocks of fragments. Each fragment has a checksum, a length, a type (full, first,
 * middle, last) and data. The rest of a block is zeros if it is too small for a header or was never written.
 */
final class JournalLog {
    private static final int BLOCK = 32 << 10;
    private static final int HEADER = 7;
    private static final byte WHOLE = 1;
    private static final byte FIRST = 2;
    private static final byte MIDDLE = 3;
    private static final byte LAST = 4;

    /** A physical fragment of a log record. */
    private record Fragment(int at, int length, byte kind, boolean good) {
        int end() {
            return at + HEADER + length;
        }

        boolean goesOn() {
            return good && (kind == FIRST || kind == MIDDLE);
        }
    }

    private JournalLog() {}

    /** Applies a change to each record of an intact log. Also works on a manifest, which has the same format. */
    static void rewriteIfIntact(Path log, UnaryOperator<byte[]> change) throws IOException {
        List<byte[]> records = new ArrayList<>();
        if (read(Files.readAllBytes(log), records)) {
            Durable.write(log, written(records.stream().map(change).toList()));
        }
    }

    static boolean isIntact(Path log) throws IOException {
        return read(Files.readAllBytes(log), new ArrayList<>());
    }

    /** Rewrites the log with only its complete and intact records, in order. */
    static void keepWhatIsGood(Path log) throws IOException {
        List<byte[]> good = new ArrayList<>();
        if (!read(Files.readAllBytes(log), good)) {
            Durable.write(log, written(good));
        }
    }

    /**
     * Removes the last record if a crash truncated it, in which case it was never acknowledged. A complete but corrupt
     * record is left, because it means that data was lost.
     *
     * @return whether a record was removed
     */
    static boolean dropUnfinished(Path log) throws IOException {
        byte[] bytes = Files.readAllBytes(log);
        List<Fragment> all = fragments(bytes);
        int first = all.size() - 1;
        if (first < 0 || !(all.get(first).goesOn() || isTorn(bytes, all.get(first)))) {
            return false;
        }
        while (first > 0 && all.get(first - 1).goesOn()) {
            first--;
        }
        Durable.write(log, Arrays.copyOf(bytes, all.get(first).at()));
        return true;
    }

    /** Whether a crash cut the fragment short: it is shorter than its header says, and contains no intact fragment. */
    private static boolean isTorn(byte[] bytes, Fragment last) {
        int written = bytes.length;
        while (written > last.at() && bytes[written - 1] == 0) {
            written--;
        }
        if (last.good() || last.end() <= written) {
            return false;
        }
        // Try the checksum at every possible end. It does not cover the length field, so a match means that the
        // fragment is complete and only its length is corrupt.
        CRC32C crc = new CRC32C();
        for (int i = last.at() + 6; i < written; i++) {
            crc.update(bytes[i]);
            if (log(bytes).getInt(last.at()) == masked(crc)) {
                return false;
            }
        }
        // Look for intact fragments within the claimed length. They show that the length is corrupt.
        for (int at = last.at() + 1; at + HEADER < written; at++) {
            int length = length(bytes, at);
            if (length > 0 && at + HEADER + length <= written && isGood(bytes, at, length)) {
                return false;
            }
        }
        return true;
    }

    private static List<Fragment> fragments(byte[] bytes) {
        List<Fragment> all = new ArrayList<>();
        for (int block = 0; block < bytes.length; block += BLOCK) {
            int end = Math.min(block + BLOCK, bytes.length);
            int at = block;
            while (at + HEADER <= end && !isZeros(bytes, at)) {
                int length = length(bytes, at);
                boolean fits = at + HEADER + length <= end;
                all.add(new Fragment(at, length, bytes[at + 6], fits && isGood(bytes, at, length)));
                // Without a valid length, the next fragment cannot be located in this block.
                at = fits ? at + HEADER + length : end;
            }
            if (at < end && at + HEADER > end && end < block + BLOCK) {
                // The file ends in the middle of a header.
                all.add(new Fragment(at, 0, (byte) 0, false));
            }
        }
        return all;
    }

    private static ByteBuffer log(byte[] bytes) {
        return ByteBuffer.wrap(bytes).order(ByteOrder.LITTLE_ENDIAN);
    }

    private static boolean isZeros(byte[] bytes, int at) {
        return length(bytes, at) == 0 && bytes[at + 6] == 0;
    }

    /** The length of a fragment's data. */
    private static int length(byte[] bytes, int at) {
        return Short.toUnsignedInt(log(bytes).getShort(at + 4));
    }

    private static boolean isGood(byte[] bytes, int at, int length) {
        return log(bytes).getInt(at) == checksum(bytes, at + 6, 1 + length);
    }

    /** @return whether the whole log is intact */
    private static boolean read(byte[] bytes, List<byte[]> good) {
        boolean all = true;
        ByteArrayOutputStream begun = new ByteArrayOutputStream();
        boolean open = false;
        for (Fragment one : fragments(bytes)) {
            if (!one.good()) {
                all = false;
                open = false;
                continue;
            }
            if (one.kind() == WHOLE || one.kind() == FIRST) {
                all &= !open;
                begun.reset();
                open = true;
            }
            all &= open;
            begun.write(bytes, one.at() + HEADER, one.length());
            if (open && !one.goesOn()) {
                good.add(begun.toByteArray());
                open = false;
            }
        }
        return all && !open;
    }

    private static byte[] written(List<byte[]> records) {
        ByteArrayOutputStream log = new ByteArrayOutputStream();
        for (byte[] bytes : records) {
            int from = 0;
            do {
                int room = BLOCK - log.size() % BLOCK;
                if (room < HEADER) {
                    log.write(new byte[room], 0, room);
                    room = BLOCK;
                }
                int length = Math.min(bytes.length - from, room - HEADER);
                boolean last = from + length == bytes.length;
                byte kind = from == 0 ? (last ? WHOLE : FIRST) : last ? LAST : MIDDLE;
                byte[] fragment = new byte[HEADER + length];
                ByteBuffer header = ByteBuffer.wrap(fragment).order(ByteOrder.LITTLE_ENDIAN);
                header.putShort(4, (short) length).put(6, kind);
                System.arraycopy(bytes, from, fragment, HEADER, length);
                header.putInt(0, checksum(fragment, 6, 1 + length));
                log.write(fragment, 0, fragment.length);
                from += length;
            } while (from < bytes.length);
        }
        return log.toByteArray();
    }

    private static int checksum(byte[] bytes, int from, int length) {
        CRC32C crc = new CRC32C();
        crc.update(bytes, from, length);
        return masked(crc);
    }

    /** The checksum in LevelDB's masked form. */
    private static int masked(CRC32C crc) {
        return Integer.rotateRight((int) crc.getValue(), 15) + 0xa282ead8;
    }
}
