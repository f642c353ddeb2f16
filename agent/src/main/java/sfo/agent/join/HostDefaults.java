package sfo.agent.join;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.DatagramSocket;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.NetworkInterface;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import sfo.protocol.model.Cidr;

/** Default settings for a new appliance, derived from the host. Each value is "" if there is no clear choice. */
public final class HostDefaults {
    private static final Logger log = LoggerFactory.getLogger(HostDefaults.class);

    private HostDefaults() {}

    public static String name() {
        try {
            return Files.readString(Path.of("/proc/sys/kernel/hostname")).strip();
        } catch (IOException e) {
            log.debug("cannot read the host name", e);
            return "";
        }
    }

    /** The host's only IPv4 address other than loopback. */
    public static String address() {
        try {
            List<InetAddress> all = NetworkInterface.networkInterfaces()
                    .flatMap(NetworkInterface::inetAddresses)
                    .filter(address -> address instanceof Inet4Address && !address.isLoopbackAddress())
                    .toList();
            return all.size() == 1 ? all.get(0).getHostAddress() : "";
        } catch (IOException e) {
            log.debug("cannot list the host's addresses", e);
            return "";
        }
    }

    /** The source address of the route to the token's issuer. No packet is sent. */
    public static String addressTowards(JoinToken token) {
        try (DatagramSocket socket = new DatagramSocket()) {
            socket.connect(new InetSocketAddress(Cidr.literal("address", token.host()), token.port()));
            return socket.getLocalAddress().getHostAddress();
        } catch (IOException | UncheckedIOException e) {
            log.debug("no route to {}", token.host(), e);
            return "";
        }
    }
}
