package sfo.it.kernel;

import java.util.List;
import org.junit.jupiter.api.Test;
import sfo.it.cluster.Scenario;
import sfo.it.cluster.machine.LeaseModules;
import sfo.testing.LongTest;

/**
 * Runs the tests of the kernel NFS server's grace period. They need more kernel modules than the tests that
 * {@link KernelContractsIT} runs.
 */
@LongTest
class KernelNfsGraceIT extends Scenario {
    @Test
    void allRunAndPass() {
        create(Machines.withoutDisks()
                .tools("exportfs")
                .beforeStart(LeaseModules::install)
                .beforeStart(Machines::boot));
        a.cutPower();
        KernelContractsIT.assertPass(b, List.of("share.nfs.KernelNfsGraceTest"));
    }
}
