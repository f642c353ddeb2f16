package sfo.agent.rules.definition;

import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import sfo.protocol.control.Views.FoundView;
import sfo.protocol.control.Views.StorageView;
import sfo.protocol.control.Views.SurveyView;
import sfo.protocol.control.Views.TravelView;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.Invalid;
import sfo.protocol.model.Names;
import sfo.protocol.model.Reason;
import sfo.protocol.model.Reason.Weight;
import sfo.protocol.model.ReasonCode;
import sfo.protocol.model.Volume;

/**
 * Classifies the storage discovered on the appliances: which volume it belongs to, which command would add it to a
 * group, and what matches a group's patterns without being in the group. Storage fails over only if an operator added
 * it, by name or by applying a pattern.
 */
public final class DiscoveryRules {
    private DiscoveryRules() {}

    /** Matches like a shell glob: {@code *} and {@code ?} never match a slash, or a dot directly after a slash. */
    public static boolean matches(String pattern, String name) {
        StringBuilder regex = new StringBuilder();
        for (int i = 0; i < pattern.length(); i++) {
            char c = pattern.charAt(i);
            boolean wild = c == '*' || c == '?';
            regex.append(wild && i > 0 && pattern.charAt(i - 1) == '/' ? "(?!\\.)" : "")
                    .append(c == '*' ? "[^/]*" : wild ? "[^/]" : Pattern.quote(String.valueOf(c)));
        }
        return name.matches(regex.toString());
    }

    public static boolean isPattern(String text) {
        return text.contains("*") || text.contains("?");
    }

    private static String kind(String name) {
        return name.substring(0, name.indexOf(':') + 1);
    }

    /** Whether storage of this kind must already exist under the same name on every member. */
    private static boolean isOnAll(String name) {
        return name.startsWith(Volume.DRBD);
    }

    /** The {@code GROUP/VOLUME} that uses this storage, if any. */
    private static Optional<String> volume(Collection<GroupDefinition> groups, String name) {
        return groups.stream()
                .flatMap(group -> group.volumes().stream()
                        .filter(volume -> names(group, volume).anyMatch(name::equals))
                        .map(volume -> group.name() + "/" + volume.name()))
                .findFirst();
    }

    private static Stream<String> names(GroupDefinition group, Volume volume) {
        return Stream.of(
                        volume.common().orElse(StorageView.MIRROR + group.name() + "/" + volume.name()),
                        volume.hasPool() ? StorageView.POOL + volume.pool(group.name()) : "")
                .filter(name -> !name.isEmpty());
    }

    /**
     * Classifies all storage of {@code self} with respect to a group.
     *
     * @param groups all known groups
     * @param group the group to which the storage might be added
     * @param holder that group's active appliance
     * @param surveys the responses of its members and of {@code self}
     */
    public static List<TravelView> travels(
            Collection<GroupDefinition> groups,
            GroupDefinition group,
            String holder,
            String self,
            List<SurveyView> surveys) {
        return storage(self, surveys).stream()
                .flatMap(kind -> kind.found().stream())
                .map(found -> {
                    Optional<String> travels = volume(groups, found.name());
                    String against = travels.isPresent() ? "" : against(group, holder, self, found, surveys);
                    boolean can = travels.isEmpty() && against.isEmpty();
                    return new TravelView(
                            found,
                            travels.orElse(""),
                            can ? take(group, name(found.name()), found.name()) : "",
                            against,
                            lacking(group, found.name(), surveys));
                })
                .sorted(Comparator.comparing(one -> one.found().name()))
                .toList();
    }

    private static List<StorageView> storage(String of, List<SurveyView> surveys) {
        return surveys.stream()
                .filter(survey -> survey.appliance().equals(of))
                .flatMap(survey -> survey.storage().stream())
                .toList();
    }

    /** The volume name for discovered storage. It is not validated. */
    public static String name(String found) {
        return found.substring(Math.max(found.lastIndexOf('/'), found.indexOf(':')) + 1);
    }

    private static String take(GroupDefinition group, String name, String found) {
        String kind = kind(found);
        String what = found.substring(kind.length());
        String option = " --" + kind.replace(":", " ");
        return "sfo volume create " + group.name() + "/" + name + option
                + (what.matches("[\\w@%+=:,./-]+") ? what : quoted(what));
    }

