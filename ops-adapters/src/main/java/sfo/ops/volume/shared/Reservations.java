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
import sfo.ops.exec.ToolOutput;
import sfo.ops.exec.Tools;

/**
 * SCSI-3 persistent reservations on shared disks. The disk itself rejects writes from every unregistered host, even if
 * that host believes it is still active. An appliance with a higher claim can therefore take over a disk without the
 * previous owner's cooperation.
 */
final class Reservations {
    /**
     * The reservation type Write Exclusive, Registrants Only. It lets other hosts read the disk, as their kernels and
     * agents need to.
     */
    private static final String TYPE = "--prout-type=5";

    private static final String TOOL = "sg_persist";
    /**
     * The exit codes of sg3-utils for a disk that does not support reservations. Codes above 50 are 50 plus an errno,
     * here EINVAL and ENOTTY.
     */
    private static final Set<Integer> NOT_OFFERED = Set.of(5, 9, 50 + 22, 50 + 25);

    private static final int CONFLICT = 24;
    /**
     * The exit code for a SCSI unit attention: the disk reported an event instead of running the command. Each host
     * gets this report once.
     */
    private static final int UNIT_ATTENTION = 6;

    private static final int MAX_UNIT_ATTENTIONS = 5;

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
     * @param tool the {@code sg_persist} executable
     * @param blocks the sysfs directory of block devices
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

