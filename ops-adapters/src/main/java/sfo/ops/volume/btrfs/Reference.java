package sfo.ops.volume.btrfs;

import com.sun.jna.Memory;
import com.sun.jna.Pointer;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.ArrayList;
import java.util.List;
import sfo.ops.api.HostException;

/** A file that uses an address, and the offset of that address in the file. */
public record Reference(long subvolume, long inode, long offset) {
    private static final long LOGICAL_INO_V2 = 0xC038943BL;
    private static final long IGNORE_OFFSET = 1;
    private static final int RESULT_BYTES = 64 << 10;

    /**
     * Finds the first 2,730 references. Free space and metadata have none.
     *
     * @param wholeExtent whether to include the files that use only other parts of the extent at this address
     */
    public static List<Reference> to(long logical, boolean wholeExtent, TreeCursor.Requests requests)
            throws HostException {
        try (Memory result = new Memory(RESULT_BYTES)) {
            ByteBuffer query = ByteBuffer.allocate(56).order(ByteOrder.LITTLE_ENDIAN);
            query.putLong(0, logical).putLong(8, RESULT_BYTES);
            query.putLong(40, wholeExtent ? IGNORE_OFFSET : 0).putLong(48, Pointer.nativeValue(result));
            List<Reference> found = new ArrayList<>();
            if (requests.send(LOGICAL_INO_V2, query)) {
                for (long at = 16; at < 16 + 8L * result.getInt(8); at += 24) {
                    found.add(new Reference(result.getLong(at + 16), result.getLong(at), result.getLong(at + 8)));
                }
            }
            return found;
        }
    }
}
