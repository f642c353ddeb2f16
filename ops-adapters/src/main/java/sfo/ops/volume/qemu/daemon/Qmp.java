package sfo.ops.volume.qemu.daemon;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.MissingNode;
import java.io.BufferedReader;
import java.io.IOException;
import java.net.UnixDomainSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.api.Io;
import sfo.protocol.json.Json;

/**
 * The single connection to a QEMU daemon's monitor, which serves one client at a time and makes others wait. Several
 * threads may send commands concurrently. Events are passed to the listener on the connection's own thread.
 */
public final class Qmp implements AutoCloseable {
    /** The daemon's error reply to a command. */
    public static final class Refused extends HostException {
        private static final long serialVersionUID = 1L;

        Refused(String message) {
            super(message);
        }
    }

    private final Path socket;
    private final SocketChannel channel;
    private final Consumer<JsonNode> events;
    private final AtomicLong ids = new AtomicLong();
    private final Map<Long, CompletableFuture<JsonNode>> waiting = new ConcurrentHashMap<>();
    private final CompletableFuture<JsonNode> greeting = new CompletableFuture<>();

    private Qmp(Path socket, SocketChannel channel, Consumer<JsonNode> events) {
        this.socket = socket;
        this.channel = channel;
        this.events = events;
    }

    /** @param events receives every event, and an empty (missing) node when the connection has ended */
    static Qmp connect(Path socket, Call call, Consumer<JsonNode> events) throws HostException {
        SocketChannel channel = Io.TERSE.get(
                "the storage daemon at " + socket + " is not responding",
                () -> SocketChannel.open(UnixDomainSocketAddress.of(socket)));
        Qmp qmp = new Qmp(socket, channel, events);
        Thread.ofPlatform().daemon().name("qmp " + socket).start(qmp::read);
        try {
            qmp.await(qmp.greeting, call, "the greeting");
            qmp.execute(call, "qmp_capabilities", Map.of());
        } catch (HostException e) {
            qmp.close();
            throw e;
        }
        return qmp;
    }

    boolean isOpen() {
        return channel.isOpen();
    }

    /**
     * Sends one command and returns the {@code return} field of the reply.
     *
     * @throws Refused with the daemon's error message
     */
    JsonNode execute(Call call, String command, Map<String, ?> arguments) throws HostException {
        long id = ids.incrementAndGet();
        CompletableFuture<JsonNode> reply = new CompletableFuture<>();
        waiting.put(id, reply);
        try {
            send(Map.of("execute", command, "arguments", arguments, "id", id));
            JsonNode answer = await(reply, call, command);
            if (answer.has("error")) {
                throw new Refused(
                        command + ": " + answer.path("error").path("desc").asText() + " (" + socket + ")");
            }
            return answer.path("return");
        } catch (IOException e) {
            throw new HostException(
                    "lost the connection to the storage daemon at " + socket + ": " + e.getMessage(), e);
        } finally {
            waiting.remove(id);
        }
    }

    private synchronized void send(Map<String, ?> message) throws IOException {
        if (!isOpen()) {
            throw new IOException("connection closed");
        }
        ByteBuffer line = ByteBuffer.wrap((Json.text(message) + "\n").getBytes(StandardCharsets.UTF_8));
        while (line.hasRemaining()) {
            channel.write(line);
        }
    }

    private JsonNode await(CompletableFuture<JsonNode> reply, Call call, String what) throws HostException {
        if (!isOpen()) {
            reply.completeExceptionally(new IOException("connection closed"));
        }
        try {
            return call.watch().get(reply);
        } catch (TimeoutException e) {
            throw new HostException("timed out waiting for the storage daemon at " + socket + " during " + what, e);
        } catch (ExecutionException e) {
            throw new HostException("the storage daemon at " + socket + " exited during " + what, e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new HostException("interrupted during " + what, e);
        }
    }

    private void read() {
        IOException why = new IOException("connection closed");
        try (BufferedReader lines = new BufferedReader(Channels.newReader(channel, StandardCharsets.UTF_8))) {
            for (String line = lines.readLine(); line != null; line = lines.readLine()) {
                take(Json.MAPPER.readTree(line));
            }
        } catch (IOException e) {
            why = e;
        }
        greeting.completeExceptionally(why);
        for (CompletableFuture<JsonNode> reply : waiting.values()) {
            reply.completeExceptionally(why);
        }
        events.accept(MissingNode.getInstance());
    }

    private void take(JsonNode message) {
        if (message.has("QMP")) {
            greeting.complete(message);
        } else if (message.has("event")) {
            events.accept(message);
        } else {
            CompletableFuture<JsonNode> reply = waiting.get(message.path("id").asLong());
            if (reply != null) {
                reply.complete(message);
            }
        }
    }

    @Override
    public void close() {
        try {
            channel.close();
        } catch (IOException alreadyGone) {
            // Ignore the error, because the connection is being discarded.
        }
    }
}
