package sfo.protocol.model;

import com.fasterxml.jackson.annotation.JsonIgnore;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/**
 * An SMB share or NFS export of a directory on one of the group's volumes.
 *
 * @param name the SMB share name, or the NFS pseudo path without its slash
 * @param volume the volume's name
 * @param path relative to the volume's root, without a leading slash; empty for the directory {@code data}
 * @param clients the permitted addresses or networks; if empty, the {@link Audience} decides
 * @param id the NFS export id and file system id; stable, and unique within the group
 * @param options further settings under the server's own names, limited to those that the adapter knows to be safe
 */
public record Share(
        String name,
        Protocol protocol,
        String volume,
        String path,
        boolean readOnly,
        boolean guest,
        List<String> clients,
        int id,
        Map<String, String> options) {
    public enum Protocol {
        SMB,
        NFS
    }

    /** The directories in a volume's root that are not the users'. */
    public static final String RECORDS = ".sfo";

    public static final String LUNS = "luns";
    public static final String SNAPSHOTS = ".snapshots";
    public static final String ZFS_SNAPSHOTS = ".zfs";
    public static final List<String> VOLUMES_OWN = List.of(RECORDS, LUNS, SNAPSHOTS, ZFS_SNAPSHOTS, "lost+found");

    public Share {
        if (protocol == Protocol.SMB) {
            Names.smbShare(name);
            Names.storedSmbPath(path);
        } else {
            Names.share(name);
            Names.path(path);
        }
        Names.name("volume", volume);
        clients = Cidr.withPrefixLengths(clients);
        if (id < 1 || id > 65535) {
            throw new Invalid("id", id, "1 to 65535");
        }
    }

    /** Whether at least one client may write to the {@link #directory} itself. */
    public boolean takesWrites() {
        return (!readOnly || options.containsKey("write list")) && !path.contains("%");
    }

    /** Whether the share might give at least one client write access. */
    public boolean allowsChanges() {
        return !readOnly || options.containsKey("write list") || options.containsKey(NfsExport.RULES);
    }

    /**
     * The shared directory, relative to the volume's root. For a path such as {@code homes/%S}, returns the part before
     * the first variable.
     */
    public String directory() {
        if (path.isEmpty()) {
            return "data";
        }
        return protocol == Protocol.SMB ? SmbVariables.fixedParent(path) : path;
    }

    /** The path with its variables, also if an earlier release stored none. */
    public String shownPath() {
        return path.isEmpty() ? directory() : path;
    }

    /** The volume and the {@link #directory} in one spelling that ends with a slash, for comparison with other shares. */
    public String place() {
        StringBuilder place = new StringBuilder(volume).append('/');
        for (String part : directory().split("/")) {
            if (!part.isEmpty() && !part.equals(".")) {
                place.append(part).append('/');
            }
        }
        return place.toString();
    }

    /** The places from the volume's root down to this share's. */
    public List<String> placeAndParents() {
        String place = place();
        List<String> all = new ArrayList<>();
        for (int slash = place.indexOf('/'); slash >= 0; slash = place.indexOf('/', slash + 1)) {
            all.add(place.substring(0, slash + 1));
        }
        return all;
    }

    /** Whether the share's directory is, or is below, this directory of the volume's root. */
    public boolean isIn(String top) {
        return place().startsWith(volume + "/" + top + "/");
    }

    /** Whether the share's directory or name depends on who connects. */
    @JsonIgnore
    public boolean isPerUser() {
        return protocol == Protocol.SMB && isPerUser(name, path);
    }

    /** The same for an SMB share with this name and path. */
    public static boolean isPerUser(String name, String path) {
        return name.equalsIgnoreCase("homes") || !SmbVariables.in(path).isEmpty();
    }

    /** The arguments that name this share in a command, such as {@code docs --smb}. */
    public String arguments() {
        return ShellWord.of(name) + " --" + protocol.name().toLowerCase(Locale.ROOT);
    }

    public Share withPath(String changed) {
        return new Share(name, protocol, volume, changed, readOnly, guest, clients, id, options);
    }

    Share withClients(List<String> changed) {
        return new Share(name, protocol, volume, path, readOnly, guest, changed, id, options);
    }

    Share asReadOnly() {
        return new Share(name, protocol, volume, path, true, guest, clients, id, options);
    }

    public Share withOptions(Map<String, String> changed) {
        return new Share(name, protocol, volume, path, readOnly, guest, clients, id, changed);
    }
}
