package sfo.ops.iscsi;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import java.util.zip.CRC32;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.api.Io;
import sfo.ops.api.Lack;
import sfo.ops.exec.Poll;
import sfo.ops.iscsi.ServedTarget.Disk;

/**
 * Configures a group's targets in LIO, the kernel's iSCSI server, through configfs. A target's alias marks it as the
 * group's; the host's own targets are never touched. Any method may block on a hung disk. A portal is created in the
 * calling thread's network namespace.
 */
final class LioTargets {
    /** The standard layout of the kernel's Documentation/target, which {@code targetcli} also uses. */
    static final Path ROOT = Path.of("/sys/kernel/config/target");

    private static final Path TARGETS = ROOT.resolve("iscsi");
    private static final String ALIAS = "simple-failover ";
    private static final String EVERYONE = "ALL";
    private static final Duration SESSION_CLOSING = Duration.ofMinutes(1);
    private static final Poll SESSION_POLL = Poll.every(Duration.ofMillis(5));
    /** Parses a backstore's {@code info}. By default, its mode is O_DSYNC and it has no write cache. */
    private static final Pattern INFO = Pattern.compile("File: (.*?)\\s+Size: (\\d+)\\s+Mode: (\\S+)");

    private final String group;
    private final Path disks;

    LioTargets(String group) {
        this.group = group;
        CRC32 sum = new CRC32();
        sum.update(group.getBytes(StandardCharsets.UTF_8));
        // A high number avoids the host's own backstores, which count from 0.
        this.disks = ROOT.resolve("core/fileio_" + (sum.getValue() | 1L << 31));
    }

    /** All of the group's targets, including incomplete ones. */
    List<ServedTarget> all() throws HostException {
        List<ServedTarget> all = new ArrayList<>();
        for (Path target : folders(TARGETS)) {
            String alias = alias(target);
            if (isOurs(alias)) {
                all.add(read(target, Integer.parseInt(alias.substring(alias.lastIndexOf(' ') + 1))));
            }
        }
        return all;
    }

    private ServedTarget read(Path target, int id) throws HostException {
        Path portalGroup = target.resolve("tpgt_1");
        SortedMap<Integer, Disk> served = new TreeMap<>();
        for (Path lun : folders(portalGroup.resolve("lun"))) {
            for (Path disk : links(lun)) {
                served.put(number(lun), disk(disk));
            }
        }
        SortedSet<String> access = new TreeSet<>();
        if (read(portalGroup.resolve("attrib/generate_node_acls")).equals("1")) {
            access.add(EVERYONE);
        } else {
            folders(portalGroup.resolve("acls")).forEach(who -> access.add(name(who)));
        }
        SortedSet<String> accounts = new TreeSet<>();
        if (read(portalGroup.resolve("attrib/authentication")).equals("1")) {
            accounts.add(read(portalGroup.resolve("auth/userid")));
        }
        return new ServedTarget(id, name(target), served, access, accounts);
    }

    /** The initiators that have a session. */
    List<String> initiators(ServedTarget target) throws HostException {
        Path portalGroup = TARGETS.resolve(target.iqn()).resolve("tpgt_1");
        List<String> names = new ArrayList<>(read(portalGroup.resolve("dynamic_sessions"))
                .replace("\0", "")
                .lines()
                .filter(line -> !line.isBlank())
                .toList());
        for (Path acl : folders(portalGroup.resolve("acls"))) {
            if (read(acl.resolve("info")).startsWith("InitiatorName:")) {
                names.add(name(acl));
            }
        }
        return names;
    }

    private static Disk disk(Path disk) throws HostException {
        Matcher info = INFO.matcher(read(disk.resolve("info")));
        boolean known = info.find();
        return new Disk(
                known ? info.group(1) : "",
                serial(disk),
                known && info.group(3).equals("O_DSYNC"),
                known ? Long.parseLong(info.group(2)) : -1);
    }

    private static String serial(Path disk) throws HostException {
        String shown = read(disk.resolve("wwn/vpd_unit_serial"));
        return shown.substring(shown.indexOf(':') + 1).strip();
    }

