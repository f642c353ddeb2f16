package sfo.protocol.model;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The NFS exports of one server, checked for conflicts as they are added.
 *
 * <p>One mount path may lie below another only if the directories are nested in the same way. Ganesha and the kernel
 * server both reach the inner export through the outer export's directory, and Ganesha does not start if that lookup
 * fails.
 */
public final class NfsExports {
    /** Ganesha serves a second mount path as another export, whose ID is this number minus the share's ID. */
    private static final int ID_LIMIT = 65536;

    private record Mount(String path, Share share, boolean v3, boolean v4) {
        String directory() {
            return share.volume() + "/" + share.directory();
        }
    }

    private final boolean kernel;
    private final List<NfsExport> all = new ArrayList<>();
    private final TreeMap<String, Mount> mounts = new TreeMap<>();

    private NfsExports(boolean kernel) {
        this.kernel = kernel;
    }

    /** @throws Invalid if the group's NFS server cannot serve its exports together */
    public static NfsExports of(GroupDefinition group) {
        return of(group.shares(), group.byKernel().contains(KernelServer.NFS));
    }

    /**
     * @param shares SMB shares are ignored
     * @throws Invalid if the server cannot serve the exports together
     */
    public static NfsExports of(List<Share> shares, boolean kernel) {
        NfsExports exports = new NfsExports(kernel);
        shares.stream().filter(share -> share.protocol() == Share.Protocol.NFS).forEach(exports::add);
        if (!kernel) {
            exports.requireFreeIds();
        }
        return exports;
    }

    /**
     * Returns the group unchanged.
     *
     * @throws Invalid if its NFS server cannot serve its exports together
     */
    public static GroupDefinition checked(GroupDefinition group) {
        of(group);
        return group;
    }

    public List<NfsExport> all() {
        return List.copyOf(all);
    }

    /** Ganesha's export ID for the NFSv4 path of a share that has two mount paths. */
    public static int secondId(Share share) {
        return ID_LIMIT - share.id();
    }

    private void requireFreeIds() {
        Set<Integer> ids = all.stream().map(export -> export.share().id()).collect(Collectors.toSet());
        for (NfsExport export : all) {
            if (export.paths().size() > 1 && ids.contains(secondId(export.share()))) {
                throw new Invalid(
                        "share",
                        export.share().name(),
                        "one mount path for NFSv3 and NFSv4, because export ID " + secondId(export.share())
                                + " is in use");
            }
        }
    }

    /** @throws Invalid if the export conflicts with those added before; it is then not added */
    public void add(Share share) {
        NfsExport export = NfsExport.of(share);
        export.requireEnforceable(kernel);
        List<String> added = new ArrayList<>();
        try {
            for (String path : export.paths()) {
                Optional<String> here = Optional.of(path);
                add(new Mount(
                        path,
                        share,
                        export.v3Path().equals(here),
                        export.v4Path().equals(here)));
                added.add(path);
            }
        } catch (Invalid conflict) {
            added.forEach(mounts::remove);
            throw conflict;
        }
        all.add(export);
    }

    private void add(Mount mount) {
        Mount same = mounts.get(mount.path);
        if (same != null) {
            throw new Invalid(
                    "mount path",
                    mount.path,
                    "a path that no other export uses, but share " + same.share.name() + " is mounted there");
        }
        if (mount.path.equals("/") && !mount.v4) {
            throw new Invalid("mount path", "/", "another path, or the same path for NFSv4");
        }
        if (mount.path.equals("/") && mount.v3 && kernel) {
            throw new Invalid(
                    "mount path",
                    "/",
                    "another path with the kernel NFS server, which allows / only for NFSv4; see --mount-path-v4");
        }
        for (String outer : ancestors(mount.path)) {
            Mount other = mounts.get(outer);
            if (other != null) {
                requireNested(other, mount, mount);
            }
        }
        String prefix = mount.path.equals("/") ? "/" : mount.path + "/";
        mounts.subMap(prefix, prefix + Character.MAX_VALUE)
                .values()
                .forEach(inner -> requireNested(mount, inner, mount));
        mounts.put(mount.path, mount);
    }

    private void requireNested(Mount outer, Mount inner, Mount added) {
        // Allow an NFSv3-only path below an NFSv4-only path, because an NFSv3 mount does not pass through the outer
        // export. The kernel server is the exception: it binds any outer path other than / to a directory.
        if (!inner.v4 && !outer.v3 && (!kernel || outer.path.equals("/"))) {
            return;
        }
        String both = inner.path + " (share " + inner.share.name() + ") is below " + outer.path + " (share "
                + outer.share.name() + ")";
        if (inner.v4 && !outer.v4 && !kernel) {
            throw new Invalid(
                    "mount path", added.path, "no NFSv4 path below a path that only NFSv3 clients mount, but " + both);
        }
        String expected = tidy(outer.directory() + "/" + inner.path.substring(outer.path.length()));
        if (!expected.equals(tidy(inner.directory()))) {
            throw new Invalid(
                    "mount path",
                    added.path,
                    "nested directories for nested mount paths: " + both + ", so its directory must be " + expected
                            + ", not " + inner.directory() + ". Move the directory or choose another mount path");
        }
    }

    private static String tidy(String directory) {
        return Stream.of(directory.split("/", -1))
                .filter(name -> !name.isEmpty() && !name.equals("."))
                .collect(Collectors.joining("/"));
    }

    /** The paths above a mount path, from {@code /} down. */
    public static List<String> ancestors(String path) {
        List<String> above = new ArrayList<>();
        for (int slash = 0; slash >= 0 && slash < path.length() - 1; slash = path.indexOf('/', slash + 1)) {
            above.add(path.substring(0, Math.max(1, slash)));
        }
        return above;
    }
}
