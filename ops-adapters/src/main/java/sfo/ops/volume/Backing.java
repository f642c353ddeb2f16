package sfo.ops.volume;

import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.OpenOption;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.zip.CRC32;
import java.util.zip.CRC32C;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.api.Io;
import sfo.ops.exec.Durable;
import sfo.ops.exec.Exec;
import sfo.ops.exec.Native;
import sfo.ops.volume.fs.CreatedDirectories;
import sfo.ops.volume.fs.LoopDevices;
import sfo.ops.volume.fs.Mounts;
import sfo.protocol.model.Volume;

/** The file or block device that stores a volume's data. */
public record Backing(Path path, Volume volume) {
    /** An alignment for direct I/O that suits all current disks. */
    private static final int BLOCK = 4096;

    private static final int S_IFMT = 0xF000;
    private static final int S_IFBLK = 0x6000;

    private static final ThreadLocal<ByteBuffer> BUFFER = ThreadLocal.withInitial(() -> ByteBuffer.allocate(0));

    private static final long HOLE_CHECKSUM = sum(ByteBuffer.allocate(Mirror.PIECE));

    /** @throws HostException unless the path names a file, a block device that is large enough, or a place for a new file */
    public void check() throws HostException {
        try {
            if (!Files.exists(path)) {
                if (Files.isSymbolicLink(path)
                        || CreatedDirectories.nearest(path).toRealPath().startsWith("/dev")) {
                    throw new HostException(
                            "device " + path + " does not exist; to list the disks, run: ls -l /dev/disk/by-id");
                }
                return;
            }
            if (!Files.isRegularFile(path)) {
                if (((int) Files.getAttribute(path, "unix:mode") & S_IFMT) != S_IFBLK) {
                    throw new HostException(path + " is neither a block device nor a regular file");
                }
                needLargeEnough();
            }
        } catch (IOException e) {
            throw new HostException("cannot inspect " + path + ": " + e.getMessage(), e);
        }
    }

    /** Describes the signatures on a device; empty if it has none. */
    public String signatures(Exec exec, Call call) throws HostException {
        return exec.need(call, "wipefs", "--noheadings", "--output", "TYPE,LABEL", "--", path.toString())
                .lines()
                .map(line -> line.strip().replaceAll(" +", " "))
                .distinct()
                .collect(Collectors.joining(", "));
    }

    public void wipeSignatures(Exec exec, Call call) throws HostException {
        // Without --force, wipefs leaves a partition table inside a partition.
        exec.need(call, "wipefs", "--all", "--force", "--", path.toString());
    }

    /** Throws if a mount, a loop device, the kernel or any process uses the backing. */
    public void needUnused() throws HostException {
        Optional<String> use = DeviceUsers.of(path);
        if (use.isPresent()) {
            throw new HostException(path + " is in use: " + use.get());
        }
    }

    /** Whether the file exists and is not entirely sparse. */
    public boolean hasData() throws HostException {
        return Io.TERSE.get(
                "cannot read " + path, () -> Files.exists(path) && Native.nextData(path, 0) != Long.MAX_VALUE);
    }

    /** The size of the file or device, which may exceed that of the volume. */
    public long bytes() throws HostException {
        try (FileChannel channel = FileChannel.open(path, StandardOpenOption.READ)) {
            return channel.size();
        } catch (IOException e) {
            throw new HostException("cannot read " + path + ": " + e.getMessage(), e);
        }
    }

    /** The space that the file takes on its file system. */
    public long allocatedBytes(Exec exec, Call call) throws HostException {
        return 512
                * Long.parseLong(exec.need(call, "stat", "-L", "-c", "%b", path.toString())
                        .strip());
    }

    public void needLargeEnough() throws HostException {
        long bytes = bytes();
        if (bytes < volume.bytes()) {
            throw new HostException(
                    path + " has " + bytes + " bytes; volume " + volume.name() + " needs " + volume.bytes());
        }
    }

    /** Creates a durable sparse file of the volume's size. Does nothing for a device. */
    public void make() throws HostException {
        if (isDevice()) {
            return;
        }
        Io.TERSE.run("cannot create " + path, () -> {
            Path folder = path.toAbsolutePath().getParent();
            if (folder == null) {
                throw new IOException("the path has no parent directory");
            }
            Files.createDirectories(folder);
            try (RandomAccessFile file = new RandomAccessFile(path.toFile(), "rw")) {
                closeToOthers(path);
                file.setLength(Math.max(file.length(), volume.bytes()));
                file.getFD().sync();
            }
            Durable.sync(folder);
        });
    }

