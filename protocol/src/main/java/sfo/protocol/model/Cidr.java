package sfo.protocol.model;

import com.fasterxml.jackson.annotation.JsonCreator;
import com.fasterxml.jackson.annotation.JsonIgnore;
import com.fasterxml.jackson.annotation.JsonValue;
import java.math.BigInteger;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.List;
import java.util.regex.Pattern;

/** An IPv4 or IPv6 address with its prefix length, written {@code 10.77.0.100/24} or {@code fd77::100/64}. */
public record Cidr(InetAddress address, int prefix) {
    private static final Pattern LITERAL = Pattern.compile("(\\d{1,3}\\.){3}\\d{1,3}|[0-9a-fA-F:]*:[0-9a-fA-F:.]*");
    private static final Pattern DOTTED_MASK = Pattern.compile("(\\d{1,3}\\.){3}\\d{1,3}");
    private static final Pattern MASKED = Pattern.compile("[0-9.]+/" + DOTTED_MASK.pattern());
    private static final String EXPECTED_MASK = "a netmask such as 255.255.255.0";

    /**
     * Parses {@code ADDRESS/PREFIX} or, for IPv4, {@code ADDRESS/NETMASK}.
     *
     * @throws Invalid if the address is not a literal, the prefix is missing or out of range, or the netmask is not contiguous
     */
    @JsonCreator(mode = JsonCreator.Mode.DELEGATING)
    public static Cidr parse(String text) {
        int slash = text.indexOf('/');
        if (slash < 0) {
            throw new Invalid(
                    "address",
                    text,
                    "an address with a prefix length or netmask, such as 10.77.0.100/24, 10.77.0.100/255.255.255.0 or fd77::100/64");
        }
        InetAddress address = literal("address", text.substring(0, slash));
        int bits = address.getAddress().length * 8;
        String suffix = text.substring(slash + 1);
        if (bits == 32 && suffix.contains(".")) {
            suffix = String.valueOf(prefixLength(suffix));
        }
        return new Cidr(address, parsePrefix(suffix, text, bits));
    }

    /** @throws Invalid unless {@code text} is a literal IPv4 or IPv6 address; names are never looked up */
    public static InetAddress literal(String what, String text) {
        if (LITERAL.matcher(text).matches()) {
            try {
                return InetAddress.getByName(text);
            } catch (UnknownHostException e) {
                throw new Invalid(what, text, "a literal IPv4 or IPv6 address");
            }
        }
        throw new Invalid(what, text, "a literal IPv4 or IPv6 address");
    }

    /** @throws Invalid unless {@code text} is an address, or a network in a form that {@link #parse} accepts */
    public static String client(String text) {
        if (text.contains("/")) {
            parse(text);
        } else {
            literal("client", text);
        }
        return text;
    }

    /** Replaces netmasks with prefix lengths, the only form that every server and every release accepts. */
    static List<String> withPrefixLengths(List<String> clients) {
        return clients.stream()
                .map(client -> MASKED.matcher(client).matches() ? parse(client).toString() : client)
                .toList();
    }

    /** Parses an address and its mask, which is a prefix length or has the form {@code 255.255.255.0}. */
    public static Cidr of(String address, String mask) {
        return parse(address + "/" + (mask.contains(".") ? prefixLength(mask) : mask));
    }

    private static int prefixLength(String mask) {
        if (!DOTTED_MASK.matcher(mask).matches()) {
            throw new Invalid("mask", mask, EXPECTED_MASK);
        }
        int bits = 0;
        boolean ended = false;
        for (String digits : mask.split("\\.", -1)) {
            int octet = Integer.parseInt(digits);
            if (octet > 255) {
                throw new Invalid("mask", mask, EXPECTED_MASK);
            }
            for (int bit = 7; bit >= 0; bit--) {
                boolean one = (octet >> bit & 1) == 1;
                if (one && ended) {
                    throw new Invalid(
                            "mask", mask, "a contiguous netmask (ones followed by zeros), such as 255.255.255.0");
                }
                ended |= !one;
                bits += one ? 1 : 0;
            }
        }
        return bits;
    }

    private static int parsePrefix(String digits, String text, int bits) {
        if (digits.matches("\\d{1,3}")) {
            int prefix = Integer.parseInt(digits);
            if (prefix >= 1 && prefix <= bits) {
                return prefix;
            }
        }
        throw new Invalid("address", text, "a prefix length from 1 to " + bits);
    }

    /** Whether every address of the other network is in this one. */
    public boolean contains(Cidr other) {
        int hostBits = 8 * address.getAddress().length - prefix;
        return isV6() == other.isV6()
                && prefix <= other.prefix
                && new BigInteger(1, address.getAddress())
                                .xor(new BigInteger(1, other.address.getAddress()))
                                .bitLength()
                        <= hostBits;
    }

    /** The network of this address, with the host bits cleared. */
    public Cidr network() {
        byte[] bytes = address.getAddress();
        for (int bit = prefix; bit < 8 * bytes.length; bit++) {
            bytes[bit / 8] &= (byte) ~(0x80 >> bit % 8);
        }
        try {
            return new Cidr(InetAddress.getByAddress(bytes), prefix);
        } catch (UnknownHostException wrongLength) {
            throw new IllegalStateException(wrongLength);
        }
    }

    @JsonIgnore
    public boolean isV6() {
        return address.getAddress().length == 16;
    }

    /** The address alone, as a literal. */
    @JsonIgnore
    public String host() {
        return address.getHostAddress();
    }

    @JsonValue
    @Override
    public String toString() {
        return host() + "/" + prefix;
    }
}
