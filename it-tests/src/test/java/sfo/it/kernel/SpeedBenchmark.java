package sfo.it.kernel;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import sfo.it.cluster.Cluster;
import sfo.it.cluster.Scenario;
import sfo.it.cluster.Status;
import sfo.it.cluster.machine.FenceDevices;

/**
 * Compares the write speed of three kinds of mirror on the same machines. Each mirror has its own disk and an ext4 file
 * system. The managed volumes are in a group with automatic failover, so they are set to hold writes for the replica
 * vote.
 */
class SpeedBenchmark extends Scenario {
    /** The guests' speed drifts from second to second, so many short rounds tell more than a few long ones. */
    private static final int ROUNDS = Integer.getInteger("sfo.rounds", 200);

    private static final int TURNS_PER_COMMAND = 50;
    /** The built-in mirror needs fewer rounds, because its speed differs clearly from the others. */
    private static final int BUILTIN_ROUNDS = 16;

    private static final String MANUAL = "manual";
    /** DRBD configured by hand, managed DRBD, and the built-in mirror through the kernel's NBD client. */
    private static final List<String> VOLUMES = List.of(MANUAL, "managed", "builtin");

    private static final Map<String, String> JOBS = new TreeMap<>(Map.of(
            "1m-depth4", "--rw=write --bs=1M --iodepth=4 --fsync=16 --ioengine=libaio",
            "4k-depth16", "--rw=randwrite --bs=4k --iodepth=16 --ioengine=libaio",
            "4k-flushed", "--rw=randwrite --bs=4k --fsync=1 --ioengine=psync"));

    /**
     * @param ratio the speed relative to manually configured DRBD, as the geometric mean over all rounds
     * @param low the ratio's lower bound, at two standard errors
     */
    record Result(
            String job, String volume, List<Long> kibPerSecond, long median, double ratio, double low, double high) {}

    private void createVolumes() {
        create(Machines.withoutDisks().nodes("a", "b", Cluster.WITNESS).tools("fio", "fence_dummy"));
        Machines.useKernelNbd(cluster);
        FenceDevices.install(cluster);
        String managed = Benchmarks.addDisk(cluster, 'c', 128);
        String builtin = Benchmarks.addDisk(cluster, 'd', 128);
        ManualDrbd.create(cluster, Benchmarks.addDisk(cluster, 'e', 128));
        cluster.serve();
        a.sh("drbdadm primary r0; mkfs.ext4 -q -E lazy_itable_init=0,lazy_journal_init=0 /dev/drbd0");
        a.sh("mount --mkdir -o noatime /dev/drbd0 /srv/sfo/demo/manual");
        a.sfo.must("cdp create demo/managed --engine drbd" + Machines.backings(cluster, managed));
        a.sfo.must("cdp create demo/builtin --engine builtin --size 127M" + Machines.backings(cluster, builtin));
        a.sfo.must("group set demo --auto-failover on");
        a.sfo.await("every link holds writes", Status::holdsWrites);
        cluster.awaitReady(a);
        assertThat(Machines.mountedDevice(a, "/srv/sfo/demo/builtin")).startsWith("/dev/nbd");
        assertThat(a.output("drbdsetup", "show", "sfo-demo.managed")).contains("resource-and-stonith");
    }

    @Test
    void measure() {
        createVolumes();
        for (String volume : VOLUMES) {
            fio("--rw=write --bs=1M --end_fsync=1", List.of(volume));
        }
        List<Result> results = new ArrayList<>();
        for (Map.Entry<String, String> job : JOBS.entrySet()) {
            List<String> turns = new ArrayList<>();
            for (int round = 0; round < ROUNDS; round++) {
                List<String> volumes = new ArrayList<>(VOLUMES.subList(0, round < BUILTIN_ROUNDS ? 3 : 2));
                Collections.rotate(volumes, round);
                turns.addAll(volumes);
            }
            List<Long> rates = new ArrayList<>();
            for (int first = 0; first < turns.size(); first += TURNS_PER_COMMAND) {
                rates.addAll(fio(
                        job.getValue() + " --time_based --runtime=250ms",
                        turns.subList(first, Math.min(turns.size(), first + TURNS_PER_COMMAND))));
            }
            Function<String, List<Long>> of = volume -> IntStream.range(0, turns.size())
                    .filter(turn -> turns.get(turn).equals(volume))
                    .mapToObj(rates::get)
                    .toList();
            VOLUMES.forEach(volume -> results.add(result(job.getKey(), volume, of.apply(volume), of.apply(MANUAL))));
        }
        // Check that the replicas are still up to date. Otherwise the figures would not include replication.
        assertThat(a.output("dmesg")).doesNotContainPattern("conn\\( Connected -> [^VWS]");
        a.sfo.must("move demo --dry-run");
        Benchmarks.save(results);
    }

    private static Result result(String job, String volume, List<Long> rates, List<Long> reference) {
        double[] logs = IntStream.range(0, rates.size())
                .mapToDouble(round -> Math.log((double) rates.get(round) / reference.get(round)))
                .toArray();
        double mean = Arrays.stream(logs).average().orElseThrow();
        double error = Math.sqrt(
                Arrays.stream(logs).map(it -> (it - mean) * (it - mean)).sum() / (logs.length - 1) / logs.length);
        long median = rates.stream().sorted().toList().get(rates.size() / 2);
        Result result = new Result(
                job, volume, rates, median, Math.exp(mean), Math.exp(mean - 2 * error), Math.exp(mean + 2 * error));
        System.out.printf(
                "%-11s %-8s %8d KiB/s %5.2f (%.2f to %.2f)%n",
                job, volume, median, result.ratio(), result.low(), result.high());
        return result;
    }

    /** Returns each turn's write rate in KiB/s, field 48 of fio's terse format. fio fills its buffers with random data. */
    private List<Long> fio(String options, List<String> turns) {
        String jobs = turns.stream()
                .map(volume -> " --name=" + volume + " --stonewall --filename=/srv/sfo/demo/" + volume + "/speed")
                .collect(Collectors.joining());
        String output = a.sh("fio --thread --minimal --direct=1 --size=96M " + options + jobs);
        List<Long> rates = output.lines()
                .filter(line -> line.startsWith("3;"))
                .map(line -> Long.parseLong(line.split(";", -1)[47]))
                .toList();
        assertThat(rates).as("the rates in %s", output).hasSameSizeAs(turns).doesNotContain(0L);
        return rates;
    }
}
