package sfo.it.bench;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import sfo.agent.lab.Lab;
import sfo.agent.lab.NamespaceLab;
import sfo.agent.lab.Sfo;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.exec.Exec;

/** A serving pair in namespaces, with or without HTTP and alerts. */
final class MonitoredPair implements AutoCloseable {
    private static final Duration LIMIT = Duration.ofMinutes(3);
    /** What an open dashboard and a Prometheus server ask for, for 20 s. */
    private static final String REQUESTS = """
            for round in $(seq 20); do
                for path in "" metrics api/v1/status api/v1/overview api/v1/history api/v1/backups; do
                    curl -sSf -o /dev/null "http://127.0.0.1:7802/$path"
                done
                sleep 1
            done
            """;

    private final NamespaceLab lab = NamespaceLab.make(false);
    private final boolean monitored;

    MonitoredPair(boolean monitored) throws IOException {
        this.monitored = monitored;
        lab.closeAtExit();
    }

    private Path alerts(String appliance) {
        return lab.folder().resolve(appliance).resolve("alerts.txt");
    }

    void serve() throws IOException {
        for (String appliance : Lab.APPLIANCES) {
            if (monitored) {
                Files.writeString(alerts(appliance), "");
                Files.writeString(
                        lab.folder().resolve(appliance).resolve("sfo.conf"),
                        """
                        sfo.http.listen = "127.0.0.1:7802"
                        sfo.alerts.command = [ /usr/bin/tee, -a, "%s" ]
                        """.formatted(alerts(appliance)),
                        StandardOpenOption.APPEND);
            }
            lab.powerOn(appliance);
        }
        Sfo sfo = new Sfo(lab);
        for (String appliance : Lab.APPLIANCES) {
            sfo.await(appliance, "both agents are up", LIMIT, Sfo::allUp);
        }
        for (List<String> command : lab.served()) {
            sfo.must("a", command.toArray(String[]::new));
        }
        sfo.awaitMirrors("a", "b", LIMIT);
        sfo.awaitDone("b", LIMIT, "check", Lab.GROUP);
    }

    /** Of the active appliance's agent, after it has answered requests or idled for the same time. */
    double residentMiB() throws IOException {
        try {
            new Exec()
                    .need(
                            Call.within(LIMIT),
                            lab.inside("a", List.of("sh", "-ec", monitored ? REQUESTS : "sleep 20")),
                            "");
        } catch (HostException e) {
            throw new IOException(e.getMessage(), e);
        }
        return Usage.of(Long.parseLong(Usage.agent(lab, "a").getFileName().toString()))
                .residentMiB();
    }

    /** From the power cut until the standby's alert command has received the failover command. */
    double alertMillis() throws IOException, InterruptedException {
        long cut = System.nanoTime();
        lab.cutPower("a");
        while (!Files.readString(alerts("b")).contains("sfo failover " + Lab.GROUP)) {
            if (System.nanoTime() - cut > LIMIT.toNanos()) {
                throw new IOException("b sent no alert with the failover command: " + Files.readString(alerts("b")));
            }
            TimeUnit.MILLISECONDS.sleep(10);
        }
        return (System.nanoTime() - cut) / 1e6;
    }

    @Override
    public void close() {
        lab.close();
    }
}
