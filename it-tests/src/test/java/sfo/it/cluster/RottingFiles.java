package sfo.it.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.RandomAccessFile;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;

/** Files of one block each, which can be damaged and inspected on a member's disk without its knowledge. */
public final class RottingFiles {
    private static final int BLOCK = 4096;

    private record Stored(String content, long offset) {}

    private final Cluster cluster;
    private final Map<String, Stored> files = new LinkedHashMap<>();

    public RottingFiles(Cluster cluster) {
        this.cluster = cluster;
    }

    /** Returns the file's path, once both disks have it. Its content is random, so that ZFS does not compress it. */
    public String write(Node active) {
        String path = Cluster.TANK + "/data/photo" + files.size();
        String text = new Random(files.size())
                .ints(BLOCK, '0', 'z' + 1)
                .collect(StringBuilder::new, StringBuilder::appendCodePoint, StringBuilder::append)
                .toString();
        byte[] content = text.getBytes(StandardCharsets.US_ASCII);
        active.sh("printf %s '" + text + "' >" + path + "; sync -f " + path);
        long offset = Wait.until("the disk has " + path, () -> find(active, content), found -> found >= 0);
        files.put(path, new Stored(text, offset));
        cluster.members().forEach(member -> Wait.until(member + " has " + path, () -> isIntact(member, path)));
        return path;
    }

    private static long find(Node member, byte[] content) throws IOException {
        try (RandomAccessFile platter = platter(member)) {
            byte[] block = new byte[BLOCK];
            for (long at = 0; platter.read(block) == BLOCK; at += BLOCK) {
                if (Arrays.equals(block, content)) {
                    return at;
                }
            }
            return -1;
        }
    }

    public void rot(Node member, String path) {
        try (RandomAccessFile platter = platter(member)) {
            platter.seek(stored(path).offset + 100);
            platter.write('!');
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        assertThat(isIntact(member, path)).isFalse();
    }

    public int count() {
        return files.size();
    }

    public List<String> damagedOn(Node member) {
        return files.keySet().stream().filter(path -> !isIntact(member, path)).toList();
    }

    /** Reads the file through the file system, and past the page cache if the appliance has a kernel of its own. */
    public boolean isReadable(Node active, String path) {
        return active.sh("dd if=%s iflag=nocache count=0 status=none; cat %<s || :".formatted(path))
                .contains(stored(path).content);
    }

    private boolean isIntact(Node member, String path) {
        try (RandomAccessFile platter = platter(member)) {
            byte[] block = new byte[BLOCK];
            platter.seek(stored(path).offset);
            platter.readFully(block);
            return Arrays.equals(block, stored(path).content.getBytes(StandardCharsets.US_ASCII));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private Stored stored(String path) {
        return Objects.requireNonNull(files.get(path), path);
    }

    private static RandomAccessFile platter(Node member) throws IOException {
        return new RandomAccessFile(member.disk().drive().platter().toFile(), "rw");
    }
}
