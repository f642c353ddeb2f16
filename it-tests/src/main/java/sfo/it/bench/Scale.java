package sfo.it.bench;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import sfo.agent.lab.Lab;

/** How long a large volume takes to be created, and to be mirrored again after a reboot and after a power cut. */
final class Scale {
    /** The agent stops its groups in order only if systemd reports a shutdown. A lab appliance has no systemd. */
    private static final String SHUT_DOWN = """
            mkdir -p /run/systemd/system /run/stub
            printf '#!/bin/sh\\necho stopping\\n' >/run/stub/systemctl
            chmod +x /run/stub/systemctl
            mount --bind /run/stub /usr/local/sbin
            agent=$(pidof java)
            kill "$agent"
            while [ -e "/proc/$agent/exe" ]; do sleep 0.05; done
            """;

    private final Pair pair;
    private final String label;
    private final List<Figure> figures = new ArrayList<>();

    private Scale(Pair pair, String label) {
        this.pair = pair;
        this.label = label;
    }

    /** Measures once, with {@code gibibytes} of random data on a volume of {@code size}. */
    static List<Figure> measure(String size, int gibibytes) throws IOException {
        try (Pair pair = new Pair()) {
            Scale scale = new Scale(pair, gibibytes + " GiB on " + size + ": ");
            scale.run(size, gibibytes);
            return scale.figures;
        }
    }

    private void run(String size, int gibibytes) throws IOException {
        time("create, until mirrored", () -> {
            pair.command("cdp create demo/tank --size " + size);
            pair.sfo.awaitMirrors("a", "b", Pair.LIMIT);
        });
        if (gibibytes > 0) {
            time(
                    "write the data",
                    () -> pair.shell(
                            "a",
                            "fio --name=fill --filename=/srv/sfo/demo/tank/data/fill --rw=write --bs=1M --fsync=256 --end_fsync=1 --size="
                                    + gibibytes + "G"));
        }
        pair.shell("a", SHUT_DOWN);
        pair.lab.cutPower("a");
        time("clean reboot, until mirrored", () -> {
            pair.lab.powerOn("a");
            pair.sfo.awaitMirrors("a", "b", Pair.LIMIT);
        });
        pair.sfo.awaitDone("b", Pair.LIMIT, "check", Lab.GROUP);
        pair.lab.cutPower("a");
        pair.sfo.awaitDone("b", Pair.LIMIT, "failover", Lab.GROUP);
        time("return after a power cut, until mirrored", () -> {
            pair.lab.powerOn("a");
            pair.sfo.awaitMirrors("b", "a", Pair.LIMIT);
        });
        for (String program : List.of("java", "qemu-storage-daemon")) {
            String peak = pair.shell(
                    "b",
                    "for p in $(pidof " + program
                            + "); do grep VmHWM /proc/$p/status; done | awk '{s += $2} END {print s}'");
            figures.add(new Figure(
                    label + "peak memory, " + program, "MiB", List.of(Double.parseDouble(peak.strip()) / 1024), 0));
        }
    }

    private void time(String what, Pair.Timed work) throws IOException {
        System.err.println(label + what);
        figures.add(new Figure(label + what, "s", List.of(Pair.seconds(work)), 0));
    }
}
