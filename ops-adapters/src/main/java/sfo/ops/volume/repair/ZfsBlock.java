package sfo.ops.volume.repair;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.IntBuffer;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import sfo.ops.volume.Mirror;

/**
 * A record of a file in a ZFS pool.
 *
 * @param checked how many of its bytes the checksum covers
 * @param fletcher the four sums of fletcher4, which is ZFS's default checksum
 */
record ZfsBlock(long at, int bytes, int checked, List<Long> fletcher) implements Block {
    /** Addresses in a pool begin after the labels and the boot area. */
    private static final long LABELS = 4L << 20;

    /** ZFS keeps several copies of metadata and repairs it itself. Encryption truncates the checksum. */
    private static final Pattern POINTER = Pattern.compile(
            " *\\p{XDigit}+ +L0 DVA\\[0]=<0:(?<at>\\p{XDigit}{1,15}):(?<bytes>\\p{XDigit}{1,7})> \\[L0 (?:ZFS plain file|zvol object)]"
                    + " fletcher4 \\S+ (?:unencrypted )?LE contiguous \\w+ single size=\\p{XDigit}+L/(?<checked>\\p{XDigit}{1,7})P"
                    + " .* cksum=(?<sums>\\p{XDigit}{1,16}(?::\\p{XDigit}{1,16}){3})");

    /** Parses a block pointer as zdb prints it. Empty for other lines, and for blocks that the agent cannot verify. */
    static Optional<ZfsBlock> parse(String line) {
        Matcher found = POINTER.matcher(line);
        if (!found.matches()) {
            return Optional.empty();
        }
        return Optional.of(new ZfsBlock(
                        LABELS + Long.parseLong(found.group("at"), 16),
                        Integer.parseInt(found.group("bytes"), 16),
                        Integer.parseInt(found.group("checked"), 16),
                        Stream.of(found.group("sums").split(":"))
                                .map(sum -> Long.parseUnsignedLong(sum, 16))
                                .toList()))
                .filter(it -> (it.at | it.bytes) % SavedBlocks.BLOCK == 0)
                .filter(it -> it.checked <= it.bytes && it.bytes <= Mirror.PIECE);
    }

    @Override
    public boolean tree() {
        return false;
    }

    @Override
    public boolean matches(byte[] content) {
        IntBuffer words = ByteBuffer.wrap(content, 0, checked)
                .order(ByteOrder.LITTLE_ENDIAN)
                .asIntBuffer();
        long first = 0;
        long second = 0;
        long third = 0;
        long fourth = 0;
        while (words.hasRemaining()) {
            first += Integer.toUnsignedLong(words.get());
            second += first;
            third += second;
            fourth += third;
        }
        return fletcher.equals(List.of(first, second, third, fourth));
    }
}
