package sfo.it.kernel;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;
import sfo.it.cluster.Node;
import sfo.it.cluster.Scenario;
import sfo.it.cluster.Switch;
import sfo.it.cluster.Wait;
import sfo.it.simulate.drbd.Kernels;
import sfo.it.simulate.drbd.Resource;
import sfo.ops.volume.drbd.kernel.DrbdEvents;
import sfo.ops.volume.drbd.rules.DrbdStatus;
import sfo.ops.volume.drbd.rules.DrbdStatus.Disk;
import sfo.ops.volume.state.Evidence;
import sfo.testing.LongTest;

/** Replays scripts on the model of DRBD and on two real kernels, and compares their states after every step. */
@LongTest
class DrbdModelIT extends Scenario {
    private static final int MEBIBYTES = 32;
    private static final Duration PATIENCE = Duration.ofSeconds(60);

    private Kernels model = new Kernels();

    @Test
    void theModelPredictsTheKernel() {
        create(ManualDrbd.onDisks(MEBIBYTES));
        skipsAResyncIfTheSourceFailsAtItsStart();
        stallsIfTheDiskFailsWithTheLink();
        resumesHeldWritesAndResyncs();
        losesBothDisksInTurn();
    }

    private void skipsAResyncIfTheSourceFailsAtItsStart() {
        begin();
        unplug();
        write();
        breakMetadata();
        plug();
        write();
    }

    private void stallsIfTheDiskFailsWithTheLink() {
        begin();
        hold();
        breakMetadata();
        unplug();
        plug();
    }

    private void resumesHeldWritesAndResyncs() {
        begin();
        hold();
        unplug();
        plug();
        unplug();
        admin(a, "disconnect --force", Resource::hangUp);
        admin(a, "resume-io", Resource::resume);
        write();
        admin(a, "connect", Resource::listen);
        plug();
    }

    private void losesBothDisksInTurn() {
        begin();
        for (Node member : List.of(a, b)) {
            member.disk().failWrites();
            resourceOf(member).failDisk();
            write();
        }
        admin(a, "resume-io", Resource::resume);
        a.sh("while pgrep -x dd; do sleep 0.1; done");
        admin(a, "secondary", Resource::demote);
        for (Node member : List.of(a, b)) {
            member.disk().repair();
            resourceOf(member).repairDisk();
            member.sh("drbdadm down r0; for part in new-resource new-minor attach; do drbdadm $part r0; done");
            resourceOf(member).stop();
            resourceOf(member).start();
            compare("a reattachment");
        }
        admin(b, "primary", resource -> resource.promote(false));
        admin(a, "connect", Resource::listen);
        admin(b, "connect", Resource::listen);
    }

    /** Starts with equal disks, and a as the primary. */
    private void begin() {
        for (Node member : cluster.members()) {
            member.disk().repair();
            member.sh("sed -i 's/protocol C; }/protocol C; ping-int 1; ping-timeout 20; connect-int 2; }"
                    + " handlers { fence-peer \"exit 1\"; }/' " + ManualDrbd.FILE
                    + "; drbdadm down r0; drbdadm create-md --force r0");
        }
        cluster.members()
                .forEach(member ->
                        member.sh("drbdadm up r0; drbdsetup resource-options r0 --on-no-data-accessible=suspend-io"));
        a.sh("drbdadm wait-connect r0; drbdadm new-current-uuid --clear-bitmap r0");
        model = new Kernels();
        compare("the start");
        admin(a, "primary", resource -> resource.promote(false));
    }

    private Resource resourceOf(Node member) {
        return member.equals(a) ? model.a : model.b;
    }

    private void admin(Node member, String command, Consumer<Resource> inModel) {
        member.sh("drbdadm " + command + " r0");
        inModel.accept(resourceOf(member));
        compare(command);
    }

    private void hold() {
        admin(a, "-- --fencing=resource-and-stonith disk-options", resource -> resource.setFencing(true));
    }

    private void unplug() {
        lan().unplug(b, Switch.storage(b));
        model.unplug();
        compare("the loss of the link");
    }

    private void plug() {
        lan().heal();
        model.plug();
        compare("the return of the link");
    }

    private void breakMetadata() {
        a.disk().drive().failWrites((MEBIBYTES << 20) - 4096, 4096);
        model.a.breakMetadata();
    }

    private void write() {
        String write = "dd if=/dev/zero of=/dev/drbd0 bs=4k count=1 oflag=direct conv=fsync";
        if (model.a.write()) {
            a.sh(write);
        } else {
            a.spawn(write);
        }
        compare("a write");
    }

    private void compare(String step) {
        model.settle();
        for (Node member : List.of(a, b)) {
            Resource resource = resourceOf(member);
            String expected = summary(resource.status().orElseThrow(), resource.wroteAlone());
            long deadline = System.nanoTime() + PATIENCE.toNanos();
            assertThat(Wait.until(
                            "the kernel has settled",
                            () -> summaryOf(member),
                            now -> now.equals(expected) || System.nanoTime() - deadline > 0))
                    .as("%s after %s", member, step)
                    .isEqualTo(expected);
            Wait.until(
                    "/proc/drbd agrees with drbdsetup after " + step, () -> readings(member), both -> both.size() == 1);
        }
    }

    /** The different statuses that the two sources report. */
    private static Set<DrbdStatus> readings(Node member) {
        DrbdStatus asked = DrbdEvents.parse(member.output("drbdsetup", "events2", "--now", "--statistics", "r0"))
                .orElseThrow();
        long sectors = Long.parseLong(member.sh("cat /sys/block/drbd0/size").strip());
        Set<DrbdStatus> both = new HashSet<>(Set.of(asked));
        DrbdEvents.parseSteady(member.sh("cat /proc/drbd"), 0, sectors).ifPresent(both::add);
        return both;
    }

    private static String summaryOf(Node member) {
        DrbdStatus now = DrbdEvents.parse(member.output("drbdsetup", "events2", "--now", "r0"))
                .orElseThrow();
        Evidence alone = now.isDetached()
                ? Evidence.UNKNOWN
                : Evidence.of(!member.sh("drbdadm get-gi r0 || :").matches("(?s)\\w+:0+:.*"));
        return summary(now, alone);
    }

    /** The facts that the rules use. */
    private static String summary(DrbdStatus now, Evidence wroteAlone) {
        return List.of(
                        now.isPrimary() ? "Primary" : "Secondary",
                        now.connection(),
                        now.disk(),
                        now.isConnected() ? now.peerDisk() : Disk.DUnknown,
                        now.replication(),
                        now.frozen() ? "frozen" : "not frozen",
                        now.stalled() ? "stalled" : "not stalled",
                        "wrote alone: " + wroteAlone)
                .toString();
    }
}