    /** Quotes text for a shell, because users can choose the names of subvolumes. */
    private static String quoted(String text) {
        return "'" + text.replace("'", "'\\''") + "'";
    }

    private static String against(
            GroupDefinition group, String holder, String self, FoundView found, List<SurveyView> surveys) {
        String name = found.name();
        if (name.startsWith(StorageView.MIRROR)) {
            return "it no longer belongs to a group";
        }
        if (!found.against().isEmpty()) {
            return found.against();
        }
        if (!group.members().contains(self)) {
            return self + " is not a member of group " + group.name();
        }
        if (group.members().size() > 2) {
            return "group " + group.name() + " has " + group.members().size()
                    + " members, but only the built-in mirror supports more than two";
        }
        if (!isOnAll(name) && !self.equals(holder)) {
            return "it exists only on " + self + ", which is not the active appliance of group " + group.name();
        }
        if (!isName(name(name)) || group.volume(name(name)).isPresent()) {
            return "\"" + name(name) + "\" is "
                    + (isName(name(name)) ? "already a volume of the group" : "not a valid volume name")
                    + "; to choose a name, run: "
                    + take(group, "NAME", name);
        }
        Optional<String> unknown = group.members().stream()
                .flatMap(member -> unknown(member, name, surveys).stream())
                .findFirst();
        List<String> lacking = lacking(group, name, surveys);
        if (unknown.isPresent() || !lacking.isEmpty()) {
            return unknown.orElseGet(
                    () -> "it does not exist on " + String.join(", ", lacking) + "; configure it there too");
        }
        return group.members().stream()
                .filter(member -> !member.equals(self) && !isOnAll(name) && has(member, name, surveys))
                .map(member -> "storage with the same name already exists on " + member)
                .findFirst()
                .orElse("");
    }

    private static boolean isName(String text) {
        try {
            return Names.name("volume", text).equals(text);
        } catch (Invalid e) {
            return false;
        }
    }

    private static Optional<StorageView> kind(String member, String name, List<SurveyView> surveys) {
        return storage(member, surveys).stream()
                .filter(one -> one.kind().equals(kind(name)))
                .findFirst();
    }

    private static boolean has(String member, String name, List<SurveyView> surveys) {
        return kind(member, name, surveys).stream()
                .flatMap(kind -> kind.found().stream())
                .anyMatch(found -> found.name().equals(name));
    }

    /** The members whose surveys show that they lack this storage. */
    private static List<String> lacking(GroupDefinition group, String name, List<SurveyView> surveys) {
        return group.members().stream()
                .filter(member ->
                        isOnAll(name) && unknown(member, name, surveys).isEmpty() && !has(member, name, surveys))
                .toList();
    }

    /** Why the surveys cannot tell whether the member has this storage; empty if they can. */
    private static Optional<String> unknown(String member, String name, List<SurveyView> surveys) {
        Optional<StorageView> kind = kind(member, name, surveys);
        String trouble = kind.map(StorageView::trouble)
                .orElse("no report received; check that its agent is running and is the same version");
        return trouble.isEmpty()
                ? Optional.empty()
                : Optional.of("cannot list the storage on " + member + ": " + trouble);
    }

    /**
     * The result of applying a pattern.
     *
     * @param more the matches that every member has and that are in no group yet
     * @param skipped the matches that another member lacks
     * @param against the matches that cannot be added; if there are any, nothing is added
     */
    public record Taken(List<TravelView> more, List<Reason> skipped, List<Reason> against) {}

