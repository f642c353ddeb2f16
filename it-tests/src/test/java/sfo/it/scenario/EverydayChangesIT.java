package sfo.it.scenario;

import static org.assertj.core.api.Assertions.assertThat;
import static sfo.it.scenario.HostFiles.assertLetterServed;
import static sfo.it.scenario.HostFiles.backingFile;
import static sfo.it.scenario.HostFiles.writeLetter;

import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;
import sfo.it.cluster.Node;
import sfo.it.cluster.Scenario;
import sfo.it.cluster.Wait;
import sfo.it.cluster.client.StockClients;
import sfo.testing.LongTest;

/**
 * Applies random everyday changes. If {@code check} says ready, the failover must serve. If a dry run passes, the real command
 * must succeed. Choose other runs with {@code -Dsfo.everyday.seed} and {@code -Dsfo.everyday.rounds}.
 */
@LongTest
class EverydayChangesIT extends Scenario {
    private static final long SEED = Long.getLong("sfo.everyday.seed", 1);
    private static final int ROUNDS = Integer.getInteger("sfo.everyday.rounds", 3);

    /**
     * Shell commands that change the volume's content. They can be applied in any order and any number of times.
     * {@code $d} is a shared directory and {@code $l} a LUN's file.
     */
    private static final List<String> CONTENT_CHANGES = List.of(
            "rm -rf $d.old; mv $d $d.old",
            "rm -rf $d",
            "rm -rf $d; touch $d",
            "rm -rf $d; ln -s ../data $d",
            "rm -rf $d; ln -s /srv $d",
            "test -L $d || chmod 000 $d",
            "test -L $d || chown 4242:4242 $d",
            "rm -rf $d; mkdir -m 755 $d",
            "truncate -s +1M $l",
            "truncate -s 8M $l",
            "truncate -s 16M $l",
            "rm -f $l",
            "chmod 000 $l",
            "cat /dev/zero >>data/fill",
            "rm -f data/fill");

    /** A change to a NIC of the appliance that is to take over, and its repair. */
    private record NicChange(String apply, String repair) {}

    private static final List<NicChange> NIC_CHANGES = List.of(
            new NicChange("ip link set eth0 mtu 1400", "ip link set eth0 mtu 1500"),
            new NicChange("ip link set eth0 down", "ip link set eth0 up"),
            new NicChange("ip link add vmbr0 type bridge; ip link set eth0 master vmbr0", "ip link del vmbr0"),
            new NicChange(
                    "ip link set eth0 down; ip link set eth0 name lan0 up",
                    "ip link set lan0 down; ip link set lan0 name eth0 up"),
            new NicChange("ip addr replace 10.77.0.99/24 dev eth0", "ip addr del 10.77.0.99/24 dev eth0"),
            new NicChange("nft flush ruleset", "true"));

    private final Random random = new Random(SEED);

    @Test
    void checksAndDryRunsPredictTheOutcome() {
        serve(localServers());
        System.out.println("sfo.everyday.seed=" + SEED);
        writeLetter(a, "data");
        for (int i = 1; i <= 2; i++) {
            writeLetter(a, "shared/d" + i);
            a.sfo.must("share create demo d%d --smb --guest --path shared/d%1$d".formatted(i));
            a.sfo.must("share create demo d%d --nfs --path shared/d%1$d --client 10.77.0.0/24".formatted(i));
        }
        a.sfo.must("target create demo vm --client 10.77.0.0/24 --size 16M --size 16M");
        for (int round = 0; round < ROUNDS; round++) {
            changeContent(a);
            changeNic(b, "check demo");
            a.cutPower();
            b.sfo.must("failover demo --dry-run");
            b.sfo.must("failover demo");
            assertServed(b);

            cluster.start();
            cluster.awaitMirrors(b, a);
            changeContent(b);
            changeNic(a, "undo demo --force --dry-run");
            b.sfo.must("undo demo --force");
            assertServed(a);
            cluster.awaitMirrors(a, b);
        }
    }

    private void changeContent(Node active) {
        for (int i = 0; i < 4; i++) {
            String script = "d=shared/d%d l=luns/vm-%1$d; %s"
                    .formatted(1 + random.nextInt(2), CONTENT_CHANGES.get(random.nextInt(CONTENT_CHANGES.size())));
            System.out.println("on " + active + ": " + script);
            // Ignore the exit code, because a change can fail, for example on a full volume.
            active.sh("cd " + TANK + "; (" + script + ") || true; sync -f .");
        }
        int extra = random.nextInt(3);
        if (extra > 0) {
            active.sh("truncate -s +" + extra + "M " + backingFile(active));
        }
    }

    /** Makes a random change to a NIC, and reverts it only if the command {@code question} then fails on b. */
    private void changeNic(Node successor, String question) {
        awaitApproval(question);
        NicChange change = NIC_CHANGES.get(random.nextInt(NIC_CHANGES.size()));
        System.out.println("on " + successor + ": " + change.apply());
        successor.sh(change.apply());
        if (b.sfo.run(question).exit() != 0) {
            successor.sh(change.repair());
            awaitApproval(question);
        }
    }

    private void awaitApproval(String question) {
        Wait.until("sfo " + question + " passes", () -> b.sfo.run(question), reply -> reply.exit() == 0);
    }

    /** The untouched shares are served, and each LUN either answers or is reported. */
    private void assertServed(Node active) {
        assertLetterServed(cluster);
        String reasons = active.sfo.awaitServing().group().path("reasons").toString();
        for (int i = 1; i <= 2; i++) {
            assertThat(StockClients.of(cluster).lunAnswers("vm", i))
                    .as("LUN %d with %s", i, reasons)
                    .isNotEqualTo(reasons.contains("lun:vm/" + i));
            if (!active.succeeds("test -d " + TANK + "/shared/d" + i)) {
                assertThat(reasons).contains("smb:d" + i, "nfs:d" + i);
            }
        }
    }
}
