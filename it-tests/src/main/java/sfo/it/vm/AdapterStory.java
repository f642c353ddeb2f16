package sfo.it.vm;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import sfo.agent.lab.Lab;
import sfo.it.vm.VmTestbed.Report;
import sfo.it.vm.VmTestbed.Scenario;
import sfo.protocol.model.Volume;

/** The storage of a failover and an undo, by the adapters alone, while somebody writes. */
final class AdapterStory {
    private static final String BLOCK = "bs=4k count=1 skip=12000";

    private final VmLab lab;
    private final Hands hands;

    AdapterStory(VmLab lab) {
        this.lab = lab;
        this.hands = new Hands(lab, Volume.DRBD + VmLab.RESOURCE);
    }

    Report tell() throws IOException {
        lab.boot(Lab.APPLIANCES);
        hands.done("boot");
        lab.connectDrbd();
        hands.ask("b", 1, "create");
        Hands.expect(hands.ask("a", 1, "create", "promote", "format", "serve"), "serve: PRIMARY REPLICATING");
        hands.done("a serves");

        List<String> acknowledged = new ArrayList<>(lab.typedUntilCut("a", Hands.writing("a", 1_000_000), 50));
        hands.done("a wrote, and lost its power");
        Hands.expect(hands.ask("b", 2, "serve"), "serve: PRIMARY SOLO");
        hands.done("b serves");
        List<String> lost = new ArrayList<>(hands.missing("b", acknowledged));
        acknowledged.addAll(hands.written("b"));

        lab.boot(List.of("a"));
        String back = hands.ask("a", 2, "state", "release", "open");
        Hands.expect(back, "state: IDLE LOST");
        Hands.expect(back, "release: IDLE LOST");
        Hands.expect(
                hands.ask("b", 2, "connect " + Hands.target(back), "await REPLICATING"),
                "await REPLICATING: PRIMARY REPLICATING");
        hands.done("a is back, and has every write");

        String good = block("b");
        lab.typed(
                "a", "dd if=/dev/urandom " + BLOCK.replace("skip", "seek") + " of=/dev/ubdb oflag=direct conv=notrunc");
        Hands.expect(block("a").equals(good) ? "the same" : "changed", "changed");
        Hands.expect(
                hands.ask("b", 2, "distrust", "connect " + Hands.target(back), "await REPLICATING"),
                "PRIMARY REPLICATING");
        Hands.expect(block("a"), good);
        hands.done("what a's disk changed is copied");

        String over = hands.ask("b", 2, "release");
        Hands.expect(over, "release: IDLE CLEAN");
        String equal = hands.ask("b", 3, "open equal");
        Hands.expect(hands.ask("a", 3, "serve", "mirror " + Hands.target(equal)), "PRIMARY REPLICATING");
        hands.done("a serves again");
        refusals();
        hands.done("what refuses says why");
        lost.addAll(hands.missing("a", acknowledged));
        unsafeSettings();
        wrongDisk();
        reinstall();
        lost.addAll(hands.missing("b", acknowledged));
        hands.done("b is restored without a peer");
        return new Report(Scenario.adapter, acknowledged.size(), lost, List.of(), hands.millis());
    }