    /**
     * Applies a pattern to the discovered storage.
     *
     * @throws Invalid if nothing matches
     */
    public static Taken taken(GroupDefinition group, String pattern, List<TravelView> found) {
        List<TravelView> matching = found.stream()
                .filter(one -> matches(pattern, one.found().name()))
                .toList();
        if (matching.isEmpty()) {
            List<String> others = found.stream()
                    .map(one -> one.found().name())
                    .filter(name -> name.startsWith(kind(pattern)))
                    .map(name -> name.substring(kind(pattern).length()))
                    .toList();
            throw new Invalid(
                    "--" + kind(pattern).replace(":", ""),
                    pattern.substring(kind(pattern).length()),
                    "a pattern that matches storage on this appliance; found: "
                            + (others.isEmpty() ? "none" : String.join(", ", others))
                            + "; for details, run: sfo volume found "
                            + group.name());
        }
        List<TravelView> more = matching.stream()
                .filter(one -> one.volume().isEmpty() && one.lacking().isEmpty())
                .toList();
        List<Reason> skipped = matching.stream()
                .filter(one -> one.volume().isEmpty() && !one.lacking().isEmpty())
                .map(one -> cannot(Weight.WARNS, one, one.against()))
                .toList();
        List<Reason> against = new ArrayList<>(skipped.size() == matching.size() ? skipped : List.of());
        for (TravelView one : more) {
            String name = one.found().name();
            boolean alike = more.stream()
                    .anyMatch(other ->
                            !other.equals(one) && name(other.found().name()).equals(name(name)));
            String why = one.against().isEmpty() && alike
                    ? "another match would also be named " + name(name) + "; to choose a name, run: "
                            + take(group, "NAME", name)
                    : one.against();
            if (!why.isEmpty()) {
                against.add(cannot(Weight.BLOCKS, one, why));
            }
        }
        return new Taken(more, skipped, against);
    }

    private static Reason cannot(Weight weight, TravelView one, String why) {
        return ReasonCode.CANNOT_TRAVEL.as(weight, one.found().name() + ": " + why, "");
    }

    /** The warning for a failed discovery. */
    public static Reason unknown(String group, String why) {
        return ReasonCode.NOT_LOOKED_AT.warns(
                "cannot check for storage that matches the patterns of group " + group + " but is not in the group: "
                        + why,
                "run: sfo volume found " + group);
    }

    /** Selects the kinds of storage that these patterns refer to. */
    public static Predicate<String> wanted(Collection<String> patterns) {
        return kind -> patterns.stream().anyMatch(pattern -> pattern.startsWith(kind));
    }

    /** The result to report when the discovery for these patterns times out. */
    public static List<StorageView> unanswered(Collection<String> patterns) {
        return patterns.stream()
                .map(DiscoveryRules::kind)
                .distinct()
                .map(kind -> new StorageView(kind, List.of(), "timed out; this host may be overloaded"))
                .toList();
    }

    /**
     * Warns of storage that matches the group's patterns but is not in the group, and of matching volumes that have
     * disappeared.
     *
     * @param groups all known groups
     * @param held whether this appliance is active; per-member storage is checked only on the active appliance
     * @param storage this appliance's storage
     */
    public static List<Reason> findings(
            Collection<GroupDefinition> groups, GroupDefinition group, boolean held, List<StorageView> storage) {
        List<Reason> reasons = new ArrayList<>();
        for (String pattern : group.patterns()) {
            Optional<StorageView> kind = storage.stream()
                    .filter(one -> pattern.startsWith(one.kind()))
                    .filter(one -> held || isOnAll(pattern))
                    .findFirst();
            if (kind.isEmpty()) {
                continue;
            }
            if (!kind.get().trouble().isEmpty()) {
                reasons.add(unknown(group.name(), kind.get().trouble()));
                continue;
            }
            List<String> found = kind.get().found().stream()
                    .map(FoundView::name)
                    .filter(name -> matches(pattern, name))
                    .toList();
            found.stream()
                    .filter(name -> volume(groups, name).isEmpty())
                    .forEach(name -> reasons.add(ReasonCode.LEFT_BEHIND.warns(
                            name + " matches " + pattern + " of group " + group.name()
                                    + " but is not a volume of the group and will not fail over",
                            "to add it, run: " + take(group, isName(name(name)) ? name(name) : "NAME", name)
                                    + "; to remove the pattern instead, run: sfo group set " + group.name()
                                    + " --no-pattern " + quoted(pattern))));
            group.volumes().stream()
                    .map(volume -> volume.common().orElse(""))
                    .filter(name -> matches(pattern, name) && !found.contains(name))
                    .forEach(name -> reasons.add(ReasonCode.NOT_FOUND.warns(
                            name + " is a volume of group " + group.name() + " but was not found on this appliance",
                            "run: sfo volume found " + group.name())));
        }
        return reasons;
    }
}
