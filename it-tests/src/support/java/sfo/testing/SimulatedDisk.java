package sfo.testing;

import java.io.EOFException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.SocketException;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.ClosedByInterruptException;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.UnaryOperator;
import sfo.testing.NbdConnection.Request;

/**
 * A disk that forgets unflushed writes in a power cut, and can fail, hang or flush slowly. A thread of this JVM serves
 * one request at a time, and nbdfuse presents the disk as a file. Needs root.
 *
 * <p>The {@code host} arguments are functions that wrap a command so that it runs in the namespaces of the host that
 * uses the disk.
 */
public final class SimulatedDisk implements AutoCloseable {
    /** One revolution at 7,200 rpm. */
    public static final Duration SLOW_FLUSH = Duration.ofMillis(8);

    private static final UnaryOperator<List<String>> LOCAL = UnaryOperator.identity();
    private static final String MOUNT = """
            nbdfuse "$PWD/file" --unix socket >log 2>&1 &
            echo $! >pids
            until [ -s file ]; do kill -0 $! || { cat log; exit 1; }; sleep 0.02; done
            """;
    /**
     * Creates a loop device, holds it open and requests its detachment. The kernel detaches the device when the last
     * process closes it, so it cannot outlive the host.
     */
    private static final String LOOP = """
            device=$(losetup --find --show "$PWD/file")
            exec 9<$device
            sleep infinity >/dev/null 2>&1 &
            echo $! >>pids
            losetup --detach $device
            echo $device
            """;

    private record BadRange(boolean reads, long offset, long length) {
        boolean fails(Request request) {
            return reads == (request.command() == NbdConnection.READ)
                    && Math.max(offset, request.offset())
                            < Math.min(offset + length, request.offset() + request.length());
        }
    }

    private final Path directory;
    private final long bytes;
    private final List<BadRange> badRanges = new ArrayList<>();
    private boolean hung;
    private long flushes;
    private volatile Duration flushTime = Duration.ZERO;
    private volatile long writeRate = Long.MAX_VALUE;
    private volatile Optional<UnaryOperator<List<String>>> attachedTo = Optional.empty();
    private volatile Runnable stopServer = () -> {};

    /** @param directory for the disk's own files; it is created if necessary */
    public SimulatedDisk(Path directory, long bytes) {
        if (bytes <= 0 || bytes % WriteCache.BLOCK != 0) {
            throw new IllegalArgumentException(
                    "size " + bytes + ": expected a positive multiple of " + WriteCache.BLOCK);
        }
        this.directory = directory.toAbsolutePath();
        this.bytes = bytes;
        run(List.of("mkdir", "-p", this.directory.toString()));
        sh(LOCAL, ": >file; truncate -s " + bytes + " platter");
    }

    /** The image that survives a power cut. */
    public Path platter() {
        return directory.resolve("platter");
    }

    /** The file through which the attached host accesses the disk. */
    public Path file() {
        return directory.resolve("file");
    }

    /** Switches the disk on, without faults, and returns {@link #file}. */
    public Path attachFile(UnaryOperator<List<String>> host) {
        listen();
        sh(host, MOUNT);
        attachedTo = Optional.of(host);
        return file();
    }

    /** Switches the disk on, without faults, and returns the path of a block device. */
    public String attachDevice(UnaryOperator<List<String>> host) {
        attachFile(host);
        return sh(host, LOOP);
    }

    public void failWrites() {
        failWrites(0, bytes);
    }

    public synchronized void failWrites(long offset, long length) {
        badRanges.add(new BadRange(false, offset, length));
    }

    public void failReads() {
        failReads(0, bytes);
    }

    public void failReads(long offset, long length) {
        synchronized (this) {
            badRanges.add(new BadRange(true, offset, length));
        }
        dropPageCache();
    }

    /** Requests neither complete nor fail, until the disk is repaired. */
    public void hang() {
        dropPageCache();
        synchronized (this) {
            hung = true;
        }
    }

    /**
     * Drops the file's page cache by opening it, so that reads reach the disk. Skips a hung disk, because opening waits
     * for the requests in flight.
     */
    private void dropPageCache() {
        if (!isHung()) {
            attachedTo.ifPresent(host -> sh(host, ": <file"));
        }
    }

    private synchronized boolean isHung() {
        return hung;
    }

    /** Clears all faults, but keeps the configured flush delay. */
    public synchronized void repair() {
        badRanges.clear();
        hung = false;
        notifyAll();
    }

