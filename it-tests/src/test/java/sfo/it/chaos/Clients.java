package sfo.it.chaos;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ThreadLocalRandom;
import sfo.it.cluster.Cluster;
import sfo.it.cluster.client.NativeProgram;
import sfo.protocol.model.IscsiTarget;

/**
 * The clients of a run. The library-based clients have no cache, so the history records the server's result for each of
 * their requests.
 */
final class Clients implements AutoCloseable {
    private static final int SLOTS = 256;
    private static final long PACE_MILLIS = 100;
    private static final Map<String, String> NAMES =
            Map.of("smb", "s", "nfs3", "/n", "iscsi", IscsiTarget.iqn(Cluster.GROUP, "vm"));
    private static final List<String> WRITERS = List.of("smb", "nfs3", "iscsi");

    private final Cluster cluster;
    private final History history;
    private final Path program;
    private final Workers workers = new Workers();
    private final Map<String, Long> lastWriteBegan = new ConcurrentHashMap<>();
    private final Process prober;
    final KernelPrograms kernel;

    Clients(Cluster cluster, History history) throws IOException {
        this.cluster = cluster;
        this.history = history;
        this.program = NativeProgram.compile(
                cluster, Clients.class, "client.c", "-I/usr/include/samba-4.0 -lnfs -liscsi -lsmbclient");
        this.kernel = new KernelPrograms(cluster);
        this.prober = new ProcessBuilder(command("arp", "eth0"))
                .inheritIO()
                .redirectInput(ProcessBuilder.Redirect.PIPE)
                .start();
    }

    private List<String> command(String protocol, String name) {
        return cluster.real().client().command(List.of(program.toString(), protocol, Cluster.ADDRESS, name));
    }

    private Connection connect(String protocol) {
        return new Connection(command(protocol, NAMES.get(protocol)));
    }

    void startWriters() throws IOException, InterruptedException {
        for (String protocol : WRITERS) {
            try (Connection connection = connect(protocol)) {
                Connection.Reply reply = connection.ask("create " + SLOTS);
                if (!reply.ok()) {
                    throw new IOException(protocol + ": " + reply.text());
                }
            }
            workers.start(() -> write(protocol));
            if (!protocol.equals("iscsi")) {
                workers.start(() -> rename(protocol));
            }
        }
    }

    /** Two clients of each protocol compete for one lock. */
    void startLockers() {
        List<String> smb = command("smb", NAMES.get("smb"));
        Map.of("smb", List.of(smb, smb), "nfs4", kernel.lockers()).forEach((protocol, commands) -> {
            workers.start(() -> lock(protocol, protocol + "-locker-1", commands.get(0)));
            workers.start(() -> lock(protocol, protocol + "-locker-2", commands.get(1)));
        });
    }

    /** Whether every writer has an acknowledged write that began after {@code millis}. */
    boolean servedSince(long millis) {
        return WRITERS.stream().allMatch(writer -> lastWriteBegan.getOrDefault(writer, 0L) > millis);
    }

    /**
     * Writes blocks in a loop. Reads each block before overwriting it, so that the overwrite cannot hide a lost write.
     */
    private void write(String protocol) throws IOException, InterruptedException {
        try (Connection connection = connect(protocol)) {
            int slot = 0;
            for (long value = 1; workers.pause(PACE_MILLIS); value++) {
                if (!read(connection, protocol, slot)) {
                    continue;
                }
                long begin = System.currentTimeMillis();
                boolean ok = connection.ask("write " + slot + " " + value).ok();
                history.add(begin, protocol, "write", Integer.toString(slot), Long.toString(value), ok);
                if (ok) {
                    lastWriteBegan.put(protocol, begin);
                    read(connection, protocol, Math.floorMod(slot - (int) (value % 8), SLOTS));
                }
                slot = (slot + 1) % SLOTS;
            }
        }
    }

    private boolean read(Connection connection, String protocol, int slot) throws IOException, InterruptedException {
        long begin = System.currentTimeMillis();
        Connection.Reply reply = connection.ask("read " + slot);
        history.add(begin, protocol, "read", Integer.toString(slot), reply.text(), reply.ok());
        return reply.ok();
    }

    private void rename(String protocol) throws IOException, InterruptedException {
        try (Connection connection = connect(protocol)) {
            for (long next = 1; workers.pause(2 * PACE_MILLIS); next++) {
                Connection.Reply names = list(connection, protocol);
                if (names.ok() && names.text().matches("\\d+")) {
                    long begin = System.currentTimeMillis();
                    boolean ok = connection
                            .ask("rename " + names.text() + " " + next)
                            .ok();
                    history.add(begin, protocol, "rename", "name", Long.toString(next), ok);
                }
            }
        }
    }

    private Connection.Reply list(Connection connection, String protocol) throws IOException, InterruptedException {
        long begin = System.currentTimeMillis();
        Connection.Reply reply = connection.ask("list");
        history.add(begin, protocol, "read", "name", reply.text(), reply.ok());
        return reply;
    }

    private void lock(String protocol, String client, List<String> command) throws IOException, InterruptedException {
        try (Connection connection = new Connection(command)) {
            while (workers.pause(ThreadLocalRandom.current().nextLong(100, 900))) {
                long asked = System.currentTimeMillis();
                Connection.Reply reply = connection.ask("lock");
                history.add(asked, client, "lock", protocol, reply.text(), reply.ok());
                if (reply.ok()) {
                    long granted = System.currentTimeMillis();
                    Thread.sleep(300);
                    long released = System.currentTimeMillis();
                    history.add(new Event(
                            granted,
                            released,
                            client,
                            "hold",
                            protocol,
                            "",
                            connection.ask("unlock").ok()));
                }
            }
        }
    }

    /** Stops the clients, and reads everything once more. Returns whether all of it could be read. */
    boolean readBack() throws IOException, InterruptedException {
        workers.close();
        for (String protocol : WRITERS) {
            try (Connection connection = connect(protocol)) {
                int failures = 0;
                for (int slot = protocol.equals("iscsi") ? 0 : -1; slot < SLOTS; ) {
                    if (slot < 0 ? list(connection, protocol).ok() : read(connection, protocol, slot)) {
                        slot++;
                    } else if (++failures > 10) {
                        return false;
                    }
                }
            }
        }
        kernel.readBack(history);
        return true;
    }

    @Override
    public void close() throws IOException {
        boolean probed = prober.isAlive();
        prober.destroy();
        workers.close();
        if (!probed) {
            throw new IOException("the client that asks for the failover address has exited");
        }
    }
}
