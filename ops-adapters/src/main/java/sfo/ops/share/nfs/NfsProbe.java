package sfo.ops.share.nfs;

import java.io.IOException;
import java.net.InetAddress;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.network.Namespace;
import sfo.protocol.model.Cidr;
import sfo.protocol.model.NfsExport;
import sfo.protocol.model.Share;

/**
 * Probes a group's NFS exports as a client inside the group's network namespace. It queries the port mapper, mounts
 * each export and looks up one name in it. A lookup is fast even in a directory of a million files. All exports share
 * three connections, because one process per export took 3 s for 1,000 exports.
 *
 * <p>The probe must not leave a client record on the server, because that would prolong the next server's grace period.
 * It therefore uses NFSv3. For an NFSv4-only export it uses an NFSv4.0 lookup, which needs no client ID.
 */
public final class NfsProbe {
    private static final int PORT_MAPPER = 100000;
    private static final int NFS = 100003;
    private static final int MOUNT = 100005;
    private static final int UNMOUNT_ALL = 4;
    private static final int TCP = 6;
    private static final String LOOPBACK = "127.0.0.1";
    private static final String NONEXISTENT_NAME = ".sfo-probe";
    private static final int GETATTR = 1;
    private static final int LOOKUP = 3;
    private static final int FSINFO = 19;
    private static final int V4_COMPOUND = 1;
    private static final int V4_LOOKUP = 15;
    private static final int V4_PUTROOTFH = 24;

    private static final int OK = 0;
    private static final int PERM = 1;
    private static final int NOENT = 2;
    private static final int ACCES = 13;
    private static final int STALE = 70;

    /**
     * The message for PERM. A denied client gets ACCES, and lookups need no ownership, so PERM means that the server
     * process itself lacks permission.
     */
    private static final String NOT_PERMITTED = "the server is not permitted to open files (%s); in a container, allow"
            + " CAP_DAC_READ_SEARCH and the system call open_by_handle_at";

    private NfsProbe() {}

    /**
     * Returns each export's error, or an empty string if it answers. Restricted exports are probed over loopback, which
     * is always allowed. Loopback also replaces an IPv6 address, because that address is unreachable while its
     * interface is down.
     */
    public static Map<String, String> ask(String group, String address, List<Share> shares, Call call)
            throws HostException {
        Map<String, String> errors = new LinkedHashMap<>();
        List<NfsExport> open = new ArrayList<>();
        List<NfsExport> local = new ArrayList<>();
        // Probe over loopback if a rule has a wildcard. The kernel server then looks up each client's name, and only
        // loopback resolves without a name server.
        boolean byAddress = !address.contains(":") && !ServerResolver.isNeeded(shares);
        for (NfsExport export : NfsConf.decode(shares)) {
            if (export.share().clients().isEmpty() && byAddress) {
                open.add(export);
            } else {
                local.add(export);
            }
        }
        if (!open.isEmpty()) {
            errors.putAll(Namespace.of(group).call(() -> session(address, open, call), call.forSeriesOf(open.size())));
        }
        if (!local.isEmpty()) {
            errors.putAll(
                    Namespace.of(group).call(() -> session(LOOPBACK, local, call), call.forSeriesOf(local.size())));
        }
        return errors;
    }

    /** Calls the NULL procedure, which a worker thread answers. Call in the group's network namespace. */
    public static void ping(InetAddress server, int millis) throws IOException {
        try (Rpc nfs = new Rpc(server, 2049, millis)) {
            nfs.call(NFS, 3, 0, new Rpc.Xdr());
        }
    }

    private static Map<String, String> session(String address, List<NfsExport> exports, Call call) {
        Map<String, String> errors = new LinkedHashMap<>();
        InetAddress server = Cidr.literal("address", address);
        try (Rpc mapper = new Rpc(server, 111, millis(call));
                Rpc mount = new Rpc(server, port(mapper, MOUNT), millis(call));
                Rpc nfs = new Rpc(server, port(mapper, NFS), millis(call))) {
            for (NfsExport export : exports) {
                errors.put(
                        export.share().name(),
                        export.v3Path().isPresent() ? askOne(mount, nfs, export) : askByVersion4(nfs, export));
            }
            mount.call(MOUNT, 3, UNMOUNT_ALL, new Rpc.Xdr());
        } catch (IOException e) {
            exports.forEach(export -> errors.putIfAbsent(export.share().name(), "no answer: " + e.getMessage()));
        }
        return errors;
    }

