package sfo.ops.iscsi;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.core.type.TypeReference;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import sfo.ops.api.HostException;
import sfo.ops.api.Io;
import sfo.ops.server.ClientAddresses;
import sfo.protocol.json.Json;
import sfo.protocol.model.IscsiTarget;
import sfo.protocol.model.Lun;

/**
 * An iSCSI target as configured in tgtd or LIO on this host.
 *
 * @param disks the LUNs, by number
 * @param access the allowed initiators, in the server's syntax
 * @param accounts the CHAP users that may log in
 */
record ServedTarget(
        int id,
        String iqn,
        SortedMap<Integer, Disk> disks,
        SortedSet<String> access,
        @JsonInclude(JsonInclude.Include.NON_EMPTY) SortedSet<String> accounts) {
    ServedTarget {
        accounts = Objects.requireNonNullElseGet(accounts, TreeSet::new);
    }

    /** Creates an empty target. */
    ServedTarget(int id, String iqn) {
        this(id, iqn, new TreeMap<>(), new TreeSet<>(), new TreeSet<>());
    }

    /** @param bytes the file's current size; negative if it is missing */
    record Disk(String path, String serial, boolean sync, long bytes) {}

    /** A connection of an initiator. */
    record Login(int target, long session, int connection, String initiator, String address) {}

    /** The loopback address of the group's network namespace, which only the agent's probe uses. */
    static final String INSIDE = "127.0.0.1";

    private static final String EVERYONE = "ALL";
    private static final Pattern TARGET = Pattern.compile("^Target (\\d+): (\\S+)$");
    private static final Pattern MEGABYTES = Pattern.compile("(\\d+) MB");
    private static final Pattern FIELD = Pattern.compile("^ +([^:]+): ?(.*)$");

    static ServedTarget of(IscsiTarget target, Map<String, String> mounts) throws HostException {
        SortedMap<Integer, Disk> disks = new TreeMap<>();
        for (Lun lun : target.luns()) {
            Path file = file(target, lun, mounts);
            // Serve the whole file. It is larger than the LUN if the agent stopped while growing it, and initiators may
            // have written to the extra space.
            long bytes = Math.max(lun.bytes(), AllocatedFiles.bytes(file));
            disks.put(lun.number(), new Disk(file.toString(), lun.serial(), true, bytes));
        }
        SortedSet<String> access = new TreeSet<>(target.initiators());
        if (!target.clients().isEmpty()) {
            access.addAll(target.clients());
            access.add(INSIDE);
        } else if (target.initiators().isEmpty()) {
            access.add(EVERYONE);
        }
        return new ServedTarget(
                target.id(),
                target.iqn(),
                disks,
                access,
                new TreeSet<>(target.chapUser().stream().toList()));
    }

    boolean admits(Login login) {
        return access.contains(EVERYONE)
                || access.contains(login.initiator())
                || access.stream()
                        .anyMatch(entry ->
                                ClientAddresses.covers(entry, login.address()).orElse(false));
    }

    static int countDisks(List<ServedTarget> targets) {
        return targets.stream().mapToInt(target -> target.disks().size()).sum();
    }

    /** Serialises the targets in a canonical order. */
    static String text(List<ServedTarget> targets) {
        return Json.text(targets.stream()
                .sorted(Comparator.comparingInt(ServedTarget::id))
                .toList());
    }

    /** @param text the result of {@link #text}, from a checkpoint */
    static List<ServedTarget> read(String text) throws HostException {
        return Io.TERSE.get(
                "cannot read the checkpoint of the iSCSI targets",
                () -> Json.MAPPER.readValue(text, new TypeReference<List<ServedTarget>>() {}));
    }

    static Path file(IscsiTarget target, Lun lun, Map<String, String> mounts) throws HostException {
        String mount = mounts.get(lun.volume());
        if (mount == null) {
            throw new HostException("LUN " + lun.number() + " of target " + target.name() + " is on volume "
                    + lun.volume() + ", which is not mounted by this plan (mounted volumes: " + mounts.keySet()
                    + "); run: sfo target list");
        }
        return Path.of(mount, lun.path());
    }

    /** Parses tgtd's list of targets, and adds the current sizes of their files. */
    static List<ServedTarget> parse(String shown) throws HostException {
        List<ServedTarget> targets = new ArrayList<>();
        String section = "";
        Map<String, String> lun = new TreeMap<>();
        for (String line : (shown + "\nTarget 0: end").lines().toList()) {
            Matcher target = TARGET.matcher(line);
            Matcher field = FIELD.matcher(line);
            if (target.matches() || line.startsWith("        LUN: ") || line.startsWith("    Account")) {
                keep(targets, lun);
                lun = new TreeMap<>();
            }
            if (target.matches()) {
                targets.add(new ServedTarget(Integer.parseInt(target.group(1)), target.group(2)));
            } else if (line.matches("    \\S.*")) {
                section = line.strip();
            } else if (section.equals("LUN information:") && field.matches()) {
                lun.put(field.group(1), field.group(2).strip());
            } else if (section.equals("Account information:") && !line.isBlank()) {
                targets.get(targets.size() - 1).accounts().add(line.strip());
            } else if (section.equals("ACL information:") && !line.isBlank()) {
                targets.get(targets.size() - 1).access().add(line.strip());
            }
        }
        targets.remove(targets.size() - 1);
        return targets;
    }

    private static void keep(List<ServedTarget> targets, Map<String, String> lun) throws HostException {
        // LUN 0 is tgtd's controller, not a disk.
        if (lun.getOrDefault("Type", "").equals("disk")) {
            String path = lun.getOrDefault("Backing store path", "");
            Disk disk = new Disk(
                    path,
                    lun.getOrDefault("SCSI SN", ""),
                    lun.getOrDefault("Backing store flags", "").contains("sync"),
                    servedBytes(Path.of(path), lun.getOrDefault("Size", "")));
            targets.get(targets.size() - 1).disks().put(Integer.parseInt(lun.getOrDefault("LUN", "0")), disk);
        }
    }

    /**
     * The size that tgtd serves. This is the file's exact size, unless the file has grown since tgtd opened it. In that
     * case it is the size that tgtd reports, which is rounded to MB.
     */
    private static long servedBytes(Path file, String shown) throws HostException {
        long bytes = AllocatedFiles.bytes(file);
        Matcher size = MEGABYTES.matcher(shown);
        long served = size.lookingAt() ? Long.parseLong(size.group(1)) * 1_000_000 : bytes;
        return served + 500_000 <= bytes ? served : bytes;
    }

    /** Whether any LUN has a different size in {@code other}. Resizing a LUN requires ending the target's sessions. */
    boolean isResizedIn(ServedTarget other) {
        return disks.entrySet().stream().anyMatch(entry -> {
            Disk disk = entry.getValue();
            Disk wanted = other.disks.getOrDefault(entry.getKey(), disk);
            return wanted.serial().equals(disk.serial()) && wanted.bytes() != disk.bytes();
        });
    }

    /** Parses the connections from tgtd's list of targets. */
    static List<Login> logins(String shown) {
        List<Login> logins = new ArrayList<>();
        int target = 0;
        long session = 0;
        int connection = 0;
        String initiator = "";
        for (String line : shown.lines().toList()) {
            Matcher next = TARGET.matcher(line);
            if (next.matches()) {
                target = Integer.parseInt(next.group(1));
            } else if (line.startsWith("        I_T nexus: ")) {
                session = Long.parseLong(line.substring(line.indexOf(':') + 1).strip());
            } else if (line.startsWith("            Connection: ")) {
                connection =
                        Integer.parseInt(line.substring(line.indexOf(':') + 1).strip());
            } else if (line.startsWith("            Initiator: ")) {
                initiator = line.strip().split(" ", -1)[1];
            } else if (line.startsWith("                IP Address:")) {
                logins.add(new Login(
                        target,
                        session,
                        connection,
                        initiator,
                        line.substring(line.indexOf(':') + 1).strip()));
            }
        }
        return logins;
    }
}
