package sfo.ops.volume.disk;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.StandardOpenOption;
import java.util.Optional;
import java.util.stream.LongStream;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.volume.Backing;

/**
 * Tells a blank disk from one that holds data without a signature, such as an encrypted container or a raw database.
 * Reads fewer than 200 samples of 1 MiB, whatever the disk's size.
 */
public record DiskSamples(Backing disk) {
    private static final int MEBIBYTE = 1 << 20;
    private static final int ALIGNMENT = 4096;
    private static final int AT_START = 16;
    private static final int AT_END = 4;
    private static final int SPREAD = 128;

    /** The samples' offsets. Powers of two cover a large disk of which only the first part has been used. */
    static long[] offsets(long bytes) {
        long count = (bytes + MEBIBYTE - 1) / MEBIBYTE;
        LongStream ends = LongStream.concat(LongStream.range(0, AT_START), LongStream.range(count - AT_END, count));
        LongStream between = LongStream.concat(
                LongStream.iterate(AT_START, index -> index < count, index -> 2 * index),
                LongStream.range(0, SPREAD).map(index -> index * count / SPREAD));
        return LongStream.concat(ends, between)
                .filter(index -> index >= 0 && index < count)
                .distinct()
                .sorted()
                .map(index -> index * MEBIBYTE)
                .toArray();
    }

    /**
     * Describes the first data that the samples contain; empty if the disk is blank.
     *
     * @throws HostException if a sample cannot be read
     */
    public Optional<String> data(Call call) throws HostException {
        return dataBefore(disk.bytes(), call);
    }

    /** As {@link #data}, for the first {@code end} bytes. */
    public Optional<String> dataBefore(long end, Call call) throws HostException {
        ByteBuffer sample = newSample();
        try (FileChannel channel = disk.open()) {
            for (long offset : offsets(end)) {
                call.check("looking for data on " + disk.path());
                if (!isBlank(channel, sample, offset, end)) {
                    return Optional.of("data without a known signature at " + offset / MEBIBYTE + " MiB");
                }
            }
            return Optional.empty();
        } catch (IOException e) {
            throw new HostException("cannot tell whether " + disk.path() + " holds data: " + e.getMessage(), e);
        }
    }

    /** Zeroes the samples from {@code start} on, so that the disk counts as blank there until it is written again. */
    public void eraseFrom(long start, Call call) throws HostException {
        long end = disk.bytes();
        ByteBuffer sample = newSample();
        try (FileChannel reader = disk.open();
                FileChannel writer = FileChannel.open(disk.path(), StandardOpenOption.WRITE)) {
            for (long offset : offsets(end)) {
                call.check("erasing " + disk.path());
                if (offset >= start && needsErasing(reader, sample, offset, end)) {
                    ByteBuffer zeros = ByteBuffer.allocate((int) Math.min(MEBIBYTE, end - offset));
                    while (zeros.hasRemaining()) {
                        writer.write(zeros, offset + zeros.position());
                    }
                }
            }
            writer.force(false);
        } catch (IOException e) {
            throw new HostException("cannot erase " + disk.path() + ": " + e.getMessage(), e);
        }
    }

    /** Writing a blank sample would allocate space on a thin device. Writing an unreadable one may repair it. */
    private static boolean needsErasing(FileChannel channel, ByteBuffer sample, long offset, long end) {
        try {
            return !isBlank(channel, sample, offset, end);
        } catch (IOException unreadable) {
            return true;
        }
    }

    private static ByteBuffer newSample() {
        return ByteBuffer.allocateDirect(MEBIBYTE + ALIGNMENT).alignedSlice(ALIGNMENT);
    }

    /** Whether all bits are 0, or all are 1 as in some erased flash memory. */
    private static boolean isBlank(FileChannel channel, ByteBuffer sample, long offset, long end) throws IOException {
        int length = (int) Math.min(MEBIBYTE, end - offset);
        sample.clear().limit(MEBIBYTE);
        while (sample.position() < length) {
            if (channel.read(sample, offset + sample.position()) < 0) {
                throw new IOException("unexpected end at " + (offset + sample.position()) + " bytes");
            }
        }
        byte first = sample.get(0);
        return (first == 0 || first == -1) && sample.slice(0, length - 1).mismatch(sample.slice(1, length - 1)) < 0;
    }
}
