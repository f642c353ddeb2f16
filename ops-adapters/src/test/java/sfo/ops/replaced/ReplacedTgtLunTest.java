package sfo.ops.replaced;

import java.util.List;
import org.junit.jupiter.api.BeforeAll;
import sfo.ops.api.Adapter;
import sfo.ops.iscsi.IscsiServerAdapter;
import sfo.protocol.plan.Resource.IscsiServer;
import sfo.testing.HostTest;

@HostTest
class ReplacedTgtLunTest extends ReplacedLunContract {
    @BeforeAll
    static void host() {
        require("tgtd");
    }

    @Override
    Adapter<IscsiServer> adapter() {
        return new IscsiServerAdapter(servers);
    }

    @Override
    List<String> portals() {
        return List.of();
    }
}
