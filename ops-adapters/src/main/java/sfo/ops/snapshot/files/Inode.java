package sfo.ops.snapshot.files;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Instant;
import java.util.Map;
import java.util.Objects;
import java.util.function.Function;

/**
 * The result of lstat(2). Comparing a live file's result with the snapshot's shows whether the file has changed. This
 * uses the change time, because a client can set the modification time back.
 */
public record Inode(long number, int mode, int links, long size, Instant changed) {
    static final Inode ABSENT = new Inode(0, 0, 0, 0, Instant.EPOCH);

    static final int TYPE = 0xf000;
    static final int DIRECTORY = 0x4000;
    static final int REGULAR = 0x8000;

    public static Inode of(Path file) throws IOException {
        try {
            Map<String, Object> all =
                    Files.readAttributes(file, "unix:ino,mode,nlink,size,ctime", LinkOption.NOFOLLOW_LINKS);
            Function<String, Object> value = name -> Objects.requireNonNull(all.get(name));
            return new Inode(
                    (long) value.apply("ino"),
                    (int) value.apply("mode"),
                    (int) value.apply("nlink"),
                    (long) value.apply("size"),
                    ((FileTime) value.apply("ctime")).toInstant());
        } catch (NoSuchFileException absent) {
            return ABSENT;
        }
    }

    public boolean exists() {
        return mode != 0;
    }

    public boolean isDirectory() {
        return (mode & TYPE) == DIRECTORY;
    }

    public boolean isFile() {
        return (mode & TYPE) == REGULAR;
    }

    public boolean isLinked() {
        return !isDirectory() && links > 1;
    }
}
