package sfo.ops.volume.drbd.kernel;

import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.exec.Exec;
import sfo.ops.volume.state.StateFiles;

/** The names, minors, ports and disks that the DRBD configuration of this host reserves. */
public record DrbdUsage(Set<String> resources, Set<Integer> minors, Set<Integer> ports, Set<String> disks) {
    private static final Pattern NAME = Pattern.compile("\\A\"?([^\\s\"{]+)");
    private static final Pattern MINOR = Pattern.compile("(?:\\bminor\\s+|/dev/drbd)(\\d{1,7})\\b");
    private static final Pattern PORT = Pattern.compile("\\b(?:address|floating)\\s[^;{]*:(\\d{1,5})\\s*[;{]");
    private static final Pattern DISK = Pattern.compile("disk\\s+\"?(/[^\\s\";\\[]+)");

    /**
     * Reads the host's DRBD configuration.
     *
     * @param except a resource to leave out
     * @param active whether to add the minors and TCP ports that are in use, but that no configuration file names
     */
    public static DrbdUsage read(Exec exec, String except, boolean active, Call call) throws HostException {
        Exec.Output dump = exec.run(call, "drbdadm", "dump");
        if (!dump.ok() && !dump.err().contains("no resources defined")) {
            // Leave drbdadm's output out of the message, because it can contain secrets.
            throw new HostException("the DRBD configuration of this host is invalid; for details, run: drbdadm dump");
        }
        DrbdUsage usage = parse(dump.out(), except);
        if (active) {
            String devices = StateFiles.read(Path.of("/proc/diskstats")).orElse("");
            all(Pattern.compile(" drbd(\\d+) "), devices).forEach(minor -> usage.minors.add(Integer.valueOf(minor)));
            usage.ports.addAll(ports("tcp", ":([0-9A-F]{4}) 0+:0000 0A "));
        }
        return usage;
    }

    public static DrbdUsage parse(String dump, String except) {
        DrbdUsage usage = new DrbdUsage(new TreeSet<>(), new TreeSet<>(), new TreeSet<>(), new TreeSet<>());
        List<String> sections = List.of(("\n" + dump).split("\nresource ", -1));
        for (String section : sections.subList(1, sections.size())) {
            List<String> name = all(NAME, section);
            if (!name.contains(except)) {
                usage.resources.addAll(name);
                all(MINOR, section).forEach(minor -> usage.minors.add(Integer.valueOf(minor)));
                all(PORT, section).forEach(port -> usage.ports.add(Integer.valueOf(port)));
                usage.disks.addAll(all(DISK, section));
            }
        }
        return usage;
    }

    public static List<Integer> udpPorts() throws HostException {
        return ports("udp", ": [0-9A-F]+:([0-9A-F]{4}) ");
    }

    private static List<Integer> ports(String protocol, String pattern) throws HostException {
        return all(Pattern.compile(pattern), sockets(protocol)).stream()
                .map(hex -> Integer.valueOf(hex, 16))
                .toList();
    }

    /** The kernel's tables of sockets, for IPv4 and IPv6. */
    public static String sockets(String protocol) throws HostException {
        return StateFiles.read(Path.of("/proc/net", protocol)).orElse("")
                + StateFiles.read(Path.of("/proc/net", protocol + "6")).orElse("");
    }

    private static List<String> all(Pattern pattern, String text) {
        return pattern.matcher(text).results().map(match -> match.group(1)).toList();
    }
}
