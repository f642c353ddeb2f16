package sfo.agent.rules.definition;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.function.BiFunction;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import sfo.protocol.control.TargetImport;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.Invalid;
import sfo.protocol.model.IscsiTarget;
import sfo.protocol.model.Lun;
import sfo.protocol.model.Names;

/**
 * Decides which iSCSI targets of another server a group imports. A target is imported with all its LUNs or not at all.
 *
 * @param known all groups that this appliance knows
 * @param sizes looks up the size of a regular file, given its volume and path
 * @param serials supplies serial numbers for LUNs that have none
 */
public record TargetImportRules(
        List<GroupDefinition> known,
        List<ImportRules.Root> roots,
        BiFunction<String, String, Optional<Long>> sizes,
        Supplier<String> serials) {
    private static final int LONGEST_NAME = 28;

    /** @param unreadable the targets that the reader has refused */
    public TargetImport.View decide(
            GroupDefinition group, List<TargetImport.Found> found, List<TargetImport.Skipped> unreadable) {
        List<TargetImport.Taken> taken = new ArrayList<>();
        List<TargetImport.Skipped> skipped = new ArrayList<>(unreadable);
        GroupDefinition draft = group;
        for (TargetImport.Found one : found) {
            try {
                TargetImport.Taken next = take(draft, one);
                draft = TargetRules.with(draft, next.target());
                taken.add(next);
            } catch (Invalid e) {
                skipped.add(new TargetImport.Skipped(one.file(), one.iqn(), String.valueOf(e.getMessage())));
            }
        }
        return new TargetImport.View(group.name(), taken, skipped);
    }

    private TargetImport.Taken take(GroupDefinition draft, TargetImport.Found found) {
        List<GroupDefinition> groups =
                Stream.concat(Stream.of(draft), known.stream()).toList();
        List<IscsiTarget> others =
                groups.stream().flatMap(group -> group.targets().stream()).toList();
        String iqn = IscsiTarget.iqn(found.iqn().toLowerCase(Locale.ROOT));
        if (others.stream().anyMatch(other -> other.iqn().equals(iqn))) {
            throw new Invalid("IQN", iqn, "one that no group serves yet; see: sfo target list");
        }
        if (found.luns().isEmpty()) {
            throw new Invalid("LUNs", "", "at least one");
        }
        List<String> lost = new ArrayList<>(found.lost());
        List<Lun> luns = new ArrayList<>();
        for (TargetImport.FoundLun old : found.luns()) {
            Lun lun = lun(old);
            Stream<Lun> own = draft.targets().stream().flatMap(target -> target.luns().stream());
            if (Stream.concat(luns.stream(), own)
                    .anyMatch(other ->
                            other.volume().equals(lun.volume()) && other.path().equals(lun.path()))) {
                throw new Invalid("path", old.path(), "a file that no other LUN uses");
            }
            if (Stream.concat(luns.stream(), others.stream().flatMap(target -> target.luns().stream()))
                    .anyMatch(other -> other.serial().equals(lun.serial()))) {
                throw new Invalid(
                        "serial", lun.serial(), "one that no other LUN has, because initiators take them for one disk");
            }
            if (old.serial().isEmpty()) {
                lost.add("LUN " + lun.number() + " gets a new serial number, because the file names none");
            }
            luns.add(lun);
        }
        IscsiTarget target = new IscsiTarget(
                name(iqn, draft),
                iqn,
                TargetRules.unusedId(iqn, groups.stream()),
                List.copyOf(luns),
                found.initiators().stream()
                        .map(name -> name.startsWith("iqn.") ? name.toLowerCase(Locale.ROOT) : name)
                        .toList(),
                found.clients(),
                found.chapUser(),
                false);
        return new TargetImport.Taken(TargetRules.admitting(draft, target), lost);
    }

    private Lun lun(TargetImport.FoundLun old) {
        if (!old.path().startsWith("/")) {
            throw new Invalid("path", old.path(), "an absolute path");
        }
        ImportRules.Root root = ImportRules.rootOf(old.path(), roots);
        String path = Names.path(root.place(old.path()));
        String place = root.volume() + ":" + path;
        if (path.startsWith(".sfo")) {
            throw new Invalid("file", place, "one outside the group's internal files");
        }
        long bytes = sizes.apply(root.volume(), path)
                .orElseThrow(() -> new Invalid(
                        "file",
                        place,
                        "a regular file with a copy of " + old.path() + "; copy it there, or correct --root"));
        if (bytes < old.bytes().orElse(0L)) {
            throw new Invalid(
                    "file", place, "a complete copy of " + old.bytes().orElseThrow() + " bytes, but it has " + bytes);
        }
        return new Lun(old.number(), root.volume(), path, bytes, old.serial().orElseGet(serials));
    }

    /** Derives a target name from the end of the IQN, and appends a number if that name is taken. */
    private static String name(String iqn, GroupDefinition group) {
        String end = iqn.substring(iqn.lastIndexOf(':') + 1).replace('.', '-');
        String stem = end.substring(Math.max(0, end.length() - LONGEST_NAME)).replaceAll("^-+|-+$", "");
        String base = stem.isEmpty() ? "target" : stem;
        return IntStream.iterate(1, number -> number + 1)
                .mapToObj(number -> number == 1 ? base : base + "-" + number)
                .filter(name -> group.targets().stream()
                        .noneMatch(target -> target.name().equals(name)))
                .findFirst()
                .orElseThrow();
    }
}
