package sfo.protocol.model;

import java.util.List;
import java.util.Optional;

/**
 * The limit of a share's directory, or of each home folder in it. It holds for every share that reaches these files.
 *
 * @param share the share that has the option
 */
public record Quota(Share share, long bytes) {
    /** The key in {@link Share#options}. Its value is a number of bytes. */
    public static final String OPTION = "quota";

    /** btrfs reserves room for metadata, so much less than this would hold hardly any file. */
    public static final long SMALLEST = 10L << 20;

    /** @throws Invalid if the option is malformed */
    public static Optional<Quota> of(Share share) {
        return Optional.ofNullable(share.options().get(OPTION)).map(bytes -> {
            if (!bytes.matches("\\d{1,18}") || Long.parseLong(bytes) < SMALLEST) {
                throw new Invalid("option " + OPTION, bytes, "a number of bytes; use --quota SIZE instead");
            }
            return new Quota(share, Long.parseLong(bytes));
        });
    }

    public static List<Quota> of(GroupDefinition group) {
        return group.shares().stream().flatMap(share -> of(share).stream()).toList();
    }

    public boolean isPerHome() {
        return OfficeShares.hasHomes(share);
    }

    /** The {@link Share#directory} in one spelling. */
    public String directory() {
        return share.place().substring(share.volume().length() + 1).replaceFirst("/$", "");
    }

    /** Whether both limit the same folders, whatever their sizes. */
    public boolean limitsSame(Quota other) {
        return share.place().equals(other.share.place()) && isPerHome() == other.isPerHome();
    }

    public boolean overlaps(Share other) {
        return other.place().startsWith(share.place()) || share.place().startsWith(other.place());
    }

    /** The shares of a group through which clients might change the limited files. */
    public List<Share> writers(GroupDefinition group) {
        return group.shares().stream()
                .filter(other ->
                        overlaps(other) && (!other.readOnly() || other.options().containsKey("write list")))
                .toList();
    }

    /** @throws Invalid if btrfs could not enforce one of the group's quotas */
    public static void check(GroupDefinition group) {
        List<Quota> all = of(group);
        for (Quota quota : all) {
            quota.obstacle(group, all).ifPresent(obstacle -> {
                throw Invalid.option("--quota", "share " + quota.share.name() + ": " + obstacle);
            });
        }
    }

    /** Whether the volume is a btrfs file system of its own. Replication by snapshots leaves nested subvolumes out. */
    public boolean isPossibleIn(GroupDefinition group) {
        return group.volume(share.volume())
                .filter(volume -> volume.fileSystem() == Volume.FileSystem.BTRFS && !volume.bySnapshots())
                .isPresent();
    }

    private Optional<String> obstacle(GroupDefinition group, List<Quota> all) {
        if (!isPossibleIn(group)) {
            return Optional.of("expected a mirrored or shared volume that was created with --fs btrfs, which volume "
                    + share.volume() + " is not; use such a volume, or --quota 0");
        }
        if (directory().isEmpty() || Share.VOLUMES_OWN.stream().anyMatch(share::isIn)) {
            return Optional.of("expected a directory of your own below the volume's root, not \"" + share.shownPath()
                    + "\"; choose one with --path");
        }
        Optional<String> nested = all.stream()
                .filter(other -> !other.equals(this) && overlaps(other.share))
                .findFirst()
                .map(other -> "expected one quota for these files, but " + other.share.protocol() + " share "
                        + other.share.name() + " has one too; a quota holds for every share of its directory");
        Optional<String> lun = group.targets().stream()
                .flatMap(target -> target.luns().stream())
                .filter(each -> (each.volume() + "/" + each.path()).startsWith(share.place()))
                .findFirst()
                .map(each -> "expected a directory without LUNs, but it contains " + each.path());
        // Samba identifies an open file by its device number, which for such a subvolume differs between the members.
        Optional<String> continuous = group.shares().stream()
                .filter(other -> ContinuousShares.isOne(other)
                        && share.place().startsWith(other.place())
                        && (isPerHome() || !share.place().equals(other.place())))
                .findFirst()
                .map(other -> "expected no quota below the directory of the continuous share " + other.name()
                        + "; use --no-continuous there, or --quota 0");
        return nested.or(() -> lun).or(() -> continuous);
    }
}
