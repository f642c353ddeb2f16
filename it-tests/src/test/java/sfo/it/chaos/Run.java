package sfo.it.chaos;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import sfo.agent.lab.Capture;
import sfo.agent.lab.Lab;
import sfo.agent.lab.NamespaceLab;
import sfo.ops.api.HostException;

/** Plays episodes on a site, and leaves the history, the capture and the agents' logs in a directory. */
final class Run implements AutoCloseable {
    /** Twice the longest outage in the manual's fault table, and an NFSv4 grace period. */
    private static final Duration PROMISED = Duration.ofSeconds(90);
    /** Long enough to show a status that stays healthy. */
    private static final Duration UNPROMISED = Duration.ofMillis(Checker.FALSE_HEALTH_MILLIS + 5_000);
    /** A fault has reached the clients by then: the lease is 4 s. */
    private static final long SETTLE_MILLIS = 6_000;

    private static final Duration RECOVERY = Duration.ofMinutes(3);

    final ChaosSite site;
    final History history;
    final Clients clients;
    private final Path directory;
    private final Operator operator;
    private final Capture capture;
    /** When the faults were injected that use up the agent's repairs. */
    private final List<Long> repairs = new ArrayList<>();

    private String active = "a";

    /** @param site one that is being served */
    Run(ChaosSite site, Path directory) throws IOException, HostException, InterruptedException {
        this.site = site;
        this.directory = directory;
        history = new History(directory.resolve("history.tsv"));
        capture = site.lab.capture(
                "inbound and src host " + Lab.ADDRESS + " and (arp or tcp[tcpflags] & (tcp-syn|tcp-rst) != 0)");
        clients = new Clients(site.lab, history);
        clients.startWriters();
        operator = new Operator(site, history);
        site.connectFences(history);
    }

    /** Upgrades the appliances in the manual's order: the active one last. */
    boolean upgrade(long seed) throws IOException, HostException, InterruptedException {
        long begin = System.currentTimeMillis();
        for (String appliance : seed % 2 == 0 ? List.of("b", "w", "a") : List.of("w", "b", "a")) {
            site.upgrade(appliance);
            site.group.awaitAllUp();
            awaitService(PROMISED, true, "the upgrade of " + appliance);
        }
        boolean ready = recover(RECOVERY);
        history.add(begin, "schedule", "episode", "0", "upgrade", ready);
        return ready;
    }

    /** Turns on what version 0.1.0 lacks. NFSv4 clients that have died prolong each grace period to the lease. */
    boolean prepare() throws IOException, HostException, InterruptedException {
        site.group.must(active, "group set demo --nfs-lease 10 -y");
        site.group.awaitVote(active, Operator.peerOf(active));
        // The former lease applies to the next start too, so the NFSv4 clients begin after a move.
        site.group.must(active, "move demo -y --to " + Operator.peerOf(active));
        clients.startLockers();
        return recover(RECOVERY);
    }

    /** Returns whether the group is ready again. */
    boolean play(Episode episode) throws IOException, HostException, InterruptedException {
        long begin = System.currentTimeMillis();
        for (Episode.Injection injection : episode.injections()) {
            long at = System.currentTimeMillis();
            if (injection.fault() == Fault.MOVE) {
                operator.startMove(active);
            } else {
                site.inject(injection.fault(), appliance(injection.role()), injection.variant());
            }
            history.add(
                    at,
                    appliance(injection.role()),
                    "fault",
                    injection.name(),
                    Integer.toString(injection.variant()),
                    true);
            if (injection.fault().promise == Fault.Promise.REPAIRED) {
                repairs.add(at);
            }
            Thread.sleep(injection.thenPauseMillis());
        }
        if (!episode.brief()) {
            boolean promised = episode.promisesService() && !exhaustsRepairs(begin);
            Thread.sleep(SETTLE_MILLIS);
            awaitService(promised ? PROMISED : UNPROMISED, promised, episode.name());
        }
        for (Episode.Repair repair : episode.repairs()) {
            Thread.sleep(repair.afterMillis());
            long at = System.currentTimeMillis();
            site.repair(appliance(repair.role()));
            history.add(at, appliance(repair.role()), "repair", "", "", true);
        }
        boolean ready = recover(RECOVERY);
        history.add(begin, "schedule", "episode", Integer.toString(episode.number()), episode.name(), ready);
        return ready;
    }

    private boolean exhaustsRepairs(long episodeBegin) {
        repairs.removeIf(at -> at < episodeBegin - Duration.ofMinutes(5).toMillis());
        return repairs.size() > 3 && repairs.get(repairs.size() - 1) >= episodeBegin;
    }

    String appliance(Episode.Role role) {
        return switch (role) {
            case ACTIVE -> active;
            case STANDBY -> Operator.peerOf(active);
            case WITNESS -> NamespaceLab.WITNESS;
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

    boolean recover(Duration limit) throws IOException, HostException, InterruptedException {
        Optional<String> serving = operator.awaitReady(clients, limit);
        active = serving.orElse(active);
        return serving.isPresent();
    }

    /** Ends the clients' work, and checks the run. */
    Checker check() throws IOException, InterruptedException {
        operator.close();
        long begin = System.currentTimeMillis();
        if (!clients.readBack()) {
            history.add(begin, "schedule", "recovery", "", "the clients could not read their data back", false);
        }
        List<String> frames = ChaosSite.APPLIANCES.stream()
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
                operator) {
            site.copyLogs(directory);
        }
    }
}
