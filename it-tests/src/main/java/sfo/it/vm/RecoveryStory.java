package sfo.it.vm;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import sfo.it.vm.VmTestbed.Scenario;

/** Measures how long managed DRBD takes to restore redundancy after a crash of the primary, at two sizes. */
final class RecoveryStory extends EngineStory {
    private static final List<Integer> SIZES = List.of(128, 1280);
    static final int DISK_MEBIBYTES = 1410;
    private static final int RUNS = 3;

    /** @param millis from the start of the returning agent until its replica is up to date */
    record Result(int mebibytes, List<Long> millis) {}

    RecoveryStory(VmLab lab) {
        super(lab, Scenario.recovery, SIZES.toArray(Integer[]::new));
    }

    /** Both volumes get the same writes, and return in the same crash. */
    List<Result> measure() throws IOException {
        createGroup("");
        List<Result> results =
                SIZES.stream().map(size -> new Result(size, new ArrayList<>())).toList();
        for (int disk = 0; disk < SIZES.size(); disk++) {
            onA("cdp create demo/v" + disk + " --engine drbd" + on(disk));
        }
        // The first crash is not counted: the activity log still holds what mkfs has written.
        for (int run = 0; run <= RUNS; run++) {
            String active = run % 2 == 0 ? "a" : "b";
            String standby = run % 2 == 0 ? "b" : "a";
            awaitReady(active, standby);
            lab.must(
                    active,
                    "for v in /srv/sfo/demo/v?; do dd if=/dev/urandom of=$v/file bs=1M count=32 conv=fsync,notrunc; done");
            lab.cutPower(active);
            until(standby, "failover demo -y --reason test");
            powerOn(active);
            List<String> times = lab.must(active, """
                    begin=$(date +%s%3N)
                    for v in 0 1; do
                        (until grep -qs "^10$v: cs:Connected .*ds:UpToDate/UpToDate" /proc/drbd; do sleep 0.2; done
                        echo $v $(($(date +%s%3N) - begin))) &
                    done | sort | cut -d' ' -f2
                    """).lines().toList();
            for (int disk = 0; disk < SIZES.size() && run > 0; disk++) {
                results.get(disk).millis().add(Long.parseLong(times.get(disk)));
            }
            System.out.println(lab.must(active, "dmesg | grep -o 'drbd10.: Began resync.*'") + " " + times);
        }
        results.forEach(result -> System.out.println(result.mebibytes() + " MiB: " + result.millis() + " ms"));
        return results;
    }
}
