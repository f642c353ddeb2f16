package sfo.ops.replaced;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import sfo.ops.OnOwnKernel;
import sfo.ops.api.Adapter;
import sfo.ops.iscsi.KernelIscsiAdapter;
import sfo.ops.iscsi.LioModules;
import sfo.ops.share.ServerHost;
import sfo.protocol.plan.Resource.IscsiServer;

@OnOwnKernel
class ReplacedLioLunTest extends ReplacedLunContract {
    @Override
    Adapter<IscsiServer> adapter() {
        return new KernelIscsiAdapter(new LioModules(EXEC));
    }

    @Override
    List<String> portals() {
        return List.of(ServerHost.ADDRESS + ":3260");
    }

    /** Repeated, because the kernel crashes only if the target is removed just as a session is being freed. */
    @Test
    @Timeout(600)
    void stopsSafelyWhileAnInitiatorLogsOut() throws Exception {
        for (int round = 0; round < 100; round++) {
            io("read -P 2");
            stop();
            start();
        }
    }
}
