package sfo.it.kernel;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import sfo.it.cluster.Node;
import sfo.it.cluster.RunningClient;
import sfo.it.cluster.Scenario;
import sfo.it.cluster.Status;
import sfo.protocol.control.ExitCode;
import sfo.testing.LongTest;

/** The life of a volume created with {@code --engine drbd}, under a writing client. */
@LongTest
class ManagedDrbdIT extends Scenario {
    /**
     * A script that gives the host a name other than its appliance name, and lets an unrelated DRBD resource occupy the
     * first minor number and port.
     */
    private static final String HOST = """
            hostname node-$(hostname)
            cat >>/etc/drbd.conf <<EOF
            resource other { device minor 100; disk /dev/loop6; meta-disk internal;
              on node-a { address 10.78.0.11:10809; } on node-b { address 10.78.0.12:10809; } }
            EOF
            """;

    @Test
    void createsGrowsRebuildsAndDestroysAResource() {
        serve(Machines.withDisks(64).beforeStart(machines -> Machines.atBoot(machines, HOST)));
        String create =
                "cdp create demo/tank" + Machines.backings(cluster, a.disk().device());
        b.output("mkfs.ext4", "-q", b.disk().device());
        assertThat(a.sfo.expect(ExitCode.REFUSED.code(), create + " --engine drbd --size 40M")
                        .out())
                .contains("(ext4)");
        assertThat(a.sfo.text(create + " --size 40M --wipe --dry-run")).contains("--engine drbd");
        assertThat(a.sfo.text(create + " --engine drbd --wipe --dry-run")).contains("63 MiB");
        assertThat(a.sfo.text(create + " --engine drbd --size 40M --wipe")).contains("10810");
        a.sfo.must("share create demo n --nfs --volume tank --path data --client 10.77.0.0/24");
        cluster.awaitReady(a);
        RunningClient writer = cluster.startWriter("records");
        a.sfo.must("cdp grow tank --size 60M -y");
        assertSecretHidden();
        cluster.awaitReady(a);

        cluster.failOverTo(b);
        writer.awaitWrite();
        cluster.failBack(b);
        writer.awaitWrite();
        rebuildStandby();
        renumberStandby();
        a.sfo.whenReady("move demo");
        writer.awaitWrite();
        assertThat(Machines.mebibytes(b, TANK)).isGreaterThan(45);
        writer.assertNothingLost();

        b.sfo.must("share destroy demo n -y");
        b.sfo.must("cdp destroy tank -y");
        cluster.members()
                .forEach(member -> assertThat(signaturesAfterRemoval(member)).doesNotContain("drbd"));

        // A creation that fails at its last step leaves both devices blank.
        cluster.members().forEach(member -> member.sh("ln -sf /bin/false /usr/sbin/mkfs.ext4"));
        assertThat(b.sfo.expect(ExitCode.ROLLED_BACK.code(), create + " --engine drbd --size 40M --wipe")
                        .out())
                .contains("was not created");
        cluster.members()
                .forEach(member -> assertThat(signaturesAfterRemoval(member)).isEmpty());
        assertThat(a.output("drbdadm", "sh-resources")).contains("other");
    }

    private void assertSecretHidden() {
        a.sh("set -x; cd " + a.data() + "\n" + """
                secret=$(ls drbd/demo/*.secret)
                file=$(ls $(sed -n 's/^include "\\(.*\\)";/\\1/p' /etc/drbd.d/sfo-demo.tank.res))
                test "$(stat -c %a $secret $file | sort -u)" = 600
                test "$(grep -rlFf $secret . ../agent.log /etc/drbd.d | grep -cv '[.]secret$')" = 0
                """);
    }

    private void rebuildStandby() {
        b.killAgent();
        b.sh("drbdsetup down sfo-demo.tank; rm -r /etc/drbd.d/sfo-* " + b.data().resolve("drbd"));
        cluster.start();
        b.sfo.await("the group is known", Status::knowsGroup);
        a.sfo.must("group replace demo b b --wipe -y");
        cluster.awaitMirrors(a, b);
    }

    /**
     * Changes b's storage address, and restarts the agents while DRBD in both kernels still uses the former address.
     */
    private void renumberStandby() {
        b.sh("ip addr del 10.78.0.12/24 dev eth1; ip addr add 10.78.0.22/24 dev eth1");
        for (Node member : cluster.members()) {
            member.killAgent();
            member.editSettings(text -> text.replace("10.78.0.12", "10.78.0.22"));
        }
        cluster.start();
        cluster.awaitMirrors(a, b);
        assertThat(a.sh("drbdsetup show sfo-demo.tank | grep address")).contains("10.78.0.22");
        // Add the former address again, because the host's other DRBD resource still uses it.
        b.sh("ip addr add 10.78.0.12/24 dev eth1");
    }

    private static String signaturesAfterRemoval(Node member) {
        until(
                "the secret is removed",
                () -> member.output("find", member.data() + "/drbd", "-name", "*secret*")
                        .isEmpty());
        assertThat(member.output("ls", "/etc/drbd.d", "/sys/block")).doesNotContain("sfo-", "drbd10");
        return member.output("wipefs", member.disk().device());
    }
}
