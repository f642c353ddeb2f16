package sfo.ops.server;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import sfo.ops.api.HostException;
import sfo.ops.api.Io;
import sfo.protocol.model.Cidr;
import sfo.protocol.model.Share;
import sfo.protocol.model.ShellWord;

/** Logic common to SMB and NFS shares: directory locations, allowed clients and validation of a set of shares. */
public final class ShareDirectories {

    public static final String PLAIN = "text without any of % \\ \" $ ` { } ; # or control characters";

    private ShareDirectories() {}

    /** The share's directory on this host. For a path such as {@code homes/%S}, its fixed part. */
    public static Path of(Share share, Map<String, String> mounts) throws HostException {
        String mount = mounts.get(share.volume());
        if (mount == null) {
            throw new HostException("share " + share.name() + " is on volume " + share.volume()
                    + ", which is not mounted by this plan (mounted volumes: " + mounts.keySet()
                    + "); run: sfo share list");
        }
        return Path.of(mount, share.directory());
    }

    /** A path that Samba has reported, with the volume's name in place of its mount point. Samba names a share's root ".". */
    public static String onVolume(String absolute, Map<String, String> mounts) {
        String path = absolute.endsWith("/.") ? absolute.substring(0, absolute.length() - 2) : absolute;
        for (Map.Entry<String, String> mount : mounts.entrySet()) {
            int length = mount.getValue().length();
            if (path.startsWith(mount.getValue()) && (path.length() == length || path.charAt(length) == '/')) {
                return mount.getKey() + path.substring(length);
            }
        }
        return path;
    }

    /**
     * Checks that each share's directory exists. Only the default directory is created: any other missing directory
     * indicates a problem with the volume, which an empty share would hide.
     */
    public static void require(List<Share> shares, Map<String, String> mounts) throws HostException {
        for (Share share : shares) {
            Path folder = of(share, mounts);
            if (share.path().isEmpty() && !Files.exists(folder)) {
                Io.TERSE.run(
                        "cannot create " + folder + " for share " + share.name(), () -> Files.createDirectory(folder));
            }
            if (!Files.isDirectory(folder)) {
                throw new HostException("share " + share.name() + ": " + folder
                        + " is not a directory; for a new share, add --create-directories; otherwise, run: mkdir -p "
                        + ShellWord.of(folder.toString()));
            }
        }
    }

    /** @throws HostException if two shares have the same ID, or the same name ignoring case */
    public static void distinct(List<Share> shares) throws HostException {
        Map<String, Share> names = new HashMap<>();
        Map<Integer, Share> ids = new HashMap<>();
        for (Share share : shares) {
            if (names.put(share.name().toLowerCase(java.util.Locale.ROOT), share) != null) {
                throw new HostException("two shares are named " + share.name() + "; rename one");
            }
            Share other = ids.put(share.id(), share);
            if (other != null) {
                throw new HostException(
                        "shares " + other.name() + " and " + share.name() + " both have id " + share.id());
            }
        }
    }

    /** @throws HostException unless each client is an IP address or a network */
    public static List<String> clients(Share share) throws HostException {
        for (String client : share.clients()) {
            try {
                Cidr.client(client);
            } catch (sfo.protocol.model.Invalid e) {
                throw new HostException("share " + share.name() + ", client " + client
                        + ": expected an address or a network, such as 10.0.0.7 or 10.0.0.0/24");
            }
        }
        return share.clients();
    }

    /** Returns the value if it is one line without characters that either server's configuration treats specially. */
    public static String plain(Share share, String key, String value) throws HostException {
        if (!isPlain(value)) {
            throw new HostException("share " + share.name() + ", " + key + " = '" + value + "': expected " + PLAIN);
        }
        return value;
    }

    public static boolean isPlain(String value) {
        return !value.isBlank()
                && value.equals(value.strip())
                && value.chars().noneMatch(c -> c < ' ' || c == 127 || "%\\\"$`{};#".indexOf(c) >= 0);
    }

    /** @throws HostException listing the supported options, if {@code key} is not among them */
    public static void allowed(Share share, String key, java.util.Set<String> allowed) throws HostException {
        if (!allowed.contains(key)) {
            throw new HostException(
                    "share " + share.name() + ": option '" + key + "' is not supported; supported options are "
                            + String.join(", ", new java.util.TreeSet<>(allowed)));
        }
    }

    /** The directories that a server must see. They include volumes without shares, so that adding a share needs no restart. */
    public static List<Path> visible(String state, Map<String, String> mounts) {
        return Stream.concat(Stream.of(state), mounts.values().stream())
                .map(Path::of)
                .toList();
    }
}
