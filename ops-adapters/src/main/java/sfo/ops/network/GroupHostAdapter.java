package sfo.ops.network;

import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import sfo.ops.api.Adapter;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.api.Lack;
import sfo.ops.network.bridge.BridgeSinks;
import sfo.ops.network.prepared.PreparedNamespace;
import sfo.protocol.plan.Facts;
import sfo.protocol.plan.Resource.GroupHost;

/**
 * Creates the group's network namespace, {@code sfo-GROUP}, with loopback up. Reverting the step ends any process that
 * still runs in the namespace.
 */
record GroupHostAdapter(Ip ip, Announcer announcer, HostLink hostLink, Needs needs) implements Adapter<GroupHost> {
    private static final Facts BROKEN = Facts.of("namespace", "broken");

    @Override
    public Class<GroupHost> kind() {
        return GroupHost.class;
    }

    @Override
    public List<Lack> lacks() {
        return needs.lacks();
    }

    @Override
    public Facts inspect(GroupHost resource, Call call) throws HostException {
        Namespace host = Namespace.of(resource.group());
        if (!host.isThere()) {
            return Facts.NOTHING;
        }
        if (!host.isSound()) {
            return BROKEN;
        }
        boolean up = ip.link(host, "lo", call).map(Ip.Link::up).orElse(false);
        return Facts.of("namespace", host.toString(), "loopback", up ? "up" : "down");
    }

    @Override
    public boolean holds(GroupHost resource, Facts facts) {
        return facts.equals(Facts.of("namespace", Namespace.of(resource.group()).toString(), "loopback", "up"));
    }

    @Override
    public void prepare(GroupHost resource, Call call) throws HostException {
        if (!Namespace.of(resource.group()).isThere()) {
            PreparedNamespace.create(ip.exec(), resource.group(), call);
        }
    }

    @Override
    public void discard(GroupHost resource, Call call) {
        PreparedNamespace.discard(resource.group());
    }

    @Override
    public void apply(GroupHost resource, Call call) throws HostException {
        Namespace host = Namespace.of(resource.group());
        if (!host.isThere()
                && PreparedNamespace.adopt(ip.exec(), resource.group(), host.toString(), call)
                && host.isSound()) {
            return;
        }
        if (host.isThere() && !host.isSound()) {
            // An interrupted "ip netns add" left the file without a namespace.
            ip.act(Namespace.OWN, List.of("netns del " + host), call);
        }
        if (!host.isThere()) {
            ip.act(Namespace.OWN, List.of("netns add " + host), call);
        }
        ip.act(host, List.of("link set dev lo up"), call);
    }

    @Override
    public void revert(GroupHost resource, Facts before, Call call) throws HostException {
        Namespace host = Namespace.of(resource.group());
        if (!before.isNothing() && !before.equals(BROKEN)) {
            return;
        }
        announcer.stop(host);
        for (String slot : List.of("fo0", "fo1")) {
            hostLink.remove(resource.group(), slot, call);
        }
        if (host.isSound()) {
            endProcesses(host, call);
            // The kernel would delete the sinks with the namespace, but only later.
            ip.act(
                    host,
                    host.devices(call).stream()
                            .filter(BridgeSinks::isName)
                            .map(sink -> "link del dev " + sink)
                            .toList(),
                    call);
        }
        if (host.isThere()) {
            ip.act(Namespace.OWN, List.of("netns del " + host), call);
        }
    }

    private static void endProcesses(Namespace host, Call call) throws HostException {
        for (List<ProcessHandle> left = host.processes(); !left.isEmpty(); left = host.processes()) {
            left.forEach(ProcessHandle::destroyForcibly);
            for (ProcessHandle process : left) {
                await(process, host, call);
            }
        }
    }

    private static void await(ProcessHandle process, Namespace host, Call call) throws HostException {
        try {
            process.onExit().get(call.left().toMillis() + 1, TimeUnit.MILLISECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new HostException("interrupted while stopping process " + process.pid() + " in " + host, e);
        } catch (ExecutionException | TimeoutException e) {
            String command = process.info().command().orElse("?");
            throw new HostException(
                    "process " + process.pid() + " (" + command + ") in network namespace " + host
                            + " did not exit after SIGKILL; to see where it is blocked, run: cat /proc/"
                            + process.pid() + "/stack",
                    e);
        }
    }
}
