package sfo.ops.volume.drbd.kernel;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.IntBuffer;
import java.util.BitSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.stream.LongStream;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.exec.Bundled;
import sfo.ops.exec.Exec;
import sfo.ops.volume.Backing;
import sfo.ops.volume.Mirror;
import sfo.ops.volume.ResyncGate.Marks;

/**
 * The last block of a disk with internal metadata. It is read directly, because drbdmeta refuses an attached disk and prints the
 * whole bitmap.
 *
 * @param nodeId empty for DRBD 8.4, and before the first attach
 */
public record DrbdSuperblock(long currentUuid, Optional<Integer> nodeId) {
    private static final int BLOCK = 4096;
    private static final int UUID_OFFSET = 8;
    private static final int MAGIC_OFFSET = 60;
    private static final int NODE_ID_OFFSET = 92;
    private static final int MAGIC_8 = 0x8374026b;
    private static final int MAGIC_8_UNCLEAN = 0x8374026c;
    private static final int MAGIC_9 = 0x8374026d;

    private static final int SECTOR = 512;
    private static final int FLAGS = 56;
    private static final int BITMAP_OFFSET = 76;
    private static final int BYTES_PER_BIT = 80;
    /** Zero in the format of DRBD 8.4. DRBD 9 interleaves the peers' bitmaps, 32 bits at a time. */
    private static final int PEERS = 88;

    private static final int CRASHED_PRIMARY = 1 << 6;

    private static final long NEW_METADATA = 4;

    /** Empty if the disk does not end with DRBD's metadata. */
    public static Optional<DrbdSuperblock> read(Exec exec, Backing disk, Call call) throws HostException {
        String last = String.valueOf((disk.bytes() / BLOCK - 1) * BLOCK);
        Exec.Output dump =
                exec.run(call, Bundled.DISK_IO.path(), "hex", disk.path().toString(), last, String.valueOf(BLOCK));
        ByteBuffer block = ByteBuffer.wrap(HexFormat.of().parseHex(dump.out().strip()));
        if (block.capacity() < BLOCK) {
            throw new HostException(
                    "cannot read the end of " + disk.path() + ": " + dump.err().strip());
        }
        return parse(block);
    }

    /** @param block the disk's last 4 KiB */
    public static Optional<DrbdSuperblock> parse(ByteBuffer block) {
        int magic = block.getInt(MAGIC_OFFSET);
        return List.of(MAGIC_8, MAGIC_8_UNCLEAN, MAGIC_9).contains(magic)
                ? Optional.of(new DrbdSuperblock(
                        block.getLong(UUID_OFFSET),
                        Optional.of(block.getInt(NODE_ID_OFFSET)).filter(id -> magic == MAGIC_9 && id >= 0)))
                : Optional.empty();
    }

    /**
     * Whether the superblock's current UUID matches the output of {@code drbdadm get-gi}. Ignores the lowest bit, which
     * only records the role.
     */
    public boolean isOf(String identifiers) {
        return LongStream.of(currentUuid, currentUuid ^ 1)
                .mapToObj(HexFormat.of().withUpperCase()::toHexDigits)
                .anyMatch(identifiers::startsWith);
    }

    /**
     * Reads the bitmap, to which an attach adds the activity log of a crashed primary.
     *
     * @param distrusted whether a full copy was requested
     */
    public static Marks readBitmap(Backing disk, boolean blank, boolean distrusted) throws HostException {
        long end = (disk.bytes() / BLOCK - 1) * BLOCK;
        ByteBuffer superblock = bytesAt(disk, end, BLOCK);
        long start = end + (long) SECTOR * superblock.getInt(BITMAP_OFFSET);
        long perWord = (long) Integer.SIZE * superblock.getInt(BYTES_PER_BIT);
        int peers = Math.max(1, superblock.getInt(PEERS));
        Optional<DrbdSuperblock> parsed = parse(superblock);
        if (parsed.isEmpty() || start < 0 || perWord <= 0) {
            throw new HostException(disk.path() + " does not end with DRBD's metadata");
        }
        long bytes = disk.volume().bytes();
        long stop = Math.min(end, start + (bytes + perWord - 1) / perWord * peers * Integer.BYTES);
        BitSet pieces = new BitSet();
        long word = 0;
        for (long at = start; at < stop; at += Mirror.PIECE) {
            IntBuffer words = bytesAt(disk, at, (int) Math.min(Mirror.PIECE, stop - at))
                    .order(ByteOrder.LITTLE_ENDIAN)
                    .asIntBuffer();
            for (; words.hasRemaining(); word++) {
                if (words.get() != 0) {
                    long first = word / peers * perWord;
                    pieces.set(
                            (int) (first / Mirror.PIECE),
                            (int) ((Math.min(bytes, first + perWord) - 1) / Mirror.PIECE) + 1);
                }
            }
        }
        if (parsed.get().currentUuid() == NEW_METADATA) {
            // DRBD marks everything only when it connects.
            pieces.set(0, (int) ((bytes + Mirror.PIECE - 1) / Mirror.PIECE));
        }
        return new Marks(blank, distrusted || (superblock.getInt(FLAGS) & CRASHED_PRIMARY) != 0, pieces.toByteArray());
    }

    private static ByteBuffer bytesAt(Backing disk, long at, int bytes) throws HostException {
        return ByteBuffer.wrap(disk.read(at, bytes)
                .orElseThrow(() -> new HostException("cannot read DRBD's metadata on " + disk.path())));
    }
}
