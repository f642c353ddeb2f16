package sfo.ops.iscsi;

import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import sfo.protocol.model.IscsiTarget;
import sfo.protocol.model.Lun;
import sfo.protocol.model.Reason;
import sfo.protocol.model.ReasonCode;
import sfo.protocol.model.ResourceNames;
import sfo.protocol.model.ShellWord;

/** Decides whether a write to a LUN can fail for lack of space. */
final class LunSpaceRules {
    private LunSpaceRules() {}

    /** Why overwriting a LUN's allocated blocks takes free space that something else can use up. */
    enum Exposure {
        NONE,
        /** The file is on btrfs, and lacks the No_COW attribute. */
        COPY_ON_WRITE,
        /** A snapshot has the old blocks, or had them: btrfs then still copies each block once. */
        SNAPSHOTS,
        /** The file is in a ZFS dataset without a reservation, on a volume with shares. */
        SHARES
    }

    /** @param holes the bytes that have no space on the volume */
    record LunFacts(IscsiTarget target, Lun lun, Path file, long holes, Exposure exposure) {
        LunFacts with(Exposure found) {
            return new LunFacts(target, lun, file, holes, found);
        }
    }

    /**
     * The space of the file system or dataset that holds some LUNs.
     *
     * @param allocates whether it can allocate space in advance, which ZFS cannot
     */
    record Room(long free, long total, boolean allocates) {
        /** The free space that allocating holes needs. It leaves a twentieth of the volume to the other files. */
        long neededFor(long holes) {
            return allocates ? holes + total / 20 : holes;
        }
    }

    /** @param luns the LUNs in one directory, at least one */
    static List<Reason> findings(String group, List<LunFacts> luns, Room room) {
        return Stream.concat(
                        luns.stream()
                                .filter(lun -> lun.exposure() == Exposure.COPY_ON_WRITE)
                                .map(lun -> copyOnWrite(group, lun)),
                        unallocated(group, luns, room).or(() -> shortOfRoom(group, luns, room)).stream())
                .toList();
    }

    private static Reason copyOnWrite(String group, LunFacts facts) {
        String file = ShellWord.of(facts.file().toString());
        String copy = ShellWord.of(facts.file() + ".new");
        return ReasonCode.LUN_SPACE_AT_RISK.warns(
                "The file of " + name(facts) + " is copy-on-write, so overwriting the LUN takes more and more space on"
                        + " volume " + facts.lun().volume() + ". Its writes fail when the volume is full.",
                "copy the file, which needs " + mebibytes(facts.lun().bytes())
                        + " free until you delete the old one. Log out the LUN's initiators first."
                        + " On the active appliance, run: install -m 600 /dev/null " + copy
                        + " && chattr +C " + copy + " && cp --reflink=never " + file + " " + copy + " && cmp " + file
                        + " " + copy + " && mv " + copy + " " + file + " && sfo target resolve " + group + " "
                        + facts.target().name() + " --lun " + facts.lun().number() + " --use restored -y");
    }

    private static Optional<Reason> unallocated(String group, List<LunFacts> luns, Room room) {
        List<LunFacts> sparse = luns.stream().filter(lun -> lun.holes() > 0).toList();
        long holes = holes(luns);
        if (holes == 0 || (!room.allocates() && room.free() >= holes)) {
            return Optional.empty();
        }
        String volume = sparse.get(0).lun().volume();
        return Optional.of(ReasonCode.LUN_SPACE_AT_RISK.warns(
                mebibytes(holes) + " of " + names(sparse) + " are not allocated, and volume " + volume + " has "
                        + mebibytes(room.free()) + " free. Writes to those blocks fail when the volume is full.",
                "the agent reserves them while " + mebibytes(room.neededFor(holes)) + " are free; delete data, or "
                        + enlarge(group, volume)));
    }

    /** Warns while half of the exposed LUNs can still be overwritten. */
    private static Optional<Reason> shortOfRoom(String group, List<LunFacts> luns, Room room) {
        List<LunFacts> exposed = luns.stream()
                .filter(lun -> lun.exposure() == Exposure.SNAPSHOTS || lun.exposure() == Exposure.SHARES)
                .toList();
        long wanted = wanted(exposed);
        if (exposed.isEmpty() || room.free() >= wanted) {
            return Optional.empty();
        }
        String volume = exposed.get(0).lun().volume();
        boolean snapshots = exposed.get(0).exposure() == Exposure.SNAPSHOTS;
        return Optional.of(ReasonCode.LUN_SPACE_AT_RISK.warns(
                "Overwriting " + names(exposed) + " takes free space"
                        + (snapshots ? " after a snapshot" : " that shares can use up") + ", and volume " + volume
                        + " has only " + mebibytes(room.free()) + " left. Writes fail when the volume is full.",
                "keep " + mebibytes(wanted) + " free: " + (snapshots ? "destroy snapshots, " : "") + "delete data, or "
                        + enlarge(group, volume)));
    }

    /** The free space below which these LUNs are at risk if they are exposed. */
    static long wanted(List<LunFacts> luns) {
        return (luns.stream().mapToLong(facts -> facts.lun().bytes()).sum() + holes(luns)) / 2;
    }

    static long holes(List<LunFacts> luns) {
        return luns.stream().mapToLong(LunFacts::holes).sum();
    }

    private static String enlarge(String group, String volume) {
        return "enlarge volume " + group + "/" + volume + " with sfo volume grow";
    }

    private static String names(List<LunFacts> luns) {
        return name(luns.get(0)) + (luns.size() > 1 ? " and " + (luns.size() - 1) + " more" : "");
    }

    private static String name(LunFacts facts) {
        return ResourceNames.of(facts.target(), facts.lun());
    }

    private static String mebibytes(long bytes) {
        return ((bytes + (1 << 20) - 1) >> 20) + " MiB";
    }
}
