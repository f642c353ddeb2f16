package sfo.agent.cli.apply;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Supplier;
import sfo.agent.cli.apply.ApplyPlan.Action;
import sfo.agent.cli.command.Sizes;
import sfo.agent.rules.access.ShareDefaults;
import sfo.agent.rules.definition.DefinitionRules;
import sfo.config.load.Section;
import sfo.protocol.model.Audience;
import sfo.protocol.model.ContinuousShares;
import sfo.protocol.model.Durability;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.Invalid;
import sfo.protocol.model.Names;
import sfo.protocol.model.NfsClient;
import sfo.protocol.model.NfsExport;
import sfo.protocol.model.OfficeShares;
import sfo.protocol.model.Quota;
import sfo.protocol.model.Rights;
import sfo.protocol.model.Share;

/** Plans a group's shares as one change. A file entry replaces the share's whole definition. */
record SharePlanner(ApplyPlan plan) {
    void plan(Section file) {
        Map<String, Share> unlisted = new LinkedHashMap<>();
        plan.draft.shares().forEach(share -> unlisted.put(title(share).toLowerCase(Locale.ROOT), share));
        Set<String> listed = new HashSet<>();
        List<Map.Entry<Section, Share>> entries = file.objects("shares").stream()
                .flatMap(object -> read(object).map(share -> Map.entry(object, share)).stream())
                .toList();
        // A file from before release 0.5.0 can rebuild a group, and then means "data" by a missing path.
        boolean sharesData = plan.draft.shares().isEmpty()
                && entries.stream()
                        .map(Map.Entry::getValue)
                        .noneMatch(share ->
                                Rights.of(share).exist() || Audience.of(share).isPresent());
        GroupDefinition before = plan.draft;
        List<Share> changed = new ArrayList<>();
        List<Supplier<Share>> atRunTime = new ArrayList<>();
        for (Map.Entry<Section, Share> entry : entries) {
            Share asked = entry.getValue();
            String key = title(asked).toLowerCase(Locale.ROOT);
            if (!listed.add(key)) {
                entry.getKey().problem("name", "a name that no earlier share of this protocol has");
                continue;
            }
            Optional<Share> existing = Optional.ofNullable(unlisted.remove(key));
            Supplier<Share> completed = () -> completed(
                    before,
                    existing,
                    sharesData && !OfficeShares.hasHomes(asked) ? asked.withPath(asked.shownPath()) : asked);
            entry.getKey().check(() -> {
                Share wanted = completed.get();
                if (differs(existing, wanted)) {
                    validate(wanted);
                    changed.add(wanted);
                    atRunTime.add(completed);
                }
            });
        }
        List<Share> removed = unlisted.values().stream()
                .filter(share -> plan.removes(title(share)))
                .toList();
        if (!changed.isEmpty() || !removed.isEmpty()) {
            try {
                plan.draft = DefinitionRules.withReplacedShares(before, changed, removed);
            } catch (Invalid e) {
                file.problem("shares", "shares that fit together: " + e.getMessage(), "[ … ]");
            }
            plan.add(new ApplyPlan.Shares(() -> {
                List<Share> shares = atRunTime.stream().map(Supplier::get).toList();
                return group -> DefinitionRules.withReplacedShares(group, shares, removed);
            }));
        }
    }

    private Share completed(GroupDefinition group, Optional<Share> existing, Share asked) {
        return existing.filter(former -> former.volume().equals(asked.volume())
                        && (asked.path().isEmpty() || former.place().equals(asked.place())))
                .map(former -> ShareDefaults.forChanged(group, former, asked))
                .orElseGet(() -> ShareDefaults.forNew(
                        group, asked, share -> plan.site.contents().apply(plan.name, share)));
    }

    private static String title(Share share) {
        return share.protocol() + " share " + share.name();
    }

    private boolean differs(Optional<Share> existing, Share wanted) {
        String changes = existing.map(share -> GroupExport.of(share).changesTo(GroupExport.of(wanted)))
                .orElse("");
        if (existing.isPresent() && changes.isEmpty()) {
            return false;
        }
        plan.differs(
                existing.isEmpty() ? Action.CREATE : Action.UPDATE,
                title(wanted),
                existing.isEmpty() ? wanted.volume() + ":" + wanted.directory() : changes);
        return true;
    }

    private void validate(Share share) {
        if (share.protocol() == Share.Protocol.SMB) {
            Names.smbPath(share.path());
        }
        GroupDefinition alone =
                DefinitionRules.withReplacedShares(plan.draft.withShares(List.of()), List.of(share), List.of());
        plan.site.shareFault().apply(alone, share).ifPresent(fault -> {
            throw new Invalid("share", share.name(), "settings that its server accepts: " + fault);
        });
    }

    private Optional<Share> read(Section object) {
        Optional<String> name = object.required("name", "the share's name", Function.identity());
        Optional<Share.Protocol> protocol =
                object.required("protocol", "smb or nfs", Values.constant(Share.Protocol.class));
        Optional<String> volume = plan.volume(object);
        String path = Values.text(object, "path");
        boolean readOnly = Values.flag(object, "read-only").orElse(false);
        boolean guest = Values.flag(object, "guest").orElse(false);
        List<String> given = object.values("clients", Function.identity());
        Map<String, String> options = object.entries("options", Function.identity());
        if (Values.flag(object, "continuous").orElse(false)) {
            options.put(ContinuousShares.OPTION, "yes");
        }
        for (String flag : List.of(OfficeShares.HOMES, OfficeShares.AUDIT)) {
            if (Values.flag(object, flag).orElse(false)) {
                options.put(flag, "yes");
            }
        }
        object.value("recycle", OfficeShares::recycleOption)
                .filter(days -> !days.isEmpty())
                .ifPresent(days -> options.put(OfficeShares.RECYCLE, days));
        object.value("quota", Sizes::quota)
                .filter(bytes -> !bytes.isEmpty())
                .ifPresent(bytes -> options.put(Quota.OPTION, bytes));
        object.value("durability", Values.word("strict", "client", Durability.INHERITED))
                .filter(value -> !value.equals(Durability.INHERITED))
                .ifPresent(value -> options.put(Durability.OPTION, value));
        for (String key : List.of(Rights.WRITE, Rights.READ)) {
            String names = Rights.value(object.values(key, Function.identity()));
            if (!names.isEmpty()) {
                options.put(key, names);
            }
        }
        if (Values.flag(object, "everyone").orElse(false)) {
            options.put(Audience.OPTION, Audience.EVERYONE);
        }
        List<Share> read = new ArrayList<>();
        plan.ifValid(
                object,
                () -> volume.ifPresent(on -> {
                    boolean rules =
                            protocol.orElseThrow() == Share.Protocol.NFS && !options.containsKey(NfsExport.RULES);
                    List<String> clients = rules ? hosts(given, options) : given;
                    read.add(new Share(
                            name.orElseThrow(),
                            protocol.orElseThrow(),
                            on,
                            path,
                            readOnly,
                            guest,
                            clients,
                            1,
                            options));
                }));
        return read.stream().findFirst();
    }

    /**
     * Returns the client hosts, and stores any per-client rules in {@code options}. The rules keep their order, as in
     * an import.
     */
    private static List<String> hosts(List<String> clients, Map<String, String> options) {
        List<NfsClient> rules = clients.stream().map(NfsClient::parse).toList();
        Optional<String> encoded = NfsExport.encode(rules);
        encoded.ifPresent(text -> options.put(NfsExport.RULES, text));
        return encoded.isPresent() ? rules.stream().map(NfsClient::host).toList() : clients;
    }
}
