package sfo.ops.iscsi;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import sfo.ops.api.Adapter;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.api.Lack;
import sfo.ops.network.Namespace;
import sfo.ops.server.GroupServers;
import sfo.protocol.model.IscsiTarget;
import sfo.protocol.plan.Facts;
import sfo.protocol.plan.Resource.IscsiServer;

/**
 * Serves a group's targets with LIO, the kernel's iSCSI server, in the group's network namespace. LUNs are
 * write-through and report no write cache. Restricting an open target or changing its CHAP user recreates it, so
 * initiators log in again; LUNs and initiators are added and removed online. Facts: {@code running} (yes, or broken if a target is unreachable),
 * {@code targets} as the kernel reports them.
 */
public record KernelIscsiAdapter(LioModules modules) implements Adapter<IscsiServer> {
    /** The group's targets whose IQNs are already in use in the kernel, each with a remedy. */
    public List<Lack> taken(String group, List<IscsiTarget> targets, Call call) throws HostException {
        List<String> names = targets.stream().map(IscsiTarget::iqn).toList();
        return Namespace.OWN.call(() -> new LioTargets(group).taken(names), call);
    }

    @Override
    public Class<IscsiServer> kind() {
        return IscsiServer.class;
    }

    @Override
    public List<Lack> lacks() {
        return modules.lacks();
    }

    @Override
    public Facts inspect(IscsiServer resource, Call call) throws HostException {
        return in(resource, call, () -> readFacts(resource));
    }

    private static Facts readFacts(IscsiServer resource) throws HostException {
        LioTargets lio = new LioTargets(resource.group());
        List<ServedTarget> there = lio.all();
        if (there.isEmpty() && !lio.hasDisks()) {
            return Facts.NOTHING;
        }
        boolean open = !there.isEmpty();
        for (ServedTarget target : there) {
            open &= lio.isOpen(target, resource.portals());
        }
        return Facts.of("running", open ? "yes" : "broken", "targets", ServedTarget.text(there));
    }

    @Override
    public boolean holds(IscsiServer resource, Facts facts) {
        try {
            return facts.get("running").equals("yes")
                    && facts.get("targets").equals(ServedTarget.text(wanted(resource)));
        } catch (HostException wrongResource) {
            return false;
        }
    }

    private static List<ServedTarget> wanted(IscsiServer resource) throws HostException {
        List<ServedTarget> wanted = new ArrayList<>();
        for (IscsiTarget target : resource.targets()) {
            if (!target.clients().isEmpty()) {
                throw new HostException(
                        "target " + target.name() + " is restricted to " + String.join(", ", target.clients())
                                + ", but the kernel iSCSI server can restrict access only by initiator name; run: sfo target set "
                                + resource.group() + " " + target.name() + " --everyone");
            }
            wanted.add(ServedTarget.of(target, resource.mounts()));
        }
        return wanted;
    }

    @Override
    public void apply(IscsiServer resource, Call call) throws HostException {
        AllocatedFiles.need(resource);
        make(resource, wanted(resource), call);
    }

    @Override
    public void revert(IscsiServer resource, Facts before, Call call) throws HostException {
        make(resource, before.isNothing() ? List.of() : ServedTarget.read(before.get("targets")), call);
    }

    private void make(IscsiServer resource, List<ServedTarget> wanted, Call call) throws HostException {
        Call series = call.forSeriesOf(ServedTarget.countDisks(wanted));
        if (!wanted.isEmpty()) {
            modules.load(series);
            new LioReservations(resource).createFiles(modules, series);
        }
        List<Path> mounts = resource.mounts().values().stream().map(Path::of).toList();
        Map<String, String> secrets = new HashMap<>();
        for (ServedTarget target : wanted) {
            for (String user : target.accounts()) {
                secrets.put(user, ChapSecrets.of(user, mounts));
            }
        }
        in(resource, series, () -> {
            change(resource, wanted, secrets);
            return Facts.NOTHING;
        });
    }

    private static void change(IscsiServer resource, List<ServedTarget> wanted, Map<String, String> secrets)
            throws HostException {
        LioTargets lio = new LioTargets(resource.group());
        List<Lack> taken = lio.taken(wanted.stream().map(ServedTarget::iqn).toList());
        if (!taken.isEmpty()) {
            throw new HostException(taken.get(0).what() + "; " + taken.get(0).mend());
        }
        LioReservations reservations = new LioReservations(resource);
        List<ServedTarget> stay = new ArrayList<>();
        for (ServedTarget there : lio.all()) {
            Optional<ServedTarget> same = wanted.stream()
                    .filter(target -> LioTargets.canChange(there, target))
                    .findFirst();
            if (same.isPresent() && lio.isOpen(there, resource.portals())) {
                lio.change(there, same.get(), reservations);
                if (!there.access().equals(same.get().access())) {
                    lio.setAccess(same.get(), secrets, reservations);
                }
                stay.add(same.get());
            } else {
                lio.remove(there.iqn());
            }
        }
        for (IscsiTarget target : resource.targets()) {
            if (lio.isUnfinished(target.iqn())) {
                lio.remove(target.iqn());
            }
        }
        lio.removeDisks(stay.stream().map(ServedTarget::id).toList());
        for (ServedTarget target : wanted) {
            if (!stay.contains(target)) {
                lio.make(target, resource.portals(), secrets, reservations);
            }
        }
    }

    /** Runs the work in the group's network namespace if it exists, on a thread that is abandoned if a disk hangs. */
    private static Facts in(IscsiServer resource, Call call, Callable<Facts> work) throws HostException {
        boolean there = Files.exists(GroupServers.namespace(resource.group()));
        return (there ? Namespace.of(resource.group()) : Namespace.OWN).call(work, call);
    }
}
