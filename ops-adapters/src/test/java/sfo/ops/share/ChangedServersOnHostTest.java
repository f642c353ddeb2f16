package sfo.ops.share;

import static sfo.ops.Samples.nfs;
import static sfo.ops.Samples.smb;

import java.nio.file.Files;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Nested;
import sfo.ops.Sandbox;
import sfo.ops.api.Adapter;
import sfo.ops.api.Call;
import sfo.ops.api.CommandsContract;
import sfo.ops.server.GroupServers;
import sfo.ops.server.TestServers;
import sfo.ops.share.nfs.NfsServerAdapter;
import sfo.ops.share.smb.SmbServerAdapter;
import sfo.protocol.model.Share;
import sfo.protocol.plan.Resource;
import sfo.protocol.plan.Resource.NfsServer;
import sfo.protocol.plan.Resource.SmbServer;
import sfo.testing.HostTest;

/** Adds a share to a running server. */
@HostTest
class ChangedServersOnHostTest extends Sandbox {
    private final ServerHost host =
            new ServerHost(this, "smbd", "smbcontrol", "ganesha.nfsd", "rpcbind", "dbus-daemon", "dbus-send");

    abstract class Change<R extends Resource> extends CommandsContract<R> {
        final GroupServers servers = TestServers.in(exec, dir.resolve("run"));

        abstract R server(Share... shares);

        abstract Share share(int id);

        @BeforeEach
        void serveOneShare() throws Exception {
            Files.createDirectory(host.volume.resolve("data"));
            adapter().apply(server(share(1)), call());
        }

        @Override
        protected R resource() {
            return server(share(1), share(2));
        }

        /** Adds one share and removes another. */
        @Override
        protected void halfApply() throws Exception {
            adapter().apply(server(share(2)), call());
        }

        @Override
        protected void takeAway() throws Exception {
            adapter().apply(server(share(1)), call());
        }

        @Override
        protected Call faultyCall() {
            return call(5);
        }
    }

    @Nested
    class OfSmb extends Change<SmbServer> {
        @Override
        Share share(int id) {
            return smb("s" + id, id, "data");
        }

        @Override
        SmbServer server(Share... shares) {
            return host.smbServer(shares);
        }

        @Override
        protected Adapter<SmbServer> adapter() {
            return new SmbServerAdapter(exec, servers);
        }
    }

    @Nested
    class OfNfs extends Change<NfsServer> {
        @Override
        Share share(int id) {
            return nfs("s" + id, id, "data");
        }

        @Override
        NfsServer server(Share... shares) {
            return host.nfsServer(shares);
        }

        @Override
        protected Adapter<NfsServer> adapter() {
            return new NfsServerAdapter(exec, servers);
        }
    }
}
