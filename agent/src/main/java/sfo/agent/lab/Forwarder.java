package sfo.agent.lab;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Semaphore;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Forwards TCP connections from a free port on this machine's 127.0.0.1 to a server in a lab. The port stays the same
 * across server restarts. While the server is down, new connections are closed at once.
 */
public final class Forwarder implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(Forwarder.class);
    private static final int MAX_CONNECTIONS = 64;

    /** Opens a connection to the server. */
    public interface Target {
        Socket connect() throws IOException;
    }

    private final ServerSocket listener;
    private final Target target;
    private final Semaphore connections = new Semaphore(MAX_CONNECTIONS);
    private final ExecutorService threads = Executors.newCachedThreadPool(
            Thread.ofPlatform().daemon().name("lab-forwarder").factory());

    private Forwarder(ServerSocket listener, Target target) {
        this.listener = listener;
        this.target = target;
    }

    public static Forwarder start(Target target) throws IOException {
        InetAddress loopback = InetAddress.getByAddress(new byte[] {127, 0, 0, 1});
        Forwarder forwarder = new Forwarder(new ServerSocket(0, MAX_CONNECTIONS, loopback), target);
        forwarder.threads.execute(forwarder::accept);
        return forwarder;
    }

    public int port() {
        return listener.getLocalPort();
    }

    private void accept() {
        try {
            while (true) {
                Socket client = listener.accept();
                if (connections.tryAcquire()) {
                    threads.execute(() -> forward(client));
                } else {
                    client.close();
                }
            }
        } catch (IOException e) {
            if (!listener.isClosed()) {
                LOG.warn("port {} is no longer forwarded: {}", port(), e.toString());
            }
        }
    }

    private void forward(Socket client) {
        try (client;
                Socket server = target.connect()) {
            client.setTcpNoDelay(true);
            server.setTcpNoDelay(true);
            threads.execute(() -> sendRequests(client, server));
            server.getInputStream().transferTo(client.getOutputStream());
        } catch (IOException e) {
            // Expected while the appliance has no power. The client sees its connection close.
            LOG.debug("connection to port {} ended: {}", port(), e.toString());
        } finally {
            connections.release();
        }
    }

    private void sendRequests(Socket client, Socket server) {
        try {
            try {
                client.getInputStream().transferTo(server.getOutputStream());
            } finally {
                server.shutdownOutput();
            }
        } catch (IOException e) {
            LOG.debug("connection to port {} ended: {}", port(), e.toString());
        }
    }

    /** Stops accepting connections. Open ones end when the server closes them. */
    @Override
    public void close() throws IOException {
        listener.close();
    }
}
