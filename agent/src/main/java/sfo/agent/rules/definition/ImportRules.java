package sfo.agent.rules.definition;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import sfo.agent.rules.access.ShareDefaults;
import sfo.protocol.control.Import;
import sfo.protocol.control.Requests;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.Invalid;
import sfo.protocol.model.Names;
import sfo.protocol.model.Share;

/** Decides which shares of another server a group imports, and how, once their files are on the group's volumes. */
public final class ImportRules {
    /**
     * Maps a directory of the former server to a directory on a volume.
     *
     * @param old the former directory, without a trailing slash; empty matches every path
     * @param folder the directory on the volume; empty for its root
     */
    public record Root(String old, String volume, String folder) {
        /** @throws Invalid unless it is {@code /OLD=VOLUME} or {@code /OLD=VOLUME:FOLDER} */
        public static Root parse(String text) {
            String[] sides = text.split("=", 2);
            if (!text.startsWith("/") || sides.length < 2) {
                throw new Invalid("--root", text, "/OLD=VOLUME or /OLD=VOLUME:FOLDER, such as /srv/tank=tank");
            }
            String[] place = sides[1].split(":", 2);
            return new Root(sides[0].replaceAll("/+$", ""), place[0], place.length == 1 ? "" : Names.path(place[1]));
        }

        private String below(String path) {
            return path.substring(old.length()).replaceFirst("^/", "");
        }

        /** Maps a path of the former server to a path relative to the volume's root. */
        String place(String path) {
            return Stream.of(folder, below(path))
                    .filter(part -> !part.isEmpty())
                    .collect(Collectors.joining("/"));
        }

        private boolean has(String path) {
            return (path + "/").startsWith(old + "/");
        }
    }

    private ImportRules() {}

    /**
     * @param roots the directory mappings; each path uses the deepest root that contains it, or the first in a tie
     * @param exists whether the directory of a share exists on its volume
     * @param create whether missing directories will be created; otherwise their shares are refused
     */
    public static Import.View decided(
            GroupDefinition d,
            List<Root> roots,
            List<Import.Item> items,
            Predicate<Requests.NewShare> exists,
            boolean create) {
        ShareLimits.needRoom(
                d,
                (int) items.stream().filter(Import.Found.class::isInstance).count()
                        - d.shares().size());
        Set<String> missing = new TreeSet<>();
        List<Import.Taken> taken = new ArrayList<>();
        List<Import.Skipped> skipped = new ArrayList<>();
        Set<String> names = d.shares().stream().map(ImportRules::key).collect(Collectors.toCollection(HashSet::new));
        ImportWarnings warnings = new ImportWarnings(d, items);
        ImportedExports exports = new ImportedExports(d);
        for (Import.Item item : items) {
            if (item instanceof Import.Skipped skip) {
                skipped.add(skip);
            } else if (item instanceof Import.Found found) {
                try {
                    Requests.NewShare share = placed(found, roots);
                    if (!exists.test(share)) {
                        String directory = share.volume() + ":" + share.as(1).directory();
                        missing.add(directory);
                        if (!create) {
                            skipped.add(new Import.Skipped(
                                    found.file(), label(found), "directory " + directory + " does not exist"));
                            continue;
                        }
                    }
                    share = exports.add(share);
                    if (!names.add(key(share.as(1)))) {
                        throw new Invalid(
                                "name", share.name(), "a name that no other " + share.protocol() + " share uses");
                    }
                    taken.add(new Import.Taken(found.file(), found.path(), share, found.lost(), warnings.of(found)));
                } catch (Invalid e) {
                    skipped.add(new Import.Skipped(found.file(), label(found), String.valueOf(e.getMessage())));
                }
            }
        }
        ShareLimits.needRoom(d, taken.size());
        int found = taken.size()
                + (int) skipped.stream().filter(Import.Skipped::isShare).count();
        return new Import.View(d.name(), taken, skipped, found, List.copyOf(missing));
    }

    private static String label(Import.Found found) {
        return found.name().isEmpty() ? found.path() : found.name();
    }

    static String key(Share share) {
        return share.protocol() + " " + share.name().toLowerCase(Locale.ROOT);
    }

    /** The deepest root that contains a path of the former server. */
    static Root rootOf(String old, List<Root> roots) {
        return roots.stream()
                .filter(r -> r.has(old))
                .max(Comparator.comparingInt(r -> r.old().length()))
                .orElseThrow(() -> new Invalid(
                        "path",
                        old,
                        "a path on a volume; map it to one, for example with --root /"
                                + old.substring(1).replaceFirst("/?[^/]*$", "") + "=VOLUME"));
    }

    private static Requests.NewShare placed(Import.Found found, List<Root> roots) {
        Root root = rootOf(found.path(), roots);
        String below = root.below(found.path());
        String path = root.place(found.path());
        if (path.isEmpty()) {
            throw new Invalid(
                    "path",
                    found.path(),
                    "a subdirectory of volume " + root.volume()
                            + ", because the volume's root holds the group's internal files; move the data into a subdirectory such as data, and add --root "
                            + found.path() + "=" + root.volume() + ":data");
        }
        Requests.NewShare share = new Requests.NewShare(
                found.protocol() == Share.Protocol.SMB ? found.name() : name(found, below),
                found.protocol(),
                root.volume(),
                path,
                found.readOnly(),
                found.guest(),
                found.clients(),
                found.options());
        ShareDefaults.requireOutsideRecords(share.as(1));
        return share;
    }

    /** Derives a repeatable share name for an export from its own name or its path. */
    private static String name(Import.Found export, String below) {
        String folder = export.path().substring(export.path().lastIndexOf('/') + 1);
        return Stream.of(export.name(), below, folder)
                .map(ImportedExports::name)
                .filter(name -> !name.isEmpty())
                .findFirst()
                .orElse("export");
    }
}
