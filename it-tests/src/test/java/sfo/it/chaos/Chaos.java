package sfo.it.chaos;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Locale;
import sfo.it.cluster.Cluster;
import sfo.it.cluster.ClusterSpec;
import sfo.it.cluster.Need;
import sfo.it.cluster.machine.FenceDevices;
import sfo.it.cluster.machine.LeaseModules;
import sfo.it.release.Release;
import sfo.protocol.model.Engine;

/** The main class of {@code it-tests/bin/chaos}. That script validates the arguments. */
public final class Chaos {
    /** What stops the former active appliance. */
    enum Fencing {
        LEASE,
        DEVICE,
        /** The lease, with an SMB share in place of the witness. */
        TIEBREAKER
    }

    private Chaos() {}

    /**
     * @param args the duration in minutes, the seed, the first and last episode numbers, the engine, the fencing
     *     method and the file system
     */
    public static void main(String[] args) throws Exception {
        Checker checker = run(
                Engine.valueOf(args[4].toUpperCase(Locale.ROOT)),
                Fencing.valueOf(args[5].toUpperCase(Locale.ROOT)),
                args[6],
                Duration.ofMinutes(Long.parseLong(args[0])),
                Long.parseLong(args[1]),
                Integer.parseInt(args[2]),
                Integer.parseInt(args[3]));
        System.exit(checker.violations().isEmpty() ? 0 : 1);
    }

    /** Two members and a third vote. Fence devices require appliances that run as virtual machines. */
    static ClusterSpec spec(Engine engine, Fencing fencing, String fs) {
        ClusterSpec spec = ClusterSpec.needing(Need.REAL_SERVERS)
                .tools("tcpdump", "tgtd", "gcc")
                .engine(engine)
                .nodes("a", "b", Cluster.WITNESS)
                .disks(320)
                .volume("--size 256M --fs " + fs);
        return switch (fencing) {
            case LEASE -> spec.group("--lease 5").beforeStart(LeaseModules::install);
            case TIEBREAKER -> spec.nodes("a", "b").beforeStart(LeaseModules::install);
            case DEVICE -> spec.tools("fence_dummy").beforeStart(FenceDevices::install);
        };
    }

    static Checker run(Engine engine, Fencing fencing, String fs, Duration time, long seed, int first, int last)
            throws Exception {
        String method = fencing.name().toLowerCase(Locale.ROOT);
        Path directory = Files.createDirectories(
                Path.of("target", "chaos", engine.word() + "-" + method + "-" + fs + "-" + seed + "-" + first));
        try (Cluster cluster = spec(engine, fencing, fs).create()) {
            if (first == 0) {
                Release.build(Release.previous()).install(cluster);
            }
            try (Run run = new Run(cluster, directory)) {
                long begin = System.nanoTime();
                boolean ready = (first > 0 || run.upgrade(seed)) && run.prepare();
                int played = first;
                for (int number = Math.max(1, first);
                        ready && number <= last && System.nanoTime() - begin < time.toNanos();
                        number++) {
                    Episode episode = Episode.of(engine, fencing, seed, number);
                    System.out.printf(
                            "%s  episode %d: %s%n",
                            Instant.now().truncatedTo(ChronoUnit.SECONDS), number, episode.name());
                    if (fs.equals("btrfs")) {
                        run.rot((seed + number) % 2 == 0 ? Episode.Role.ACTIVE : Episode.Role.STANDBY);
                    }
                    ready = run.play(episode);
                    played = number;
                }
                if (ready && fs.equals("btrfs")) {
                    run.checkRot();
                }
                Checker checker = run.check();
                Report.print(checker, Duration.ofNanos(System.nanoTime() - begin));
                System.out.printf(
                        "The history, the capture and the logs are in %s. To replay:%n", directory.toAbsolutePath());
                System.out.printf(
                        "  it-tests/bin/chaos --engine %s --fencing %s --fs %s --seed %d --episodes %d-%d%n",
                        engine.word(), method, fs, seed, first, played);
                return checker;
            }
        }
    }
}
