package sfo.ops.network;

import static sfo.ops.network.TestNetwork.usual;

import java.nio.file.Files;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Nested;
import sfo.ops.Sandbox;
import sfo.ops.api.Adapter;
import sfo.ops.api.CommandsContract;
import sfo.protocol.plan.Resource;
import sfo.testing.HostTest;

/** Runs the adapter contract for each network step, with the preceding steps applied. */
@HostTest
class NetworkAdaptersTest extends Sandbox {
    private final TestNetwork lan = new TestNetwork(this);
    private final Namespace groupNamespace = Namespace.of(lan.groupA);
    private final Resource.GroupHost groupStep = new Resource.GroupHost(lan.groupA);
    private final Resource.ClosedInterface closedStep = new Resource.ClosedInterface(lan.groupA, usual(), "a");

    abstract class Step<R extends Resource> extends CommandsContract<R> {
        private final R resource;
        private final List<Resource> first;

        Step(R resource, Resource... first) {
            this.resource = resource;
            this.first = List.of(first);
            lan.restartAgent("a", exec);
        }

        @BeforeEach
        void first() throws Exception {
            for (Resource each : first) {
                lan.apply("a", each);
            }
        }

        @AfterEach
        void away() throws Exception {
            lan.revert("a", groupStep);
        }

        @Override
        protected Adapter<R> adapter() {
            return lan.adapter("a", resource);
        }

        @Override
        protected R resource() {
            return resource;
        }
    }

    @Nested
    class OfTheGroupHost extends Step<Resource.GroupHost> {
        OfTheGroupHost() {
            super(groupStep);
        }

        /** Creates the namespace's file without mounting a namespace on it. */
        @Override
        protected void halfApply() throws Exception {
            Files.createFile(groupNamespace.path());
        }

        @Override
        protected void takeAway() throws Exception {
            run("ip", "netns", "del", groupNamespace);
        }
    }

    @Nested
    class OfAnInterfaceOnASharedNic extends Step<Resource.ClosedInterface> {
        OfAnInterfaceOnASharedNic() {
            super(closedStep, groupStep);
        }

        @Override
        protected void halfApply() throws Exception {
            ip(lan.a, "link add link eth0 name fo0 netns " + groupNamespace + " type macvlan mode private");
        }

        @Override
        protected void takeAway() throws Exception {
            ip(groupNamespace, "link del fo0");
        }
    }

    @Nested
    class OfAnInterfaceOnASpareNic extends Step<Resource.ClosedInterface> {
        OfAnInterfaceOnASpareNic() {
            super(new Resource.ClosedInterface(lan.groupA, TestNetwork.onSpare(), "a"), groupStep);
        }

        @Override
        protected void halfApply() throws Exception {
            ip(lan.a, "link set eth1 netns " + groupNamespace);
        }

        @Override
        protected void takeAway() throws Exception {
            ip(groupNamespace, "addr flush dev fo0");
        }
    }

    @Nested
    class OfARaisedInterface extends Step<Resource.RaisedInterface> {
        OfARaisedInterface() {
            super(new Resource.RaisedInterface(lan.groupA, usual(), "a"), groupStep, closedStep);
        }

        @Override
        protected void halfApply() throws Exception {
            ip(groupNamespace, "link set fo0 up");
        }

        @Override
        protected void takeAway() throws Exception {
            ip(groupNamespace, "link set fo0 down");
        }
    }

    @Nested
    class OfAnOpenInterface extends Step<Resource.OpenInterface> {
        OfAnOpenInterface() {
            super(new Resource.OpenInterface(lan.groupA, usual(), "a", List.of()), groupStep, closedStep);
        }

        @Override
        protected void halfApply() throws Exception {
            ip(groupNamespace, "link set fo0 up", "route add 10.77.0.0/24 dev fo0");
        }

        @Override
        protected void takeAway() throws Exception {
            ip(groupNamespace, "route flush dev fo0");
        }
    }

    @Nested
    class OfALease extends Step<Resource.IsolationLease> {
        OfALease() {
            super(new Resource.IsolationLease(lan.groupA, "fo0"), groupStep, closedStep);
        }

        @Override
        protected void halfApply() throws Exception {
            run(in(groupNamespace), "nft", "add", "table", "netdev", "lease_fo0");
        }

        @Override
        protected void takeAway() throws Exception {
            run(in(groupNamespace), "nft", "delete", "chain", "netdev", "lease_fo0", "out");
        }
    }
}
