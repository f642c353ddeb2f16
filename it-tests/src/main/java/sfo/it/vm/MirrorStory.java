package sfo.it.vm;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import sfo.agent.lab.Lab;
import sfo.it.vm.VmTestbed.Report;
import sfo.it.vm.VmTestbed.Scenario;

/**
 * A volume of our own mirror, by either front, while a writer has more to write than there is memory; then, as a device
 * of the kernel's NBD client, through the end of its core daemon and a power cut of both appliances.
 */
final class MirrorStory {
    /** MiB that are written, and those that are left of the machine's memory meanwhile. */
    private static final int WRITTEN = 96;

    private static final int LEFT = 64;

    /**
     * Without swap nobody can take from tmpfs what it has. The agent is as safe from the OOM killer as its unit makes it, and the
     * testbed's command line wholly.
     */
    private static final String TAKE_MEMORY = """
            choom -n -900 -p $(pidof java)
            for each in $(pidof socat) $$; do choom -n -1000 -p $each || [ ! -d /proc/$each ]; done
            mount --mkdir -t tmpfs -o size=100%% none /run/full
            fallocate -l $(awk '/MemAvailable/ { print int($2 / 1024) - %d }' /proc/meminfo)M /run/full/taken
            """.formatted(LEFT);

    private static final String MUCH = VolumeHand.MOUNT + "/data/much";
    private static final String WRITE =
            "choom -n 0 -- dd if=/dev/zero of=" + MUCH + " bs=1M count=" + WRITTEN + " conv=fsync status=none";
    /** Frees the memory and the file. The FUSE front end, which is mounted through a loop device, refuses discards. */
    private static final String GIVE_BACK = "umount /run/full; rm " + MUCH + "; findmnt -no SOURCE " + VolumeHand.MOUNT
            + " | grep -q /dev/loop || fstrim " + VolumeHand.MOUNT;

    /** A machine that says nothing for so long hangs. */
    private static final Duration PATIENCE = Duration.ofMinutes(5);

    private final VmLab lab;
    private final Hands byFuse;
    private final Hands byNbd;

    MirrorStory(VmLab lab) {
        this.lab = lab;
        this.byFuse = new Hands(lab, VolumeHand.FUSE);
        this.byNbd = new Hands(lab, VolumeHand.NBD);
    }

    Report tell() throws IOException {
        lab.boot(Lab.APPLIANCES);
        byNbd.done("boot");
        // alone: mirrored, each page would be on the other's disk before the next
        Hands.expect(byFuse.ask("a", 1, "create", "promote", "format", "serve"), "serve: PRIMARY SOLO");
        expectSource("a", "/dev/loop");
        byNbd.done("a serves by FUSE");
        byFuse.during("a", 1, this::pressed);
        byNbd.done("more written than memory, FUSE");

        Hands.expect(byNbd.ask("a", 1, "promote"), "promote: PRIMARY SOLO");
        expectSource("a", "/dev/loop");
        Hands.expect(byNbd.ask("a", 1, "release"), "release: IDLE");
        String target = Hands.target(byNbd.ask("b", 1, "create", "open"));
        Hands.expect(
                byNbd.ask("a", 1, "serve", "connect " + target, "await REPLICATING"),
                "await REPLICATING: PRIMARY REPLICATING");
        Hands.expect(byNbd.ask("b", 1, "took " + target), "SECONDARY REPLICATING");
        expectSource("a", "/dev/nbd");
        byNbd.done("a serves by NBD, mirrored");
        byNbd.during("a", 1, this::pressed);
        byNbd.done("more written than memory, NBD");

        List<String> acknowledged = new ArrayList<>(lab.typedUntilCut("a", Hands.writing("a", 1_000_000), 50));
        lab.cutPower("b");
        byNbd.done("a wrote, and both lost their power");
        lab.boot(List.of("b"));
        Hands.expect(byNbd.ask("b", 2, "serve"), "serve: PRIMARY SOLO");
        List<String> lost = new ArrayList<>(byNbd.missing("b", acknowledged));
        acknowledged.addAll(byNbd.written("b"));
        byNbd.done("b serves");

        acknowledged.addAll(writtenWhileItsCoreIsStartedAnew("b"));
        byNbd.done("b's core daemon is another");

        lab.boot(List.of("a"));
        String back = byNbd.ask("a", 2, "state", "open");
        Hands.expect(back, "state: IDLE LOST");
        target = Hands.target(back);
        Hands.expect(
                byNbd.ask("b", 2, "connect " + target, "await REPLICATING"), "await REPLICATING: PRIMARY REPLICATING");
        Hands.expect(byNbd.ask("a", 2, "took " + target), "SECONDARY REPLICATING");
        byNbd.done("a is back, and has every write");

        Hands.expect(byNbd.ask("b", 2, "release"), "release: IDLE CLEAN");
        Hands.expect(lab.typed("b", "cat /sys/block/nbd*/backend 2>&1; :"), "No such file");
        target = Hands.target(byNbd.ask("b", 3, "open equal"));
        Hands.expect(byNbd.ask("a", 3, "serve", "mirror " + target), "PRIMARY REPLICATING");
        lost.addAll(byNbd.missing("a", acknowledged));
        byNbd.done("a serves again");
        return new Report(Scenario.mirror, acknowledged.size(), lost, List.of(), byNbd.millis());
    }

