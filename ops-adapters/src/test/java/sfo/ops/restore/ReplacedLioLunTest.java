package sfo.ops.restore;

import java.util.List;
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
}
