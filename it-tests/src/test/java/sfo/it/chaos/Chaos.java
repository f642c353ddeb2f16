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
import sfo.it.cluster.machine.LeaseModules;
import sfo.it.release.Release;
import sfo.protocol.model.Engine;
import sfo.testing.Released;

/** The main class of {@code it-tests/bin/chaos}, which has checked the arguments. */
public final class Chaos {
    private Chaos() {}

    /** @param args the minutes, the seed, the first episode, the last, and the engine; episode 0 is the upgrade from 0.1.0 */
    public static void main(String[] args) throws Exception {
        Checker checker = run(
                Engine.valueOf(args[4].toUpperCase(Locale.ROOT)),
                Duration.ofMinutes(Long.parseLong(args[0])),
                Long.parseLong(args[1]),
                Integer.parseInt(args[2]),
                Integer.parseInt(args[3]));
        System.exit(checker.violations().isEmpty() ? 0 : 1);
    }

    /** Two members, a witness and a lease. */
    static ClusterSpec spec(Engine engine) {
        return ClusterSpec.needing(Need.REAL_SERVERS)
                .tools("tcpdump", "tgtd", "gcc")
                .engine(engine)
                .nodes("a", "b", Cluster.WITNESS)
                .group("--lease 5")
                .disks(320)
                .volume("--size 256M")
                .beforeStart(LeaseModules::install);
    }

    static Checker run(Engine engine, Duration time, long seed, int first, int last) throws Exception {
        Path directory = Files.createDirectories(Path.of("target", "chaos", engine.word() + "-" + seed + "-" + first));
        try (Cluster cluster = spec(engine).create()) {
            if (first == 0) {
                Release.build(Released.V0_1_0).install(cluster);
            }
            try (Run run = new Run(cluster, directory)) {
                long begin = System.nanoTime();
                boolean ready = (first > 0 || run.upgrade(seed)) && run.prepare();
                int played = first;
                for (int number = Math.max(1, first);
                        ready && number <= last && System.nanoTime() - begin < time.toNanos();
                        number++) {
                    Episode episode = Episode.of(engine, seed, number);
                    System.out.printf(
                            "%s  episode %d: %s%n",
                            Instant.now().truncatedTo(ChronoUnit.SECONDS), number, episode.name());
                    ready = run.play(episode);
                    played = number;
                }
                Checker checker = run.check();
                Report.print(checker, Duration.ofNanos(System.nanoTime() - begin));
                System.out.printf(
                        "The history, the capture and the logs are in %s. To replay:%n", directory.toAbsolutePath());
                System.out.printf(
                        "  it-tests/bin/chaos --engine %s --seed %d --episodes %d-%d%n",
                        engine.word(), seed, first, played);
                return checker;
            }
        }
    }
}