    /** Closes the file and its split-brain copies, which earlier releases created readable for everyone. */
    public void closeToOthers() throws HostException {
        if (Files.isRegularFile(path)) {
            Io.TYPED.run("cannot close " + path + " to local accounts", () -> {
                closeToOthers(path);
                for (Path copy : SplitBrainCopy.in(path.toAbsolutePath().resolveSibling(""), volume.name())) {
                    closeToOthers(copy);
                }
            });
        }
    }

    /** Keeps local accounts from reading an image of a volume. Does nothing for a device or a missing file. */
    static void closeToOthers(Path image) throws IOException {
        int mode = Files.isRegularFile(image) ? (int) Files.getAttribute(image, "unix:mode") : 0;
        if ((mode & 0077) != 0) {
            Files.setAttribute(image, "unix:mode", mode & 0700);
        }
    }

    /** Removes a file; a device stays as it is. */
    public void remove() throws HostException {
        Io.TERSE.run("cannot remove " + path, () -> {
            if (Files.isRegularFile(path, LinkOption.NOFOLLOW_LINKS)) {
                Durable.delete(path);
            }
        });
    }

    /** Throws unless the backing exists and nothing else is using it. */
    public void needOpenable() throws HostException {
        if (!Files.exists(path)) {
            throw new HostException(
                    "the backing storage of volume " + volume.name() + ", " + path + ", does not exist");
        }
        needFree();
    }

    /**
     * Throws if the host uses the backing directly, for example through a mount from fstab. The host's writes would
     * bypass the mirror.
     */
    public void needFree() throws HostException {
        if (isUsed()) {
            throw new HostException(
                    "the backing storage of volume " + volume.name() + ", " + path
                            + ", is in use by this host, bypassing the mirror; unmount it (see: lsblk) and remove it from the boot configuration, such as /etc/fstab");
        }
    }

    /** Whether the device is claimed exclusively, or the file is mounted or has a writable loop device. */
    public boolean isUsed() throws HostException {
        return Io.TERSE.get(
                "cannot determine what is using " + path,
                () -> isDevice() ? Native.isUsed(path) : !Mounts.of(path).isEmpty() || hasWritableLoop());
    }

    public boolean hasWritableLoop() throws HostException {
        return Files.isRegularFile(path)
                && LoopDevices.over(realPath()).stream().anyMatch(LoopDevices::isWritable);
    }

    /** A cheaper {@link #hasWritableLoop} for periodic probes. It may miss a new loop device until the next probe. */
    public boolean hadWritableLoop() throws HostException {
        return Files.isRegularFile(path)
                && LoopDevices.recentlyOver(realPath()).stream().anyMatch(LoopDevices::isWritable);
    }

    private Path realPath() throws HostException {
        return Io.TERSE.get("cannot resolve " + path, path::toRealPath);
    }

    /** Implements {@link Mirror#sums}, with direct I/O if the file system supports it. */
    public List<Long> sums(long first, int count, Call call) throws HostException {
        List<Long> sums = new ArrayList<>();
        try (FileChannel channel = open()) {
            ByteBuffer piece = ByteBuffer.allocateDirect(Mirror.PIECE + BLOCK).alignedSlice(BLOCK);
            long data = 0;
            for (long at = first * Mirror.PIECE; sums.size() < count && at < volume.bytes(); at += Mirror.PIECE) {
                call.check("reading " + path);
                if (data <= at) {
                    data = isDevice() ? at : Native.nextData(path, at);
                }
                if (data >= at + Mirror.PIECE && at + Mirror.PIECE <= volume.bytes()) {
                    sums.add(HOLE_CHECKSUM);
                    continue;
                }
                piece.clear().limit(Mirror.PIECE);
                while (piece.hasRemaining() && at + piece.position() < volume.bytes()) {
                    if (channel.read(piece, at + piece.position()) < 0) {
                        throw new IOException("unexpected end of file at " + (at + piece.position()) + " bytes");
                    }
                }
                // Stop at the end of the volume, because the device may be larger.
                piece.flip().limit((int) Math.min(piece.limit(), volume.bytes() - at));
                sums.add(sum(piece));
            }
        } catch (IOException e) {
            throw new HostException("cannot read " + path + ": " + e.getMessage(), e);
        }
        return sums;
    }

