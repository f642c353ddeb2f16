package sfo.ops.share.nfs;

import org.junit.jupiter.api.Timeout;
import sfo.ops.OnOwnKernel;
import sfo.ops.api.Adapter;
import sfo.protocol.plan.Resource.NfsServer;

/** Access through the kernel's server. */
@Timeout(value = 300, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
@OnOwnKernel
class KernelNfsAccessTest extends NfsAccessContract {
    @Override
    Adapter<NfsServer> adapter() {
        return new KernelNfsAdapter(EXEC, host.servers("a"));
    }
}
