package sfo.it.bench;

import static sfo.it.bench.Benchmark.command;
import static sfo.it.bench.Benchmark.millis;

import java.util.List;
import sfo.it.cluster.Cluster;
import sfo.it.cluster.Node;
import sfo.it.cluster.Unchecked;

/** How long a large volume takes to be created, and to be mirrored again after a reboot and after a power cut. */
final class ScaleBenchmark {
    /**
     * A script that simulates a system shutdown. The agent stops its groups cleanly only if systemd reports a shutdown.
     * A lab appliance has no systemd, so the script installs a fake systemctl.
     */
    private static final String SHUT_DOWN = """
            mkdir -p /run/systemd/system /run/stub
            printf '#!/bin/sh\\necho stopping\\n' >/run/stub/systemctl
            chmod +x /run/stub/systemctl
            mount --bind /run/stub /usr/local/sbin
            agent=$(pidof java)
            kill "$agent"
            while [ -e "/proc/$agent/exe" ]; do sleep 0.05; done
            """;

    private final Benchmark bench;
    private final String label;

    private ScaleBenchmark(Benchmark bench, String label) {
        this.bench = bench;
        this.label = label;
    }

    /** Measures once, with {@code gibibytes} of random data on a volume of {@code size}. */
    static void measure(Benchmark bench, String size, int gibibytes) {
        try (Cluster cluster = bench.spec().withoutVolume().serve()) {
            new ScaleBenchmark(bench, gibibytes + " GiB on " + size + ": ").run(cluster, size, gibibytes);
        }
    }

    private void run(Cluster cluster, String size, int gibibytes) {
        Node a = cluster.home();
        Node b = cluster.peerOf(a);
        time("create, until mirrored", () -> {
            command(a, "cdp create demo/tank --size " + size);
            cluster.awaitMirrors(a, b);
        });
        if (gibibytes > 0) {
            time(
                    "write the data",
                    () -> a.sh(
                            "fio --name=fill --filename=/srv/sfo/demo/tank/data/fill --rw=write --bs=1M --fsync=256 --end_fsync=1 --size="
                                    + gibibytes + "G"));
        }
        a.sh(SHUT_DOWN);
        a.cutPower();
        time("clean reboot, until mirrored", () -> {
            a.start();
            cluster.awaitMirrors(a, b);
        });
        b.sfo.awaitCheck();
        cluster.failOverTo(b);
        time("return after a power cut, until mirrored", () -> {
            a.start();
            cluster.awaitMirrors(b, a);
        });
        for (String program : List.of("java", "qemu-storage-daemon")) {
            String peak = b.sh("for p in $(pidof " + program
                    + "); do grep VmHWM /proc/$p/status; done | awk '{s += $2} END {print s}'");
            bench.add(label + "peak memory, " + program, "MiB", Double.parseDouble(peak.strip()) / 1024, 0);
        }
    }

    private void time(String what, Unchecked.Action work) {
        System.err.println(label + what);
        bench.add(label + what, "s", millis(work) / 1000, 0);
    }
}
