package sfo.testing;

import java.io.IOException;
import java.net.BindException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.ArrayDeque;
import java.util.Deque;

/**
 * Reserves ports for servers that must be told their port before they start.
 *
 * <p>A port obtained by binding to port 0 and closing the socket can be taken by any connection in the meantime. These
 * ports are below Linux's ephemeral range. Each stays bound on an otherwise unused loopback address until the JVM exits,
 * which keeps other test processes from choosing it.
 */
public final class Ports {
    private static final int FIRST = 21_000;
    private static final int LAST = 32_000;
    private static final String LOCK_ADDRESS = "127.255.255.254";
    private static final Deque<ServerSocket> LOCKS = new ArrayDeque<>();

    private Ports() {}

    public static synchronized int reserve() throws IOException {
        for (int port = LOCKS.isEmpty() ? FIRST : LOCKS.getLast().getLocalPort() + 1; ; port++) {
            try {
                LOCKS.add(new ServerSocket(port, 1, InetAddress.getByName(LOCK_ADDRESS)));
                return port;
            } catch (BindException taken) {
                if (port >= LAST) {
                    throw taken;
                }
            }
        }
    }
}
