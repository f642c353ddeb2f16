package sfo.it.fuzz;

import java.io.ByteArrayInputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.util.concurrent.atomic.AtomicReference;

/** A server on loopback that sends given bytes to its next client, and then ends the connection. */
final class CannedServer {
    private static final int RPC_LAST_FRAGMENT = 0x80000000;
    private static final AtomicReference<Dialogue> NEXT = new AtomicReference<>();
    private static final InetSocketAddress ADDRESS = start();

    private interface Dialogue {
        void hold(Socket client) throws IOException;
    }

    private CannedServer() {}

    static InetSocketAddress replying(byte[] bytes) {
        NEXT.set(client -> client.getOutputStream().write(bytes));
        return ADDRESS;
    }

    /**
     * Answers RPC calls from {@code replies}, in which each reply is a length byte followed by that many bytes. The
     * server adds the call's ID to each reply, because the fuzzer cannot guess it.
     */
    static InetSocketAddress replyingToCalls(byte[] replies) {
        NEXT.set(client -> {
            DataInputStream calls = new DataInputStream(client.getInputStream());
            ByteArrayInputStream rest = new ByteArrayInputStream(replies);
            for (int length = rest.read(); length >= 0; length = rest.read()) {
                byte[] call = calls.readNBytes(calls.readInt() & ~RPC_LAST_FRAGMENT);
                byte[] reply = rest.readNBytes(length);
                client.getOutputStream()
                        .write(ByteBuffer.allocate(8 + reply.length)
                                .putInt(RPC_LAST_FRAGMENT | (4 + reply.length))
                                .put(call, 0, 4)
                                .put(reply)
                                .array());
            }
        });
        return ADDRESS;
    }

    private static InetSocketAddress start() {
        try {
            ServerSocket server = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
            Thread thread = new Thread(
                    () -> {
                        while (!server.isClosed()) {
                            serve(server);
                        }
                    },
                    "canned-server");
            thread.setDaemon(true);
            thread.start();
            return (InetSocketAddress) server.getLocalSocketAddress();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static void serve(ServerSocket server) {
        try (Socket client = server.accept()) {
            client.setTcpNoDelay(true);
            NEXT.get().hold(client);
            client.shutdownOutput();
            client.getInputStream().transferTo(OutputStream.nullOutputStream());
        } catch (IOException expected) {
            // A probe hangs up at the first reply that it rejects.
        }
    }
}
