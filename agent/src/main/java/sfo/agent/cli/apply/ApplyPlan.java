package sfo.agent.cli.apply;

import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import sfo.agent.rules.definition.DefinitionRules;
import sfo.config.load.Section;
import sfo.protocol.model.DirectoryContents;
import sfo.protocol.model.Engine;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.Share;
import sfo.protocol.model.Volume;

/**
 * The steps that make a group match its file. Each step is planned against a draft definition that includes the earlier
 * steps, and is validated by the same rules as when it runs.
 */
public final class ApplyPlan {
    public enum Action {
        CREATE,
        UPDATE,
        REMOVE,
        /** The object is missing from the file, but is not removed. */
        KEEP
    }

    public record Difference(Action action, String object, String detail) {}

    public sealed interface Step {}

    /** @param rehearsable whether the command can be tried with {@code --dry-run} before the earlier steps have run */
    public record Command(List<String> arguments, boolean rehearsable) implements Step {}

    /**
     * One step that applies all changes to the shares.
     *
     * @param change inspects the directories of new shares, which may be on a volume that an earlier step adds
     */
    public record Shares(Supplier<UnaryOperator<GroupDefinition>> change) implements Step {}

    /**
     * The facts about the site that planning needs.
     *
     * @param appliances all known appliances, including witnesses
     * @param shareFault returns why a server would reject a share, or empty if it would accept it
     * @param contents inspects the directory of a share of the named group
     */
    public record Site(
            List<GroupDefinition> groups,
            List<String> appliances,
            Optional<Engine> defaultEngine,
            BiFunction<GroupDefinition, Share, Optional<String>> shareFault,
            BiFunction<String, Share, DirectoryContents> contents,
            Instant now) {}

    final Site site;
    final boolean prune;
    final String name;
    GroupDefinition draft;
    /**
     * The volumes whose entries in the file are invalid. A reference to one of them is not reported as a further error.
     */
    final Set<String> faulty = new HashSet<>();

    private final List<Difference> differences = new ArrayList<>();
    private final List<Step> steps = new ArrayList<>();

    private ApplyPlan(Site site, boolean prune, GroupDefinition draft) {
        this.site = site;
        this.prune = prune;
        this.name = draft.name();
        this.draft = draft;
    }

    /** Builds the plan and records all problems in {@code file}. Do not run the plan if a problem was recorded. */
    public static ApplyPlan of(Section file, Site site, boolean prune) {
        GroupDefinition wanted = GroupPlanner.read(file, site);
        Optional<GroupDefinition> existing = site.groups().stream()
                .filter(group -> group.name().equals(wanted.name()))
                .findFirst();
        ApplyPlan plan = new ApplyPlan(site, prune, existing.orElse(wanted));
        SettingsPlanner settings = new SettingsPlanner(plan, file);
        settings.planFirst();
        new GroupPlanner(plan, file).plan(wanted, existing.isPresent());
        new VolumePlanner(plan).plan(file);
        settings.planServers();
        new UserPlanner(plan).plan(file);
        new SharePlanner(plan).plan(file);
        new TargetPlanner(plan).plan(file);
        new ServicePlanner(plan).plan(file);
        settings.planLast();
        file.unknownKeys();
        return plan;
    }

    public String group() {
        return name;
    }

    /** The group as the steps would leave it. */
    public GroupDefinition outcome() {
        return draft;
    }

    public List<Difference> differences() {
        return List.copyOf(differences);
    }

    public List<Step> steps() {
        return List.copyOf(steps);
    }

    void differs(Action action, String object, String detail) {
        differences.add(new Difference(action, object, detail));
    }

    void add(Step step) {
        steps.add(step);
    }

    void run(Arguments command) {
        steps.add(new Command(command.list(), false));
    }

    /** Records that an existing object is missing from the file. Returns true if the plan should remove it. */
    boolean removes(String object) {
        differs(prune ? Action.REMOVE : Action.KEEP, object, prune ? "" : "not in the file; --prune removes it");
        return prune;
    }

    /** Plans each object listed under {@code key}, skipping invalid and duplicate names. Returns the accepted names. */
    Set<String> each(Section file, String key, Function<String, String> validName, BiConsumer<Section, String> plan) {
        Set<String> names = new HashSet<>();
        for (Section object : file.objects(key)) {
            object.required("name", "a name", validName).ifPresent(given -> {
                if (names.add(given)) {
                    plan.accept(object, given);
                } else {
                    object.problem("name", "a name that no earlier entry has");
                }
            });
        }
        return names;
    }

    /** Runs {@code plan} unless the object has an invalid or unknown key. Call after reading the object's keys. */
    boolean ifValid(Section object, Runnable plan) {
        object.unknownKeys();
        return !object.isFaulty() && object.check(plan);
    }

    /** The volume that the object names, or by default the group's only volume. Empty if a problem was reported. */
    Optional<String> volume(Section object) {
        List<String> names = draft.volumes().stream().map(Volume::name).toList();
        if (names.size() == 1 && faulty.isEmpty() && !object.has("volume")) {
            return Optional.of(names.get(0));
        }
        if (!faulty.isEmpty() && (!object.has("volume") || faulty.contains(Values.text(object, "volume")))) {
            return Optional.empty();
        }
        return object.required(
                "volume",
                "the name of a volume",
                given -> draft.volume(given)
                        .orElseThrow(() -> DefinitionRules.noVolume(draft, given))
                        .name());
    }
}
