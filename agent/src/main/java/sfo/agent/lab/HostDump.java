package sfo.agent.lab;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import sfo.ops.exec.Exec;
import sfo.ops.network.prepared.PreparedNamespace;
import sfo.protocol.json.Json;

/** Dumps the state of a host using the host's own tools, and compares two dumps item by item. */
public final class HostDump {
    /** Counters and indexes in the output of {@code ip -j}, which change without a configuration change. */
    private static final Set<String> COUNTED = Set.of(
            "ifindex",
            "link_index",
            "link_netnsid",
            "allmulti",
            "promiscuity",
            "stats",
            "stats64",
            "valid_life_time",
            "preferred_life_time",
            "handle",
            "tentative",
            "expires");

    private static final List<String> IP =
            List.of("-d link", "addr", "-4 rule", "-6 rule", "-4 route show table all", "-6 route show table all");

    private static final Pattern NAMESPACE = Pattern.compile("(?<=\\[net:\\[)\\d+");

    private static final Pattern PASSING = Pattern.compile("(sleep|ps|cat|nsenter|java|sfo-probe|sfo-log-limit)");

    private static final Pattern CLAIM = Pattern.compile("\\d+-[ab]-[0-9a-f-]{6,}");
    private static final Pattern CLAIM_JSON = Pattern.compile("\"(claim|exportClaim)\":\\{[^}]*}");
    private static final Pattern TIME = Pattern.compile("\"\\d{4}-\\d\\d-\\d\\dT[^\"]*\"");
    private static final Pattern BOOT = Pattern.compile("\"(boot|peerBoot)\":\\d+");

    private HostDump() {}

    /** Dumps an appliance in namespaces: networks, packet filters, mounts, loop devices, processes and interface settings.
     * @param home the appliance's directory. Loop devices are global, so only those backed by files in it are included */
    public static NavigableMap<String, NavigableSet<String>> of(Sandbox host, Path home) throws IOException {
        NavigableMap<String, NavigableSet<String>> dump = new TreeMap<>();
        List<String> namespaces = new ArrayList<>();
        namespaces.add("");
        for (String line : host.need(List.of("ip", "netns", "list"), "").lines().toList()) {
            namespaces.add(line.split(" ", 2)[0]);
        }
        for (String namespace : namespaces) {
            network(host, namespace, dump);
        }
        NavigableSet<String> mounts = lines(host.need(List.of("findmnt", "-rn", "-o", "TARGET,SOURCE,FSTYPE"), ""));
        mounts = new TreeSet<>(mounts.stream()
                .map(m -> NAMESPACE.matcher(m).replaceAll("NUMBER"))
                .toList());
        // Ignore the /run/netns mount, which ip creates with the first named namespace and never removes.
        mounts.removeIf(mount -> mount.startsWith("/run/netns "));
        // Ignore other programs' temporary mounts, which an appliance inherits from this machine at each boot.
        mounts.removeIf(mount -> isTemporary(mount) && !mount.startsWith(home.getParent() + "/"));
        dump.put("mounts", mounts);
        NavigableSet<String> loops = lines(host.need(List.of("losetup", "-n", "-O", "BACK-FILE"), ""));
        loops.removeIf(file -> !file.contains(home.toString()));
        dump.put("loop devices", loops);
        Collection<String> names = processes(host);
        NavigableSet<String> processes = new TreeSet<>();
        names.forEach(name -> processes.add(Collections.frequency(names, name) + " " + name));
        dump.put("processes", processes);
        return dump;
    }

    /** Whether the mount is under /tmp or under this JVM's temporary directory, where other programs create mounts. */
    private static boolean isTemporary(String mount) {
        return mount.startsWith("/tmp/") || mount.startsWith(System.getProperty("java.io.tmpdir") + "/");
    }

    /**
     * A process and its age. Huge ages are ignored, because ps 4.0.2 reports 4123168608 seconds for a process that
     * started less than 10 ms ago.
     */
    private record Running(int parent, long seconds, String network, String name) {
        boolean lasts() {
            return seconds >= 5 && seconds <= Integer.MAX_VALUE;
        }
    }

    /**
     * The names of long-running processes. The agent's short-lived commands are left out. So are the processes that a
     * standby prepares, because they start and end independently of any operation.
     */
    private static Collection<String> processes(Sandbox host) throws IOException {
        Map<Integer, Running> all = new HashMap<>();
        for (String line : host.need(List.of("ps", "-e", "-o", "pid=,ppid=,etimes=,netns=,comm="), "")
                .lines()
                .toList()) {
            String[] words = line.strip().split("\\s+", 5);
            all.put(
                    Integer.valueOf(words[0]),
                    new Running(Integer.parseInt(words[1]), Long.parseLong(words[2]), words[3], words[4]));
        }
        List<String> prepared = all.values().stream()
                .filter(process -> process.name().equals(PreparedNamespace.HOLDER))
                .map(Running::network)
                .toList();
        all.values().removeIf(process -> prepared.contains(process.network()));
        return all.entrySet().stream()
                .filter(p -> isBelowInit(p.getKey(), all) || p.getValue().lasts())
                .map(p -> p.getValue().name())
                .filter(name -> !PASSING.matcher(name).matches())
                .toList();
    }