    /** Reads whole blocks, bypassing the cache if possible. Returns empty if the disk fails the read. */
    public Optional<byte[]> read(long at, int bytes) throws HostException {
        try (FileChannel channel = open()) {
            ByteBuffer buffer = aligned(bytes);
            try {
                while (buffer.position() < bytes) {
                    if (channel.read(buffer, at + buffer.position()) < 0) {
                        return Optional.empty();
                    }
                }
            } catch (IOException e) {
                if (e.getClass() != IOException.class || at % BLOCK != 0) {
                    throw e;
                }
                return Optional.empty();
            }
            byte[] content = new byte[bytes];
            buffer.get(0, content);
            return Optional.of(content);
        } catch (IOException e) {
            throw new HostException("cannot read " + path + ": " + e, e);
        }
    }

    /** Writes whole blocks durably. A mounted file is read through its cache, and a mounted device is not. */
    public void write(long at, byte[] content) throws HostException {
        Set<OpenOption> options = new HashSet<>(Set.of(StandardOpenOption.WRITE, StandardOpenOption.DSYNC));
        direct().filter(any -> isDevice()).ifPresent(options::add);
        try (FileChannel channel = FileChannel.open(path, options)) {
            ByteBuffer buffer = aligned(content.length).put(content).flip();
            while (buffer.hasRemaining()) {
                channel.write(buffer, at + buffer.position());
            }
        } catch (IOException e) {
            throw new HostException("cannot write to " + path + ": " + e, e);
        }
    }

    /** This thread's buffer for direct I/O. It is reused, because only a garbage collection frees native memory. */
    private static ByteBuffer aligned(int bytes) {
        int size = (bytes + BLOCK - 1) / BLOCK * BLOCK;
        if (BUFFER.get().capacity() < size) {
            BUFFER.set(ByteBuffer.allocateDirect(size + BLOCK).alignedSlice(BLOCK));
        }
        return BUFFER.get().clear().limit(size);
    }

    /**
     * Combines two different CRCs. A resync relies on these checksums, and 32 bits would collide too often on a large
     * disk.
     */
    private static long sum(ByteBuffer piece) {
        CRC32 one = new CRC32();
        one.update(piece.duplicate());
        CRC32C other = new CRC32C();
        other.update(piece);
        return one.getValue() << 32 | other.getValue();
    }

    /** Whether QEMU can use direct I/O. It then writes whole blocks, so the volume's size must be aligned. */
    public boolean isWrittenDirectly() throws HostException {
        try (FileChannel channel = openDirectly().orElse(null)) {
            return channel != null && volume.bytes() % BLOCK == 0;
        } catch (IOException e) {
            throw new HostException("cannot read " + path + ": " + e.getMessage(), e);
        }
    }

    /** Opens the backing for reading, with direct I/O if possible. */
    public FileChannel open() throws IOException {
        Optional<FileChannel> directly = openDirectly();
        return directly.isPresent() ? directly.get() : FileChannel.open(path, StandardOpenOption.READ);
    }

    /** Opens the backing for direct I/O; empty if its file system does not support that. */
    private Optional<FileChannel> openDirectly() throws IOException {
        Set<OpenOption> options = new HashSet<>(Set.of(StandardOpenOption.READ));
        direct().ifPresent(options::add);
        try {
            return options.size() == 1 ? Optional.empty() : Optional.of(FileChannel.open(path, options));
        } catch (UnsupportedOperationException | FileSystemException notThere) {
            return Optional.empty();
        }
    }

    /**
     * The option for direct I/O. It is found by reflection, because newer compilers warn about every reference to
     * ExtendedOpenOption.
     */
    private static Optional<OpenOption> direct() {
        try {
            Class<?> extended = Class.forName("com.sun.nio.file.ExtendedOpenOption");
            return Optional.of((OpenOption) extended.getField("DIRECT").get(null));
        } catch (ReflectiveOperationException notThere) {
            return Optional.empty();
        }
    }

    public boolean isDevice() {
        return Files.exists(path) && !Files.isRegularFile(path) && !Files.isDirectory(path);
    }
}
