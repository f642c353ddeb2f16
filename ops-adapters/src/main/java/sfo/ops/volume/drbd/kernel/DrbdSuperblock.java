package sfo.ops.volume.drbd.kernel;

import java.nio.ByteBuffer;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.stream.LongStream;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.exec.Bundled;
import sfo.ops.exec.Exec;
import sfo.ops.volume.Backing;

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
}
