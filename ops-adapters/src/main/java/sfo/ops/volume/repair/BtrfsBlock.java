package sfo.ops.volume.repair;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.zip.CRC32C;

/**
 * A part of the device that btrfs uses and can verify.
 *
 * @param at the offset on the device
 * @param logical the address within btrfs
 * @param expected the CRC-32C of file data, or the generation of a tree block, which contains its own checksum
 */
record BtrfsBlock(long at, int bytes, long logical, boolean tree, long expected) implements Block {
    private static final int TREE_CHECKSUM_BYTES = 32;
    private static final int TREE_ADDRESS = 48;
    private static final int TREE_GENERATION = 80;

    @Override
    public boolean matches(byte[] content) {
        int from = tree ? TREE_CHECKSUM_BYTES : 0;
        CRC32C crc = new CRC32C();
        crc.update(content, from, bytes - from);
        if (!tree) {
            return crc.getValue() == expected;
        }
        ByteBuffer header = ByteBuffer.wrap(content).order(ByteOrder.LITTLE_ENDIAN);
        return header.getInt(0) == (int) crc.getValue()
                && header.getLong(TREE_ADDRESS) == logical
                && header.getLong(TREE_GENERATION) == expected;
    }
}