    /** Whether the target looks as if {@link #make} had been interrupted before it set the alias. */
    boolean isUnfinished(String iqn) throws HostException {
        Path portalGroup = TARGETS.resolve(iqn).resolve("tpgt_1");
        for (String part : List.of("np", "lun", "acls")) {
            if (!folders(portalGroup.resolve(part)).isEmpty()) {
                return false;
            }
        }
        return folders(TARGETS.resolve(iqn)).stream()
                .allMatch(folder -> folder.equals(portalGroup) || !name(folder).startsWith("tpgt_"));
    }

    /** Reports the IQNs that the host or another group already uses. An IQN is unique within a kernel. */
    List<Lack> taken(List<String> iqns) throws HostException {
        List<Lack> taken = new ArrayList<>();
        for (String iqn : iqns) {
            String alias = alias(TARGETS.resolve(iqn));
            if (!isOurs(alias) && !isUnfinished(iqn)) {
                String rename = "recreate the group's target with a different --iqn";
                taken.add(
                        alias.startsWith(ALIAS)
                                ? new Lack(
                                        "target " + iqn + " is already served on this appliance for group "
                                                + alias.split(" ")[1],
                                        rename)
                                : new Lack(
                                        "target " + iqn + " already exists in this host's own iSCSI configuration",
                                        "targetcli /iscsi delete " + iqn + ", or " + rename));
            }
        }
        return taken;
    }

    private static String alias(Path target) throws HostException {
        return read(target.resolve("tpgt_1/param/TargetAlias"));
    }

    private boolean isOurs(String alias) {
        return alias.startsWith(ALIAS + group + " ");
    }

    /** Whether the target and all its LUNs are available on each of the portals. */
    boolean isOpen(ServedTarget target, Collection<String> portals) throws HostException {
        Path portalGroup = TARGETS.resolve(target.iqn()).resolve("tpgt_1");
        for (Path acl : folders(portalGroup.resolve("acls"))) {
            for (Integer lun : target.disks().keySet()) {
                if (links(acl.resolve("lun_" + lun)).isEmpty()) {
                    return false;
                }
            }
        }
        return read(portalGroup.resolve("enable")).equals("1")
                && folders(portalGroup.resolve("np")).stream()
                        .map(LioTargets::name)
                        .collect(Collectors.toSet())
                        .equals(Set.copyOf(portals));
    }

    /**
     * Creates a target whose name is not {@link #taken}. It is enabled last, so that no initiator sees it with missing
     * LUNs.
     */
    void make(
            ServedTarget target, Collection<String> portals, Map<String, String> secrets, LioReservations reservations)
            throws HostException {
        Path folder = TARGETS.resolve(target.iqn());
        Path portalGroup = folder.resolve("tpgt_1");
        remove(target.iqn());
        folder(TARGETS);
        folder(folder);
        folder(portalGroup);
        write(portalGroup.resolve("param/TargetAlias"), ALIAS + group + " " + target.id());
        change(new ServedTarget(target.id(), target.iqn()), target, reservations);
        write(portalGroup.resolve("attrib/demo_mode_write_protect"), "0");
        write(portalGroup.resolve("attrib/authentication"), target.accounts().isEmpty() ? "0" : "1");
        for (String user : target.accounts()) {
            account(portalGroup, user, secrets);
        }
        setAccess(target, secrets, reservations);
        for (String portal : portals) {
            folder(portalGroup.resolve("np").resolve(portal));
        }
        write(portalGroup.resolve("enable"), "1");
    }

    /**
     * Whether {@link #change} and {@link #setAccess} can make the change without recreating the target. They cannot
     * restrict a target that was open to everyone, because the kernel keeps a hidden ACL for each initiator that it has
     * seen.
     */
    static boolean canChange(ServedTarget from, ServedTarget to) {
        return from.id() == to.id()
                && from.iqn().equals(to.iqn())
                && from.accounts().equals(to.accounts())
                && !from.isResizedIn(to)
                && (!from.access().contains(EVERYONE) || to.access().contains(EVERYONE));
    }

