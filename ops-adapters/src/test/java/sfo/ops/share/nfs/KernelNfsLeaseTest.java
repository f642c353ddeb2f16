package sfo.ops.share.nfs;

import org.junit.jupiter.api.Timeout;
import sfo.ops.OnOwnKernel;
import sfo.ops.api.Adapter;
import sfo.ops.server.TestServers;
import sfo.protocol.plan.Resource.NfsServer;

/** The NFSv4 lease and grace period of the kernel's server. */
@Timeout(value = 300, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
@OnOwnKernel
class KernelNfsLeaseTest extends NfsLeaseContract {
    @Override
    Adapter<NfsServer> adapter() {
        return new KernelNfsAdapter(EXEC, TestServers.in(EXEC, dir.resolve("run")));
    }
}
