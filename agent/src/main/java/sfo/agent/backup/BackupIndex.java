package sfo.agent.backup;

import java.time.Instant;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import sfo.agent.rules.backup.BackupRules;
import sfo.agent.rules.backup.BackupRules.Kept;
import sfo.agent.rules.backup.BadBackup;
import sfo.protocol.model.BackupHeader;
import sfo.protocol.model.BackupRef;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.Inventory;

/** An in-memory index of the valid and damaged config backups on this appliance's disk. */
final class BackupIndex {
    private final Map<String, TreeMap<BackupRef, Kept>> index = new HashMap<>();

    void putGood(BackupHeader header, Inventory inventory) {
        Set<String> groups =
                inventory.groups().stream().map(GroupDefinition::name).collect(Collectors.toSet());
        put(new Kept(header.ref(), header.made(), header.sha256(), header.bytes(), groups, true, ""));
    }

    void putBad(BackupRef ref, String why) {
        put(new Kept(ref, Instant.EPOCH, "", 0, Set.of(), false, why));
    }

    private void put(Kept kept) {
        index.computeIfAbsent(kept.ref().appliance(), a -> new TreeMap<>()).put(kept.ref(), kept);
    }

    void remove(BackupRef ref) {
        of(ref.appliance()).removeIf(k -> k.ref().equals(ref));
    }

    List<Kept> all() {
        return index.keySet().stream().sorted().flatMap(a -> of(a).stream()).toList();
    }

    Collection<Kept> of(String appliance) {
        TreeMap<BackupRef, Kept> kept = index.get(appliance);
        return kept == null ? List.of() : kept.values();
    }

    Optional<Kept> newestGood(String appliance) {
        return BackupRules.newestGood(of(appliance));
    }

    /** @throws BadBackup if no valid backup has this sequence number; the message lists the available numbers */
    BackupRef find(String appliance, long sequence) throws BadBackup {
        return of(appliance).stream()
                .filter(k -> k.good() && k.ref().sequence() == sequence)
                .map(Kept::ref)
                .max(BackupRef::compareTo)
                .orElseThrow(() -> new BadBackup("no valid config backup " + sequence + " of " + appliance
                        + " is stored on this appliance; expected one of "
                        + of(appliance).stream()
                                .filter(Kept::good)
                                .map(k -> k.ref().sequence())
                                .toList()
                        + "; see: sfo backup list"));
    }
}
