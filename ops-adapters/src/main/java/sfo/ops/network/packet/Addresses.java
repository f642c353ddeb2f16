package sfo.ops.network.packet;

import java.net.InetAddress;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Collection;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Collectors;
import sfo.protocol.model.Cidr;
import sfo.protocol.model.Mac;

/** Arithmetic on addresses. */
public final class Addresses {
    private Addresses() {}

    public static boolean contains(Cidr network, InetAddress address) {
        byte[] a = network.address().getAddress();
        byte[] b = address.getAddress();
        if (a.length != b.length) {
            return false;
        }
        for (int bit = 0; bit < network.prefix(); bit++) {
            int shift = 7 - bit % 8;
            if (((a[bit / 8] ^ b[bit / 8]) >> shift & 1) != 0) {
                return false;
            }
        }
        return true;
    }

    /** Whether the prefix is shorter than the address, so that its network has other hosts. */
    public static boolean hasNetwork(Cidr address) {
        return address.prefix() < address.address().getAddress().length * 8;
    }

    /** The address with its host bits cleared. */
    public static Cidr network(Cidr address) {
        byte[] bytes = address.address().getAddress();
        for (int bit = address.prefix(); bit < bytes.length * 8; bit++) {
            bytes[bit / 8] &= (byte) ~(0x80 >> bit % 8);
        }
        return new Cidr(Frames.address(bytes), address.prefix());
    }

    /** The broadcast address of an IPv4 network. Networks of one or two addresses have none. */
    public static Optional<InetAddress> broadcast(Cidr address) {
        if (address.isV6() || address.prefix() > 30) {
            return Optional.empty();
        }
        ByteBuffer bytes = ByteBuffer.wrap(address.address().getAddress());
        return Optional.of(Frames.address(
                bytes.putInt(0, bytes.getInt(0) | (-1 >>> address.prefix())).array()));
    }

    /** A canonical text for a set of addresses, so that facts can be compared. */
    public static String text(Collection<Cidr> addresses) {
        return addresses.stream().map(Cidr::toString).sorted().collect(Collectors.joining(" "));
    }

    public static List<Cidr> parse(String text) {
        return text.isBlank()
                ? List.of()
                : List.of(text.split(" ")).stream().map(Cidr::parse).toList();
    }

    /** A locally administered MAC address that depends only on {@code seed}. */
    public static Mac localMac(String seed) {
        String hash =
                UUID.nameUUIDFromBytes(seed.getBytes(StandardCharsets.UTF_8)).toString();
        return new Mac(
                "02:" + HexFormat.ofDelimiter(":").formatHex(HexFormat.of().parseHex(hash, 26, 36)));
    }

    /** The link-local address that belongs to a MAC (RFC 4291, appendix A). */
    public static InetAddress linkLocal(byte[] mac) {
        byte[] ip = new byte[16];
        ip[0] = (byte) 0xfe;
        ip[1] = (byte) 0x80;
        System.arraycopy(mac, 0, ip, 8, 3);
        System.arraycopy(mac, 3, ip, 13, 3);
        ip[8] ^= 2;
        ip[11] = (byte) 0xff;
        ip[12] = (byte) 0xfe;
        return Frames.address(ip);
    }
}
