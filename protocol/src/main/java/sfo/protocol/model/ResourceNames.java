package sfo.protocol.model;

import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;

/** The names by which operators and reports refer to single resources of a group, such as {@code smb:docs}. */
public final class ResourceNames {
    private ResourceNames() {}

    public static String of(Share share) {
        return share.protocol().name().toLowerCase(Locale.ROOT) + ":" + share.name();
    }

    /** Stands for a whole server among the resources that are offline. No share has this name. */
    public static String serverOf(Share.Protocol protocol) {
        return protocol.name().toLowerCase(Locale.ROOT) + ":";
    }

    public static String of(IscsiTarget target) {
        return "target:" + target.name();
    }

    public static String of(IscsiTarget target, Lun lun) {
        return "lun:" + target.name() + "/" + lun.number();
    }

    public static String of(AutoService service) {
        return "service:" + service.name();
    }

    public static String appliance(String name) {
        return "appliance:" + name;
    }

    public static String unit(String unit) {
        return "unit:" + unit;
    }

    public static String fileSystemCheck(Volume volume) {
        return "fsck:" + volume.name();
    }

    public static List<Share> sharesWithout(List<Share> shares, Collection<String> names) {
        return shares.stream().filter(share -> !names.contains(of(share))).toList();
    }

    /** Returns the targets without the named resources. A target that has no LUN left is omitted too. */
    public static List<IscsiTarget> targetsWithout(List<IscsiTarget> targets, Collection<String> names) {
        return targets.stream()
                .filter(target -> !names.contains(of(target)))
                .map(t -> t.withLuns(t.luns().stream()
                        .filter(lun -> !names.contains(of(t, lun)))
                        .toList()))
                .filter(target -> !target.luns().isEmpty())
                .toList();
    }

    /** The paths of the shares and LUNs on a volume, by resource name. */
    public static Map<String, String> paths(List<Share> shares, List<IscsiTarget> targets, String volume) {
        Map<String, String> paths = new TreeMap<>();
        shares.stream()
                .filter(share -> share.volume().equals(volume))
                .forEach(share -> paths.put(of(share), share.directory()));
        targets.forEach(target -> target.luns().stream()
                .filter(lun -> lun.volume().equals(volume))
                .forEach(lun -> paths.put(of(target, lun), lun.path())));
        return paths;
    }
}
