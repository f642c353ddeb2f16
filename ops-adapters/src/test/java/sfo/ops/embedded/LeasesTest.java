package sfo.ops.embedded;

import static org.assertj.core.api.Assertions.assertThat;
import static sfo.ops.Sandbox.call;
import static sfo.ops.Sandbox.holds;

import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import sfo.ops.api.Adapter;
import sfo.protocol.model.Cidr;
import sfo.protocol.model.FailoverInterface;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.Lease;
import sfo.protocol.model.MacChoice;
import sfo.protocol.model.Nic;
import sfo.protocol.plan.Facts;
import sfo.protocol.plan.Resource;
import sfo.testing.Make;

@Timeout(60)
class LeasesTest {
    private static final String ADDRESS = "10.77.0.100";
    private static final FailoverInterface SLOT = new FailoverInterface(
            "fo0",
            List.of(Cidr.parse(ADDRESS + "/24")),
            new MacChoice(MacChoice.Kind.NONE, Optional.empty()),
            List.of(),
            List.of(),
            Map.of("a", new Nic("eth0", Nic.Use.SHARED)));
    private static final GroupDefinition GROUP = Make.groupDefinition(
            "g", 1, "a", List.of("a", "b"), List.of(SLOT), List.of(), List.of(), Optional.of(new Lease(5)));
    private static final Resource.IsolationLease LEASE = new Resource.IsolationLease("g", "fo0");
    private static final long MINUTE = Duration.ofMinutes(1).toNanos();

    @Test
    void expiredLeaseSilencesOpenInterface(@TempDir Path folder) throws Exception {
        EmbeddedHost host = EmbeddedHost.open(folder, "a", "127.0.0.1", List.of(), List.of(), () -> {});
        World world = World.at(folder);
        host.passUntil(GROUP, System.nanoTime() + MINUTE, call());
        EmbeddedPair.apply(host, new Resource.GroupHost("g"));
        EmbeddedPair.apply(host, new Resource.ClosedInterface("g", SLOT, "a"));
        EmbeddedPair.apply(host, LEASE);
        EmbeddedPair.apply(host, new Resource.OpenInterface("g", SLOT, "a", List.of()));
        assertThat(world.holders(ADDRESS)).hasSize(1);
        host.passUntil(GROUP, System.nanoTime() - 1, call());
        assertThat(world.holders(ADDRESS)).isEmpty();
        host.passUntil(GROUP, System.nanoTime() + MINUTE, call());
        assertThat(world.holders(ADDRESS)).hasSize(1);
    }

    @Test
    void ungrantedLeaseBlocksTrafficUntilReverted(@TempDir Path folder) throws Exception {
        EmbeddedHost host = EmbeddedHost.open(folder, "a", "127.0.0.1", List.of(), List.of(), () -> {});
        World world = World.at(folder);
        EmbeddedPair.apply(host, new Resource.GroupHost("g"));
        EmbeddedPair.apply(host, new Resource.ClosedInterface("g", SLOT, "a"));
        EmbeddedPair.apply(host, LEASE);
        EmbeddedPair.apply(host, new Resource.OpenInterface("g", SLOT, "a", List.of()));
        assertThat(world.holders(ADDRESS)).isEmpty();
        Adapter<Resource.IsolationLease> adapter = EmbeddedPair.adapter(host, LEASE);
        assertThat(holds(adapter, LEASE)).isTrue();
        adapter.revert(LEASE, Facts.NOTHING, call());
        assertThat(adapter.inspect(LEASE, call())).isEqualTo(Facts.NOTHING);
        assertThat(world.holders(ADDRESS)).hasSize(1);
    }
}
