package sfo.agent.rules.definition;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import sfo.agent.rules.backup.JsonDiff;
import sfo.protocol.json.Json;
import sfo.protocol.model.AutoService;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.Lun;
import sfo.protocol.model.ResourceNames;
import sfo.protocol.model.Share;

/** Applies a config backup to an existing group. */
public final class RestoreRules {
    private RestoreRules() {}

    /**
     * The group with the shares, targets and services of the backup. Members, addresses and volumes stay as they are.
     *
     * @throws Invalid if the backup needs a volume that the group no longer has
     */
    public static GroupDefinition rolledBack(GroupDefinition now, GroupDefinition backup) {
        Stream.of(
                        backup.shares().stream().map(Share::volume),
                        backup.targets().stream()
                                .flatMap(target -> target.luns().stream())
                                .map(Lun::volume),
                        backup.services().stream().map(AutoService::volume))
                .flatMap(volumes -> volumes)
                .filter(volume -> now.volume(volume).isEmpty())
                .findFirst()
                .ifPresent(volume -> {
                    throw DefinitionRules.noVolume(now, volume);
                });
        return now.withShares(renumbered(now, backup.shares()))
                .withTargets(backup.targets().stream()
                        .map(target -> TargetRules.admitting(now, target))
                        .toList())
                .withServices(backup.services());
    }

    /**
     * Assigns the restored shares' IDs. NFS handles contain the export ID, so an existing share keeps its ID and an
     * export that is recreated gets a new ID.
     */
    private static List<Share> renumbered(GroupDefinition now, List<Share> restored) {
        Map<String, Integer> ids = now.shares().stream().collect(Collectors.toMap(RestoreRules::identity, Share::id));
        Set<Integer> used = Set.copyOf(ids.values());
        int last = restored.stream().mapToInt(Share::id).reduce(now.lastShareId(), Math::max);
        List<Share> shares = new ArrayList<>();
        for (Share s : restored) {
            Integer kept = ids.get(identity(s));
            int id =
                    kept != null ? kept : s.protocol() == Share.Protocol.NFS || used.contains(s.id()) ? ++last : s.id();
            shares.add(new Share(
                    s.name(),
                    s.protocol(),
                    s.volume(),
                    s.path(),
                    s.readOnly(),
                    s.guest(),
                    s.clients(),
                    id,
                    s.options()));
        }
        return List.copyOf(shares);
    }

    private static String identity(Share share) {
        return ResourceNames.of(share) + "/" + share.volume() + "/" + share.directory();
    }

    /** A line for each share, target or service that is added ({@code +}) or removed ({@code -}), and each changed setting. */
    public static List<String> diff(GroupDefinition before, GroupDefinition after) {
        return JsonDiff.lines(resources(before), resources(after));
    }

    private static JsonNode resources(GroupDefinition group) {
        Map<String, Object> named = new TreeMap<>();
        group.shares().forEach(share -> named.put(ResourceNames.of(share), share));
        group.targets().forEach(target -> named.put(ResourceNames.of(target), target));
        group.services().forEach(service -> named.put(ResourceNames.of(service), service));
        return Json.MAPPER.valueToTree(named);
    }
}