    static int port(Rpc mapper, int program) throws IOException {
        Rpc.Xdr asked = new Rpc.Xdr().number(program).number(3).number(TCP).number(0);
        int port = Rpc.number(mapper.call(PORT_MAPPER, 2, 3, asked));
        if (port < 1 || port > 65535) {
            throw new IOException("the port mapper does not know program " + program);
        }
        return port;
    }

    static String askOne(Rpc mount, Rpc nfs, NfsExport export) throws IOException {
        Rpc.Xdr folder = new Rpc.Xdr().text(export.paths().get(0));
        ByteBuffer mounted = mount.call(MOUNT, 3, 1, folder);
        int refused = Rpc.number(mounted);
        if (refused != 0) {
            return refused == 13 ? "not exported to this client (MNT3ERR_ACCES)" : "mount status " + refused;
        }
        byte[] handle = Rpc.opaque(mounted);
        // Clients send FSINFO after a mount.
        int status = Rpc.number(nfs.call(NFS, 3, FSINFO, new Rpc.Xdr().opaque(handle)));
        if (status == OK) {
            status = lookUp(nfs, handle, Rpc.User.ROOT);
        }
        // Skip the retry as the owner if Manage_Gids is set. The server would look the owner up, perhaps in a directory
        // service that it cannot reach yet.
        if (status == ACCES && !export.share().options().containsKey("Manage_Gids")) {
            status = lookUpAsOwner(nfs, handle);
        }
        return switch (status) {
            case OK, NOENT, ACCES -> "";
            case PERM -> NOT_PERMITTED.formatted("NFS3ERR_PERM");
            case STALE -> "the exported directory does not exist (NFS3ERR_STALE)";
            default -> "NFSv3 status " + status;
        };
    }

    private static int lookUp(Rpc nfs, byte[] directory, Rpc.User user) throws IOException {
        return Rpc.number(
                nfs.call(user, NFS, 3, LOOKUP, new Rpc.Xdr().opaque(directory).text(NONEXISTENT_NAME)));
    }

    /**
     * Repeats the lookup as the directory's owner. The server can deny the squashed root user using only cached
     * attributes, so a denial does not prove that the file system is reachable.
     */
    private static int lookUpAsOwner(Rpc nfs, byte[] directory) throws IOException {
        ByteBuffer reply = nfs.call(NFS, 3, GETATTR, new Rpc.Xdr().opaque(directory));
        int status = Rpc.number(reply);
        if (status != OK) {
            return status;
        }
        // The attributes begin with the type, mode, link count, UID and GID (RFC 1813).
        if (reply.remaining() < 20) {
            throw new IOException("truncated reply");
        }
        return lookUp(
                nfs, directory, new Rpc.User(reply.getInt(reply.position() + 12), reply.getInt(reply.position() + 16)));
    }

    private static int millis(Call call) {
        return (int) Math.max(1, Math.min(2000, call.left().toMillis()));
    }

    static String askByVersion4(Rpc nfs, NfsExport export) throws IOException {
        List<String> names = Stream.of((export.paths().get(0) + "/" + NONEXISTENT_NAME).split("/"))
                .filter(name -> !name.isEmpty())
                .toList();
        int operations = names.size() + 1;
        // The tag, the minor version and the operations (RFC 7530).
        Rpc.Xdr compound = new Rpc.Xdr().text("").number(0).number(operations).number(V4_PUTROOTFH);
        names.forEach(name -> compound.number(V4_LOOKUP).text(name));
        ByteBuffer reply = nfs.call(NFS, 4, V4_COMPOUND, compound);
        int status = Rpc.number(reply);
        Rpc.opaque(reply);
        boolean reachedExport = Rpc.number(reply) == operations;
        if (status == PERM) {
            return NOT_PERMITTED.formatted("NFS4ERR_PERM");
        }
        return reachedExport && (status == OK || status == NOENT || status == ACCES) ? "" : "NFSv4 status " + status;
    }
}
