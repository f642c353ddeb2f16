package sfo.ops.volume.drbd.kernel;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.IntBuffer;
import java.util.BitSet;
import java.util.Optional;
import sfo.ops.api.HostException;
import sfo.ops.volume.Backing;
import sfo.ops.volume.Mirror;
import sfo.ops.volume.ResyncGate.Marks;

/** Reads the bitmap in a disk's internal metadata, to which an attach adds the activity log of a crashed primary. */
public final class DrbdBitmap {
    private static final int BLOCK = 4096;
    private static final int SECTOR = 512;
    private static final int FLAGS = 56;
    private static final int BITMAP_OFFSET = 76;
    private static final int BYTES_PER_BIT = 80;
    /** Zero in the format of DRBD 8.4. DRBD 9 interleaves the peers' bitmaps, 32 bits at a time. */
    private static final int PEERS = 88;

    private static final int CRASHED_PRIMARY = 1 << 6;

    private static final long NEW_METADATA = 4;

    private DrbdBitmap() {}

    /** @param distrusted whether a full copy was requested */
    public static Marks read(Backing disk, boolean blank, boolean distrusted) throws HostException {
        long end = (disk.bytes() / BLOCK - 1) * BLOCK;
        ByteBuffer superblock = read(disk, end, BLOCK);
        long start = end + (long) SECTOR * superblock.getInt(BITMAP_OFFSET);
        long perWord = (long) Integer.SIZE * superblock.getInt(BYTES_PER_BIT);
        int peers = Math.max(1, superblock.getInt(PEERS));
        Optional<DrbdSuperblock> parsed = DrbdSuperblock.parse(superblock);
        if (parsed.isEmpty() || start < 0 || perWord <= 0) {
            throw new HostException(disk.path() + " does not end with DRBD's metadata");
        }
        long bytes = disk.volume().bytes();
        long stop = Math.min(end, start + (bytes + perWord - 1) / perWord * peers * Integer.BYTES);
        BitSet pieces = new BitSet();
        long word = 0;
        for (long at = start; at < stop; at += Mirror.PIECE) {
            IntBuffer words = read(disk, at, (int) Math.min(Mirror.PIECE, stop - at))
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

    private static ByteBuffer read(Backing disk, long at, int bytes) throws HostException {
        return ByteBuffer.wrap(disk.read(at, bytes)
                .orElseThrow(() -> new HostException("cannot read DRBD's metadata on " + disk.path())));
    }
}
