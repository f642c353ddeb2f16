package sfo.agent.lab;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/**
 * A client that keeps one file open. At a set pace, it writes the next record, flushes it and reads it back.
 *
 * <p>A record counts as acknowledged only after it has been read back. If a server dies between the write and the
 * flush, NFSv3 requires the client to resend the data, but some client libraries do not. A successful flush alone
 * therefore does not prove that the server has the record.
 */
public abstract class RecordWriter implements Workload {
    static final Duration PACE = Duration.ofMillis(10);

    private final String name;
    private final long seed = System.nanoTime();
    private final IoLog log = new IoLog();
    private final ConcurrentSkipListSet<Long> acknowledged = new ConcurrentSkipListSet<>();
    private final Thread thread;
    private final long pace;
    private volatile boolean stopping;

    /**
     * @param pace the interval between the starts of two writes */
    RecordWriter(String name, Duration pace) {
        this.name = name;
        this.pace = pace.toNanos();
        this.thread = Thread.ofPlatform().daemon().name(name).unstarted(this::work);
    }

    /** Called before the first write. */
    abstract void open() throws IOException;

    /** Returns when the server has acknowledged the record as durable. */
    abstract void write(long offset, byte[] record) throws IOException;

    abstract byte[] read(long offset, int length) throws IOException;

    /** Reads the whole file through a separate client. */
    protected abstract byte[] readAll() throws IOException;

    @Override
    public final String name() {
        return name;
    }

    @Override
    public final IoLog log() {
        return log;
    }

    @Override
    public final void start() throws IOException {
        open();
        long begin = System.nanoTime();
        thread.start();
        log.awaitStart(name, begin);
    }

    private void work() {
        long due = System.nanoTime();
        for (long number = 0; !stopping; number++) {
            byte[] record = Records.of(seed, number);
            long offset = number * Records.BYTES;
            try {
                write(offset, record);
                if (Arrays.equals(read(offset, Records.BYTES), record)) {
                    acknowledged.add(number);
                    log.good(System.nanoTime());
                } else {
                    log.failed("record " + number + " was read back with different content");
                }
            } catch (IOException e) {
                log.failed(String.valueOf(e.getMessage()));
            }
            due = Math.max(due + pace, System.nanoTime() - pace);
            LockSupport.parkNanos(due - System.nanoTime());
        }
    }

    @Override
    public final void stop() {
        stopping = true;
        try {
            thread.join(TimeUnit.SECONDS.toMillis(10));
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    @Override
    public final Verdict verify() throws IOException {
        byte[] all = readAll();
        List<String> lost = new ArrayList<>();
        List<Long> numbers = List.copyOf(acknowledged);
        for (long number : numbers) {
            int from = Math.toIntExact(number * Records.BYTES);
            int to = from + Records.BYTES;
            byte[] there = to <= all.length ? Arrays.copyOfRange(all, from, to) : new byte[0];
            if (!Arrays.equals(there, Records.of(seed, number))) {
                lost.add(name + ": record " + number + (to <= all.length ? " is damaged" : " is missing"));
            }
        }
        return new Verdict(numbers.size(), lost);
    }
}
