package sfo.it.chaos;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import sfo.it.cluster.Cluster;
import sfo.it.cluster.Node;
import sfo.it.cluster.RottingFiles;
import sfo.it.cluster.Status;
import sfo.it.cluster.Wait;
import sfo.it.cluster.host.Capture;
import sfo.it.harness.Reply;
import sfo.ops.volume.disk.DriverRecovery;
import sfo.protocol.model.Engine;

/** Plays episodes on a cluster, and leaves the history, the capture and the agents' logs in a directory. */
final class Run implements AutoCloseable {
    /** The time limit for a promised recovery: twice the longest outage in the manual's fault table, plus a margin. */
    private static final Duration PROMISED = Duration.ofSeconds(90);
    /**
     * How long to watch a fault for which no recovery is promised. Long enough to detect a status that wrongly stays
     * healthy.
     */
    private static final Duration UNPROMISED = Duration.ofMillis(Checker.FALSE_HEALTH_MILLIS + 5_000);
    /** The time for a fault to affect the clients. It exceeds the lease of 5 s. */
    private static final long SETTLE_MILLIS = 7_000;

    private static final Duration RECOVERY = Duration.ofMinutes(3);

    /** The seconds of writes that follow a backup. The manual promises to recognise a restore after about 10. */
    private static final int BACKUP_AGE = 15;

    private final Cluster cluster;
    private final Injector injector;
    private final History history;
    private final Clients clients;
    private final Path directory;
    private final Recovery recovery;
    private final Capture capture;
    private final RottingFiles rotting;
    /** The injection times of the faults that count against the agent's repair limit. */
    private final List<Long> repairs = new ArrayList<>();

    private Node active;

    /** Starts the group and its clients on a new cluster of {@link Chaos#spec}. */
    Run(Cluster cluster, Path directory) throws IOException, InterruptedException {
        this.cluster = cluster;
        this.directory = directory;
        active = cluster.home();
        history = new History(directory.resolve("history.tsv"));
        injector = new Injector(cluster, history);
        cluster.nodes().forEach(injector::repair);
        cluster.serve();
        active.sfo.must("target create demo vm --client 10.77.0.0/24 --volume tank --size 16M");
        active.sfo.must("target create demo kernel --client 10.77.0.0/24 --volume tank --size 16M");
        if (hasWitness()) {
            active.sfo.must("group set demo --auto-failover on");
        }
        active.sh("cd " + Cluster.TANK + "/data; mkdir -m 777 smb nfs");
        capture = cluster.real()
                .network()
                .capture("inbound and src host " + Cluster.ADDRESS
                        + " and (arp or tcp[tcpflags] & (tcp-syn|tcp-rst) != 0)");
        clients = new Clients(cluster, history);
        clients.startWriters();
        recovery = new Recovery(cluster, injector, history);
        rotting = new RottingFiles(cluster);
    }

    /**
     * Upgrades as the manual describes: lengthens the lease first, and upgrades the active appliance last. The group
     * must stay where it is, and no program on a kernel client may see an error.
     */
    boolean upgrade(long seed) throws InterruptedException {
        long begin = System.currentTimeMillis();
        Status before = active.sfo.status();
        int lease = before.group().at("/definition/lease/seconds").asInt();
        if (lease > 0) {
            active.sfo.must("group set demo -y --lease 120");
        }
        for (String appliance : seed % 2 == 0 ? List.of("b", "w", "a") : List.of("w", "b", "a")) {
            if (!cluster.spec.names().contains(appliance)) {
                continue;
            }
            Node node = cluster.node(appliance);
            node.stopAgent();
            node.agent.useCurrentBuild();
            node.start();
            cluster.awaitAllUp();
            awaitService(PROMISED, true, "the upgrade of " + appliance);
        }
        List<String> disturbed = new ArrayList<>(clients.kernel.errors());
        if (active.sfo.status().generation() != before.generation()) {
            disturbed.add("the group was taken over");
        }
        if (!disturbed.isEmpty()) {
            history.add(
                    begin, "schedule", "recovery", "", "during the upgrade: " + String.join("; ", disturbed), false);
            return false;
        }
        if (lease > 0) {
            cluster.awaitReady(active);
            active.sfo.must("group set demo -y --lease " + lease);
        }
        boolean ready = recover(RECOVERY);
        history.add(begin, "schedule", "episode", "0", "upgrade", ready);
        return ready;
    }

    /**
     * Moves the group, so that its servers are started by the current build. Then starts the clients that compete for
     * locks.
     */
    boolean prepare() throws InterruptedException {
        if (!hasWitness()) {
            active.sfo.must("group set demo -y --lease 5 --auto-failover on"
                    + cluster.real().nas().withOwnDisk().options("sfo"));
        }
        active.sfo.await("every link holds writes", Status::holdsWrites);
        cluster.awaitReady(active);
        active.sfo.whenReady("move demo -y --to " + cluster.peerOf(active));
        clients.startLockers();
        return recover(RECOVERY);
    }

    /** Writes a file that no client reads, and damages it on one member's disk. Only btrfs can repair that. */
    void rot(Episode.Role role) {
        long begin = System.currentTimeMillis();
        String file = rotting.write(active);
        rotting.rot(appliance(role), file);
        history.add(begin, name(role), "rot", file, role.name(), true);
    }