    /** Adds and removes ACLs. Removing one ends its initiator's sessions. */
    void setAccess(ServedTarget target, Map<String, String> secrets, LioReservations reservations)
            throws HostException {
        Path portalGroup = TARGETS.resolve(target.iqn()).resolve("tpgt_1");
        SortedSet<String> missing = new TreeSet<>(target.access());
        boolean everyone = missing.remove(EVERYONE);
        if (everyone) {
            // Create ACLs for the registered initiators now. The kernel enforces a reservation only once its holder has
            // an ACL, so other initiators could otherwise write until the holder logs in.
            missing.addAll(reservations.initiators(target));
        }
        for (Path acl : folders(portalGroup.resolve("acls"))) {
            if (!missing.remove(name(acl)) && !everyone) {
                for (Integer lun : target.disks().keySet()) {
                    unlink(acl.resolve("lun_" + lun));
                }
                delete(acl);
            }
        }
        for (String who : missing) {
            Path acl = folder(portalGroup.resolve("acls").resolve(who));
            for (String user : target.accounts()) {
                account(acl, user, secrets);
            }
            for (Integer lun : target.disks().keySet()) {
                admit(acl, portalGroup, lun);
            }
        }
        write(portalGroup.resolve("attrib/generate_node_acls"), everyone ? "1" : "0");
        write(portalGroup.resolve("attrib/cache_dynamic_acls"), everyone ? "1" : "0");
    }

    private static void account(Path of, String user, Map<String, String> secrets) throws HostException {
        write(of.resolve("auth/userid"), user);
        write(of.resolve("auth/password"), secrets.getOrDefault(user, ""));
    }

    private static void admit(Path acl, Path portalGroup, int lun) throws HostException {
        link(folder(acl.resolve("lun_" + lun)), portalGroup.resolve("lun/lun_" + lun));
    }

    /** Changes an existing target's LUNs without interrupting the unchanged ones. */
    void change(ServedTarget from, ServedTarget to, LioReservations reservations) throws HostException {
        Path portalGroup = TARGETS.resolve(to.iqn()).resolve("tpgt_1");
        for (Map.Entry<Integer, Disk> entry : from.disks().entrySet()) {
            if (!entry.getValue().equals(to.disks().get(entry.getKey()))) {
                removeLun(portalGroup, portalGroup.resolve("lun/lun_" + entry.getKey()));
                removeDisk(disks.resolve(disk(to.id(), entry.getKey())));
            }
        }
        for (Map.Entry<Integer, Disk> entry : to.disks().entrySet()) {
            Disk disk = entry.getValue();
            if (!disk.equals(from.disks().get(entry.getKey()))) {
                Path made = disks.resolve(disk(to.id(), entry.getKey()));
                delete(made); // An interrupted attempt may have left this backstore.
                folder(disks);
                folder(made);
                write(made.resolve("control"), "fd_dev_name=" + disk.path() + ",fd_dev_size=" + disk.bytes());
                write(made.resolve("wwn/vpd_unit_serial"), disk.serial());
                write(made.resolve("wwn/vendor_id"), "SFO");
                write(made.resolve("wwn/product_id"), "MIRRORED");
                write(made.resolve("enable"), "1");
                // Make the kernel store every registration, even if the initiator does not ask for that.
                write(made.resolve("attrib/force_pr_aptpl"), "1");
                reservations.link(disk.serial());
                for (String registration : reservations.registrations(disk.serial())) {
                    write(made.resolve("pr/res_aptpl_metadata"), registration);
                }
                link(folder(portalGroup.resolve("lun/lun_" + entry.getKey())), made);
                for (Path acl : folders(portalGroup.resolve("acls"))) {
                    admit(acl, portalGroup, entry.getKey());
                }
            }
        }
    }

    private static String disk(int target, int lun) {
        return target + "-" + lun;
    }

    /** Removes a target and its sessions. Its backstores are left for {@link #removeDisks}. */
    void remove(String iqn) throws HostException {
        Path portalGroup = TARGETS.resolve(iqn).resolve("tpgt_1");
        if (Files.isDirectory(portalGroup)) {
            if (read(portalGroup.resolve("enable")).equals("1")) {
                write(portalGroup.resolve("enable"), "0");
            }
            for (Path portal : folders(portalGroup.resolve("np"))) {
                delete(portal);
            }
            awaitSessionsClosed(portalGroup);
            for (Path lun : folders(portalGroup.resolve("lun"))) {
                removeLun(portalGroup, lun);
            }
            for (Path acl : folders(portalGroup.resolve("acls"))) {
                delete(acl);
            }
            delete(portalGroup);
        }
        delete(TARGETS.resolve(iqn));
    }

