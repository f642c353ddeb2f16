package sfo.ops.network;

import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.api.Io;

/** Kernel settings of a device ({@code ipv4/NAME} and {@code ipv6/NAME}), read and written inside its namespace. */
final class Sysctls {
    private static final Path FOLDER = Path.of("/proc/sys/net");

    /** Disables autoconfiguration, unsolicited packets, and ARP replies for other interfaces' addresses (ARP flux). */
    private static final Map<String, String> QUIET = Map.of(
            "ipv4/arp_ignore", "1",
            "ipv4/arp_announce", "2",
            "ipv4/arp_notify", "0",
            "ipv6/addr_gen_mode", "1",
            "ipv6/accept_ra", "0",
            "ipv6/autoconf", "0",
            "ipv6/accept_dad", "0",
            "ipv6/router_solicitations", "0",
            "ipv6/ndisc_notify", "0",
            "ipv6/keep_addr_on_down", "1");

    static final Map<String, String> ANSWERS_NOBODY = Map.of("ipv4/arp_ignore", "8");
    static final Map<String, String> ANSWERS = Map.of("ipv4/arp_ignore", "1");

    /** Keeps the host from answering or configuring itself on a NIC that has no address. */
    static final Map<String, String> STANDING_BY =
            Map.of("ipv4/arp_ignore", "1", "ipv4/rp_filter", "2", "ipv6/addr_gen_mode", "1", "ipv6/accept_ra", "0");

    private Sysctls() {}

    static Map<String, String> quiet(boolean v6) {
        Map<String, String> all = new LinkedHashMap<>(QUIET);
        all.put("ipv6/disable_ipv6", v6 ? "0" : "1");
        return all;
    }

    /** The current values of the settings that the agent changes. */
    static Map<String, String> read(Namespace where, String device, Call call) throws HostException {
        return where.call(
                () -> {
                    Map<String, String> found = new TreeMap<>();
                    for (String key : Stream.concat(quiet(true).keySet().stream(), STANDING_BY.keySet().stream())
                            .toList()) {
                        Path file = file(device, key);
                        if (Files.exists(file)) {
                            found.put(
                                    key,
                                    Files.readString(file, StandardCharsets.US_ASCII)
                                            .strip());
                        }
                    }
                    return found;
                },
                call);
    }

    /** Skips the settings that this kernel lacks, such as those of a disabled IPv6. */
    static void write(Namespace where, String device, Map<String, String> values, Call call) throws HostException {
        where.call(
                () -> {
                    for (Map.Entry<String, String> value : values.entrySet()) {
                        Path file = file(device, value.getKey());
                        if (Files.exists(file)) {
                            write(file, value.getValue());
                        }
                    }
                    return true;
                },
                call);
    }

    private static void write(Path file, String value) throws HostException {
        Io.TERSE.run("cannot write \"" + value + "\" to " + file, () -> {
            if (!Files.readString(file, StandardCharsets.US_ASCII).strip().equals(value)) {
                Files.writeString(file, value, StandardCharsets.US_ASCII);
            }
        });
    }

    private static Path file(String device, String key) {
        return FOLDER.resolve(key.substring(0, 4))
                .resolve("conf")
                .resolve(device)
                .resolve(key.substring(5));
    }
}