    /** Each state that needs a hand, reached for real while a serves, and mended by what the adapter says. */
    private void refusals() throws IOException {
        Hands.expect(hands.ask("b", 2, "promote"), "lower claim 2-b");

        lab.must("b", "drbdadm pause-sync r0; drbdadm invalidate r0");
        String midway = hands.ask("b", 4, "state", "promote");
        Hands.expect(midway, "SECONDARY INCONSISTENT");
        Hands.expect(midway, "cannot be promoted");
        lab.must("b", "drbdadm resume-sync r0" + until("dstate", "UpToDate/UpToDate"));

        lab.must("b", "drbdadm detach r0" + until("dstate", "Diskless/UpToDate"));
        Hands.expect(hands.ask("b", 3, "state"), "is Diskless; repair the disk, then run: drbdadm attach r0");
        lab.must("b", "drbdadm attach r0" + until("dstate", "UpToDate/UpToDate"));

        lab.must("b", "drbdadm disconnect r0; drbdadm outdate r0");
        hands.written("a");
        Hands.expect(hands.ask("b", 3, "state"), "OUTDATED DRBD: Outdated, the primary continued without this replica");

        String write = "dd if=/dev/urandom of=/dev/drbd0 oflag=direct " + BLOCK.replace("skip", "seek");
        lab.must("b", "drbdadm primary --force r0; " + write + "; drbdadm secondary r0; drbdadm connect r0");
        Hands.expect(hands.ask(whoHungUp(), 3, "state"), "(split brain)");
        Hands.expect(block("a").equals(block("b")) ? "resolved" : "left as it is", "left as it is");
        lab.must(
                "b",
                "[ $(drbdadm cstate r0) = StandAlone ] || drbdadm disconnect r0; drbdadm connect --discard-my-data r0");
        lab.must("a", "drbdadm adjust r0" + until("dstate", "UpToDate/UpToDate"));
        Hands.expect(block("b"), block("a"));

        lab.must("a", "cd " + VolumeHand.MOUNT + "; setsid sh -c 'sleep 600 &' >/dev/null 2>&1");
        Hands.expect(hands.ask("a", 3, "release"), "sleep");
    }

    /** The settings are changed in the kernel only, and must still be reported when the primary is dead. */
    private void unsafeSettings() throws IOException {
        Hands.expect(hands.ask("b", 3, "destroy", "create", "findings"), "found []");
        lab.must("b", "drbdadm net-options --protocol=A --ko-count=0 r0");
        lab.cutPower("a");
        lab.must("b", "true" + until("cstate", "WFConnection"));
        String found = hands.ask("b", 3, "findings");
        Hands.expect(found, "MIRROR-ASYNC");
        Hands.expect(found, "DRBD-MAY-STALL");
    }

    private void wrongDisk() throws IOException {
        lab.must(
                "b",
                "drbdadm down r0 && truncate -s 16M /run/other && mkfs.ext4 -q /run/other"
                        + " && cp /etc/drbd.conf /run/drbd.conf && sed 's,/dev/ubdb,/run/other,; s/protocol C/protocol B/' /run/drbd.conf >/etc/drbd.conf");
        String refused = hands.ask("b", 4, "findings", "promote");
        Hands.expect(refused, "uses protocol B");
        Hands.expect(refused, "promote is refused: /run/other is not the disk of volume g1/tank");
        lab.must("b", "cp /run/drbd.conf /etc/drbd.conf");
    }

    /** The survivor writes standalone, loses its records and is restored from its disk. */
    private void reinstall() throws IOException {
        Hands.expect(hands.ask("b", 4, "serve", "release", "destroy"), "destroy: IDLE NEW");
        lab.must("b", "drbdadm down r0");
        Hands.expect(hands.ask("b", 5, "adopt", "serve"), "serve: PRIMARY SOLO");
    }

    /** The side that notices a split brain first; the other one may wait for it. */
    private String whoHungUp() throws IOException {
        for (long end = System.nanoTime() + VmStory.LIMIT.toNanos(); System.nanoTime() < end; ) {
            for (String appliance : Lab.APPLIANCES) {
                if (lab.must(appliance, "drbdadm cstate r0").equals("StandAlone")) {
                    return appliance;
                }
            }
        }
        throw new IOException("DRBD has not noticed the split brain");
    }

    private static String until(String state, String wanted) {
        return "; until [ $(drbdadm " + state + " r0) = " + wanted + " ]; do sleep 0.2; done";
    }

    /** The checksum of one block of the disk below, where no file is. */
    private String block(String appliance) throws IOException {
        return lab.typed(appliance, "dd if=/dev/ubdb iflag=direct status=none " + BLOCK + " | cksum");
    }
}
