package sfo.it.kernel;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import sfo.it.cluster.Node;
import sfo.it.cluster.Scenario;
import sfo.ops.exec.Exec;
import sfo.testing.LongTest;

/** The built-in mirror without agents, through FUSE and through the kernel's NBD client, on machines that are short of memory. */
@LongTest
class MirrorFrontEndsIT extends Scenario {
    /**
     * Uses up all but 64 MiB of memory. The adapters get the same OOM score as in the agent's unit, and the test's
     * shell is exempt from the OOM killer.
     */
    private static final String TAKE_MEMORY = """
            choom -n -900 -p $(pidof java)
            for each in $(pidof perl) $$; do choom -n -1000 -p $each || [ ! -d /proc/$each ]; done
            mount --mkdir -t tmpfs -o size=100% none /run/full
            fallocate -l $(awk '/MemAvailable/ { print int($2 / 1024) - 64 }' /proc/meminfo)M /run/full/taken
            """;

    private static final String MOUNT = VolumeDriver.MOUNT;
    private static final String WRITE =
            "choom -n 0 -- dd if=/dev/zero of=" + MOUNT + "/data/large bs=1M count=96 conv=fsync";

    private final VolumeAdapters fuse = new VolumeAdapters(VolumeDriver.FUSE);
    private final VolumeAdapters nbd = new VolumeAdapters(VolumeDriver.NBD);
    private final LocalRecords records = new LocalRecords(MOUNT);

    @Test
    void survivesLowMemoryAndCrashes() {
        create(Machines.withoutDisks().beforeStart(Machines::boot));
        // Run without a replica. With a replica, each page would reach the disk before the next page is sent.
        assertThat(fuse.must(a, 1, "create", "promote", "format", "serve")).contains("serve: PRIMARY SOLO");
        assertThat(Machines.mountedDevice(a, MOUNT)).startsWith("/dev/loop");
        writeWithLowMemory(fuse);

        assertThat(nbd.must(a, 1, "promote")).contains("promote: PRIMARY SOLO");
        assertThat(Machines.mountedDevice(a, MOUNT)).startsWith("/dev/loop");
        assertThat(nbd.must(a, 1, "release", "serve")).contains("release: IDLE");
        assertThat(Machines.mountedDevice(a, MOUNT)).startsWith("/dev/nbd");
        resync(a, 1, nbd.must(b, 1, "create", "open"));
        writeWithLowMemory(nbd);

        records.cutPowerWhileWriting(a);
        b.cutPower();
        Machines.boot(cluster);
        assertThat(nbd.must(b, 2, "serve")).contains("serve: PRIMARY SOLO");
        records.writeAndVerify(b);

        records.startWriter(b, 600);
        assertThat(nbd.must(b, 2, "kill", "promote")).contains("promote: PRIMARY SOLO");
        assertThat(records.awaitWriter(b))
                .as("writes without an error, across the daemon's restart")
                .isEqualTo(600);

        String returned = nbd.must(a, 2, "state", "open");
        assertThat(returned).contains("state: IDLE LOST");
        resync(b, 2, returned);
        assertThat(nbd.must(b, 2, "release")).contains("release: IDLE CLEAN");
        assertThat(b.sh("ls /sys/block/nbd*/")).doesNotContain("backend");
        String target = VolumeAdapters.target(nbd.must(b, 3, "open equal"));
        assertThat(nbd.must(a, 3, "serve", "mirror " + target)).contains("PRIMARY REPLICATING");
        records.writeAndVerify(a);
    }

    /**
     * The writer dirties all free memory before the kernel lowers its dirty-page limit. The OOM killer may kill the
     * writer, but must not kill a storage daemon.
     */
    @ParameterizedTest
    @ValueSource(strings = {VolumeDriver.FUSE, VolumeDriver.NBD})
    void survivesExhaustedMemory(String frontEnd) {
        create(Machines.withoutDisks());
        a.boot();
        VolumeAdapters adapters = new VolumeAdapters(frontEnd);
        assertThat(adapters.must(a, 1, "create", "promote", "format", "serve")).contains("serve: PRIMARY SOLO");
        String daemons = a.output("pidof", "qemu-storage-daemon");

        withLittleMemory(adapters, WRITE + " || :; sync");

        assertThat(a.output("pidof", "qemu-storage-daemon")).isEqualTo(daemons);
        records.writeAndVerify(a);
    }

    /** The replica flushes after each request, so a write that is split costs several flushes. */
    @Test
    void sendsLargeRequestsAndLimitsDirtyDataWhileMounted() {
        create(Machines.withoutDisks());
        a.boot();
        nbd.must(a, 1, "create", "promote", "format", "serve");
        String sysfs = Machines.mountedDevice(a, MOUNT).replace("/dev/", "/sys/block/");
        String requests = a.sh("""
                count() { awk '{ print $5 }' %s/stat; }
                before=$(count)
                dd if=/dev/zero of=%s/data/large bs=1M count=32 conv=fsync
                echo $(($(count) - before))
                """.formatted(sysfs, MOUNT));
        assertThat(Integer.parseInt(requests.strip())).isBetween(32, 3 * 32);

        assertThat(a.output("cat", sysfs + "/bdi/max_ratio").strip()).isNotEqualTo("100");
        nbd.must(a, 1, "release");
        assertThat(a.sh("cd " + sysfs + "/bdi; cat min_ratio max_ratio").lines())
                .containsExactly("0", "100");
    }

    private void resync(Node primary, int generation, String opened) {
        String target = VolumeAdapters.target(opened);
        assertThat(nbd.must(primary, generation, "connect " + target, "await REPLICATING"))
                .contains("await REPLICATING: PRIMARY REPLICATING");
        assertThat(nbd.must(cluster.peerOf(primary), generation, "synced " + target))
                .contains("SECONDARY REPLICATING");
    }

    /**
     * Changes vm.dirty_ratio before writing, which makes the kernel lower its dirty-page limit at once. This simulates
     * a host that has been short of memory for a long time.
     */
    private void writeWithLowMemory(VolumeAdapters adapters) {
        withLittleMemory(adapters, "sysctl vm.dirty_ratio=21 vm.dirty_ratio=20; " + WRITE);
        assertThat(a.output("dmesg")).doesNotContain("Killed process");
    }

    private void withLittleMemory(VolumeAdapters adapters, String script) {
        adapters.whileRunning(a, () -> {
            Exec.Output output = a.exec(Duration.ofMinutes(5), List.of("sh", "-ec", TAKE_MEMORY + script), "");
            assertThat(output.exit()).as("%s", output).isZero();
            a.sh("umount /run/full; rm " + MOUNT + "/data/large");
        });
        // The FUSE front end refuses discards.
        if (adapters.equals(nbd)) {
            a.output("fstrim", MOUNT);
        }
    }
}
