package sfo.it.bench;

import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import sfo.agent.lab.Lab;
import sfo.agent.lab.NamespaceLab;
import sfo.ops.api.HostException;
import sfo.ops.exec.Exec;

/** A client that asks the lab's failover address every 10 ms, whoever has it. */
final class Pings implements AutoCloseable {
    private static final Duration LIMIT = Duration.ofMinutes(5);

    private final BlockingQueue<Long> answers = new LinkedBlockingQueue<>();
    private final Process ping;

    /** Returns when it answers. */
    Pings(NamespaceLab lab) throws IOException, InterruptedException {
        List<String> argv = List.of("ping", "-n", "-i", "0.01", "-c", "100000", Lab.ADDRESS);
        try {
            ping = new Exec().follow(lab.atClient(argv), line -> {
                if (line.contains("bytes from")) {
                    answers.add(System.nanoTime());
                }
            });
        } catch (HostException e) {
            throw new IOException(e.getMessage(), e);
        }
        next();
    }

    private long next() throws IOException, InterruptedException {
        Long at = answers.poll(LIMIT.toSeconds(), TimeUnit.SECONDS);
        if (at == null) {
            throw new IOException(Lab.ADDRESS + " has not answered for " + LIMIT.toMinutes() + " minutes");
        }
        return at;
    }

    /** Milliseconds between the answers around {@code dark}, a time of {@link System#nanoTime} when nobody had the address. */
    double outage(long dark) throws IOException, InterruptedException {
        long before = dark;
        long at = next();
        for (; at < dark; at = next()) {
            before = at;
        }
        return (at - before) / 1e6;
    }

    @Override
    public void close() {
        ping.descendants().forEach(ProcessHandle::destroy);
        ping.destroy();
    }
}
