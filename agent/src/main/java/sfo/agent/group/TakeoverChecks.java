package sfo.agent.group;

import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.stream.Stream;
import sfo.agent.rules.readiness.AccountRules;
import sfo.agent.rules.readiness.NfsHandleRules;
import sfo.agent.rules.readiness.Prerequisites;
import sfo.agent.rules.readiness.ReadinessRules;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.protocol.control.Views.PluginView;
import sfo.protocol.model.FailoverInterface;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.Inventory;
import sfo.protocol.model.Reason;
import sfo.protocol.model.Volume;

/**
 * The checks of whether this host can start a group. A failover runs them itself. A check, a move and an undo get them
 * from this host's survey, with the slower probes of {@link HostFindings}.
 */
record TakeoverChecks(GroupEnvironment around) {
    /** The timeout of account lookups. It is short because the directory service may have failed with the peer. */
    private static final Duration ACCOUNTS_TIMEOUT = Duration.ofSeconds(1);

    /**
     * Blocks.
     *
     * @param served the group without the resources that the operator skips
     */
    List<Reason> onHost(GroupDefinition group, GroupDefinition served, Call call) throws HostException {
        List<Reason> found = new ArrayList<>();
        around.host().taken(served, call).forEach(it -> found.add(ReadinessRules.taken(it.what(), it.mend())));
        found.addAll(around.host().probeUnits(served, call));
        found.addAll(volumes(group, call));
        startedAtBoot(group).forEach(line -> found.add(ReadinessRules.startedAtBoot(around.self(), line)));
        return found;
    }

    List<Reason> volumes(GroupDefinition group, Call call) throws HostException {
        List<Reason> found = new ArrayList<>();
        for (Volume volume : group.volumes()) {
            found.addAll(around.host().mirror().findings(group.name(), volume, call));
        }
        return found;
    }

    private List<String> startedAtBoot(GroupDefinition group) throws HostException {
        List<String> travels = new ArrayList<>();
        Map<String, String> pools = new HashMap<>();
        for (Volume volume : group.volumes()) {
            travels.add(around.host().mountPoint(group.name(), volume.name()).toString());
            // Skip a managed DRBD resource, because its configuration file does not exist at boot.
            volume.kind()
                    .hostName()
                    .filter(name -> volume.managedDrbd().isEmpty())
                    .ifPresent(travels::add);
            if (volume.hasPool()) {
                pools.put(
                        volume.pool(group.name()),
                        volume.kind().commonDevice().orElse(volume.backing().getOrDefault(around.self(), "")));
            }
        }
        for (FailoverInterface slot : group.interfaces()) {
            slot.addresses().forEach(a -> travels.add(a.host()));
        }
        return around.host().startedAtBoot(travels, pools);
    }

    /** Compares this host with the active appliance {@code from}, as its config backup describes it. */
    CompletionStage<List<Reason>> againstActive(GroupDefinition group, String from, Optional<Inventory> backup) {
        Map<String, String> there = backup.map(Inventory::files).orElse(Map.of());
        Set<String> named = AccountRules.named(List.of(group));
        CompletionStage<List<Reason>> accounts = around.runner()
                .blocking(() -> named.isEmpty()
                        ? List.<Reason>of()
                        : AccountRules.compare(
                                group,
                                from,
                                there.getOrDefault(AccountRules.FILE, ""),
                                around.self(),
                                around.host().accounts(named, Call.within(ACCOUNTS_TIMEOUT))))
                .exceptionally(e -> List.of(AccountRules.unknown(String.valueOf(e.getMessage()))));
        CompletionStage<Optional<Reason>> records = around.runner()
                .blocking(() -> NfsHandleRules.records(
                        from,
                        there.getOrDefault(NfsHandleRules.VERSION_FILE, ""),
                        around.self(),
                        nfsVersion(List.of(group))));
        return accounts.thenCombine(
                records,
                (some, more) -> Stream.concat(some.stream(), more.stream()).toList());
    }

    /** The files of this host's config backup that its peers pass to {@link #againstActive}. Blocks. */
    Map<String, String> description(List<GroupDefinition> served, Call call) throws HostException {
        Set<String> named = AccountRules.named(served);
        Map<String, String> files = new HashMap<>();
        files.put(
                AccountRules.FILE,
                named.isEmpty() ? "" : AccountRules.text(around.host().accounts(named, call)));
        files.put(NfsHandleRules.VERSION_FILE, nfsVersion(served));
        files.values().removeIf(String::isEmpty);
        return Map.copyOf(files);
    }

    /** Empty if none of the groups uses NFS-Ganesha. */
    private String nfsVersion(List<GroupDefinition> groups) {
        String plugin = "NfsServer";
        return groups.stream().anyMatch(group -> Prerequisites.uses(group, plugin))
                ? around.host().version(new PluginView(plugin, "share", "", true, List.of()))
                : "";
    }
}