    /**
     * Whether the process descends from process 1, as daemons do. The agent does not: it entered the PID namespace from
     * outside, so its parent is not visible.
     */
    private static boolean isBelowInit(int process, Map<Integer, Running> all) {
        int above = process;
        while (above > 1 && all.containsKey(above)) {
            above = all.get(above).parent();
        }
        return above == 1;
    }

    private static void network(Sandbox host, String namespace, NavigableMap<String, NavigableSet<String>> dump)
            throws IOException {
        String where = namespace.isEmpty() ? "" : " in " + namespace;
        for (String what : IP) {
            List<String> argv = new ArrayList<>(List.of("ip"));
            if (!namespace.isEmpty()) {
                argv.addAll(List.of("-n", namespace));
            }
            argv.add("-j");
            argv.addAll(List.of(what.split(" ", -1)));
            NavigableSet<String> items = new TreeSet<>();
            for (JsonNode item : Json.MAPPER.readTree(host.need(argv, ""))) {
                items.add(uncounted(item).toString());
            }
            dump.put("ip " + what + where, items);
        }
        List<String> inside = namespace.isEmpty() ? List.of() : List.of("nsenter", "--net=/run/netns/" + namespace);
        dump.put("listening" + where, lines(host.need(concat(inside, "ss", "-Hltun"), "")));
        dump.put(
                "settings of interfaces" + where,
                lines(host.need(
                        concat(inside, "sysctl", "-a", "-r", "^net\\.ipv[46]\\.(conf|ip_forward|ip_nonlocal)"), "")));
        if (Exec.find("nft").isPresent()) {
            dump.put("nft" + where, lines(host.need(concat(inside, "nft", "list", "ruleset"), "")));
        }
    }

    private static List<String> concat(List<String> first, String... rest) {
        return Stream.concat(first.stream(), Stream.of(rest)).toList();
    }

    private static JsonNode uncounted(JsonNode node) {
        if (node instanceof ObjectNode object) {
            object.remove(COUNTED);
        }
        node.forEach(HostDump::uncounted);
        return node;
    }

    /**
     * Splits the text into a set of lines. A repeated line gets its count appended, so that a leaked duplicate shows as
     * a difference.
     */
    private static NavigableSet<String> lines(String text) {
        Map<String, Integer> times = new TreeMap<>();
        text.lines()
                .map(line -> line.strip().replaceAll("\\s+", " "))
                .forEach(line -> times.merge(line, 1, Integer::sum));
        NavigableSet<String> lines = new TreeSet<>();
        times.forEach((line, n) -> lines.add(n == 1 ? line : line + " (" + n + " times)"));
        return lines;
    }

    /** Dumps an embedded appliance: its files, except the content of volumes. */
    public static NavigableMap<String, NavigableSet<String>> ofFolder(Path root) throws IOException {
        NavigableMap<String, NavigableSet<String>> dump = new TreeMap<>();
        List<Path> all;
        try (Stream<Path> walk = Files.walk(root)) {
            all = walk.filter(Files::isRegularFile).toList();
        }
        NavigableSet<String> files = new TreeSet<>();
        for (Path file : all) {
            String name = root.relativize(file).toString();
            if (!name.contains("/data/") && !name.contains("/kept-")) {
                String text = Files.readString(file);
                text = CLAIM.matcher(text).replaceAll("CLAIM");
                text = CLAIM_JSON.matcher(text).replaceAll("\"claim\":CLAIM");
                text = TIME.matcher(text).replaceAll("TIME");
                text = BOOT.matcher(text).replaceAll("\"boot\":N");
                files.add(name + " " + text.strip());
            }
        }
        dump.put("files", files);
        return dump;
    }

    /** The items that are in only one of the dumps. */
    public static List<String> differences(
            NavigableMap<String, NavigableSet<String>> before, NavigableMap<String, NavigableSet<String>> after) {
        List<String> differences = new ArrayList<>();
        NavigableSet<String> sections = new TreeSet<>(before.keySet());
        sections.addAll(after.keySet());
        for (String section : sections) {
            NavigableSet<String> was = before.getOrDefault(section, new TreeSet<>());
            NavigableSet<String> is = after.getOrDefault(section, new TreeSet<>());
            was.stream().filter(item -> !is.contains(item)).forEach(i -> differences.add(section + ": gone: " + i));
            is.stream().filter(item -> !was.contains(item)).forEach(i -> differences.add(section + ": new: " + i));
        }
        return differences;
    }
}
