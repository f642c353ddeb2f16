package sfo.it.kernel;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import sfo.it.cluster.ClusterSpec;
import sfo.it.cluster.Node;
import sfo.it.cluster.Scenario;
import sfo.it.cluster.machine.Tunnels;
import sfo.protocol.model.Engine;
import sfo.protocol.model.IscsiTarget;
import sfo.testing.LongTest;

/** The everyday operations in a cluster whose appliances, group and clients have only IPv6 addresses. */
@LongTest
class Ipv6IT extends Scenario {
    private static final String SERVER = "fd77::100";

    @Test
    void onTheBuiltInMirror() {
        run(realServers().engine(Engine.BUILTIN));
    }

    @Test
    void onDrbdWithItsTunnel() {
        run(Machines.withDisks(128).engine(Engine.DRBD).tools("wg").beforeStart(Tunnels::enable));
    }

    private void run(ClusterSpec spec) {
        create(spec.shares("--path data --client fd77::/64"));
        lan().sh("ip addr add fd77::254/64 dev br0 nodad; ip addr add fd78::254/64 dev br1 nodad");
        client().sh("ip -4 addr flush dev eth0; ip addr add fd77::50/64 dev eth0 nodad");
        for (Node member : cluster.members()) {
            member.editSettings(text -> text.replaceAll("\"?10\\.(7[78])\\.0\\.(\\d+)\"?", "\"fd$1::$2\""));
            boot(member);
        }
        cluster.start();
        a.sfo.must("group create demo --member a --member b --nic a=eth0 --nic b=eth0 --home a -y --address " + SERVER
                + "/64 --gateway fd77::254");
        cluster.createVolumeAndShares("--size 96M");
        a.sfo.must("target create demo vm --volume tank --size 16M --client fd77::/64");
        cluster.awaitReady(a);
        a.sfo.must("backup now");
        write(1);

        a.sfo.whenReady("move demo");
        assertServes(1);
        write(2);
        cluster.awaitReady(b);
        a.sfo.must("drill demo");

        cluster.failOverTo(a);
        assertServes(2);
        write(3);
        boot(b);
        cluster.start();
        cluster.awaitReady(a);
        a.sfo.whenReady("move demo");
        assertServes(3);
        cluster.awaitReady(b);
        b.sfo.whenReady("undo demo");
        assertServes(3);
    }

    private void boot(Node member) {
        member.boot();
        member.sh("""
                [ -e /proc/net/if_inet6 ] || modprobe ipv6
                for nic in 0 1; do
                    ip -4 addr flush dev eth$nic
                    ip addr add fd7$((7 + nic))::%d/64 dev eth$nic nodad
                done
                """.formatted(cluster.spec.number(member.name())));
    }

    private void write(int round) {
        client().sh("echo %d | smbclient -N //%s/s -c 'put - round'; %s 'write -P %1$d 0 4k'"
                .formatted(round, SERVER, lun()));
    }

    private void assertServes(int round) {
        assertThat(client().sh("smbclient -E -N //" + SERVER + "/s -c 'get round -' 2>/dev/null"))
                .isEqualTo(round + "\n");
        client().sh(lun() + " 'read -P " + round + " 0 4k'");
        client().sh("rpcinfo -T tcp6 " + SERVER + " nfs 4; rpcinfo -T tcp6 " + SERVER + " nfs 3");
    }

    private static String lun() {
        return "qemu-io -f raw 'iscsi://[" + SERVER + "]/" + IscsiTarget.iqn(GROUP, "vm") + "/1' -c";
    }
}
