package sfo.agent.demo;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import sfo.agent.lab.HostDump;
import sfo.agent.lab.Lab;
import sfo.agent.lab.Sfo;
import sfo.agent.lab.Workload;

/**
 * The demo scenario, measured by its clients: serve a group, cut the power, fail over, restart the appliance, and undo.
 */
final class DemoScript {
    private static final Duration LIMIT = Duration.ofSeconds(60);
    /** Allows for two JVMs starting on a busy machine. */
    private static final Duration START = Duration.ofMinutes(3);

    private static final Duration RUN = Duration.ofSeconds(2);

    private final Lab lab;
    private final String mode;
    private final Consumer<String> say;
    private final Sfo sfo;
    private final List<Workload> clients = new ArrayList<>();

    /**
     * @param say receives progress messages */
    DemoScript(Lab lab, String mode, Consumer<String> say) {
        this.lab = lab;
        this.mode = mode;
        this.say = say;
        this.sfo = new Sfo(lab);
    }

    Figures tell() throws IOException {
        serve();
        try {
            NavigableMap<String, NavigableSet<String>> before = lab.dump("b");
            long cut = System.nanoTime();
            lab.cutPower("a");
            say.accept("cut the power of appliance a; its processes, mounts and NICs were gone after " + since(cut)
                    + " ms");
            pause(Duration.ofSeconds(1).minusNanos(System.nanoTime() - cut));

            long failover = System.nanoTime();
            type("b", "failover", Lab.GROUP, "--reason", "demo: a lost its power");
            long failoverMs = since(failover);
            Map<String, Long> firstGood = firstGood(failover);
            long outage = first(firstGood);
            long sinceCut = clients.get(0).log().longestGap(cut).toMillis();
            say.accept("client I/O resumed " + outage + " ms after the command, " + sinceCut
                    + " ms after the last successful I/O before the power cut");

            comeBack();
            long undo = System.nanoTime();
            type("b", "undo", Lab.GROUP, "--reason", "demo: a is back");
            long undoMs = since(undo);
            firstGood(System.nanoTime());
            pause(RUN);
            sfo.await("b", "b is the standby again", LIMIT, status -> Sfo.replicating(status, "SECONDARY"));
            Map<String, Long> undoGaps = new LinkedHashMap<>();
            clients.forEach(c -> undoGaps.put(c.name(), c.log().longestGap(undo).toMillis()));
            say.accept("appliance a is active again; client I/O paused for " + first(undoGaps) + " ms");

            List<String> differences = HostDump.differences(before, lab.dump("b"));
            differences.forEach(difference -> say.accept("appliance b differs from its original state: " + difference));
            Workload.Verdict verdict = verify();
            return new Figures(
                    mode,
                    failoverMs,
                    outage,
                    sinceCut,
                    undoMs,
                    first(undoGaps),
                    verdict.acknowledged(),
                    verdict.lost().size(),
                    differences.isEmpty(),
                    firstGood,
                    undoGaps,
                    differences);
        } finally {
            clients.forEach(Workload::close);
        }
    }

    /** Powers both appliances on and creates the group. Returns when the standby is up to date. */
    void setUp() throws IOException {
        say.accept("powering on appliances a and b in " + lab.folder());
        for (String appliance : Lab.APPLIANCES) {
            lab.powerOn(appliance);
        }
        for (String appliance : Lab.APPLIANCES) {
            sfo.await(appliance, "both agents are up", START, Sfo::allUp);
        }
        say.accept("both agents are up and connected");
        for (List<String> words : lab.served()) {
            type("a", words.toArray(String[]::new));
        }
        sfo.await("a", "a is active and replicates to b", LIMIT, status -> Sfo.replicating(status, "PRIMARY"));
        sfo.await("b", "b is up to date", LIMIT, status -> Sfo.replicating(status, "SECONDARY"));
        say.accept("appliance a is active on " + Lab.ADDRESS + "; standby b is up to date");
    }

    private void serve() throws IOException {
        setUp();
        for (Workload client : lab.clients()) {
            clients.add(client);
            client.start();
            say.accept("client started: " + Figures.label(client.name()));
        }
        pause(RUN);
    }

    private void comeBack() throws IOException {
        pause(RUN);
        long on = System.nanoTime();
        lab.powerOn("a");
        sfo.await("a", "a knows the group", START, status -> !Sfo.group(status).isMissingNode());
        JsonNode seen = Sfo.group(sfo.status("a"));
        say.accept("appliance a is back after " + since(on) + " ms"
                + (seen.path("servedHere").asBoolean() ? ", but is ALSO ACTIVE" : " as the standby"));
        if (seen.path("servedHere").asBoolean()) {
            throw new IOException("appliance a is serving the group although b is the active appliance: " + seen);
        }
        sfo.await("b", "b replicates to a", LIMIT, status -> Sfo.replicating(status, "PRIMARY"));
        sfo.await("a", "a is up to date", LIMIT, status -> Sfo.replicating(status, "SECONDARY"));
        say.accept("appliance a is up to date after " + since(on) + " ms");
        sfo.awaitUndoPossible("b", LIMIT);
        say.accept("appliance a is ready for failback after " + since(on) + " ms");
    }

    /** For each client, the milliseconds from {@code begin} to the end of its first successful I/O. */
    private Map<String, Long> firstGood(long begin) throws IOException {
        Map<String, Long> millis = new LinkedHashMap<>();
        for (Workload client : clients) {
            try {
                if (!client.log().awaitAfter(begin, LIMIT)) {
                    throw new IOException(client.name() + ": no successful I/O in " + LIMIT.toSeconds() + " s: "
                            + client.log().lastError().orElse("an I/O is still pending"));
                }
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                throw new IOException("interrupted while waiting for " + client.name(), e);
            }
            long first = client.log().firstAfter(begin).orElseThrow();
            millis.put(client.name(), TimeUnit.NANOSECONDS.toMillis(first - begin));
        }
        return millis;
    }

    private Workload.Verdict verify() throws IOException {
        clients.forEach(Workload::stop);
        long acknowledged = 0;
        List<String> lost = new ArrayList<>();
        for (Workload client : clients) {
            Workload.Verdict verdict = client.verify();
            acknowledged += verdict.acknowledged();
            lost.addAll(verdict.lost());
            say.accept(Figures.label(client.name()) + ": " + verdict.acknowledged() + " acknowledged writes checked, "
                    + verdict.lost().size() + " lost");
        }
        lost.stream().limit(10).forEach(say);
        return new Workload.Verdict(acknowledged, lost);
    }

    private void type(String appliance, String... words) throws IOException {
        long begin = System.nanoTime();
        say.accept(appliance + "# sfo " + String.join(" ", words));
        String said = sfo.must(appliance, words);
        // Drop duplicate lines, because progress updates can print a step more than once.
        said.lines()
                .map(String::strip)
                .filter(line -> !line.isEmpty())
                .distinct()
                .forEach(l -> say.accept("    " + l));
        say.accept("    done in " + since(begin) + " ms");
    }

    /** The value of the first client, which keeps its file open. */
    private static long first(Map<String, Long> byClient) {
        return byClient.values().iterator().next();
    }

    private static long since(long nanos) {
        return TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - nanos);
    }

    static void pause(Duration time) throws IOException {
        try {
            TimeUnit.NANOSECONDS.sleep(time.toNanos());
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IOException("interrupted", e);
        }
    }
}
