package sfo.agent.lab;

import java.io.IOException;
import java.net.BindException;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.Objects;
import sfo.protocol.model.Cidr;

/**
 * TCP ports for a lab's agents on 127.0.0.1, the only loopback address that macOS has. They lie below the ephemeral
 * range, so an outgoing connection cannot take the port of a stopped agent. A UDP socket on the first port marks the
 * range as taken for other labs.
 */
public final class LoopbackPorts implements AutoCloseable {
    public static final String HOST = "127.0.0.1";

    private static final int FIRST = 18_000;
    private static final int END = 20_000;
    private static final int PER_AGENT = 4;
    private static final int PER_LAB = 5 * PER_AGENT;

    private final DatagramSocket lock;
    private final int first;

    private LoopbackPorts(DatagramSocket lock) {
        this.lock = lock;
        this.first = lock.getLocalPort();
    }

    public static LoopbackPorts reserve() throws IOException {
        InetAddress host = Cidr.literal("host", HOST);
        for (int first = FIRST; first < END; first += PER_LAB) {
            DatagramSocket lock = null;
            try {
                lock = new DatagramSocket(first, host);
                for (int port = first; port < first + PER_LAB; port++) {
                    new ServerSocket(port, 1, host).close();
                }
                return new LoopbackPorts(lock);
            } catch (BindException taken) {
                if (lock != null) {
                    lock.close();
                }
            }
        }
        throw new IOException(HOST + " has no " + PER_LAB + " consecutive free ports between " + FIRST + " and " + END);
    }

    /** @param agent from 0 to 4 */
    public AgentFiles.At endpoint(int agent, String mirrorAddress) {
        return new AgentFiles.At(HOST, port(agent, 0), port(agent, 1), mirrorAddress);
    }

    int http(int agent) {
        return port(agent, 2);
    }

    private int port(int agent, int offset) {
        return first + Objects.checkIndex(agent * PER_AGENT + offset, PER_LAB);
    }

    @Override
    public void close() {
        lock.close();
    }
}
