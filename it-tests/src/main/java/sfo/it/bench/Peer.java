package sfo.it.bench;

import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import sfo.agent.lab.Lab;
import sfo.agent.lab.NamespaceLab;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.exec.Exec;

/**
 * What others use to move an address, with its default timings, on the appliances of the same lab; each has a script of its name.
 * They notice a death by themselves, and prove none.
 */
enum Peer {
    /** the address alone */
    KEEPALIVED("keepalived"),
    /** with corosync: a group of resources that do nothing, and the address last; no fencing */
    PACEMAKER("pacemakerd", "corosync", "cibadmin", "/usr/lib/ocf/resource.d/heartbeat/IPaddr2");

    private final String programs;

    Peer(String... programs) {
        this.programs = String.join(" ", programs);
    }

    /** Those of its programs that are not installed. */
    List<String> lacks() {
        return Stream.of(programs.split(" "))
                .filter(program -> Exec.find(program).isEmpty())
                .toList();
    }

    String word() {
        return name().toLowerCase(Locale.ROOT);
    }

    /** Milliseconds for which the address does not answer when {@code a}, which has it, loses its power. */
    double outage(int resources) throws IOException, InterruptedException {
        try (NamespaceLab lab = NamespaceLab.make(false)) {
            lab.closeAtExit();
            for (String appliance : Lab.APPLIANCES) {
                lab.boot(appliance);
                run(lab, appliance, "start", resources);
            }
            run(lab, "a", "serve", resources);
            try (Pings pings = new Pings(lab)) {
                TimeUnit.SECONDS.sleep(3); // at rest
                lab.cutPower("a");
                return pings.outage(System.nanoTime());
            }
        }
    }

    private void run(NamespaceLab lab, String appliance, String verb, int resources) throws IOException {
        try (InputStream in = Objects.requireNonNull(Peer.class.getResourceAsStream(word() + ".sh"))) {
            String script = new String(in.readAllBytes(), StandardCharsets.UTF_8);
            List<String> argv = List.of("sh", "-es", verb, Lab.ADDRESS, String.valueOf(resources));
            new Exec().need(Call.within(Duration.ofMinutes(5)), lab.inside(appliance, argv), script);
        } catch (HostException e) {
            throw new IOException(word() + ": " + e.getMessage(), e);
        }
    }
}
