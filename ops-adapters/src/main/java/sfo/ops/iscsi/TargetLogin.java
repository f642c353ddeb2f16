package sfo.ops.iscsi;

import java.io.IOException;
import java.net.InetAddress;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.function.BiFunction;
import sfo.ops.api.HostException;
import sfo.protocol.model.Cidr;
import sfo.protocol.model.IscsiTarget;

/** How a client inside the group's network namespace logs in to a target. */
public final class TargetLogin {
    private static final String NOBODY = IscsiTarget.iqn("probe", "inside");

    private TargetLogin() {}

    /**
     * The portal to connect to. If the target restricts its clients, this is loopback, which is always admitted.
     * Loopback also replaces an IPv6 address, because that address is unreachable while its interface is down.
     */
    public static String portal(String address, IscsiTarget target) {
        return address.contains(":") || !target.clients().isEmpty() ? ServedTarget.INSIDE : address;
    }

    public static String initiator(IscsiTarget target) {
        return target.initiators().isEmpty() ? NOBODY : target.initiators().get(0);
    }

    /**
     * The target's CHAP secret; empty if it has no CHAP user.
     *
     * @param mountPoints returns the mount point for a group and volume
     */
    public static String secret(String group, IscsiTarget target, BiFunction<String, String, Path> mountPoints)
            throws HostException {
        List<Path> mounts = target.luns().stream()
                .map(lun -> mountPoints.apply(group, lun.volume()))
                .toList();
        return target.chapUser().isEmpty()
                ? ""
                : ChapSecrets.of(target.chapUser().get(), mounts);
    }

    /** Logs in from the calling thread's network namespace. The secret is unused if the target has no CHAP user. */
    static Iscsi open(String address, IscsiTarget target, String secret, int millis) throws IOException {
        InetAddress server = Cidr.literal("address", portal(address, target));
        Optional<Iscsi.Chap> chap = target.chapUser().map(user -> new Iscsi.Chap(user, secret));
        return new Iscsi(server, IscsiServerAdapter.PORT, initiator(target), target.iqn(), chap, millis);
    }
}
