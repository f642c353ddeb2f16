package sfo.agent.cli.apply;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import sfo.agent.cli.apply.ApplyPlan.Action;
import sfo.agent.cli.command.Sizes;
import sfo.agent.cli.render.Render;
import sfo.agent.rules.definition.DefinitionRules;
import sfo.agent.rules.definition.EngineRules;
import sfo.agent.rules.definition.GrowthRules;
import sfo.config.load.Section;
import sfo.protocol.control.Requests;
import sfo.protocol.model.Engine;
import sfo.protocol.model.Invalid;
import sfo.protocol.model.Names;
import sfo.protocol.model.Volume;

/** Plans the creation and growth of volumes. It never removes, erases or shrinks a volume. */
record VolumePlanner(ApplyPlan plan) {
    /** The keys that place a volume on existing storage. Each key is also the prefix of the volume's backing string. */
    static final List<String> KINDS = List.of("drbd", "shared", "btrfs", "zfs");
    /** The tolerance for comparing sizes, because a replication engine may round a volume's size. */
    private static final long ROUNDING = 1 << 20;

    private static final Map<String, String> DEFAULTS = Map.of("mode", "sync", "on-link-loss", "solo");

    void plan(Section file) {
        List<Volume> before = plan.draft.volumes();
        Set<String> listed = plan.each(file, "volumes", name -> Names.name("volume", name), this::plan);
        before.stream()
                .filter(volume -> !listed.contains(volume.name()))
                .forEach(volume -> plan.differs(
                        Action.KEEP, "volume " + volume.name(), "not in the file; apply never removes a volume"));
    }

    private void plan(Section object, String name) {
        Optional<Long> size = object.value("size", Sizes::volume);
        Entry options = new Entry()
                .put(
                        "fs",
                        object.value("fs", Values.constant(Volume.FileSystem.class))
                                .map(Render::word)
                                .orElse(""))
                .put(
                        "engine",
                        object.value("engine", Values.word("builtin", "drbd")).orElse(""))
                .put("mode", object.value("mode", Values.word("sync", "async")).orElse(""))
                .put(
                        "on-link-loss",
                        object.value("on-link-loss", Values.word("solo", "block"))
                                .orElse(""));
        Map<String, String> backing = object.entries("backing", Values::absolutePath);
        options.put("backing", backing);
        KINDS.forEach(kind -> options.put(kind, Values.text(object, kind)));
        Optional<Volume> existing = plan.draft.volume(name);
        boolean planned = plan.ifValid(
                object,
                () -> existing.ifPresentOrElse(
                        volume -> change(object, volume, size, options), () -> create(name, size, options, backing)));
        if (!planned && existing.isEmpty()) {
            plan.faulty.add(name);
        }
    }

    private void change(Section object, Volume volume, Optional<Long> size, Entry options) {
        Map<String, Object> current = new HashMap<>(DEFAULTS);
        current.putAll(GroupExport.of(volume).values);
        current.put("fs", Render.word(volume.fileSystem()));
        options.values.forEach((key, value) -> {
            if (!value.equals(current.get(key))) {
                object.problem(
                        key,
                        (current.containsKey(key) ? Hocon.line(current.get(key)) : "no value") + ", as volume "
                                + volume.name() + " has; apply changes only the size of a volume");
            }
        });
        long bytes = size.orElse(volume.bytes());
        if (bytes <= volume.bytes() - ROUNDING) {
            object.problem("size", "at least " + Entry.size(volume.bytes()) + ", because a volume cannot shrink");
        } else if (bytes >= volume.bytes() + ROUNDING) {
            plan.draft = GrowthRules.withVolumeSize(plan.draft, volume.name(), bytes);
            plan.differs(
                    Action.UPDATE,
                    "volume " + volume.name(),
                    "size: " + Entry.size(volume.bytes()) + " -> " + Entry.size(bytes));
            plan.add(new ApplyPlan.Command(
                    new Arguments("volume grow", plan.name + "/" + volume.name())
                            .with("size", bytes)
                            .list(),
                    true));
        }
    }

    private void create(String name, Optional<Long> size, Entry options, Map<String, String> given) {
        Map<String, Object> values = options.values;
        List<String> kinds = KINDS.stream().filter(values::containsKey).toList();
        if (!kinds.isEmpty()
                && values.keySet().stream().anyMatch(key -> !key.equals("fs") && !key.equals(kinds.get(0)))) {
            throw new Invalid("volume", name, "only size and fs beside " + kinds.get(0));
        }
        boolean snapshots = kinds.contains("btrfs") || kinds.contains("zfs");
        Map<String, String> backing = new HashMap<>(given);
        kinds.forEach(kind ->
                plan.draft.members().forEach(member -> backing.put(member, kind + ":" + values.get(kind))));
        Requests.NewVolume asked = new Requests.NewVolume(
                plan.name,
                name,
                size.orElse(snapshots ? 0 : 1L << 30), // The default size is only a placeholder for planning.
                Values.constant(Volume.FileSystem.class)
                        .apply(snapshots ? kinds.get(0) : String.valueOf(values.getOrDefault("fs", "ext4"))),
                snapshots || "async".equals(values.get("mode")) ? Volume.Mode.ASYNCHRONOUS : Volume.Mode.SYNCHRONOUS,
                "block".equals(values.get("on-link-loss")) ? Volume.LinkLoss.BLOCK : Volume.LinkLoss.SOLO,
                backing);
        boolean sized = !kinds.contains("drbd") && !snapshots && (!kinds.isEmpty() || !usesDrbd(asked, values));
        if (size.isPresent() ? snapshots : sized) {
            throw new Invalid(
                    "size",
                    size.map(Entry::size).orElse(""),
                    snapshots ? "no size, because the volume shares its pool" : "a size such as 100G");
        }
        plan.draft = DefinitionRules.withVolume(
                plan.draft,
                DefinitionRules.volumes(plan.draft, plan.site.groups(), List.of(asked))
                        .get(0));
        Arguments command = new Arguments("volume create", plan.name + "/" + name)
                .with("size", size.stream().toList());
        values.forEach(command::with);
        plan.differs(Action.CREATE, "volume " + name, size.map(Entry::size).orElse(""));
        plan.add(new ApplyPlan.Command(command.list(), true));
    }

    private boolean usesDrbd(Requests.NewVolume asked, Map<String, Object> values) {
        Optional<Engine> typed =
                Optional.ofNullable(values.get("engine")).map(word -> Engine.parse("engine", word.toString()));
        List<String> members = plan.draft.members();
        boolean drbd = EngineRules.forVolume(typed, plan.site.defaultEngine(), members, asked)
                        .engine()
                == Engine.DRBD;
        EngineRules.againstDrbd(members, asked.backing(), asked.mode(), asked.onLinkLoss())
                .filter(any -> drbd)
                .ifPresent(why -> {
                    throw new Invalid("engine", "drbd", "builtin, because " + why);
                });
        return drbd;
    }
}
