package sfo.agent.operations.local.backup;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Collectors;
import sfo.agent.operations.SiteRestoreOperations.Source;
import sfo.agent.rules.offsite.CopySet;
import sfo.agent.rules.offsite.CopyStates;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.api.SiteCopies;
import sfo.ops.api.SiteCopies.Copy;
import sfo.protocol.model.AutoService;
import sfo.protocol.model.CopyManifest;
import sfo.protocol.model.Invalid;
import sfo.protocol.model.Reason;
import sfo.protocol.model.ReasonCode;

/** Selects and checks the copies for one restore. It blocks. */
final class CopySearch {
    private final SiteCopies host;
    private final String group;
    private final Optional<String> at;
    private final Call call;
    private final List<Copy> chosen = new ArrayList<>();
    private final List<Reason> findings = new ArrayList<>();

    CopySearch(SiteCopies host, String group, Optional<String> at, Call call) {
        this.at = at;
        this.host = host;
        this.group = group;
        this.call = call;
    }

    Source from(List<String> locations, boolean readsFiles) throws HostException {
        for (String location : locations) {
            add(location);
        }
        List<AutoService> syncs = set().original().services().stream()
                .filter(service -> service.kind() == AutoService.Kind.SYNC)
                .sorted(Comparator.comparingInt(service -> service.path().length()))
                .toList();
        for (AutoService service : syncs) {
            if (!set().covers(service.volume(), service.path())) {
                try {
                    add(service.destination());
                } catch (HostException | Invalid e) {
                    findings.add(ReasonCode.COPY_OMITS.warns(
                            "the copy of job " + service.name() + " is not used: " + e.getMessage(),
                            "if it has moved, name it with another --from"));
                }
            }
        }
        for (Copy copy : readsFiles ? chosen : List.<Copy>of()) {
            SiteCopies.Check check = host.check(copy, call);
            check.defects().forEach(defect -> incomplete(copy.location() + ": " + defect));
            check.remarks()
                    .forEach(remark -> findings.add(ReasonCode.COPY_OMITS.warns(copy.location() + ": " + remark, "")));
        }
        set().losses().forEach(this::incomplete);
        findings.addAll(set().omissions());
        // Sort by path length, so that a parent directory is restored before its subdirectories.
        chosen.sort(Comparator.comparingInt(copy -> copy.manifest().directory().length()));
        return new Source(set().restorable(), List.copyOf(chosen), List.copyOf(findings));
    }

    private CopySet set() {
        return new CopySet(chosen.stream().map(Copy::manifest).toList());
    }

    /** One state from each service that writes to the location. */
    private List<Copy> find(String location) throws HostException {
        if (at.isEmpty()) {
            return host.find(group, location, call);
        }
        return host.states(group, location, call).stream()
                .collect(Collectors.groupingBy(
                        copy -> copy.manifest().service().name(), TreeMap::new, Collectors.toList()))
                .values()
                .stream()
                .map(states -> CopyStates.at(at.orElseThrow(), states, Copy::manifest, group, location))
                .toList();
    }

    private void add(String location) throws HostException {
        for (Copy copy : find(location)) {
            CopyManifest manifest = copy.manifest();
            if (set().covers(manifest.service().volume(), manifest.directory())) {
                continue;
            }
            if (set().isForeign(manifest)) {
                throw new HostException(location + " and " + chosen.get(0).location()
                        + " are copies of different groups or volumes with the same name");
            }
            chosen.add(copy);
        }
    }

    private void incomplete(String text) {
        findings.add(
                ReasonCode.COPY_INCOMPLETE.blocks(
                        text,
                        "choose another state with --at; if the volume has another copy, name that one in the first --from; or restore what is there with --accept-loss"));
    }
}
