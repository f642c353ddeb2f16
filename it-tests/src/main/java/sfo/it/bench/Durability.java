package sfo.it.bench;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import sfo.agent.lab.Lab;
import sfo.protocol.model.IscsiTarget;

/** The cost of strict durability for real clients, and that of WRITE SAME, on the synchronous mirror. */
final class Durability {
    private static final List<String> FILE_SYSTEMS = List.of("ext4", "xfs", "btrfs");
    private static final int SMALL_FILES = 100;

    private final Pair pair;
    private final Path files;

    /** By name; the baseline's times, then those that are compared with it. */
    private final Map<String, List<List<Double>>> millis = new LinkedHashMap<>();

    private Durability(Pair pair) {
        this.pair = pair;
        this.files = pair.lab.folder().resolve("files");
    }

    /** File transfers are compared with relaxed durability, and WRITE SAME with a write of the same size. */
    static List<Figure> measure(int runs) throws IOException {
        try (Pair pair = new Pair()) {
            Durability bench = new Durability(pair);
            bench.prepare();
            for (int run = 0; run < runs; run++) {
                System.err.println("durability " + (run + 1) + " of " + runs);
                for (boolean strict : List.of(run % 2 == 0, run % 2 != 0)) {
                    pair.command("group set demo --durability " + (strict ? "strict" : "relaxed"));
                    for (String volume : FILE_SYSTEMS) {
                        bench.transfers(volume, strict);
                    }
                }
                bench.zeroing();
            }
            List<Figure> figures = new ArrayList<>();
            bench.millis.forEach((name, times) -> figures.add(
                    new Figure(name, "ms", times.get(1), new Figure(name, "ms", times.get(0), 0).median())));
            return figures;
        }
    }

    private void prepare() throws IOException {
        for (String volume : FILE_SYSTEMS) {
            pair.command("cdp create demo/" + volume + " --size 1G --fs " + volume);
            pair.command("share create demo s" + volume + " --smb --guest --volume " + volume);
            pair.command("share create demo n" + volume + " --nfs --volume " + volume);
        }
        pair.command("target create demo vm --volume ext4 --size 16M");
        pair.sfo.awaitMirrors("a", "b", Pair.LIMIT);
        pair.shell(
                "a",
                "mkdir -p " + files + "; cd " + files + "; head -c 128M /dev/urandom >large; head -c " + 4 * SMALL_FILES
                        + "K large | split -b 4K - small");
    }

    private void transfers(String volume, boolean strict) throws IOException {
        String smb = "smbclient -s /dev/null -N //" + Lab.ADDRESS + "/s" + volume + " -c ";
        String export = "nfs://" + Lab.ADDRESS + "/n" + volume;
        Map<String, String> work = new LinkedHashMap<>();
        work.put("SMB, " + SMALL_FILES + " files of 4 KiB", smb + "'prompt; mput small*'");
        work.put("SMB, 128 MiB", smb + "'put large'");
        work.put("NFS, " + SMALL_FILES + " files of 4 KiB", "for f in small*; do nfs-cp $f " + export + "/$f; done");
        work.put("NFS, 128 MiB", "nfs-cp large " + export + "/large");
        for (Map.Entry<String, String> each : work.entrySet()) {
            time(volume + ", " + each.getKey(), strict, each.getValue());
            pair.shell("a", "cd /srv/sfo/demo/" + volume + "/data; rm -- *; sync -f .");
        }
    }

    private void zeroing() throws IOException {
        String io = "qemu-io -f raw iscsi://" + Lab.ADDRESS + "/" + IscsiTarget.iqn(Lab.GROUP, "vm") + "/1 -c ";
        time("ext4, WRITE SAME of 16 MiB", false, io + "'write -P 7 0 16M'");
        time("ext4, WRITE SAME of 16 MiB", true, io + "'write -z 0 16M'");
    }

    private void time(String name, boolean compared, String script) throws IOException {
        double seconds =
                Pair.seconds(() -> pair.run(pair.lab.atClient(List.of("sh", "-ec", "cd " + files + "; " + script))));
        millis.computeIfAbsent(name, key -> List.of(new ArrayList<>(), new ArrayList<>()))
                .get(compared ? 1 : 0)
                .add(1000 * seconds);
    }
}
