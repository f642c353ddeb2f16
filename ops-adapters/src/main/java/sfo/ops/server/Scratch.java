package sfo.ops.server;

import java.io.IOException;
import java.net.InetAddress;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.network.Namespace;

/** Where a {@link Trial} runs: a group without a network, on a file system of its own. It collects the failed checks. */
public final class Scratch {
    /** The time limit of a request. */
    public static final int MILLIS = 30_000;

    public static final String VOLUME = "scratch";

    public final String group;
    public final GroupServers servers;
    public final Path root;
    public final Call call;

    private final Path flushes;
    private final List<String> failures = new ArrayList<>();

    @FunctionalInterface
    public interface Request {
        void send() throws IOException;
    }

    @FunctionalInterface
    public interface Connector<T> {
        T connect(InetAddress server) throws IOException;
    }

    /** @param servers must load {@link Preload#TRACE_FLUSHES} */
    public Scratch(String group, String kind, GroupServers servers, Path root, Call call) {
        this.group = group;
        this.servers = servers;
        this.root = root;
        this.call = call;
        flushes = servers.server(group, kind).file("flushes");
    }

    public Map<String, String> mounts() {
        return Map.of(VOLUME, root.toString());
    }

    public <T> T connect(Connector<T> client) throws HostException {
        return Namespace.of(group).call(() -> client.connect(InetAddress.getLoopbackAddress()), call);
    }

    public void expect(String check, boolean holds) {
        if (!holds) {
            failures.add(check);
        }
    }

    /** Sends the request, and expects that the server has flushed the changed file or directory when it replies. */
    public void expectFlush(String change, Path changed, Request request) throws HostException, IOException {
        // Samba sets the time of a write later, and need not flush it.
        expect(change, flushedBy(change, request).contains("\n" + identity(changed) + " "));
    }

    /** Like {@link #expectFlush}, for a request that sets the modification time. */
    public void expectFlushOfTime(String change, Path changed, Request request) throws HostException, IOException {
        String flushed = flushedBy(change, request);
        FileTime time = Files.getLastModifiedTime(changed);
        expect(change, flushed.contains("\n" + identity(changed) + " " + time.to(TimeUnit.SECONDS) + "\n"));
    }

    private String flushedBy(String change, Request request) throws HostException, IOException {
        Files.deleteIfExists(flushes);
        try {
            request.send();
        } catch (IOException e) {
            throw new IOException(change + ": " + e.getMessage(), e);
        }
        return "\n" + RunFiles.read(flushes);
    }

    /** The first fields of a line of {@code trace-flushes.c}. */
    private static String identity(Path file) throws IOException {
        Map<String, Object> status = Files.readAttributes(file, "unix:*", LinkOption.NOFOLLOW_LINKS);
        return Stream.of("dev", "ino", "size", "mode", "uid")
                .map(field -> String.valueOf(status.get(field)))
                .collect(Collectors.joining(" "));
    }

    public List<String> failures() {
        return List.copyOf(failures);
    }
}