    public void setWriteRate(long bytesPerSecond) {
        writeRate = bytesPerSecond;
    }

    public void setFlushTime(Duration time) {
        flushTime = time;
    }

    /** The number of flushes that have completed since the disk was created. */
    public synchronized long flushes() {
        return flushes;
    }

    /** Copies the disk's flushed contents, which are what would survive a power cut now. */
    public synchronized void copyFlushed(Path copy) {
        run(List.of("cp", "--sparse=always", "--remove-destination", platter().toString(), copy.toString()));
    }

    /**
     * Discards unflushed writes, and fails all requests. Call it before killing the processes that use the disk,
     * because their exit would flush the writes.
     */
    public void cutPower() {
        stopServer.run();
    }

    /** Cuts the power, and removes the disk from its host, which must still exist. The disk can be attached again. */
    @Override
    public void close() {
        cutPower();
        // nbdfuse may have exited when it lost the connection.
        attachedTo.ifPresent(
                host -> sh(host, "kill -KILL $(cat pids) || :; umount --lazy --no-canonicalize \"$PWD/file\""));
        attachedTo = Optional.empty();
    }

    /** Switches the disk on, without faults, and returns a socket for one NBD client. Disconnecting cuts the power. */
    public Path listen() {
        cutPower();
        repair();
        try {
            Path socket = directory.resolve("socket");
            Files.deleteIfExists(socket);
            ServerSocketChannel listener =
                    ServerSocketChannel.open(StandardProtocolFamily.UNIX).bind(UnixDomainSocketAddress.of(socket));
            CompletableFuture<Boolean> ended = new CompletableFuture<>();
            Thread server = new Thread(() -> serve(listener, ended), "disk " + directory);
            server.setDaemon(true);
            server.start();
            stopServer = () -> {
                server.interrupt();
                ended.join();
            };
            return socket;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private void serve(ServerSocketChannel listener, CompletableFuture<Boolean> ended) {
        try (listener;
                SocketChannel channel = listener.accept();
                WriteCache cache = new WriteCache(platter())) {
            NbdConnection connection = new NbdConnection(channel, bytes);
            while (true) {
                Request request = connection.next();
                if (request.command() == NbdConnection.FLUSH) {
                    TimeUnit.NANOSECONDS.sleep(flushTime.toNanos());
                } else if (request.command() == NbdConnection.WRITE) {
                    TimeUnit.NANOSECONDS.sleep(TimeUnit.SECONDS.toNanos(request.length()) / writeRate);
                }
                if (admit(request)) {
                    connection.succeed(request, execute(request, cache));
                } else {
                    connection.fail(request);
                }
            }
        } catch (InterruptedException | ClosedByInterruptException | EOFException | SocketException expected) {
            // The disk or its host has lost power.
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        } finally {
            ended.complete(true);
        }
    }

    private synchronized boolean admit(Request request) throws InterruptedException {
        while (hung) {
            wait();
        }
        return badRanges.stream().noneMatch(range -> range.fails(request));
    }

    private synchronized byte[] execute(Request request, WriteCache cache) throws IOException {
        switch (request.command()) {
            case NbdConnection.READ -> {
                return cache.read(request.offset(), Math.toIntExact(request.length()));
            }
            case NbdConnection.WRITE -> cache.write(request.offset(), request.payload());
            case NbdConnection.TRIM, NbdConnection.WRITE_ZEROES -> cache.zero(request.offset(), request.length());
            case NbdConnection.FLUSH -> {
                cache.flush();
                flushes++;
            }
            default -> throw new IOException("unsupported NBD command " + request.command());
        }
        return new byte[0];
    }

    private String sh(UnaryOperator<List<String>> host, String script) {
        return run(host.apply(List.of("sh", "-ec", "cd -P \"$0\"\n" + script, directory.toString())));
    }

    private static String run(List<String> argv) {
        try {
            Process process = new ProcessBuilder(argv).redirectErrorStream(true).start();
            if (!process.waitFor(2, TimeUnit.MINUTES)) {
                process.destroyForcibly();
                throw new IOException(String.join(" ", argv) + " did not end within 2 minutes");
            }
            int exit = process.exitValue();
            String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8).strip();
            if (exit != 0) {
                throw new IOException(String.join(" ", argv) + " exited with " + exit + ": " + output);
            }
            return output;
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException(e);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
