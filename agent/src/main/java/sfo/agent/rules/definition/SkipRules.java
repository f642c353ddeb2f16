package sfo.agent.rules.definition;

import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.Invalid;
import sfo.protocol.model.IscsiTarget;
import sfo.protocol.model.Reason;
import sfo.protocol.model.ReasonCode;
import sfo.protocol.model.ResourceNames;

/** Leaves the resources named with {@code --skip} out of what is served. Their definitions stay. */
public final class SkipRules {

    private static final int LISTED = 20;

    private SkipRules() {}

    /**
     * The full names for what the operator typed. A bare name means every share, target and service of that name.
     *
     * @throws Invalid if the group has no such resource
     */
    public static List<String> resolve(GroupDefinition group, List<String> typed) {
        List<String> all = names(group);
        Set<String> chosen = new TreeSet<>();
        for (String name : typed) {
            List<String> matching = all.stream()
                    .filter(full -> full.equalsIgnoreCase(name)
                            || full.replaceFirst("^(smb|nfs|target|lun|service|unit):", "")
                                    .equalsIgnoreCase(name))
                    .toList();
            if (matching.isEmpty()) {
                throw new Invalid(
                        "--skip",
                        name,
                        "a share, target, LUN, job, unit or file system check of group " + group.name() + ": "
                                + (all.isEmpty()
                                        ? "it has none"
                                        : all.stream().limit(LISTED).collect(Collectors.joining(", ")))
                                + (all.size() > LISTED ? ", ..." : ""));
            }
            chosen.addAll(matching);
        }
        return List.copyOf(chosen);
    }

    private static List<String> names(GroupDefinition group) {
        List<String> names = new ArrayList<>();
        group.shares().forEach(share -> names.add(ResourceNames.of(share)));
        for (IscsiTarget target : group.targets()) {
            names.add(ResourceNames.of(target));
            target.luns().forEach(lun -> names.add(ResourceNames.of(target, lun)));
        }
        group.services().forEach(service -> names.add(ResourceNames.of(service)));
        group.units().forEach(unit -> names.add(ResourceNames.unit(unit)));
        group.volumes().stream()
                .filter(volume -> volume.mirrorsAsynchronously() || !(volume.hasPool() || volume.bySnapshots()))
                .forEach(volume -> names.add(ResourceNames.fileSystemCheck(volume)));
        return names;
    }

    /** The skipped resources that the group still has. */
    public static List<String> remaining(GroupDefinition group, List<String> skipped) {
        return skipped.isEmpty()
                ? skipped
                : skipped.stream().filter(names(group)::contains).toList();
    }

    public static GroupDefinition without(GroupDefinition group, List<String> skipped) {
        return skipped.isEmpty()
                ? group
                : group.withShares(ResourceNames.sharesWithout(group.shares(), skipped))
                        .withTargets(ResourceNames.targetsWithout(group.targets(), skipped))
                        .withUnits(group.units().stream()
                                .filter(unit -> !skipped.contains(ResourceNames.unit(unit)))
                                .toList())
                        .withServices(group.services().stream()
                                .filter(service -> !skipped.contains(ResourceNames.of(service)))
                                .toList());
    }

    public static List<Reason> reasons(String group, List<String> skipped) {
        return skipped.stream()
                .filter(name -> !name.startsWith("fsck:"))
                .map(name -> ReasonCode.RESOURCE_OFFLINE
                        .warns(
                                name + " is offline: an operator skipped it",
                                "to serve it again, with a short pause for all clients, run: sfo resume " + group)
                        .about(name))
                .toList();
    }
}
