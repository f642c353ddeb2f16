package sfo.protocol.model;

import java.util.List;
import java.util.Map;

/**
 * An SMB share or NFS export of a directory on one of the group's volumes.
 *
 * @param name the SMB share name, or the NFS pseudo path without its slash
 * @param volume the volume's name
 * @param path relative to the volume's root, without a leading slash; empty for the directory {@code data}
 * @param clients the permitted addresses or networks; empty for everyone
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

    public Share withOptions(Map<String, String> changed) {
        return new Share(name, protocol, volume, path, readOnly, guest, clients, id, changed);
    }
}
