package sfo.agent.lab;

import java.io.IOException;
import java.util.List;

/** A running client. It reads and writes at a set pace, and records which writes were acknowledged and when. */
public interface Workload extends AutoCloseable {
    /** A short description of the client. */
    String name();

    /** Returns after the first successful I/O.
     * @throws IOException if none succeeds within 30 s */
    void start() throws IOException;

    IoLog log();

    /** Stops writing. Returns after the last acknowledgement has been counted. */
    void stop();

    /** After {@link #stop}: reads everything that was acknowledged once more, as a new client. */
    Verdict verify() throws IOException;

    @Override
    void close();

    /**
     * @param acknowledged the number of writes that the server acknowledged as durable
     * @param lost a description of each such write that is missing or damaged */
    record Verdict(long acknowledged, List<String> lost) {}
}
