package sfo.it.kernel;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import sfo.agent.lab.HostDump;
import sfo.it.cluster.Scenario;
import sfo.it.cluster.Shell;
import sfo.it.cluster.client.KernelClient;
import sfo.testing.LongTest;

/** Tests that kernel clients keep their locks when NFS-Ganesha moves to another appliance. */
@LongTest
@Execution(ExecutionMode.CONCURRENT)
class GaneshaLocksIT extends Scenario {
    private static final String TAKE_LOCK = """
            exec 9>>/run/v3/of-$(hostname)
            flock 9
            setsid sh -c 'sleep infinity & echo $! >/run/holder' >/dev/null 2>&1
            """;

    /**
     * The server must flush its record of the client: the disks lose unflushed writes, and no later write causes a
     * flush.
     */
    @Test
    void anIdleClientKeepsItsLock() {
        serve(realServers().disks(128));
        HeldLock lock = new HeldLock(KernelClient.boot(cluster, 1), ADDRESS);

        cluster.failOverTo(b);
        lock.assertHeldWhileIdle();
        cluster.failBack(b);
        lock.assertHeldWhileIdle();
        lock.release();
    }

    /** One client is the standby itself, whose lock manager and status monitor then run beside the group's. */
    @Test
    void version3LocksSurvive() {
        serve(ManualDrbd.onDisks(64).tools("setfacl"));
        a.sfo.must("cdp create demo/tank --drbd r0 --size 60M");
        a.sfo.must("share create demo n --nfs --volume tank --path data --client 10.77.0.0/24");
        KernelClient client = KernelClient.boot(cluster, 1);
        b.sh("{ rpcbind; rpc.statd; } >/dev/null 2>&1");
        NfsMounts onClient = new NfsMounts(client, "lock");
        NfsMounts onStandby = new NfsMounts(b, "lock");
        client.sh(TAKE_LOCK);
        b.sh(TAKE_LOCK);
        Runnable verify = () -> {
            assertLocked(client, b);
            assertLocked(b, client);
            onStandby.writeAndVerify();
        };
        verify.run();
        cluster.awaitReady(a);
        var standbyBefore = b.dump();

        cluster.failOverTo(b);
        a.start();
        verify.run();
        cluster.failBack(b);
        verify.run();
        assertThat(HostDump.differences(standbyBefore, b.dump())).isEmpty();
        onClient.assertAclsAreEnforced(a);

        b.sh("kill $(cat /run/holder)");
        client.sh("flock -w 60 /run/v3/of-b true");
        // A client sends this notification after a reboot.
        client.sh("timeout 30 sm-notify -f -d");
        b.sh("flock -w 60 /run/v3/of-" + client + " true");
    }

    /**
     * Checks the lock by trying to take it from a second client, because an NFSv3 client is not told when it loses a
     * lock.
     */
    private static void assertLocked(Shell holder, Shell rival) {
        assertThat(rival.exec("flock", "-n", "-E", "77", "/run/v3/of-" + holder, "true")
                        .exit())
                .as("flock on the file of %s", holder)
                .isEqualTo(77);
    }
}
