package sfo.ops.share;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.NotDirectoryException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import sfo.ops.api.HostException;

/**
 * Finds host configuration that would mount or serve a group's resources at boot. It checks fstab, and the
 * configuration of Samba, NFS-Ganesha, tgt, the kernel NFS server and DRBD if those services are enabled. It also finds
 * ZFS pools that would be imported by a cache file, a unit or a scan of all disks.
 *
 * <p>The host's own shares of other storage are no conflict, because the group's servers run in a separate namespace.
 * This class only reads files.
 *
 * @param root the root directory to inspect; {@code /} except in tests
 */
public record StartedAtBoot(Path root) {
    /** A service's systemd units or init scripts, and its configuration files. */
    private record Service(List<String> units, List<String> settings) {}

    private static final List<Service> SERVICES = List.of(
            new Service(List.of("smbd", "samba", "samba-ad-dc", "smb"), List.of("etc/samba/smb.conf")),
            new Service(List.of("nfs-ganesha"), List.of("etc/ganesha/ganesha.conf")),
            new Service(List.of("tgt"), List.of("etc/tgt/targets.conf", "etc/tgt/conf.d/*.conf")),
            new Service(List.of("nfs-server", "nfs-kernel-server"), List.of("etc/exports", "etc/exports.d/*.exports")),
            new Service(List.of("drbd"), List.of("etc/drbd.conf", "etc/drbd.d/*.res")));

    /** Maps each ZFS cache file to the service that imports its pools at boot. */
    private static final Map<String, Service> CACHES = Map.of(
            "etc/zfs/zpool.cache", new Service(List.of("zfs-import-cache", "zfs-import"), List.of()),
            "var/lib/zfs/zpool.cache", new Service(List.of("zfs-fuse"), List.of()));

    private static final Service SCAN = new Service(List.of("zfs-import-scan"), List.of());

    /**
     * Returns each conflict as {@code file:line: text}. A service's conflict also has a suffix such as
     * {@code (smbd starts at boot: LINK)}.
     *
     * @param travels the group's volumes, devices, DRBD resources and mount points; a path also matches everything
     *     below it
     * @param pools the local backing device or file of each of the group's ZFS pools. A scan at boot would find those
     *     below /dev
     */
    public List<String> lines(List<String> travels, Map<String, String> pools) throws HostException {
        List<String> names = new ArrayList<>(travels);
        for (String name : travels) {
            if (name.startsWith("/dev/")) {
                names.addAll(alsoNamed(root.resolve(name.substring(1))));
            }
        }
        List<String> found = new ArrayList<>(naming("etc/fstab", names, ""));
        for (Service service : SERVICES) {
            List<String> links = enabled(service);
            if (!links.isEmpty()) {
                for (String settings : service.settings()) {
                    for (String file : files(settings)) {
                        found.addAll(naming(file, names, " (starts at boot: " + links.get(0) + ")"));
                    }
                }
            }
        }
        for (Map.Entry<String, String> pool : pools.entrySet()) {
            found.addAll(importing(pool.getKey(), pool.getValue()));
        }
        return found;
    }

    private List<String> importing(String pool, String backing) throws HostException {
        List<String> found = new ArrayList<>();
        for (Map.Entry<String, Service> cache : CACHES.entrySet()) {
            List<String> links = enabled(cache.getValue());
            if (!links.isEmpty() && caches(cache.getKey(), pool)) {
                found.add("/" + cache.getKey() + ": pool " + pool + " (imported at boot: " + links.get(0)
                        + "); run: zpool set cachefile=none " + pool);
            }
        }
        for (String link : enabled(new Service(List.of("zfs-import@" + escaped(pool)), List.of()))) {
            found.add("/" + link + ": imports pool " + pool);
        }
        found.addAll(naming("etc/default/zfs", List.of(pool), ""));
        List<String> scans = enabled(SCAN);
        if (!scans.isEmpty()
                && backing.startsWith("/dev/")
                && read("etc/zfs/zpool.cache").isEmpty()) {
            found.add("/" + scans.get(0) + ": imports every pool found on disk, including pool " + pool + " on "
                    + backing + ", which bypasses replication");
        }
        return found;
    }

    /** Escapes a name for use in a unit name; see systemd.unit(5). */
    private static String escaped(String name) {
        return name.replace("-", "\\x2d");
    }

