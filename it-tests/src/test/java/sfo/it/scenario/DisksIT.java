package sfo.it.scenario;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import sfo.it.cluster.ClusterSpec;
import sfo.it.cluster.Disk;
import sfo.it.cluster.Scenario;
import sfo.it.cluster.Shell;
import sfo.testing.Invariants;
import sfo.testing.LongTest;
import sfo.testing.SimulatedDisk;

/** The test cluster's disks have the faults that other scenarios rely on. */
@LongTest
class DisksIT extends Scenario {
    private static final String FLUSH = " conv=fsync";

    @Test
    void inNamespaces() {
        checkDisks(localServers());
    }

    @Test
    void onAMachine() {
        checkDisks(ownKernels());
    }

    @Test
    void withoutACluster(@TempDir Path directory) {
        Path copy = directory.resolve("copy");
        try (SimulatedDisk disk = new SimulatedDisk(directory, 1 << 20)) {
            String device = disk.attachDevice(Shell.LOCAL::command);
            Shell.LOCAL.sh(write(device, 0, "flushed") + FLUSH + "; " + write(device, 0, "cached"));
            disk.copyFlushed(copy);
            assertThat(Shell.LOCAL.output("head", "-c7", copy.toString())).isEqualTo("flushed");

            Shell.LOCAL.output("blkdiscard", "--zeroout", device);
            assertThat(Shell.LOCAL.sh(read(device, 0))).isEqualTo("\0".repeat(512));
        }
        until(
                "the device and the mount are gone",
                () -> !Shell.LOCAL.sh("losetup; cat /proc/mounts").contains(directory.toString()));
    }

    private void checkDisks(ClusterSpec spec) {
        create(spec.disks(16));
        Disk other = a.addDisk("other", 16);
        a.boot();
        failsInPart(a.disk());
        failsWhole(a.disk());
        hangsAlone(a.disk(), other);
        countsSlowFlushes(a.disk());
        forgetsUnflushedWrites(a.disk(), other);
    }

    private void failsInPart(Disk disk) {
        disk.drive().failWrites(8 * 512, 8 * 512);
        disk.drive().failReads(16 * 512, 8 * 512);
        for (int sector : new int[] {7, 8, 15, 16, 23, 24}) {
            assertThat(a.succeeds(write(disk.device(), sector, "data")))
                    .as("write to %d", sector)
                    .isEqualTo(sector / 8 != 1);
            assertThat(a.succeeds(read(disk.device(), sector)))
                    .as("read of %d", sector)
                    .isEqualTo(sector / 8 != 2);
        }
        disk.repair();
    }

    private void failsWhole(Disk disk) {
        disk.failWrites();
        assertThat(a.succeeds(write(disk.device(), 0, "refused"))).isFalse();
        assertThat(a.sh(read(disk.device(), 7))).startsWith("data");
        disk.failReadsAndWrites();
        assertThat(a.succeeds(read(disk.device(), 7))).isFalse();
        disk.repair();
    }

    private void hangsAlone(Disk disk, Disk other) {
        disk.hang();
        a.spawn(write(disk.device(), 0, "late") + "; touch /run/ended");
        Invariants.holdsFor(Duration.ofSeconds(1), "the write waits", () -> !a.succeeds("test -e /run/ended"));
        a.sh(write(other.device(), 0, "data") + FLUSH);
        disk.repair();
        until("the write ends", () -> a.succeeds("test -e /run/ended"));
        assertThat(a.sh(read(disk.device(), 0))).startsWith("late");
    }

    private void countsSlowFlushes(Disk disk) {
        disk.drive().setFlushTime(SimulatedDisk.SLOW_FLUSH);
        long before = disk.drive().flushes();
        long begin = System.nanoTime();
        a.sh("perl -MIO::Handle -e 'syswrite STDOUT, 1 and STDOUT->sync or die for 1..100' >" + disk.device());
        assertThat(Duration.ofNanos(System.nanoTime() - begin))
                .isGreaterThan(SimulatedDisk.SLOW_FLUSH.multipliedBy(100));
        assertThat(disk.drive().flushes() - before).isEqualTo(100);
    }

    private void forgetsUnflushedWrites(Disk disk, Disk hung) {
        hung.hang();
        a.spawn(write(hung.device(), 0, "never") + FLUSH);
        a.sh(write(disk.device(), 1, "flushed") + FLUSH + "; " + write(disk.device(), 1, "cached"));
        assertThat(a.sh(read(disk.device(), 1))).startsWith("cached");
        a.cutPower();
        a.boot();
        assertThat(a.sh(read(disk.device(), 1))).startsWith("flushed");
        assertThat(a.sh(read(hung.device(), 0))).startsWith("data");
    }

    private static String write(String device, int sector, String text) {
        return "echo %s | dd of=%s seek=%d oflag=direct conv=sync".formatted(text, device, sector);
    }

    private static String read(String device, int sector) {
        return "dd if=%s skip=%d count=1 iflag=direct".formatted(device, sector);
    }
}
