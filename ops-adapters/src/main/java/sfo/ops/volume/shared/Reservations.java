package sfo.ops.volume.shared;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.api.Lack;
import sfo.ops.exec.Exec;
import sfo.ops.exec.Exec.Output;
import sfo.ops.exec.Tools;

/**
 * SCSI-3 persistent reservations on shared disks. The disk itself rejects writes from every unregistered host, whatever
 * state that host assumes. A higher claim can therefore take over a disk without the cooperation of the appliance that
 * has the lower one.
 */
final class Reservations {
    /** Write exclusive, registrants only: others may read, as their kernels do, and whoever looks at a replica. */
    private static final String TYPE = "--prout-type=5";

    private static final String TOOL = "sg_persist";
    /** Exit codes of sg3-utils; from 50 on they are errors of the system: EINVAL and ENOTTY of what is no SCSI disk. */
    private static final Set<Integer> NOT_OFFERED = Set.of(5, 9, 50 + 22, 50 + 25);

    private static final int CONFLICT = 24;
    /** What happened to a disk it tells each host once, before it answers it. */
    private static final int UNIT_ATTENTION = 6;

    private static final int TOLD_AT_MOST = 5;

    private static final Pattern OUTLIVES_POWER = Pattern.compile("\\(PTPL_C\\): ([01])\\s");
    private static final Pattern KEYS = Pattern.compile(
            "PR generation=0x\\p{XDigit}+, (there are NO|\\d+) registered reservation keys?(?: follows?:)?((?:\\s+0x\\p{XDigit}{1,16})*)\\s*$");
    private static final Pattern KEY = Pattern.compile("0x(\\p{XDigit}+)");
    private static final Pattern HOLDER = Pattern.compile(
            "PR generation=0x\\p{XDigit}+, (?:there is NO reservation held|Reservation follows:\\s+Key=0x(\\p{XDigit}{1,16})\\s)");

    private final Exec exec;
    private final String tool;
    private final Path blocks;

    Reservations(Exec exec) {
        this(exec, TOOL, Path.of("/sys/class/block"));
    }

    /**
     * @param tool what is started for {@code sg_persist}
     * @param blocks has what the kernel tells of each block device
     */
    Reservations(Exec exec, String tool, Path blocks) {
        this.exec = exec;
        this.tool = tool;
        this.blocks = blocks;
    }

    /** The sysfs directory of block devices. */
    Path blocks() {
        return blocks;
    }

    static List<Lack> lacks() {
        return Tools.lacks(Map.of(TOOL, "sg3-utils"), false);
    }

    /** Why that disk cannot keep others from writing to it; empty if it can. */
    Optional<String> lacking(Path device, Call call) throws HostException {
        String name = String.valueOf(device.getFileName());
        if (name.startsWith("dm-")) {
            return Optional.of(
                    "the disk is a device-mapper device, and each underlying disk would need its own reservation");
        }
        if (Files.exists(blocks.resolve(name).resolve("partition"))) {
            return Optional.of(
                    "the device is a partition, and a reservation would lock other hosts out of the whole disk");
        }
        if (Exec.find(tool).isEmpty()) {
            return Optional.of("the command " + tool + ", which reserves disks, is missing: apt-get install sg3-utils");
        }
        Output said = run(device, call, "--in", "--readonly", "--report-capabilities");
        if (NOT_OFFERED.contains(said.exit())) {
            return Optional.of("the disk does not support persistent reservations (SCSI-3)");
        }
        Matcher outlives = OUTLIVES_POWER.matcher(need(device, said));
        if (!outlives.find()) {
            throw garbage(device, said.out());
        }
        return outlives.group(1).equals("1")
                ? Optional.empty()
                : Optional.of("the disk does not keep reservations across a power loss");
    }

    /**
     * By which keys hosts may write there, should it be reserved.
     *
     * @param like a key of the volume that is on it
     * @throws HostException also if one is not of that volume
     */
    Set<ReservationKey> registered(Path device, ReservationKey like, Call call) throws HostException {
        String said = need(device, run(device, call, "--in", "--readonly", "--read-keys"));
        Matcher found = KEYS.matcher(said);
        if (!found.find()) {
            throw garbage(device, said);
        }
        List<String> each =
                KEY.matcher(found.group(2)).results().map(it -> it.group(1)).toList();
        if (!found.group(1).equals(each.isEmpty() ? "there are NO" : String.valueOf(each.size()))) {
            throw garbage(device, said);
        }
        Set<ReservationKey> keys = new HashSet<>();
        each.forEach(key -> keys.add(key(key)));
        for (ReservationKey key : keys) {
            if (!key.isOfSameVolume(like)) {
                throw new HostException(device + " is reserved by key " + key
                        + ", which does not belong to this volume: another host or group uses the disk. If it is no longer in use, run: "
                        + clearing(device));
            }
        }
        return keys;
    }

    /** By whose key it is reserved. */
    private Optional<ReservationKey> holder(Path device, Call call) throws HostException {
        String said = need(device, run(device, call, "--in", "--readonly", "--read-reservation"));
        Matcher found = HOLDER.matcher(said);
        if (!found.find()) {
            throw garbage(device, said);
        }
        return Optional.ofNullable(found.group(1)).map(Reservations::key);
    }

    private static ReservationKey key(String digits) {
        return new ReservationKey(Long.parseUnsignedLong(digits, 16));
    }

    /** What a person types to make a disk anybody's who reaches it. */
    private static String clearing(Path device) {
        return "sg_persist --out --register-ignore --param-sark=1 " + device
                + " && sg_persist --out --clear --param-rk=1 " + device;
    }

