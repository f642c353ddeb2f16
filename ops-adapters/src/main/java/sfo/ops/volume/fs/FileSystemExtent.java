package sfo.ops.volume.fs;

import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.OptionalLong;
import sfo.ops.api.HostException;

/** Reads a file system's superblock to find out how much of the device the file system occupies. */
public final class FileSystemExtent {
    private static final int EXT4 = 1024;
    private static final int EXT4_MAGIC = 0xEF53;
    private static final int EXT4_64BIT = 0x80;
    private static final int XFS_MAGIC = 0x58465342;
    private static final int BTRFS = 64 << 10;
    private static final long BTRFS_MAGIC = 0x4D5F53665248425FL;

    private FileSystemExtent() {}

    /** The file system's size in bytes; empty unless the device holds ext4, XFS or btrfs. */
    public static OptionalLong of(Path device) throws HostException {
        ByteBuffer head = ByteBuffer.allocate(BTRFS + 4096);
        try (InputStream in = Files.newInputStream(device)) {
            head.put(in.readNBytes(head.capacity()));
        } catch (IOException e) {
            throw new HostException("cannot read " + device + ": " + e.getMessage(), e);
        }
        if (head.getInt(0) == XFS_MAGIC) {
            return OptionalLong.of(head.getInt(4) * head.getLong(8));
        }
        head.order(ByteOrder.LITTLE_ENDIAN);
        if (Short.toUnsignedInt(head.getShort(EXT4 + 0x38)) == EXT4_MAGIC) {
            long high = (head.getInt(EXT4 + 0x60) & EXT4_64BIT) == 0 ? 0 : head.getInt(EXT4 + 0x150);
            long blocks = high << 32 | Integer.toUnsignedLong(head.getInt(EXT4 + 4));
            return OptionalLong.of(blocks << (10 + head.getInt(EXT4 + 0x18)));
        }
        return head.getLong(BTRFS + 0x40) == BTRFS_MAGIC
                ? OptionalLong.of(head.getLong(BTRFS + 0x70))
                : OptionalLong.empty();
    }
}
