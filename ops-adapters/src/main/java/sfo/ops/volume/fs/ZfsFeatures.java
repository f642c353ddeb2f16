package sfo.ops.volume.fs;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.exec.Exec;
import sfo.protocol.model.Reason;
import sfo.protocol.model.ReasonCode;

/** Settings that OpenZFS needs for a volume that moves between hosts. zfs-fuse has none of them. See zpool-features(7). */
public record ZfsFeatures(Zfs zfs) {
    private static final Pattern VERSION = Pattern.compile("(?m)^zfs-(?:kmod-)?v?(\\d{1,4})\\.(\\d{1,4})");
    private static final String FEATURE = "feature@";
    /** The features of OpenZFS 2.1, the oldest tested release. */
    private static final Set<String> PORTABLE = Set.of("""
            allocation_classes async_destroy bookmark_v2 bookmark_written bookmarks device_rebuild device_removal
            draid edonr embedded_data empty_bpobj enabled_txg encryption extensible_dataset filesystem_limits
            hole_birth large_blocks large_dnode livelist log_spacemap lz4_compress multi_vdev_crash_dump
            obsolete_counts project_quota redacted_datasets redaction_bookmarks resilver_defer sha512 skein
            spacemap_histogram spacemap_v2 userobj_accounting zpool_checkpoint zstd_compress""".split("\\s+", -1));

    /**
     * Options that limit {@code zpool create} to a portable feature set. By default, it enables every feature that the
     * creating host supports.
     */
    public List<String> createOptions(Call call) throws HostException {
        return hasCompatibility(call) ? List.of("-o", "compatibility=openzfs-2.0-linux") : List.of();
    }

    /** Options that keep {@code zpool import} from mounting anything. */
    List<String> importOptions(Call call) throws HostException {
        return hasCompatibility(call) ? List.of("-N") : List.of();
    }

    /**
     * Whether ZFS has the {@code compatibility} property, which needs release 2.1 of both the tools and the kernel
     * module.
     */
    private boolean hasCompatibility(Call call) throws HostException {
        Exec.Output output = zfs.run(call, "zfs", "version");
        if (!output.ok() && !output.err().contains("unrecognized command")) {
            throw new HostException("zfs version failed: " + output.err().strip());
        }
        return VERSION.matcher(output.out())
                .results()
                .map(version -> {
                    int major = Integer.parseInt(version.group(1));
                    return major > 2 || (major == 2 && Integer.parseInt(version.group(2)) >= 1);
                })
                .reduce(Boolean::logicalAnd)
                .orElse(false);
    }

    /** The properties that enable POSIX ACLs, if the ZFS of the given dataset supports them. */
    public Map<String, String> aclProperties(String dataset, Call call) throws HostException {
        return zfs.ifKnown("acltype", dataset, call).isPresent()
                ? Map.of("acltype", "posixacl", "xattr", "sa")
                : Map.of();
    }

    public Optional<Reason> aclFinding(String dataset, Call call) throws HostException {
        return zfs.ifKnown("acltype", dataset, call)
                .filter("off"::equals)
                .map(off -> ReasonCode.ZFS_ACLS_OFF.warns(
                        "dataset " + dataset + " has acltype=off, so POSIX ACLs are neither stored nor enforced",
                        "zfs set acltype=posixacl " + dataset));
    }

    /** The pool's findings; empty unless it is imported here. */
    public List<Reason> poolFindings(String pool, Call call) throws HostException {
        if (zfs.imported(each -> each.name().equals(pool), call).isEmpty()) {
            return List.of();
        }
        return Stream.concat(featureFinding(pool, call).stream(), aclFinding(pool, call).stream())
                .toList();
    }

    /**
     * Warns about newer pool features until the operator has chosen a feature set, because the other members' ZFS
     * releases are unknown here.
     */
    private Optional<Reason> featureFinding(String pool, Call call) throws HostException {
        if (!hasCompatibility(call)) {
            return Optional.empty();
        }
        List<String> newer = new ArrayList<>();
        boolean chosen = false;
        for (String[] row : zfs.table(2, call, "zpool", "get", "-H", "-o", "property,value", "all", pool)) {
            if (row[0].equals("compatibility")) {
                // Keep warning if an older feature set was selected, because selecting it does not disable features
                // that are already enabled.
                chosen = !row[1].matches("off|-|legacy|.*openzfs-2\\.[01]\\b.*");
            } else if (row[0].startsWith(FEATURE) && !row[1].equals("disabled")) {
                newer.add(row[0].substring(FEATURE.length()));
            }
        }
        newer.removeAll(PORTABLE);
        if (chosen || newer.isEmpty()) {
            return Optional.empty();
        }
        return Optional.of(ReasonCode.ZFS_FEATURES.warns(
                "pool " + pool + " has features that can prevent an import by an older OpenZFS: "
                        + String.join(", ", newer),
                "Check that 'zpool upgrade -v' lists them on every member. Then name that release's file from"
                        + " /usr/share/zfs/compatibility.d: zpool set compatibility=FILE " + pool));
    }
}