    /** Who took the disk from this host, which had it by one of {@code own}; empty if nobody did. */
    Optional<String> takenFrom(Path device, List<ReservationKey> own, Call call) throws HostException {
        return holder(device, call)
                .filter(holder -> !own.contains(holder))
                .map(holder -> device + " is reserved by " + holder.words() + " and rejects writes from this host");
    }

    /**
     * Reserves a disk that is not {@link #lacking}; hosts with lower claims write nothing there from now on, nor what they
     * have under way.
     *
     * @param own by one of which this host has it already, {@code key} among them, and may have it mounted; empty if it has
     *     it not
     * @throws HostException also if the disk knows a claim that is not lower, or was taken from this host
     */
    void take(Path device, ReservationKey key, List<ReservationKey> own, Call call) throws HostException {
        Set<ReservationKey> known = lower(device, key, own, call);
        Optional<ReservationKey> has = own.stream().filter(known::contains).findFirst();
        if (has.isEmpty() && !own.isEmpty()) {
            // what is mounted here is no longer what is there: it must not be written to ever again
            Optional<String> taken = takenFrom(device, own, call);
            if (taken.isPresent()) {
                throw new HostException(taken.get()
                        + "; the file system mounted here is stale and must be released first; run: sfo status");
            }
        }
        try {
            if (has.isEmpty()) {
                out(device, call, "--register-ignore", "--param-aptpl", "--param-sark=" + key);
            } else if (!has.get().equals(key)) {
                // a conflict if it was taken from this host meanwhile
                register(device, has.get(), key.toString(), call);
            }
            // looked at anew: what this host had registered before, others may have given up
            for (ReservationKey other : lower(device, key, own, call)) {
                if (!other.equals(key)) {
                    preempt(device, key, other, call);
                }
            }
            if (holder(device, call).isEmpty()) {
                out(device, call, "--reserve", TYPE, "--param-rk=" + key);
            }
            Optional<String> taken = takenFrom(device, List.of(key), call);
            if (taken.isPresent()) {
                throw new HostException(taken.get());
            }
        } catch (HostException e) {
            if (has.isEmpty()) {
                try {
                    release(device, key, call); // who is registered may write
                } catch (HostException left) {
                    e.addSuppressed(left);
                }
            }
            throw e;
        }
    }

    /** All keys there. @throws HostException if one of another host is not lower than {@code key} */
    private Set<ReservationKey> lower(Path device, ReservationKey key, List<ReservationKey> own, Call call)
            throws HostException {
        Set<ReservationKey> known = registered(device, key, call);
        for (ReservationKey other : known) {
            if (other.generation() >= key.generation() && !other.equals(key) && !own.contains(other)) {
                throw new HostException(device + " is reserved by " + other.words() + ", which is not lower than "
                        + key.words()
                        + ", so the reservation is refused; to find the active appliance, run: sfo status. If no host has the disk mounted, run: "
                        + clearing(device));
            }
        }
        return known;
    }

    private void preempt(Path device, ReservationKey key, ReservationKey other, Call call) throws HostException {
        Output said = run(device, call, "--out", "--preempt-abort", TYPE, "--param-rk=" + key, "--param-sark=" + other);
        boolean gone = said.exit() == CONFLICT && !registered(device, key, call).contains(other);
        if (!gone) {
            need(device, said);
        }
    }

    /**
     * This host, which may have it by {@code key}, has let go of the disk. It stays reserved until the next claim, whichever:
     * one from whom it was taken may live on, with a file system in memory that is no longer the one on the disk.
     */
    void release(Path device, ReservationKey key, Call call) throws HostException {
        if (holder(device, call).equals(Optional.of(key))) {
            register(device, key, key.released().toString(), call);
        } else {
            leave(device, key, call);
        }
    }

    /** Takes {@code key} of this host from the disk, if it is there, and with it the reservation. */
    void leave(Path device, ReservationKey key, Call call) throws HostException {
        Output said = registering(device, key, "0", call);
        if (said.exit() != CONFLICT) {
            need(device, said);
        }
    }

    private void register(Path device, ReservationKey was, String is, Call call) throws HostException {
        need(device, registering(device, was, is, call));
    }

    /** The last one to register decides for all whether the disk remembers them without power. */
    private Output registering(Path device, ReservationKey was, String is, Call call) throws HostException {
        return run(device, call, "--out", "--register", "--param-aptpl", "--param-rk=" + was, "--param-sark=" + is);
    }

    private void out(Path device, Call call, String... words) throws HostException {
        List<String> all = new ArrayList<>(List.of("--out"));
        all.addAll(List.of(words));
        need(device, run(device, call, all.toArray(String[]::new)));
    }

    private Output run(Path device, Call call, String... words) throws HostException {
        List<String> argv = new ArrayList<>(List.of(tool, "--no-inquiry"));
        argv.addAll(List.of(words));
        argv.add(device.toString());
        Output said = exec.run(call, argv, "");
        for (int told = 1; told < TOLD_AT_MOST && said.exit() == UNIT_ATTENTION; told++) {
            said = exec.run(call, argv, "");
        }
        return said;
    }

    private static String need(Path device, Output said) throws HostException {
        if (!said.ok()) {
            throw new HostException("cannot determine the reservation of " + device + ": " + TOOL + " exited with "
                    + said.exit() + (said.exit() == CONFLICT ? " (reserved by another host)" : "") + ": "
                    + (said.out() + said.err()).strip());
        }
        return said.out();
    }

    private static HostException garbage(Path device, String said) {
        return new HostException("cannot determine the reservation of " + device + ": " + TOOL + " printed \""
                + said.strip() + "\"; expected the output format of sg3-utils 1.46");
    }
}
