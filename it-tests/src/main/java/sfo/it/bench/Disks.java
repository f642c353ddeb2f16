package sfo.it.bench;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import sfo.agent.lab.Lab;
import sfo.agent.lab.NamespaceLab;
import sfo.agent.lab.Sfo;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.exec.Exec;
import sfo.protocol.json.Json;

/** The same work, by fio, on a mirrored volume and on a plain file system whose file lies beside the volume's own. */
final class Disks implements AutoCloseable {
    private static final String PLAIN = "plain";
    private static final Duration LIMIT = Duration.ofMinutes(3);
    private static final int SECONDS = 8;
    private static final String BESIDE = "mkdir -p /srv/plain && truncate -s 512M $0/plain.img"
            + " && mkfs.ext4 -q -F $0/plain.img && mount -o loop $0/plain.img /srv/plain";

    /** What fio does, and where its report has what counts of that. */
    private enum Work {
        FLUSHED("4 KiB writes, each flushed", "/s", "--rw=randwrite --bs=4k --fdatasync=1", "/write/iops"),
        SLOWEST("the same, slowest flush of 100", "us", "", "/sync/lat_ns/percentile/99.000000"),
        STREAM("1 MiB writes, flushed each 16", "MB/s", "--rw=write --bs=1M --fsync=16", "/write/bw_bytes"),
        READS("4 KiB reads past the cache", "/s", "--rw=randread --bs=4k --direct=1", "/read/iops");

        private final String text;
        private final String unit;
        private final String options;
        private final String figure;

        Work(String text, String unit, String options, String figure) {
            this.text = text;
            this.unit = unit;
            this.options = options;
            this.figure = figure;
        }

        private double value(JsonNode report) throws IOException {
            JsonNode value = report.at("/jobs/0" + figure);
            if (!value.isNumber()) {
                throw new IOException("fio's report has no number at /jobs/0" + figure + ": " + report);
            }
            return switch (unit) {
                case "MB/s" -> value.asDouble() / 1e6;
                case "us" -> value.asDouble() / 1e3;
                default -> value.asDouble();
            };
        }
    }

    private final Exec exec = new Exec();
    private final NamespaceLab lab;
    private final Map<String, Path> folders = new LinkedHashMap<>();

    Disks() throws IOException {
        if (Exec.find("fio").isEmpty()) {
            throw new IOException("this machine lacks the command fio: apt-get install fio");
        }
        lab = NamespaceLab.make(false);
        lab.closeAtExit();
        try {
            serve();
        } catch (IOException | RuntimeException e) {
            close();
            throw e;
        }
    }

    private void serve() throws IOException {
        for (String appliance : Lab.APPLIANCES) {
            lab.powerOn(appliance);
        }
        Sfo sfo = new Sfo(lab);
        sfo.createGroup(LIMIT);
        onA("sh", "-c", BESIDE, lab.log("a").resolveSibling("data").toString());
        folders.put(PLAIN, Path.of("/srv/plain"));
        for (String mode : List.of("sync", "async")) {
            sfo.must("a", "cdp", "create", Lab.GROUP + "/" + mode, "--size", "512M", "--mode", mode);
            folders.put(mode, Path.of("/srv/sfo", Lab.GROUP, mode, "data"));
        }
        sfo.awaitMirrors("a", "b", LIMIT);
    }

    private String onA(String... argv) throws IOException {
        try {
            return exec.need(Call.within(LIMIT), lab.inside("a", List.of(argv)), "");
        } catch (HostException e) {
            throw new IOException(e.getMessage(), e);
        }
    }

    /** Of each work on each file system, beside the plain file system's median. */
    List<Figure> measure(int runs) throws IOException {
        Map<Work, Map<String, List<Double>>> all = new EnumMap<>(Work.class);
        for (int run = 1; run <= runs; run++) {
            System.err.println("disks " + run + " of " + runs);
            for (Map.Entry<String, Path> each : folders.entrySet()) {
                JsonNode report = Json.MAPPER.createObjectNode();
                for (Work work : Work.values()) {
                    report = work.options.isEmpty() ? report : fio(each.getValue(), work);
                    all.computeIfAbsent(work, w -> new LinkedHashMap<>())
                            .computeIfAbsent(each.getKey(), on -> new ArrayList<>())
                            .add(work.value(report));
                }
            }
        }
        List<Figure> figures = new ArrayList<>();
        all.forEach((work, values) -> {
            double plain = new Figure(PLAIN, work.unit, values.getOrDefault(PLAIN, List.of()), 0).median();
            values.forEach((mode, of) -> figures.add(new Figure(work.text + ", " + mode, work.unit, of, plain)));
        });
        return figures;
    }

    private JsonNode fio(Path folder, Work work) throws IOException {
        List<String> argv = new ArrayList<>(List.of("fio", "--output-format=json", "--name=bench", "--size=256M"));
        argv.addAll(List.of("--filename=" + folder.resolve("bench"), "--time_based", "--runtime=" + SECONDS));
        argv.addAll(List.of(work.options.split(" ")));
        return Json.MAPPER.readTree(onA(argv.toArray(String[]::new)));
    }

    @Override
    public void close() {
        lab.close();
    }
}
