package sfo.it.bench;

import static sfo.it.bench.Benchmark.millis;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.Callable;
import sfo.it.cluster.Cluster;
import sfo.it.cluster.Node;
import sfo.it.cluster.Unchecked;
import sfo.protocol.json.Json;
import sfo.protocol.model.IscsiTarget;

/** The same work on a plain file and on the synchronous mirror, and transfers by real clients. All data is random. */
final class DiskBenchmark {
    private static final String PLAIN = "plain";
    private static final int TRANSFER_MIB = 128;

    private enum Work {
        STREAM("1 MiB writes", "MB/s", "--rw=write --bs=1M --fsync=16", "--ioengine=psync", 4, "/write/bw_bytes"),
        QUEUED(
                "4 KiB writes, depth 16",
                "/s",
                "--rw=randwrite --bs=4k",
                "--ioengine=libaio --direct=1",
                16,
                "/write/iops"),
        FLUSHED(
                "4 KiB writes, each flushed",
                "/s",
                "--rw=randwrite --bs=4k --fdatasync=1",
                "--ioengine=psync",
                1,
                "/write/iops"),
        READS("4 KiB reads", "/s", "--rw=randread --bs=4k", "--ioengine=libaio --direct=1", 1, "/read/iops");

        private final String text;
        private final String unit;
        private final String options;
        private final String onFile;
        private final int depth;
        private final String figure;

        Work(String text, String unit, String options, String onFile, int depth, String figure) {
            this.text = text;
            this.unit = unit;
            this.options = options;
            this.onFile = onFile;
            this.depth = depth;
            this.figure = figure;
        }
    }

    private final Benchmark bench;
    private final Cluster cluster;
    private final Node a;

    private DiskBenchmark(Benchmark bench, Cluster cluster) {
        this.bench = bench;
        this.cluster = cluster;
        this.a = cluster.home();
    }

    /** Each figure is compared with the plain file's median. */
    static void measure(Benchmark bench) {
        try (Cluster cluster = bench.spec().tools("fio").withoutVolume().serve()) {
            DiskBenchmark disks = new DiskBenchmark(bench, cluster);
            disks.prepare();
            bench.repeat("disks", run -> {
                disks.local();
                disks.transfers(run);
            });
        }
    }

    private void prepare() {
        a.sfo.must("cdp create demo/tank --size 1G");
        // Writes at the socket bypass the file system, so they get a volume that nothing reads.
        a.sfo.must("cdp create demo/raw --size 1G");
        a.sfo.must("share create demo s --smb --guest --volume tank --path data");
        a.sfo.must("share create demo n --nfs --volume tank --path data --client 10.77.0.0/24");
        a.sfo.must("target create demo vm --client 10.77.0.0/24 --volume tank --size " + TRANSFER_MIB + "M");
        cluster.awaitMirrors(a, cluster.peerOf(a));
        a.sh("head -c " + TRANSFER_MIB + "M /dev/urandom >" + source());
        for (String target : List.of("--filename=" + plain(), "--filename=" + Cluster.TANK + "/bench", socket())) {
            a.sh("fio --name=fill --size=128M --rw=write --bs=1M --end_fsync=1 " + target);
        }
    }

    private Path plain() {
        return a.data().resolve("plain");
    }

    private Path source() {
        return cluster.folder().resolve("random");
    }

    private static String socket() {
        return "--ioengine=nbd --offset=640M --uri=nbd+unix:///vol?socket=$(find /run -type s -path '*raw/nbd')";
    }

    private void local() {
        for (Work work : Work.values()) {
            String onFile = work.onFile + (work.onFile.contains("libaio") ? " --iodepth=" + work.depth : "");
            fio(work, PLAIN, onFile + " --filename=" + plain());
            fio(work, "through FUSE", onFile + " --filename=" + Cluster.TANK + "/bench");
            // Use fsync instead of fdatasync, because fio's NBD engine sends a flush only for fsync.
            fio(
                    work,
                    "at the NBD socket",
                    socket() + " --iodepth=" + work.depth + (work == Work.FLUSHED ? " --fdatasync=0 --fsync=1" : ""));
        }
    }

    private void fio(Work work, String where, String target) {
        add(work, where, () -> {
            String output = a.sh("fio --output-format=json --name=bench --thread --size=128M --time_based --runtime=2 "
                    + work.options + " " + target);
            JsonNode value =
                    Json.MAPPER.readTree(output.substring(output.indexOf('{'))).at("/jobs/0" + work.figure);
            if (!value.isNumber()) {
                throw new IOException("fio's report has no number at /jobs/0" + work.figure + ": " + output);
            }
            return work == Work.STREAM ? value.asDouble() / 1e6 : value.asDouble();
        });
    }

    private void transfers(int run) {
        String lun = "iscsi://" + Cluster.ADDRESS + "/" + IscsiTarget.iqn(Cluster.GROUP, "vm") + "/1";
        transfer(
                "SMB",
                "smbclient",
                "-s",
                "/dev/null",
                "-N",
                "//" + Cluster.ADDRESS + "/s",
                "-c",
                "put " + source() + " copy");
        transfer("NFS", "nfs-cp", source().toString(), "nfs://" + Cluster.ADDRESS + "/n/copy" + run);
        transfer("iSCSI", "qemu-img", "convert", "-n", "-W", "-f", "raw", "-O", "raw", source().toString(), lun);
    }

    /** Times a client's transfer. Includes a final sync, so that nothing is left in the cache. */
    private void transfer(String protocol, String... argv) {
        Unchecked.Action copy = () -> {
            cluster.real().client().output(argv);
            a.sh("sync -f " + Cluster.TANK);
        };
        add(Work.STREAM, TRANSFER_MIB + " MiB over " + protocol, () -> (TRANSFER_MIB << 20) / 1e3 / millis(copy));
        a.sh("rm -f " + Cluster.TANK + "/data/copy*; sync -f " + Cluster.TANK);
    }

    private void add(Work work, String where, Callable<Double> measurement) {
        String name = work.text + ", " + where;
        bench.add(name, work.unit, bench.countingFlushes(cluster, name, measurement), 0);
        bench.compare(name, work.text + ", " + PLAIN);
    }
}