    /** Why the disk cannot block writes from other hosts; empty if it can. */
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
        Output output = run(device, call, "--in", "--report-capabilities");
        if (NOT_OFFERED.contains(output.exit())) {
            return Optional.of("the disk does not support persistent reservations (SCSI-3)");
        }
        Matcher outlives = OUTLIVES_POWER.matcher(need(device, output));
        if (!outlives.find()) {
            throw unexpectedOutput(device, output.out());
        }
        return outlives.group(1).equals("1")
                ? Optional.empty()
                : Optional.of("the disk does not keep reservations across a power loss");
    }

    /**
     * The registered keys, whose hosts may write to the reserved disk.
     *
     * @param like any key of this volume, used to recognize its other keys
     * @throws HostException if the query fails, or a registered key does not belong to this volume
     */
    Set<ReservationKey> registered(Path device, ReservationKey like, Call call) throws HostException {
        String output = need(device, run(device, call, "--in", "--read-keys"));
        Matcher found = KEYS.matcher(output);
        if (!found.find()) {
            throw unexpectedOutput(device, output);
        }
        List<String> each =
                KEY.matcher(found.group(2)).results().map(it -> it.group(1)).toList();
        if (!found.group(1).equals(each.isEmpty() ? "there are NO" : String.valueOf(each.size()))) {
            throw unexpectedOutput(device, output);
        }
        Set<ReservationKey> keys = new HashSet<>();
        each.forEach(key -> keys.add(key(key)));
        for (ReservationKey key : keys) {
            if (!key.isOfSameVolume(like)) {
                throw new HostException(device + " is reserved by key " + key
                        + ", which does not belong to this volume: another host or group uses the disk. If it is no longer in use, run: "
                        + clearCommand(device));
            }
        }
        return keys;
    }

    /** The key that holds the reservation. */
    private Optional<ReservationKey> holder(Path device, Call call) throws HostException {
        String output = need(device, run(device, call, "--in", "--read-reservation"));
        Matcher found = HOLDER.matcher(output);
        if (!found.find()) {
            throw unexpectedOutput(device, output);
        }
        return Optional.ofNullable(found.group(1)).map(Reservations::key);
    }

    private static ReservationKey key(String digits) {
        return new ReservationKey(Long.parseUnsignedLong(digits, 16));
    }

    /** The command with which an administrator clears all reservations. */
    private static String clearCommand(Path device) {
        return "sg_persist --out --register-ignore --param-sark=1 " + device
                + " && sg_persist --out --clear --param-rk=1 " + device;
    }

    /** Describes the reservation if its key is not one of {@code own}. */
    Optional<String> takenFrom(Path device, List<ReservationKey> own, Call call) throws HostException {
        return holder(device, call)
                .filter(holder -> !own.contains(holder))
                .map(holder -> device + " is reserved by " + holder.words() + " and rejects writes from this host");
    }

    /**
     * Reserves a disk that supports reservations. Hosts with lower claims can no longer write, and their pending writes
     * are aborted.
     *
     * @param own the keys under which this host may have the disk mounted, including {@code key}; empty if it does not
     *     have the disk
     * @throws HostException if a command fails, another host has registered an equal or higher claim, or the disk was
     *     taken from this host
     */
    void take(Path device, ReservationKey key, List<ReservationKey> own, Call call) throws HostException {
        Set<ReservationKey> known = lower(device, key, own, call);
        Optional<ReservationKey> has = own.stream().filter(known::contains).findFirst();
        if (has.isEmpty() && !own.isEmpty()) {
            // If another host took the disk, the local mount is stale and must never write again.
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
                // Fails with a conflict if another host has taken the disk meanwhile.
                register(device, has.get(), key.toString(), call);
            }
            // Read the keys again, because the registrations may have changed.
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
                    // Release the key, because a leftover registration would allow writes.
                    release(device, key, call);
                } catch (HostException left) {
                    e.addSuppressed(left);
                }
            }
            throw e;
        }
    }

    /**
     * Returns all registered keys.
     *
     * @throws HostException unless every other host's key is lower than {@code key}
     */
    private Set<ReservationKey> lower(Path device, ReservationKey key, List<ReservationKey> own, Call call)
            throws HostException {
        Set<ReservationKey> known = registered(device, key, call);
        for (ReservationKey other : known) {
            if (other.generation() >= key.generation() && !other.equals(key) && !own.contains(other)) {
                throw new HostException(device + " is reserved by " + other.words() + ", which is not lower than "
                        + key.words()
                        + ", so the reservation is refused; to find the active appliance, run: sfo status. If no host has the disk mounted, run: "
                        + clearCommand(device));
            }
        }
        return known;
    }

    private void preempt(Path device, ReservationKey key, ReservationKey other, Call call) throws HostException {
        Output output =
                run(device, call, "--out", "--preempt-abort", TYPE, "--param-rk=" + key, "--param-sark=" + other);
        boolean gone =
                output.exit() == CONFLICT && !registered(device, key, call).contains(other);
        if (!gone) {
            need(device, output);
        }
    }

    /**
     * Gives up this host's claim on the disk. The disk stays reserved under a placeholder key until the next claim,
     * because a preempted host may still be running with a stale mount.
     */
    void release(Path device, ReservationKey key, Call call) throws HostException {
        if (holder(device, call).equals(Optional.of(key))) {
            register(device, key, key.released().toString(), call);
        } else {
            leave(device, key, call);
        }
    }

    /** Unregisters this host's key if it is registered, which also ends its reservation. */
    void leave(Path device, ReservationKey key, Call call) throws HostException {
        Output output = registering(device, key, "0", call);
        if (output.exit() != CONFLICT) {
            need(device, output);
        }
    }

    private void register(Path device, ReservationKey was, String is, Call call) throws HostException {
        need(device, registering(device, was, is, call));
    }

    /**
     * Replaces this host's registered key. Always sets APTPL, because the last registration decides whether all
     * registrations survive a power loss.
     */
    private Output registering(Path device, ReservationKey was, String is, Call call) throws HostException {
        return run(device, call, "--out", "--register", "--param-aptpl", "--param-rk=" + was, "--param-sark=" + is);
    }

    private void out(Path device, Call call, String... words) throws HostException {
        List<String> all = new ArrayList<>(List.of("--out"));
        all.addAll(List.of(words));
        need(device, run(device, call, all.toArray(String[]::new)));
    }

    private Output run(Path device, Call call, String... words) throws HostException {
        // Open the device read-only, or udev reads it after each command. LIO deadlocks if a preemption aborts such a
        // read on the same connection.
        List<String> argv = new ArrayList<>(List.of(tool, "--no-inquiry", "--readonly"));
        argv.addAll(List.of(words));
        argv.add(device.toString());
        Output output = exec.run(call, argv, "");
        for (int told = 1; told < MAX_UNIT_ATTENTIONS && output.exit() == UNIT_ATTENTION; told++) {
            output = exec.run(call, argv, "");
        }
        return output;
    }

    private static String need(Path device, Output output) throws HostException {
        if (!output.ok()) {
            throw new HostException("cannot determine the reservation of " + device + ": " + TOOL + " exited with "
                    + output.exit() + (output.exit() == CONFLICT ? " (reserved by another host)" : "") + ": "
                    + ToolOutput.summary(output.out() + output.err()));
        }
        return output.out();
    }

    private static HostException unexpectedOutput(Path device, String output) {
        return new HostException("cannot determine the reservation of " + device + ": " + TOOL + " printed \""
                + output.strip() + "\"; expected the output format of sg3-utils 1.46");
    }
}
