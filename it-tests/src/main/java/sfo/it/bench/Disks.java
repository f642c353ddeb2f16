package sfo.it.bench;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import sfo.agent.lab.Lab;
import sfo.ops.exec.Exec;
import sfo.protocol.json.Json;
import sfo.protocol.model.IscsiTarget;

/** The same work on a plain file and on the synchronous mirror, and transfers by real clients. All data is random. */
final class Disks {
    private static final String PLAIN = "plain";
    private static final String TANK = "/srv/sfo/demo/tank";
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

    private final Pair pair;
    private final Map<String, List<Double>> results = new LinkedHashMap<>();

    private Disks(Pair pair) {
        this.pair = pair;
    }

    /** Each figure is compared with the plain file's median. */
    static List<Figure> measure(int runs) throws IOException {
        if (Exec.find("fio").isEmpty()) {
            throw new IOException("the command fio is missing; run: apt-get install fio");
        }
        try (Pair pair = new Pair()) {
            Disks disks = new Disks(pair);
            disks.prepare();
            for (int run = 1; run <= runs; run++) {
                System.err.println("disks " + run + " of " + runs);
                disks.local();
                disks.transfers(run);
            }
            return disks.figures();
        }
    }

    private void prepare() throws IOException {
        pair.command("cdp create demo/tank --size 1G");
        // Writes at the socket bypass the file system, so they get a volume that nothing reads.
        pair.command("cdp create demo/raw --size 1G");
        pair.command("share create demo s --smb --guest --volume tank");
        pair.command("share create demo n --nfs --volume tank");
        pair.command("target create demo vm --volume tank --size " + TRANSFER_MIB + "M");
        pair.sfo.awaitMirrors("a", "b", Pair.LIMIT);
        pair.shell("a", "head -c " + TRANSFER_MIB + "M /dev/urandom >" + source());
        for (String target : List.of("--filename=" + plain(), "--filename=" + TANK + "/bench", socket())) {
            pair.shell("a", "fio --name=fill --size=128M --rw=write --bs=1M --end_fsync=1 " + target);
        }
    }

    private Path plain() {
        return pair.data("a").resolve("plain");
    }

    private Path source() {
        return pair.lab.folder().resolve("random");
    }

    private static String socket() {
        return "--ioengine=nbd --offset=640M --uri=nbd+unix:///vol?socket=$(find /run -type s -path '*raw/nbd')";
    }

    private void local() throws IOException {
        for (Work work : Work.values()) {
            String onFile = work.onFile + (work.onFile.contains("libaio") ? " --iodepth=" + work.depth : "");
            fio(work, PLAIN, onFile + " --filename=" + plain());
            fio(work, "through FUSE", onFile + " --filename=" + TANK + "/bench");
            // This engine sends a flush only for fsync.
            fio(
                    work,
                    "at the NBD socket",
                    socket() + " --iodepth=" + work.depth + (work == Work.FLUSHED ? " --fdatasync=0 --fsync=1" : ""));
        }
    }

    private void fio(Work work, String where, String target) throws IOException {
        String output = pair.shell(
                "a",
                "fio --output-format=json --name=bench --thread --size=128M --time_based --runtime=2 " + work.options
                        + " " + target);
        JsonNode value =
                Json.MAPPER.readTree(output.substring(output.indexOf('{'))).at("/jobs/0" + work.figure);
        if (!value.isNumber()) {
            throw new IOException("fio's report has no number at /jobs/0" + work.figure + ": " + output);
        }
        add(work.text + ", " + where, work == Work.STREAM ? value.asDouble() / 1e6 : value.asDouble());
    }

    private void transfers(int run) throws IOException {
        String lun = "iscsi://" + Lab.ADDRESS + "/" + IscsiTarget.iqn(Lab.GROUP, "vm") + "/1";
        transfer(
                "SMB",
                "smbclient",
                "-s",
                "/dev/null",
                "-N",
                "//" + Lab.ADDRESS + "/s",
                "-c",
                "put " + source() + " copy");
        transfer("NFS", "nfs-cp", source().toString(), "nfs://" + Lab.ADDRESS + "/n/copy" + run);
        transfer("iSCSI", "qemu-img", "convert", "-n", "-W", "-f", "raw", "-O", "raw", source().toString(), lun);
    }

    /** Includes a final sync, so that nothing is left in the cache. */
    private void transfer(String protocol, String... argv) throws IOException {
        double seconds = Pair.seconds(() -> {
            pair.run(pair.lab.atClient(List.of(argv)));
            pair.shell("a", "sync -f " + TANK);
        });
        add(Work.STREAM.text + ", " + TRANSFER_MIB + " MiB over " + protocol, (TRANSFER_MIB << 20) / 1e6 / seconds);
        pair.shell("a", "rm -f " + TANK + "/data/copy*; sync -f " + TANK);
    }

    private void add(String name, double value) {
        results.computeIfAbsent(name, key -> new ArrayList<>()).add(value);
    }

    private List<Figure> figures() {
        List<Figure> figures = new ArrayList<>();
        for (Work work : Work.values()) {
            double plain =
                    new Figure(PLAIN, work.unit, results.getOrDefault(work.text + ", " + PLAIN, List.of()), 0).median();
            results.forEach((name, runs) -> {
                if (name.startsWith(work.text)) {
                    figures.add(new Figure(name, work.unit, runs, plain));
                }
            });
        }
        return figures;
    }
}
