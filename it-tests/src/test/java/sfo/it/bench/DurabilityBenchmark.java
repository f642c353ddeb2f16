package sfo.it.bench;

import static sfo.it.bench.Benchmark.millis;

import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import sfo.it.cluster.Cluster;
import sfo.it.cluster.Node;
import sfo.it.cluster.Unchecked;
import sfo.protocol.model.IscsiTarget;

/** The cost of strict durability for real clients, and that of WRITE SAME, on the synchronous mirror. */
final class DurabilityBenchmark {
    private static final List<String> FILE_SYSTEMS = List.of("ext4", "xfs", "btrfs");
    private static final String BASELINE = ", baseline";
    private static final int SMALL_FILES = 100;

    private final Benchmark bench;
    private final Cluster cluster;
    private final Node a;
    private final Path files;

    private final Set<String> names = new LinkedHashSet<>();

    private DurabilityBenchmark(Benchmark bench, Cluster cluster) {
        this.bench = bench;
        this.cluster = cluster;
        this.a = cluster.home();
        this.files = cluster.folder().resolve("files");
    }

    /** File transfers are compared with relaxed durability, and WRITE SAME with a write of the same size. */
    static void measure(Benchmark bench) {
        try (Cluster cluster = bench.spec().withoutVolume().serve()) {
            DurabilityBenchmark durability = new DurabilityBenchmark(bench, cluster);
            durability.prepare();
            bench.repeat("durability", run -> {
                for (boolean strict : List.of(run % 2 != 0, run % 2 == 0)) {
                    cluster.home().sfo.must("group set demo --durability " + (strict ? "strict" : "relaxed"));
                    FILE_SYSTEMS.forEach(volume -> durability.transfers(volume, strict));
                }
                durability.zeroing();
            });
            durability.names.forEach(name -> bench.compareAndDrop(name, name + BASELINE));
        }
    }

    private void prepare() {
        for (String volume : FILE_SYSTEMS) {
            a.sfo.must("cdp create demo/" + volume + " --size 1G --fs " + volume);
            a.sfo.must("share create demo s" + volume + " --smb --guest --volume " + volume);
            a.sfo.must("share create demo n" + volume + " --nfs --volume " + volume);
        }
        a.sfo.must("target create demo vm --volume ext4 --size 16M");
        cluster.awaitMirrors(a, cluster.peerOf(a));
        a.sh("mkdir -p " + files + "; cd " + files + "; head -c 128M /dev/urandom >large; head -c " + 4 * SMALL_FILES
                + "K large | split -b 4K - small");
    }

    private void transfers(String volume, boolean strict) {
        String smb = "smbclient -s /dev/null -N //" + Cluster.ADDRESS + "/s" + volume + " -c ";
        String export = "nfs://" + Cluster.ADDRESS + "/n" + volume;
        Map<String, String> work = new LinkedHashMap<>();
        work.put("SMB, " + SMALL_FILES + " files of 4 KiB", smb + "'prompt; mput small*'");
        work.put("SMB, 128 MiB", smb + "'put large'");
        work.put("NFS, " + SMALL_FILES + " files of 4 KiB", "for f in small*; do nfs-cp $f " + export + "/$f; done");
        work.put("NFS, 128 MiB", "nfs-cp large " + export + "/large");
        for (Map.Entry<String, String> each : work.entrySet()) {
            time(volume + ", " + each.getKey(), strict, each.getValue());
            a.sh("cd /srv/sfo/demo/" + volume + "/data; rm -- *; sync -f .");
        }
    }

    private void zeroing() {
        String io = "qemu-io -f raw iscsi://" + Cluster.ADDRESS + "/" + IscsiTarget.iqn(Cluster.GROUP, "vm") + "/1 -c ";
        time("ext4, WRITE SAME of 16 MiB", false, io + "'write -P 7 0 16M'");
        time("ext4, WRITE SAME of 16 MiB", true, io + "'write -z 0 16M'");
    }

    private void time(String name, boolean compared, String script) {
        names.add(name);
        String figure = compared ? name : name + BASELINE;
        Unchecked.Action work = () -> cluster.real().client().sh("cd " + files + "; " + script);
        bench.add(figure, "ms", bench.countingFlushes(cluster, figure, () -> millis(work)), 0);
    }
}
