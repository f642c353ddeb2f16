package sfo.it.kernel;

import org.junit.jupiter.api.Test;
import sfo.it.cluster.ExampleRun;
import sfo.it.cluster.Node;
import sfo.it.cluster.Scenario;
import sfo.it.cluster.machine.LeaseModules;
import sfo.it.cluster.machine.Tunnels;
import sfo.testing.LongTest;

/** Runs the examples in the commands' help that need DRBD. */
@LongTest
class HelpExamplesOnDrbdIT extends Scenario {
    @Test
    void everyExampleSucceeds() {
        ExampleRun examples = new ExampleRun(ExampleRun.Setup.DRBD);
        serve(Machines.withDisks(32).groupName("g1").tools("wg").beforeStart(site -> {
            LeaseModules.install(site);
            for (Node member : site.members()) {
                member.addDisk("converted", 32);
                member.addDisk("managed", 32);
            }
            ManualDrbd.create(site, site.home().disk().device());
        }));
        examples.standIn("web-*", "r*");
        examples.standIn("--size 500G", "--size 24M");
        examples.run(a, "volume create g1/db");
        a.sfo.must("volume destroy g1/db -y");
        examples.run(a, "volume create g1 --drbd", "group set");

        examples.standIn("/dev/sdf", "/dev/vdc");
        examples.run(a, "volume create g1/fast");
        a.sfo.must("volume create g1/tank --engine builtin --size 24M" + Machines.backings(cluster, "/dev/vdb"));
        cluster.awaitReady(a);
        examples.run(a, "volume convert");
        cluster.awaitReady(a);

        b.killAgent();
        Tunnels.useDefault(b);
        cluster.start();
        cluster.awaitReady(a);
        examples.run(a, "volume encrypt");
        examples.assertAllSucceeded();
    }
}
