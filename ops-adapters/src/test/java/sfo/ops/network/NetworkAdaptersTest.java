package sfo.ops.network;

import java.nio.file.Files;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.parallel.ResourceLock;
import sfo.ops.api.Adapter;
import sfo.ops.api.CommandsContract;
import sfo.ops.api.HostException;
import sfo.protocol.plan.Facts;
import sfo.protocol.plan.Resource;
import sfo.testing.HostTest;

/** Runs the adapter contract for each network step, with the preceding steps applied. */
@Timeout(60)
@ResourceLock("lan")
@HostTest
class NetworkAdaptersTest {
    private static final Namespace APPLIANCE = Namespace.named(Lan.A);
    private static final Namespace HOST = Namespace.of(Lan.A);
    private static final Resource.GroupHost GROUP = new Resource.GroupHost(Lan.A);
    private static final Resource.ClosedInterface CLOSED = new Resource.ClosedInterface(Lan.A, Lan.usual(), "a");

    /** Shared by all tests, each of which restores it. */
    @SuppressWarnings("NullAway.Init")
    private static Lan lan;

    @BeforeAll
    static void up() throws Exception {
        lan = new Lan();
    }

    @AfterAll
    static void down() throws Exception {
        if (lan != null) {
            lan.close();
        }
    }

    private static void act(Namespace where, String... lines) throws HostException {
        lan.ip.act(where, List.of(lines), Lan.call());
    }

    abstract static class Step<R extends Resource> extends CommandsContract<R> {
        private final R resource;
        private final List<Resource> first;
        private final Adapter<R> adapter;

        Step(R resource, Resource... first) {
            this.resource = resource;
            this.first = List.of(first);
            this.adapter = lan.adapter(exec, resource);
        }

        @BeforeEach
        void first() throws Exception {
            for (Resource each : first) {
                lan.adapter("a", each).apply(each, call());
            }
        }

        @AfterEach
        void away() throws Exception {
            lan.adapter("a", GROUP).revert(GROUP, Facts.NOTHING, call());
        }

        @Override
        protected Adapter<R> adapter() {
            return adapter;
        }

        @Override
        protected R resource() {
            return resource;
        }
    }

    @Nested
    class OfTheGroupHost extends Step<Resource.GroupHost> {
        OfTheGroupHost() {
            super(GROUP);
        }

        /** Creates the namespace's file without mounting a namespace on it. */
        @Override
        protected void halfApply() throws Exception {
            Files.createFile(HOST.path());
        }

        @Override
        protected void takeAway() throws Exception {
            act(Namespace.OWN, "netns del " + HOST);
        }
    }

    @Nested
    class OfAnInterfaceOnASharedNic extends Step<Resource.ClosedInterface> {
        OfAnInterfaceOnASharedNic() {
            super(CLOSED, GROUP);
        }

        @Override
        protected void halfApply() throws Exception {
            act(APPLIANCE, "link add link eth0 name fo0 netns " + HOST + " type macvlan mode private");
        }

        @Override
        protected void takeAway() throws Exception {
            act(HOST, "link del fo0");
        }
    }

    @Nested
    class OfAnInterfaceOnASpareNic extends Step<Resource.ClosedInterface> {
        OfAnInterfaceOnASpareNic() {
            super(new Resource.ClosedInterface(Lan.A, Lan.onSpare(), "a"), GROUP);
        }

        @Override
        protected void halfApply() throws Exception {
            act(APPLIANCE, "link set eth1 netns " + HOST);
        }

        @Override
        protected void takeAway() throws Exception {
            act(HOST, "addr flush dev fo0");
        }
    }

    @Nested
    class OfARaisedInterface extends Step<Resource.RaisedInterface> {
        OfARaisedInterface() {
            super(new Resource.RaisedInterface(Lan.A, Lan.usual(), "a"), GROUP, CLOSED);
        }

        @Override
        protected void halfApply() throws Exception {
            act(HOST, "link set fo0 up");
        }

        @Override
        protected void takeAway() throws Exception {
            act(HOST, "link set fo0 down");
        }
    }

    @Nested
    class OfAnOpenInterface extends Step<Resource.OpenInterface> {
        OfAnOpenInterface() {
            super(new Resource.OpenInterface(Lan.A, Lan.usual(), "a", List.of()), GROUP, CLOSED);
        }

        @Override
        protected void halfApply() throws Exception {
            act(HOST, "link set fo0 up", "route add 10.77.0.0/24 dev fo0");
        }

        @Override
        protected void takeAway() throws Exception {
            act(HOST, "route flush dev fo0");
        }
    }

    @Nested
    class OfALease extends Step<Resource.IsolationLease> {
        OfALease() {
            super(new Resource.IsolationLease(Lan.A, "fo0"), GROUP, CLOSED);
        }

        @Override
        protected void halfApply() throws Exception {
            nft("add", "table", "netdev", "lease_fo0");
        }

        @Override
        protected void takeAway() throws Exception {
            nft("delete", "chain", "netdev", "lease_fo0", "out");
        }

        private void nft(String... words) throws HostException {
            List<String> argv = new java.util.ArrayList<>(List.of("ip", "netns", "exec", HOST.toString(), "nft"));
            argv.addAll(List.of(words));
            lan.exec.need(call(), argv, "");
        }
    }
}
