package sfo.ops.network;

import com.sun.jna.LastErrorException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import sfo.ops.api.Adapter;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.api.Lack;
import sfo.ops.exec.Exec;
import sfo.ops.exec.ToolOutput;
import sfo.ops.libc.Libc;
import sfo.ops.network.nft.LeaseElements;
import sfo.protocol.model.FailoverInterface;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.plan.Facts;
import sfo.protocol.plan.Resource.IsolationLease;

/**
 * Enforces the isolation lease with one nftables netdev table per interface. The table's ingress and egress chains drop
 * every frame unless the interface is in an nftables set. The set element has a timeout, so the kernel removes it
 * unless {@link LeaseElements} renews it.
 */
final class LeaseAdapter implements Adapter<IsolationLease> {
    private final Exec exec;
    /** The requested end of each group's lease. */
    private final Map<String, Long> until = new ConcurrentHashMap<>();
    /** The end of each group's lease as last written to the kernel. */
    private final Map<String, Long> written = new ConcurrentHashMap<>();

    /** The groups for which this agent has replaced any lease that an earlier agent process left. */
    private final Set<String> adopted = ConcurrentHashMap.newKeySet();

    LeaseAdapter(Exec exec) {
        this.exec = exec;
    }

    @Override
    public Class<IsolationLease> kind() {
        return IsolationLease.class;
    }

    @Override
    public List<Lack> lacks() {
        return Exec.find("nft").isPresent() ? List.of() : List.of(Lack.install("the command nft", "nftables"));
    }

    @Override
    public Facts inspect(IsolationLease resource, Call call) throws HostException {
        Namespace host = Namespace.of(resource.group());
        if (!host.isSound()) {
            return Facts.NOTHING;
        }
        Exec.Output table = nft(host, "list table " + table(resource.slot()), call);
        if (!table.ok()) {
            return Facts.NOTHING;
        }
        boolean whole =
                table.out().contains("hook ingress device") && table.out().contains("hook egress device");
        return Facts.of("lease", whole ? "both ways" : "broken");
    }

    @Override
    public boolean holds(IsolationLease resource, Facts facts) {
        return facts.get("lease").equals("both ways");
    }

    @Override
    public void apply(IsolationLease resource, Call call) throws HostException {
        Namespace host = Namespace.of(resource.group()).needed();
        String slot = resource.slot();
        String script = "add table " + table(slot) + "\ndelete table " + table(slot) + "\ntable " + table(slot)
                + """
                 {
                  set open { type iface_index; flags timeout; }
                  chain in {
                    type filter hook ingress device "SLOT" priority -500; policy drop;
                    meta iif @open accept
                  }
                  chain out {
                    type filter hook egress device "SLOT" priority -500; policy drop;
                    meta oif @open accept
                  }
                }
                """.replace("SLOT", slot) + added(slot, until.getOrDefault(resource.group(), System.nanoTime()));
        Exec.Output made = nft(host, script, call);
        if (!made.ok()) {
            throw new HostException(
                    "cannot create the isolation lease on " + slot + " in " + host + ": "
                            + ToolOutput.summary(made.err())
                            + "; use Linux 5.16 or newer with CONFIG_NETFILTER_EGRESS (see: uname -r), or create the group without --lease");
        }
        // Verify the rules, because their absence would go unnoticed until a partition. The echo comes from the kernel.
        boolean echoed = made.out().contains("hook ingress") && made.out().contains("hook egress");
        if (!echoed && !holds(resource, inspect(resource, call))) {
            throw new HostException("nft reported success, but there is no isolation lease on " + slot + " in " + host
                    + "; see: ip netns exec " + host + " nft list ruleset");
        }
    }

    @Override
    public void revert(IsolationLease resource, Facts before, Call call) throws HostException {
        Namespace host = Namespace.of(resource.group());
        if (!before.isNothing() || !host.isSound()) {
            return;
        }
        until.remove(resource.group());
        written.remove(resource.group());
        host.call(() -> LeaseElements.remove(resource.slot()), call);
    }

    boolean hasExpired(String group) {
        Long end = until.get(group);
        return end != null && end - System.nanoTime() < 0;
    }

    /** See {@link sfo.ops.api.Host#passUntil}. */
    void passUntil(GroupDefinition group, long nanos, Call call) throws HostException {
        until.put(group.name(), nanos);
        Namespace host = Namespace.of(group.name());
        if (!host.isSound()) {
            return;
        }
        boolean runs = written.getOrDefault(group.name(), Long.MIN_VALUE / 2) - System.nanoTime() > 0;
        written.remove(group.name());
        if (host.call(() -> renew(group.interfaces(), nanos, runs), call)) {
            written.put(group.name(), nanos);
        } else if (!adopted.contains(group.name())) {
            // The joint renewal fails if any interface is missing. Renew each one separately, so that none keeps a
            // longer lease from an earlier agent process.
            for (FailoverInterface slot : group.interfaces()) {
                host.call(() -> renew(List.of(slot), nanos, false), call);
            }
        }
        adopted.add(group.name());
    }

    /**
     * Renews the leases. Returns false if an interface or its table does not exist, for example because the plan has
     * not created it yet.
     */
    private static boolean renew(List<FailoverInterface> slots, long until, boolean running) throws HostException {
        Map<String, Integer> indexes = new HashMap<>();
        try {
            slots.forEach(slot -> indexes.put(slot.slot(), Libc.if_nametoindex(slot.slot())));
        } catch (LastErrorException e) {
            if (e.getErrorCode() == Libc.ENODEV) {
                return false;
            }
            throw new HostException("cannot renew the isolation lease: " + Libc.words(e), e);
        }
        return LeaseElements.renew(indexes, until, running);
    }

    private Exec.Output nft(Namespace host, String script, Call call) throws HostException {
        return exec.run(call, List.of("nsenter", "--net=" + host.path(), "nft", "--echo", "-f", "-"), script);
    }

    private static String table(String slot) {
        return "netdev " + LeaseElements.table(slot);
    }

    /** The nft command that adds the element; empty if the deadline has passed. */
    private static String added(String slot, long until) {
        long millis = TimeUnit.NANOSECONDS.toMillis(until - System.nanoTime());
        return millis <= 0
                ? ""
                : "add element " + table(slot) + " open { \"" + slot + "\" timeout " + millis + "ms }\n";
    }
}
