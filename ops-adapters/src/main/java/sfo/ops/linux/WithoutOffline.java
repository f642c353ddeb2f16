package sfo.ops.linux;

import static sfo.protocol.model.ResourceNames.sharesWithout;
import static sfo.protocol.model.ResourceNames.targetsWithout;

import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import sfo.ops.api.Adapter;
import sfo.ops.api.Call;
import sfo.ops.api.ForwardingAdapter;
import sfo.ops.api.HostException;
import sfo.protocol.plan.Facts;
import sfo.protocol.plan.Resource;

/** Wraps the adapter of a server, or of its verification, so that one broken share or LUN does not keep the rest offline. */
record WithoutOffline<R extends Resource>(Adapter<R> inner, OfflineResources offline, Drain drain)
        implements ForwardingAdapter<R> {
    /** Lets a server finish its clients' requests before it is paused. */
    interface Drain {
        void run(Resource server, Call call) throws HostException;
    }

    /** The fact that is set when the currently broken resources differ from those that were left out of the server. */
    private static final String CONTENT = "content";

    @Override
    public Facts inspect(R resource, Call call) throws HostException {
        Set<String> withheld = withheld(resource);
        if (!resource.isProof() && OfflineResources.isPaused(withheld)) {
            Facts paused = Facts.of("offline", String.join("\n", new TreeSet<>(withheld)));
            return OfflineResources.isPaused(offline.toWithhold(resource))
                    ? paused.with(CONTENT, "paused")
                    : paused.withPlannedUpdate().with(CONTENT, "repaired");
        }
        Facts facts = inner.inspect(without(resource, withheld), call);
        if (resource.isProof() || facts.isNothing()) {
            return facts;
        }
        boolean intact = inner.holds(without(resource, withheld), facts);
        Set<String> broken = offline.toWithhold(resource);
        if (!withheld.isEmpty()) {
            facts = facts.with("offline", String.join("\n", new TreeSet<>(withheld)));
        }
        boolean restoring = !withheld.containsAll(OfflineResources.restoring(resource));
        if (restoring || !broken.containsAll(withheld)) {
            return (intact ? facts.withPlannedUpdate() : facts).with(CONTENT, restoring ? "restoring" : "repaired");
        }
        return broken.equals(withheld) ? facts : facts.with(CONTENT, "damaged");
    }

    /**
     * Accepts a running server even if a share or LUN has since been damaged, because connected clients may still be
     * able to use that share or LUN.
     */
    @Override
    public boolean holds(R resource, Facts facts) {
        return switch (facts.get(CONTENT)) {
            case "repaired", "restoring" -> false;
            case "paused" -> true;
            case "damaged" -> facts.get("running").equals("yes");
            default ->
                inner.holds(without(resource, facts.get("offline").lines().collect(Collectors.toSet())), facts);
        };
    }

    @Override
    public void warmUp(R resource) throws HostException {
        inner.warmUp(without(resource, Set.of()));
    }

    @Override
    public void apply(R resource, Call call) throws HostException {
        if (resource.isProof()) {
            inner.apply(without(resource, withheld(resource)), call);
            return;
        }
        offline.onChanged(resource, Optional.empty());
        try {
            Set<String> broken = offline.toWithhold(resource);
            offline.withhold(resource, broken);
            if (OfflineResources.isPaused(broken)) {
                drain.run(resource, call);
                inner.revert(resource, Facts.NOTHING, call);
            } else {
                inner.apply(without(resource, broken), call);
            }
            offline.onChanged(resource, Optional.of(broken));
        } catch (HostException | RuntimeException e) {
            offline.forget(resource);
            throw e;
        }
    }

    @Override
    public void revert(R resource, Facts before, Call call) throws HostException {
        offline.forget(resource);
        Set<String> withheld = before.get("offline").lines().collect(Collectors.toSet());
        inner.revert(resource, OfflineResources.isPaused(withheld) ? Facts.NOTHING : before, call);
        if (!resource.isProof()) {
            offline.withhold(resource, withheld);
        }
    }

    @Override
    public void keep(R resource, Call call) throws HostException {
        if (resource.isProof() || !OfflineResources.isPaused(withheld(resource))) {
            inner.keep(without(resource, withheld(resource)), call);
        }
        offline.onFound(resource, withheld(resource));
    }

    private Set<String> withheld(R resource) throws HostException {
        return resource.isProof() ? offline.withheld(resource.group()) : offline.withheld(resource);
    }

    private R without(R resource, Set<String> names) {
        Resource rest = switch (resource) {
            case Resource.SmbServer r -> r.withShares(sharesWithout(r.shares(), names));
            case Resource.NfsServer r -> r.withShares(sharesWithout(r.shares(), names));
            case Resource.AnsweringShares r ->
                new Resource.AnsweringShares(r.group(), sharesWithout(r.shares(), names), r.address());
            case Resource.IscsiServer r -> r.withTargets(targetsWithout(r.targets(), names));
            case Resource.AnsweringTargets r ->
                new Resource.AnsweringTargets(r.group(), targetsWithout(r.targets(), names), r.address());
            default -> resource;
        };
        return kind().cast(rest);
    }
}