    /**
     * Waits until the kernel has freed every session of a disabled target. Disabling does not wait for a session that was
     * already closing, and the kernel can crash if that session's portal group is removed first.
     */
    private static void awaitSessionsClosed(Path portalGroup) throws HostException {
        Path count = portalGroup.resolveSibling("fabric_statistics/iscsi_instance/sessions");
        if (!SESSION_POLL.within(
                Call.within(SESSION_CLOSING), () -> read(count).equals("0") || !Files.isDirectory(portalGroup))) {
            throw new HostException(
                    "the kernel iSCSI server has not closed the sessions of " + portalGroup + "; see: dmesg");
        }
    }

    private static void removeLun(Path portalGroup, Path lun) throws HostException {
        for (Path acl : folders(portalGroup.resolve("acls"))) {
            unlink(acl.resolve(name(lun)));
        }
        unlink(lun);
    }

    /** Removes a directory and the links in it. */
    private static void unlink(Path folder) throws HostException {
        for (Path link : links(folder)) {
            delete(link);
        }
        delete(folder);
    }

    /** Whether any backstore still holds a file open, even without a target. */
    boolean hasDisks() throws HostException {
        return !folders(disks).isEmpty();
    }

    /** Removes the group's backstores, which closes their files. Skips the targets whose IDs are in {@code but}. */
    void removeDisks(Collection<Integer> but) throws HostException {
        for (Path disk : folders(disks)) {
            String name = name(disk);
            if (!but.contains(Integer.valueOf(name.substring(0, name.indexOf('-'))))) {
                removeDisk(disk);
            }
        }
        if (folders(disks).isEmpty()) {
            delete(disks);
        }
    }

    private static void removeDisk(Path disk) throws HostException {
        LioReservations.unlink(serial(disk));
        delete(disk);
    }

    private static int number(Path lun) {
        return Integer.parseInt(name(lun).substring("lun_".length()));
    }

    private static String name(Path path) {
        return String.valueOf(path.getFileName());
    }

    private static List<Path> folders(Path in) throws HostException {
        return list(in, path -> Files.isDirectory(path, LinkOption.NOFOLLOW_LINKS));
    }

    private static List<Path> links(Path in) throws HostException {
        return list(in, Files::isSymbolicLink);
    }

    private static List<Path> list(Path in, Predicate<Path> wanted) throws HostException {
        if (!Files.isDirectory(in)) {
            return List.of();
        }
        try (Stream<Path> all = Files.list(in)) {
            return all.filter(wanted).sorted().toList();
        } catch (IOException e) {
            throw new HostException("cannot list " + in + ": " + e, e);
        }
    }

    /** The trimmed content; empty if the file does not exist. */
    private static String read(Path file) throws HostException {
        try {
            return Files.readString(file).strip();
        } catch (IOException e) {
            if (!Files.exists(file)) {
                return ""; // Another group may remove its target at any time.
            }
            throw new HostException("cannot read " + file + ": " + e, e);
        }
    }

    private static void write(Path file, String value) throws HostException {
        // Do not quote the value, which may be a secret.
        Io.TYPED.run(
                "the kernel iSCSI server rejected a write to " + file,
                () -> Files.writeString(file, value, StandardOpenOption.WRITE));
    }

    private static Path folder(Path folder) throws HostException {
        return Io.TYPED.get(
                "the kernel iSCSI server failed to create " + folder, () -> Files.createDirectories(folder));
    }

    private static void link(Path in, Path to) throws HostException {
        Io.TYPED.run(
                "the kernel iSCSI server failed to link " + to + " into " + in,
                () -> Files.createSymbolicLink(in.resolve("it"), to));
    }

    private static void delete(Path path) throws HostException {
        Io.TYPED.run("the kernel iSCSI server failed to remove " + path, () -> Files.deleteIfExists(path));
    }
}