    /** Runs a scrub, as the production setup does on a schedule, and then looks for each damaged file on both disks. */
    void checkRot() {
        long begin = System.currentTimeMillis();
        active.sfo.must("auto create demo scrub --scrub --at @monthly");
        Reply scrub = active.sfo.attempt("auto run demo scrub");
        history.add(begin, active.name(), "output", "scrub", scrub.out() + scrub.err(), true);
        for (Node member : cluster.members()) {
            List<String> damaged = rotting.damagedOn(member);
            history.add(
                    begin,
                    member.name(),
                    "verify",
                    rotting.count() + " rotten files",
                    "damaged on the disk of " + member + ": " + damaged,
                    damaged.isEmpty());
        }
    }

    /** Returns whether the group is ready again. */
    boolean play(Episode episode) throws InterruptedException {
        if (episode.injections().get(0).action() == Action.RESTORED && !backUp()) {
            return false;
        }
        long begin = System.currentTimeMillis();
        for (Episode.Injection injection : episode.injections()) {
            long at = System.currentTimeMillis();
            if (injection.action() == Action.MOVE) {
                recovery.startMove(active);
            } else if (isShare(injection.role())) {
                injector.injectIntoShare(injection.action());
            } else {
                injector.inject(injection.action(), appliance(injection.role()), injection.variant());
            }
            history.add(
                    at, name(injection.role()), "fault", injection.name(), Integer.toString(injection.variant()), true);
            if (injection.action().promise == Action.Promise.REPAIRED) {
                repairs.add(at);
            }
            Thread.sleep(injection.thenPauseMillis());
        }
        if (!episode.brief()) {
            boolean promised = episode.promisesService() && !exhaustsRepairs(begin);
            Thread.sleep(SETTLE_MILLIS);
            awaitService(promised ? limit(episode) : UNPROMISED, promised, episode.name());
        }
        for (Episode.Repair repair : episode.repairs()) {
            Thread.sleep(repair.afterMillis());
            long at = System.currentTimeMillis();
            if (isShare(repair.role())) {
                cluster.real().nas().repair();
            } else {
                injector.repair(appliance(repair.role()));
            }
            history.add(at, name(repair.role()), "repair", "", "", true);
        }
        boolean ready = recover(RECOVERY, cluster.spec.engine() == Engine.DRBD && episode.failsADiskAndMore());
        history.add(begin, "schedule", "episode", Integer.toString(episode.number()), episode.name(), ready);
        return ready;
    }

    /** Backs up every appliance, because the roles may change meanwhile. Returns whether the group is still ready. */
    private boolean backUp() throws InterruptedException {
        cluster.nodes().forEach(injector::backUp);
        long progress = active.storedProgress() + BACKUP_AGE;
        cluster.nodes().forEach(node -> Wait.until("the backup is old", node::storedProgress, now -> now >= progress));
        return recover(RECOVERY);
    }

    private boolean exhaustsRepairs(long episodeBegin) {
        repairs.removeIf(at -> at < episodeBegin - Duration.ofMinutes(5).toMillis());
        return repairs.size() > 3 && repairs.get(repairs.size() - 1) >= episodeBegin;
    }

    private boolean hasWitness() {
        return cluster.spec.names().contains(Cluster.WITNESS);
    }

    /** A pair's tie-breaker has the role of the witness. */
    private boolean isShare(Episode.Role role) {
        return role == Episode.Role.WITNESS && !hasWitness();
    }

    private String name(Episode.Role role) {
        return isShare(role) ? "share" : appliance(role).name();
    }

    Node appliance(Episode.Role role) {
        return switch (role) {
            case ACTIVE -> active;
            case STANDBY -> cluster.peerOf(active);
            case WITNESS -> cluster.node(Cluster.WITNESS);
        };
    }

    void awaitService(Duration limit, boolean promised, String during) throws InterruptedException {
        long begin = System.currentTimeMillis();
        while (!clients.servedSince(begin) && System.currentTimeMillis() < begin + limit.toMillis()) {
            Thread.sleep(100);
        }
        if (promised) {
            history.add(begin, "schedule", "promise", "", during, true);
        }
    }

    boolean recover(Duration limit) throws InterruptedException {
        return recover(limit, false);
    }

    private boolean recover(Duration limit, boolean mayDiverge) throws InterruptedException {
        long begin = System.currentTimeMillis();
        Optional<Node> serving = recovery.awaitReady(clients, limit, mayDiverge);
        if (mayDiverge) {
            history.add(begin, "schedule", "may-diverge", "", "", true);
        }
        active = serving.orElse(active);
        return serving.isPresent();
    }

    /** Ends the clients' work, and checks the run. */
    Checker check() throws IOException, InterruptedException {
        recovery.close();
        long begin = System.currentTimeMillis();
        if (!clients.readBack()) {
            history.add(begin, "schedule", "recovery", "", "the clients could not read their data back", false);
        }
        List<String> frames = cluster.spec.names().stream()
                .flatMap(appliance -> capture.from(appliance).stream())
                .sorted()
                .toList();
        Files.write(directory.resolve("capture.txt"), frames);
        return new Checker(history.read(), frames);
    }

    @Override
    public void close() throws IOException {
        try (capture;
                clients;
                recovery) {
            for (Node node : cluster.nodes()) {
                Files.writeString(directory.resolve(node + ".log"), node.log());
            }
        }
    }

    /**
     * The time limit for recovery. It is longer for a hung disk below DRBD, because the disk's driver first gets time
     * to recover the disk.
     */
    private Duration limit(Episode episode) {
        boolean hangs = episode.injections().stream().anyMatch(injection -> injection.action() == Action.DISK_HUNG);
        return hangs && cluster.spec.engine() == Engine.DRBD ? PROMISED.plus(DriverRecovery.UNKNOWN) : PROMISED;
    }
}
