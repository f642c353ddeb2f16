package sfo.ops.server;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.api.Io;
import sfo.ops.network.Namespace;

/**
 * Lets a server resolve its host's name without DNS. Samba looks that name up for each connection, and a name server
 * that answers the appliance need not answer a failover address.
 */
final class OwnName {
    private static final Path HOSTS = Path.of("/etc/hosts");
    private static final Path SWITCH = Path.of("/etc/nsswitch.conf");
    private static final Pattern SOURCES = Pattern.compile("(?m)^[ \\t]*hosts:([^#\\n]*)");
    private static final Pattern LOCAL_ROUTE = Pattern.compile("-- (?!127\\.0\\.0\\.1\\b)[\\d.]+\\s+/32 host LOCAL");

    private OwnName() {}

    /** The files that the server must see instead of the host's, with their contents. Most hosts need none. */
    static Map<Path, String> replacements(String group) throws HostException {
        return replacements(Namespace.of(group).call(OwnName::hasIpv4, Call.within(Duration.ofSeconds(10))));
    }

    /** @param ipv4 whether the server has an IPv4 address */
    static Map<Path, String> replacements(boolean ipv4) throws HostException {
        String name = RunFiles.read(Path.of("/proc/sys/kernel/hostname")).strip();
        Map<Path, String> files = new LinkedHashMap<>();
        for (Path file : List.of(HOSTS, SWITCH)) {
            // A link into /run has no target in the server's view.
            if (Files.isRegularFile(file) && !leadsIntoRun(file)) {
                String text = RunFiles.read(file);
                String wanted = file.equals(HOSTS) ? withName(text, name, ipv4) : withFilesFirst(text);
                if (!wanted.equals(text)) {
                    files.put(file, wanted);
                }
            }
        }
        return files;
    }

    private static boolean leadsIntoRun(Path file) throws HostException {
        return Io.TYPED.get("cannot resolve " + file, () -> file.toRealPath().startsWith("/run"));
    }

    /**
     * Looks for a local route, which an address has even while its interface is down. The JDK's NetworkInterface would ask
     * this namespace for each device of the host, and the kernel would run modprobe twice for each.
     */
    private static boolean hasIpv4() throws IOException {
        return LOCAL_ROUTE
                .matcher(Files.readString(Path.of("/proc/thread-self/net/fib_trie")))
                .find();
    }

    /** @param ipv4 whether the server has an IPv4 address. The resolver ignores entries of a family that it lacks */
    static String withName(String hosts, String name, boolean ipv4) {
        boolean listed = hosts.lines()
                .map(line -> line.replaceFirst("#.*", "").strip().split("\\s+", -1))
                .anyMatch(fields -> fields[0].contains(":") != ipv4
                        && Stream.of(fields).skip(1).anyMatch(name::equalsIgnoreCase));
        return listed ? hosts : hosts + "\n127.0.1.1 " + name + "\n::1 " + name + "\n";
    }

    static String withFilesFirst(String nsswitch) {
        Matcher line = SOURCES.matcher(nsswitch);
        boolean dnsFirst =
                line.find() && line.group(1).replaceFirst("\\bfiles\\b.*", "").matches(".*\\bdns\\b.*");
        return dnsFirst ? line.replaceFirst("hosts: files$1") : nsswitch;
    }
}
