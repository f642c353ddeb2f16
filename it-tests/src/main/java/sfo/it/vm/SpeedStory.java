package sfo.it.vm;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import sfo.agent.lab.Lab;
import sfo.it.vm.VmTestbed.Scenario;

/** Compares the write speed of three mirrors in the same guests, each below ext4 on a partition of one disk. */
final class SpeedStory extends VmStory {
    static final int DISK_MEBIBYTES = 400;
    private static final int RUNS = 5;
    /** DRBD configured by hand, managed DRBD, and the built-in mirror through the kernel's NBD client. */
    private static final List<String> VOLUMES = List.of("manual", "managed", "builtin");

    private static final Map<String, String> JOBS = new TreeMap<>(Map.of(
            "1m-depth4", "--rw=write --bs=1M --iodepth=4 --fsync=16 --ioengine=libaio",
            "4k-depth16", "--rw=randwrite --bs=4k --iodepth=16 --ioengine=libaio",
            "4k-flushed", "--rw=randwrite --bs=4k --fsync=1 --ioengine=psync"));

    /** @param ratio of the median to that of DRBD configured by hand */
    record Result(String job, String volume, List<Long> kibPerSecond, long median, double ratio) {}

    SpeedStory(VmLab lab) {
        super(lab, Scenario.speed);
    }

    @Override
    void connectDrbd() throws IOException {
        for (String appliance : Lab.APPLIANCES) {
            lab.must(appliance, """
                    for n in 1 2 3; do addpart /dev/ubdb $n $(((n - 1) * 262144 + 2048)) 262144; done
                    sed -i s,/dev/ubdb,/dev/ubdb1, /etc/drbd.conf
                    echo 'include "drbd.d/*.res";' >>/etc/drbd.conf
                    """);
        }
        super.connectDrbd();
    }

    @Override
    void define() throws IOException {
        onA("cdp create demo/manual --size 127M --drbd " + VmLab.RESOURCE);
        onA("cdp create demo/managed --engine drbd --backing a=/dev/ubdb2 --backing b=/dev/ubdb2");
        onA("cdp create demo/builtin --size 127M --backing a=/dev/ubdb3 --backing b=/dev/ubdb3");
    }

    List<Result> measure() throws IOException {
        for (String appliance : Lab.APPLIANCES) {
            Path settings = lab.folder().resolve(appliance).resolve("sfo.conf");
            Files.writeString(settings, Files.readString(settings).replace("kernel-nbd = false", "kernel-nbd = true"));
        }
        serve();
        Hands.expect(lab.must("a", "findmnt -no SOURCE /srv/sfo/demo/builtin"), "/dev/nbd");
        for (String volume : VOLUMES) {
            fio(volume, "--rw=write --bs=1M --end_fsync=1");
        }
        sfo.awaitDone("a", LIMIT, "move", Lab.GROUP, "--dry-run");
        Map<String, List<Long>> runs = new HashMap<>();
        for (int run = 0; run < RUNS; run++) {
            for (Map.Entry<String, String> job : JOBS.entrySet()) {
                for (int turn = 0; turn < VOLUMES.size(); turn++) {
                    String volume = VOLUMES.get((turn + run) % VOLUMES.size());
                    runs.computeIfAbsent(job.getKey() + volume, key -> new ArrayList<>())
                            .add(fio(volume, job.getValue() + " --time_based --runtime=2"));
                }
            }
        }
        // A mirror that lost its replica would have been measured without it.
        sfo.must("a", "move", Lab.GROUP, "--dry-run");
        List<Result> results = new ArrayList<>();
        for (String job : JOBS.keySet()) {
            long reference = median(runs.getOrDefault(job + VOLUMES.get(0), List.of()));
            for (String volume : VOLUMES) {
                List<Long> rates = runs.getOrDefault(job + volume, List.of());
                Result result = new Result(job, volume, rates, median(rates), (double) median(rates) / reference);
                System.out.printf(
                        "%-11s %-8s %8d KiB/s %5.2f %s%n", job, volume, result.median(), result.ratio(), rates);
                results.add(result);
            }
        }
        return results;
    }

    private static long median(List<Long> rates) {
        return rates.stream().sorted().toList().get(rates.size() / 2);
    }

    /** Returns the write rate in KiB/s, field 48 of fio's terse format. fio fills its buffers with random data. */
    private long fio(String volume, String options) throws IOException {
        String output = lab.must(
                "a",
                "fio --name=speed --thread --minimal --direct=1 --size=96M --filename=/srv/sfo/demo/" + volume
                        + "/speed " + options);
        String line = output.lines()
                .filter(text -> text.startsWith("3;"))
                .findFirst()
                .orElseThrow(() -> new IOException("unexpected output of fio: " + output));
        return Long.parseLong(line.split(";", -1)[47]);
    }
}
