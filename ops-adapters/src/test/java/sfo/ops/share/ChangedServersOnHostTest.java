package sfo.ops.share;

import static sfo.ops.share.GroupHostLab.mounts;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.ResourceLock;
import sfo.ops.api.Adapter;
import sfo.ops.api.Call;
import sfo.ops.api.CommandsContract;
import sfo.ops.server.GroupServers;
import sfo.ops.share.nfs.NfsServerAdapter;
import sfo.ops.share.smb.SmbServerAdapter;
import sfo.protocol.model.Share;
import sfo.protocol.plan.Resource;
import sfo.protocol.plan.Resource.NfsServer;
import sfo.protocol.plan.Resource.SmbServer;
import sfo.testing.HostTest;

/** A server that runs gets one share more. */
@Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
@ResourceLock("group hosts")
@HostTest
class ChangedServersOnHostTest {
    @TempDir
    @SuppressWarnings("NullAway.Init")
    static Path dir;

    /** Each test leaves its servers as they were. */
    @SuppressWarnings("NullAway.Init")
    private static GroupHostLab lab;

    @BeforeAll
    static void lab() throws Exception {
        GroupHostLab.assumeHost("smbd", "smbcontrol", "ganesha.nfsd", "rpcbind", "dbus-daemon", "dbus-send");
        lab = new GroupHostLab("changed");
        Files.createDirectories(dir.resolve("vol/data"));
    }

    @AfterAll
    static void away() throws Exception {
        if (lab != null) {
            lab.close();
        }
    }

    abstract static class Change<R extends Resource> extends CommandsContract<R> {
        final GroupServers servers = new GroupServers(exec, dir.resolve("run"));

        abstract R server(List<Share> shares);

        abstract Share.Protocol protocol();

        private Share share(int id) {
            return GroupHostLab.share("s" + id, protocol(), id, "data");
        }

        @BeforeEach
        void itServesOne() throws Exception {
            adapter().apply(server(List.of(share(1))), GroupHostLab.call(20));
        }

        @Override
        protected R resource() {
            return server(List.of(share(1), share(2)));
        }

        /** One came, and another went. */
        @Override
        protected void halfApply() throws Exception {
            adapter().apply(server(List.of(share(2))), GroupHostLab.call(20));
        }

        @Override
        protected void takeAway() throws Exception {
            adapter().apply(server(List.of(share(1))), call());
        }

        @Override
        protected Call call() {
            return Call.within(Duration.ofSeconds(5));
        }
    }

    @Nested
    class OfSmb extends Change<SmbServer> {
        @Override
        Share.Protocol protocol() {
            return Share.Protocol.SMB;
        }

        @Override
        SmbServer server(List<Share> shares) {
            return new SmbServer(
                    lab.group,
                    shares,
                    mounts(dir.resolve("vol")),
                    dir.resolve("vol/.smb").toString());
        }

        @Override
        protected Adapter<SmbServer> adapter() {
            return new SmbServerAdapter(exec, servers);
        }
    }

    @Nested
    class OfNfs extends Change<NfsServer> {
        @Override
        Share.Protocol protocol() {
            return Share.Protocol.NFS;
        }

        @Override
        NfsServer server(List<Share> shares) {
            return new NfsServer(
                    lab.group,
                    shares,
                    mounts(dir.resolve("vol")),
                    dir.resolve("vol/.nfs").toString());
        }

        @Override
        protected Adapter<NfsServer> adapter() {
            return new NfsServerAdapter(exec, servers);
        }
    }
}
