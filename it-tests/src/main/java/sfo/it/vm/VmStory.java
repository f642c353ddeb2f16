package sfo.it.vm;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.concurrent.TimeUnit;
import sfo.agent.lab.HostDump;
import sfo.agent.lab.Lab;
import sfo.agent.lab.Sfo;
import sfo.agent.lab.Workload;
import sfo.it.vm.VmTestbed.Report;
import sfo.it.vm.VmTestbed.Scenario;

/** The operator's story: {@code a} serves, loses its power, {@code b} takes over, {@code a} returns, and serves again. */
class VmStory {
    /** Both machines may share a core with whatever runs beside. */
    static final Duration LIMIT = Duration.ofMinutes(3);

    final VmLab lab;
    private final Scenario scenario;
    final Sfo sfo;
    final List<Workload> clients = new ArrayList<>();
    private final Map<String, Long> millis = new LinkedHashMap<>();
    private long begun = System.nanoTime();

    VmStory(VmLab lab, Scenario scenario) {
        this.lab = lab;
        this.scenario = scenario;
        this.sfo = new Sfo(lab);
    }

    Report tell() throws IOException {
        try {
            serve();
            if (scenario != Scenario.address) {
                startClients();
            }
            goOn("a");
            mirroredBy("a");
            NavigableMap<String, NavigableSet<String>> before = lab.dump("b");
            lab.cutPower("a");
            begun = System.nanoTime();
            sfo.awaitDone("b", LIMIT, "failover", Lab.GROUP, "--reason", "a lost its power");
            done("failover, from the power cut on");
            goOn("b");
            lab.powerOn("a");
            sfo.await(
                    "a",
                    "a knows the group",
                    LIMIT,
                    status -> !Sfo.group(status).isMissingNode());
            if (scenario != Scenario.address) {
                sfo.await("b", "b mirrors back to a", LIMIT, status -> Sfo.replicating(status, "PRIMARY"));
                sfo.await("a", "a has every write of b", LIMIT, status -> Sfo.replicating(status, "SECONDARY"));
            }
            sfo.awaitDone("b", LIMIT, "undo", Lab.GROUP, "--dry-run");
            done("return");
            mirroredBy("b");
            sfo.must("b", "undo", Lab.GROUP, "--reason", "a is back");
            done("undo");
            goOn("a");
            mirroredBy("a");
            for (HeldLock lock : locks()) {
                lock.release(List.of("a", "b", "a"));
            }
            return report(HostDump.differences(before, lab.dump("b")));
        } finally {
            clients.forEach(Workload::close);
        }
    }

    /** Until {@code a} serves, and {@code b} could. */
    void serve() throws IOException {
        lab.boot(Lab.APPLIANCES);
        done("boot");
        for (String appliance : Lab.APPLIANCES) {
            lab.startAgent(appliance);
        }
        if (scenario != Scenario.address) {
            connectDrbd();
        }
        for (String appliance : Lab.APPLIANCES) {
            sfo.await(appliance, "both agents are up", LIMIT, Sfo::allUp);
        }
        done("agents up");
        onA(String.format(
                "group create %s --member a --member b --home a --nic a=eth0 --nic b=eth0 --address %s/24 --gateway 10.77.0.254 -y",
                Lab.GROUP, Lab.ADDRESS));
        if (scenario != Scenario.address) {
            // An idle client notices a failover only when it renews its lease.
            onA("group set " + Lab.GROUP + " --nfs-lease 10");
            define();
            sfo.await("b", "b has every write", LIMIT, status -> Sfo.replicating(status, "SECONDARY"));
        }
        // b needs a backup of a before it may take over
        sfo.awaitDone("a", LIMIT, "backup", "now");
        done("served");
    }

    void connectDrbd() throws IOException {
        lab.connectDrbd();
    }

    final void onA(String line) throws IOException {
        // the first words of an agent whose code is not compiled yet may come too late for the other
        sfo.awaitDone("a", LIMIT, line.split(" ", -1));
    }

    /** What travels with the group; an export {@code n} is among it. */
    void define() throws IOException {
        onA("cdp create demo/tank --size " + (lab.hasZfs() ? "200M --fs zfs" : "60M") + " --drbd " + VmLab.RESOURCE);
        onA("share create demo n --nfs --volume tank");
    }

    List<Workload> workloads() throws IOException {
        return lab.clients();
    }

    List<HeldLock> locks() {
        return scenario == Scenario.address ? List.of() : List.of(new HeldLock(lab, "group", Lab.ADDRESS + ":/n"));
    }

    private void startClients() throws IOException {
        lab.boot(List.of(HeldLock.MACHINE));
        for (HeldLock lock : locks()) {
            lock.take();
        }
        for (Workload client : workloads()) {
            clients.add(client);
            client.start();
        }
    }

    /** What has to hold each time that another appliance serves. */
    void servedBy(String holder) throws IOException {
        for (HeldLock lock : locks()) {
            lock.needHeld(holder);
        }
    }

    /** Likewise, once the other one has every write. */
    void mirroredBy(String holder) throws IOException {}

    /** Until each client has written one more record. */
    final void goOn(String holder) throws IOException {
        for (Workload client : clients) {
            try {
                if (!client.log().awaitAfter(System.nanoTime(), LIMIT)) {
                    throw new IOException(client.name() + ": no good I/O in " + LIMIT + ": "
                            + client.log().lastError().orElse("it still waits"));
                }
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                throw new IOException("interrupted while waiting for " + client.name(), e);
            }
        }
        servedBy(holder);
        if (!clients.isEmpty()) {
            done("clients write (" + millis.size() + ")");
        }
    }

    Map<String, Long> millis() {
        return millis;
    }

    void done(String part) {
        long now = System.nanoTime();
        millis.put(part, TimeUnit.NANOSECONDS.toMillis(now - begun));
        System.out.printf("%-32s %6.1f s%n", part, (now - begun) / 1e9);
        begun = now;
    }

    final Report report(List<String> differences) throws IOException {
        clients.forEach(Workload::stop);
        long acknowledged = 0;
        List<String> lost = new ArrayList<>();
        for (Workload client : clients) {
            Workload.Verdict verdict = client.verify();
            acknowledged += verdict.acknowledged();
            lost.addAll(verdict.lost());
        }
        return new Report(scenario, acknowledged, lost, differences, millis);
    }
}
