package sfo.agent.backup;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;

/** A TCP proxy in front of an appliance. It counts incoming bytes and can simulate a broken link. */
final class Relay implements AutoCloseable {
    private final ServerSocket server;
    private final int target;
    private final Set<Socket> open = ConcurrentHashMap.newKeySet();
    private final AtomicLong bytes = new AtomicLong();
    private volatile long last = Long.MAX_VALUE;
    private volatile boolean cut;

    Relay(int target) throws IOException {
        this.target = target;
        this.server = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
        start(this::accept);
    }

    int port() {
        return server.getLocalPort();
    }

    /** The number of bytes sent to the appliance so far. */
    long bytes() {
        return bytes.get();
    }

    void cut() {
        cut = true;
        open.forEach(Relay::close);
    }

    /** Breaks the link after this many further bytes to the appliance. */
    void cutAfter(long more) {
        last = bytes.get() + more;
    }

    boolean isCut() {
        return cut;
    }

    void mend() {
        last = Long.MAX_VALUE;
        cut = false;
    }

    @Override
    public void close() throws IOException {
        cut();
        server.close();
    }

    private void accept() {
        while (!server.isClosed()) {
            try {
                connect(server.accept());
            } catch (IOException e) {
                // The relay was closed.
                return;
            }
        }
    }

    private void connect(Socket from) {
        try {
            if (cut) {
                close(from);
                return;
            }
            Socket to = new Socket(InetAddress.getLoopbackAddress(), target);
            open.add(from);
            open.add(to);
            start(() -> copy(from, to, bytes));
            start(() -> copy(to, from, new AtomicLong()));
        } catch (IOException e) {
            // The appliance is down, so close the client's connection.
            close(from);
        }
    }

    private void copy(Socket from, Socket to, AtomicLong count) {
        byte[] buffer = new byte[64 << 10];
        try (InputStream in = from.getInputStream();
                OutputStream out = to.getOutputStream()) {
            for (int n = in.read(buffer); n >= 0; n = in.read(buffer)) {
                out.write(buffer, 0, n);
                count.addAndGet(n);
                if (bytes.get() > last) {
                    cut();
                }
            }
        } catch (IOException e) {
            // One end has disconnected. The other is closed below.
        } finally {
            close(from);
            close(to);
        }
    }

    private static void close(Socket socket) {
        try {
            socket.close();
        } catch (IOException e) {
            throw new IllegalStateException(e);
        }
    }

    private static void start(Runnable work) {
        Thread thread = new Thread(work, "relay");
        thread.setDaemon(true);
        thread.start();
    }
}
