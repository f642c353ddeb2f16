package sfo.agent.rules.access;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiFunction;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.Permissions;
import sfo.protocol.model.Reason;
import sfo.protocol.model.ReasonCode;
import sfo.protocol.model.ResourceNames;
import sfo.protocol.model.Rights;
import sfo.protocol.model.Share;

/** Finds shares through which clients can reach a LUN, snapshots, or the files of a more restricted share. */
public final class ExposureRules {
    private static final String REMEDY = "give each share its own directory, or give both the same restrictions;"
            + " if this is intended, add --accept-exposure";

    /**
     * What a change does to a share.
     *
     * @param opens whether it admits somebody who was not admitted before, or lets somebody write
     */
    private record Change(boolean added, boolean opens, boolean otherRights) {
        static final Change NONE = new Change(false, false, false);
        static final Change ADDED = new Change(true, true, false);
    }

    /** Shares that agree in all of this are compared once. */
    private record Kind(String place, Access access, Change change) {}

    private final GroupDefinition group;
    private final Map<Kind, Share> kinds = new LinkedHashMap<>();

    private ExposureRules(GroupDefinition group, BiFunction<Share, Access, Change> change) {
        this.group = group;
        Permissions permissions = new Permissions(group);
        for (Share share : group.shares()) {
            Access access = Access.of(permissions.served(share));
            kinds.putIfAbsent(new Kind(share.place(), access, change.apply(share, access)), share);
        }
    }

    /** One warning for each share that exposes something. */
    public static List<Reason> of(GroupDefinition group) {
        return involving(group, group.shares());
    }

    /** The warnings that concern one of the {@code changed} shares. */
    public static List<Reason> involving(GroupDefinition group, List<Share> changed) {
        Set<Share> wanted = Set.copyOf(changed);
        return new ExposureRules(group, (share, access) -> wanted.contains(share) ? Change.ADDED : Change.NONE)
                .find((open, restricted, how) -> open.added || restricted.added);
    }

    /**
     * The reasons to refuse a change unless the administrator accepts them: a share that is added or widened exposes
     * something, or the restrictions of a new share, or new rights, would not hold. Any other restriction is allowed,
     * so that shares of one directory can be closed one after the other.
     *
     * @param imported whether the added shares come from one server, where they exposed each other already
     */
    public static List<Reason> against(GroupDefinition before, GroupDefinition after, boolean imported) {
        Permissions then = new Permissions(before);
        Map<Integer, List<Share>> former = before.shares().stream().collect(Collectors.groupingBy(Share::id));
        BiFunction<Share, Access, Change> change =
                (share, access) -> former.getOrDefault(share.id(), List.of()).stream()
                        .filter(old -> old.protocol() == share.protocol())
                        .findFirst()
                        .map(old -> change(old, Access.of(then.served(old)), share, access))
                        .orElse(Change.ADDED);
        Relevant refused = (open, restricted, how) -> !(imported && open.added && restricted.added)
                && (open.opens || restricted.otherRights || (restricted.added && !how.equals(Access.TO_WRITES)));
        return new ExposureRules(after, change)
                .find(refused).stream()
                        .map(reason -> reason.withWeight(Reason.Weight.BLOCKS).withRemedy(REMEDY))
                        .toList();
    }

    private static Change change(Share old, Access was, Share share, Access is) {
        return new Change(
                false,
                is.admitsMore(was).isPresent() || is.writesMore(was),
                !Rights.of(old).equals(Rights.of(share)));
    }

    private interface Relevant {
        boolean test(Change open, Change restricted, String how);
    }

    private List<Reason> find(Relevant pair) {
        Map<String, List<Kind>> byPlace = kinds.keySet().stream().collect(Collectors.groupingBy(Kind::place));
        Map<Kind, String> found = new HashMap<>();
        kinds.forEach((inner, share) -> {
            if (inner.change.opens) {
                storageIn(share).ifPresent(what -> found.put(inner, what));
            }
            for (String place : share.placeAndParents()) {
                for (Kind outer : byPlace.getOrDefault(place, List.of())) {
                    exposure(outer, inner, pair).ifPresent(what -> found.putIfAbsent(outer, what));
                    exposure(inner, outer, pair).ifPresent(what -> found.putIfAbsent(inner, what));
                }
            }
        });
        List<Reason> reasons = new ArrayList<>();
        kinds.forEach((kind, share) -> Stream.ofNullable(found.get(kind))
                .forEach(what -> reasons.add(ReasonCode.SHARE_EXPOSED.warns(
                        ResourceNames.of(share) + " (" + share.volume() + "/" + share.directory() + ") exposes " + what,
                        "if this is not intended, restrict the share, or remove it and keep its files: sfo share destroy "
                                + group.name() + " " + share.arguments()))));
        return reasons;
    }

    private Optional<String> exposure(Kind open, Kind restricted, Relevant pair) {
        return open.access
                .exceeds(restricted.access)
                .filter(how -> pair.test(open.change, restricted.change, how))
                .flatMap(how -> Optional.ofNullable(kinds.get(restricted))
                        .map(share -> "files of " + ResourceNames.of(share) + " " + how));
    }

    /** The servers hide the volume's own directories from a share of its root. */
    private Optional<String> storageIn(Share share) {
        if (share.isIn(Share.SNAPSHOTS) || share.isIn(Share.ZFS_SNAPSHOTS)) {
            return Optional.of("snapshots, which keep the permissions of their time");
        }
        if (share.isIn(Share.RECORDS)) {
            return Optional.of("the group's passwords and records");
        }
        if (share.isIn(Share.LUNS)) {
            return Optional.of("the files of LUNs");
        }
        return group.targets().stream()
                .filter(target -> target.luns().stream()
                        .anyMatch(lun -> !lun.path().startsWith(Share.LUNS + "/")
                                && (lun.volume() + "/" + lun.path()).startsWith(share.place())))
                .findFirst()
                .map(target -> "a LUN of target " + target.name());
    }
}
