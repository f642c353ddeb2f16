package sfo.testing;

import java.io.Closeable;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.Map;

/** A disk's volatile write cache in front of a file. Closing it discards what was not flushed. Not thread-safe. */
final class WriteCache implements Closeable {
    static final int BLOCK = 4096;
    private static final int CAPACITY_BLOCKS = (64 << 20) / BLOCK;

    private final Map<Long, byte[]> dirty = new LinkedHashMap<>();
    private final RandomAccessFile platter;

    WriteCache(Path file) throws IOException {
        platter = new RandomAccessFile(file.toFile(), "rw");
    }

    byte[] read(long offset, int length) throws IOException {
        byte[] data = new byte[length];
        for (int done = 0; done < length; ) {
            int start = (int) ((offset + done) % BLOCK);
            int count = Math.min(BLOCK - start, length - done);
            System.arraycopy(block((offset + done) / BLOCK), start, data, done, count);
            done += count;
        }
        return data;
    }

    void write(long offset, byte[] data) throws IOException {
        for (int done = 0; done < data.length; ) {
            long number = (offset + done) / BLOCK;
            int start = (int) ((offset + done) % BLOCK);
            int count = Math.min(BLOCK - start, data.length - done);
            byte[] block = count == BLOCK ? new byte[BLOCK] : block(number);
            System.arraycopy(data, done, block, start, count);
            dirty.put(number, block);
            done += count;
        }
        writeBackTo(CAPACITY_BLOCKS);
    }

    /** Zeroes a range. Skips blocks that are already zero, so that the file stays sparse. */
    void zero(long offset, long length) throws IOException {
        for (long done = 0; done < length; done += BLOCK) {
            byte[] zeros = new byte[(int) Math.min(BLOCK, length - done)];
            if (!Arrays.equals(read(offset + done, zeros.length), zeros)) {
                write(offset + done, zeros);
            }
        }
    }

    void flush() throws IOException {
        writeBackTo(0);
    }

    private void writeBackTo(int remaining) throws IOException {
        for (var oldest = dirty.entrySet().iterator(); dirty.size() > remaining; oldest.remove()) {
            Map.Entry<Long, byte[]> block = oldest.next();
            platter.seek(block.getKey() * BLOCK);
            platter.write(block.getValue());
        }
    }

    private byte[] block(long number) throws IOException {
        byte[] block = dirty.get(number);
        if (block == null) {
            block = new byte[BLOCK];
            platter.seek(number * BLOCK);
            platter.readFully(block);
        }
        return block;
    }

    @Override
    public void close() throws IOException {
        platter.close();
    }
}
