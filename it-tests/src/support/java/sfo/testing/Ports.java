package sfo.testing;

import java.io.IOException;
import java.net.BindException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.ThreadLocalRandom;

/**
 * Reserves ports for servers that must be told their port before they start.
 *
 * <p>A port obtained by binding to port 0 and closing the socket can be taken by any connection in the meantime. This
 * class therefore picks ports below Linux's ephemeral range. Each reserved port has a companion port that stays bound
 * until the JVM exits, and acts as a lock against other test processes.
 */
public final class Ports {
    private static final int FIRST = 21_000;
    private static final int LAST = 26_499;
    private static final int LOCK_OFFSET = LAST + 1 - FIRST;
    private static final Deque<ServerSocket> LOCKS = new ArrayDeque<>();

    private Ports() {}

    /** A random prefix {@code 127.x.y.}, so that concurrent tests can use the same fixed ports. Only Linux has such addresses. */
    public static String loopbackNetwork() {
        ThreadLocalRandom random = ThreadLocalRandom.current();
        return "127." + random.nextInt(2, 255) + "." + random.nextInt(1, 255) + ".";
    }

    public static synchronized int reserve() throws IOException {
        for (int port = LOCKS.isEmpty() ? FIRST : LOCKS.getLast().getLocalPort() - LOCK_OFFSET + 1; ; port++) {
            try {
                LOCKS.add(new ServerSocket(port + LOCK_OFFSET, 1, InetAddress.getLoopbackAddress()));
                new ServerSocket(port, 1, InetAddress.getLoopbackAddress()).close();
                return port;
            } catch (BindException taken) {
                if (port >= LAST) {
                    throw taken;
                }
            }
        }
    }
}