    private void expectSource(String appliance, String device) throws IOException {
        Hands.expect(lab.typed(appliance, "findmnt -no SOURCE " + VolumeHand.MOUNT), device);
    }

    /** A host that has long been short of memory: the writer comes to its end, and nobody is killed. */
    private void pressed() throws IOException {
        // the kernel lowers its limit of dirty pages by and by, and at once when it is changed
        lab.must("a", TAKE_MEMORY + "sysctl vm.dirty_ratio=21 vm.dirty_ratio=20");
        Hands.expect(
                lab.typed("a", WRITE + " && ! dmesg | grep 'Killed process' && echo written", PATIENCE), "written");
        lab.must("a", GIVE_BACK);
    }

    /**
     * By either front, a writer that begins before the kernel has lowered that limit, and so dirties all that is left. Whom the OOM
     * killer takes then, and when, is chance; the daemons are the same afterwards, and the volume takes writes.
     */
    Report exhaust() throws IOException {
        lab.boot(Lab.APPLIANCES);
        List<String> acknowledged = new ArrayList<>();
        List<String> lost = new ArrayList<>();
        for (String appliance : Lab.APPLIANCES) {
            Hands hands = appliance.equals("a") ? byFuse : byNbd;
            Hands.expect(hands.ask(appliance, 1, "create", "promote", "format", "serve"), "serve: PRIMARY SOLO");
            String daemons = lab.must(appliance, "pidof qemu-storage-daemon");
            hands.during(appliance, 1, () -> {
                String drained = "; sync && echo drained; dmesg | grep -o 'Killed process [^)]*)'";
                lab.must(appliance, TAKE_MEMORY);
                String said = lab.typed(appliance, WRITE + drained, PATIENCE);
                System.out.print(said.indent(4));
                Hands.expect(said, "drained");
            });
            Hands.expect(lab.must(appliance, GIVE_BACK + "; pidof qemu-storage-daemon"), daemons);
            List<String> written = hands.written(appliance);
            acknowledged.addAll(written);
            lost.addAll(hands.missing(appliance, written));
            byNbd.done("no memory, " + lab.must(appliance, "findmnt -no SOURCE " + VolumeHand.MOUNT));
        }
        return new Report(Scenario.memory, acknowledged.size(), lost, List.of(), byNbd.millis());
    }

    /** A writer waits, and sees no error. */
    private List<String> writtenWhileItsCoreIsStartedAnew(String appliance) throws IOException {
        byNbd.startWriter(appliance, appliance + "-", 600);
        Hands.expect(byNbd.ask(appliance, 2, "kill", "promote"), "promote: PRIMARY SOLO");
        String said = byNbd.awaitWriter(appliance);
        Hands.expect(said, appliance + "-600\nover");
        return said.lines().filter(line -> !line.equals("over")).toList();
    }
}