    /** A device's aliases: its links in /dev/disk, its UUID and its label. */
    private List<String> alsoNamed(Path device) throws HostException {
        List<String> names = new ArrayList<>();
        for (String link : files("dev/disk/by-*", "*")) {
            try {
                if (Files.isSameFile(root.resolve(link), device)) {
                    names.add("/" + link);
                    names.add(String.valueOf(Path.of(link).getFileName()));
                }
            } catch (IOException gone) {
                // Skip a link whose device has disappeared.
            }
        }
        return names;
    }

    /** The file's bytes as text; empty if it does not exist. */
    private String read(String file) throws HostException {
        try {
            return Files.readString(root.resolve(file), StandardCharsets.ISO_8859_1);
        } catch (NoSuchFileException e) {
            return "";
        } catch (IOException e) {
            throw new HostException("cannot read /" + file + ": " + e.getMessage(), e);
        }
    }

    /** Whether the cache file names the pool, as an XDR string with a four-byte length prefix. */
    private boolean caches(String file, String pool) throws HostException {
        byte[] name = pool.getBytes(StandardCharsets.ISO_8859_1);
        String entry = new String(
                ByteBuffer.allocate(4 + name.length)
                        .putInt(name.length)
                        .put(name)
                        .array(),
                StandardCharsets.ISO_8859_1);
        return read(file).contains(entry);
    }

    private List<String> enabled(Service service) throws HostException {
        List<String> links = new ArrayList<>();
        for (String unit : service.units()) {
            for (String folder : List.of("etc/systemd/system", "lib/systemd/system", "usr/lib/systemd/system")) {
                links.addAll(files(folder + "/*.{wants,requires}", unit + ".service"));
            }
            if (Files.exists(root.resolve("etc/init.d").resolve(unit)) && !onSystemd()) {
                links.addAll(files("etc/rc[2-5].d", "S[0-9][0-9]" + unit));
            }
        }
        return links.stream()
                .filter(link -> !masked(Path.of(link).getFileName().toString()))
                .toList();
    }

    private boolean onSystemd() {
        return Files.exists(root.resolve("run/systemd/system"));
    }

    private boolean masked(String unit) {
        Path file = root.resolve("etc/systemd/system").resolve(unit);
        try {
            return Files.isSymbolicLink(file)
                    && Files.readSymbolicLink(file).toString().equals("/dev/null");
        } catch (IOException e) {
            return false;
        }
    }

    private List<String> naming(String file, List<String> names, String why) throws HostException {
        List<String> found = new ArrayList<>();
        int number = 0;
        for (String line : read(file).lines().toList()) {
            number++;
            String text = line.strip();
            boolean comment = text.startsWith("#") || text.startsWith(";");
            if (!comment && names.stream().anyMatch(name -> names(text, name))) {
                found.add("/" + file + ":" + number + ": " + text + why);
            }
        }
        return found;
    }

    /** Whether a word of the line is the name, or a path below it. */
    private static boolean names(String line, String name) {
        for (int at = line.indexOf(name); at >= 0; at = line.indexOf(name, at + 1)) {
            boolean begins = at == 0 || " \t=\"',;".indexOf(line.charAt(at - 1)) >= 0;
            int end = at + name.length();
            String ends = name.startsWith("/") ? " \t=\"',;/" : " \t=\"',;";
            if (begins && !name.isEmpty() && (end == line.length() || ends.indexOf(line.charAt(end)) >= 0)) {
                return true;
            }
        }
        return false;
    }

    private List<String> files(String pattern) throws HostException {
        int slash = pattern.lastIndexOf('/');
        return files(pattern.substring(0, slash), pattern.substring(slash + 1));
    }

    /** Lists the files that match the glob {@code name}. The last component of {@code folder} may also be a glob. */
    private List<String> files(String folder, String name) throws HostException {
        List<String> found = new ArrayList<>();
        Path pattern = Path.of(folder);
        Path parent = root.resolve(
                pattern.getParent() == null ? "" : pattern.getParent().toString());
        try (DirectoryStream<Path> folders =
                Files.newDirectoryStream(parent, pattern.getFileName().toString())) {
            for (Path one : folders) {
                try (DirectoryStream<Path> files = Files.newDirectoryStream(one, name)) {
                    files.forEach(file -> found.add(root.relativize(file).toString()));
                } catch (NotDirectoryException file) {
                    // Only directories are searched.
                }
            }
        } catch (NoSuchFileException | NotDirectoryException e) {
            return found;
        } catch (IOException e) {
            throw new HostException("cannot read " + parent + ": " + e.getMessage(), e);
        }
        return found;
    }
}
