package sfo.agent.rules.health;

import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import sfo.protocol.model.Fault;

/**
 * The escalating response to a fault on the active appliance: first repair it in place, then hand the group over, and
 * finally stop trying.
 */
public final class Ladder {
    public static final int MOST_REPAIRS = 3;
    /** Repairs of one resource count against the limit for this long. */
    public static final Duration REPAIR_WINDOW = Duration.ofMinutes(5);
    /** A hang is reported after about 8 s. A storage daemon gets this much longer, because its restart needs a resync. */
    public static final Duration HANG_GRACE = Duration.ofSeconds(17);

    /** Together with the report's delay, this exceeds the 7 s for which a server's disk retries a bad sector. */
    public static final Duration DISK_HANG_GRACE = Duration.ofSeconds(1);
    /** For a server that may only be slow. The probes report one that does nothing at all as failed. */
    public static final Duration SERVER_HANG_GRACE = Duration.ofSeconds(12);
    /**
     * How long to wait before acting on a link fault. A link may flap, and when a switch fails, the members' links do
     * not go down at the same instant.
     */
    public static final Duration LINK_GRACE = Duration.ofSeconds(3);

    /** An owner that has served nothing for this long reports that as a fault, even if no probe has failed. */
    public static final Duration STALL = Duration.ofSeconds(15);

    /** How often the host is compared with the served plan. */
    public static final Duration INSPECTION = Duration.ofSeconds(60);

    /** The inspection interval while inspections keep finding a problem. */
    public static final Duration REINSPECTION = Duration.ofSeconds(5);

    private Ladder() {}

    public enum Rung {
        WAIT,
        REPAIR,
        /** Hand over if the standby is healthier, and otherwise act as for {@link #STOP}. */
        HAND_OVER,
        STOP
    }

    /**
     * @param age how long the fault has been reported without a break
     * @param repairs how often its resource was repaired within {@link #REPAIR_WINDOW}
     */
    public static Rung rung(Fault fault, Duration age, int repairs) {
        Rung rung = switch (fault.kind()) {
            case DISK, OUTDATED, DETACHED, MEDIA, LINK -> Rung.HAND_OVER;
            case DAEMON, SERVER -> repairs < MOST_REPAIRS ? Rung.REPAIR : Rung.HAND_OVER;
            // A file system that hangs while its storage works is frozen. It cannot be unmounted, so do not attempt a
            // repair or a handover.
            case VOLUME -> fault.hangs() ? Rung.STOP : repairs < MOST_REPAIRS ? Rung.REPAIR : Rung.HAND_OVER;
            case DAMAGE, ERRORS, STORAGE, UNWRITABLE, UNKNOWN, OTHER -> Rung.STOP;
        };
        return rung != Rung.STOP && age.compareTo(grace(fault)) < 0 ? Rung.WAIT : rung;
    }

    private static Duration grace(Fault fault) {
        if (fault.hangs()) {
            return switch (fault.kind()) {
                case SERVER -> SERVER_HANG_GRACE;
                case DISK -> DISK_HANG_GRACE;
                default -> HANG_GRACE;
            };
        }
        return fault.kind() == Fault.Kind.LINK ? LINK_GRACE : Duration.ZERO;
    }

    /**
     * Whether the fault rules out inspections: resources on failed storage cannot be restarted, and inspecting them may
     * hang.
     */
    public static boolean barsInspection(Fault fault) {
        return (fault.isOfStorage() && fault.isOutage()) || fault.hangs() || fault.kind() == Fault.Kind.DAMAGE;
    }

    /**
     * The fault to handle first. Storage faults come before server faults, because the servers depend on the storage.
     */
    public static Optional<Fault> cause(List<Fault> faults) {
        List<Fault.Kind> order = List.of(
                Fault.Kind.DAMAGE,
                Fault.Kind.DISK,
                Fault.Kind.OUTDATED,
                Fault.Kind.DAEMON,
                Fault.Kind.VOLUME,
                Fault.Kind.SERVER,
                Fault.Kind.LINK,
                Fault.Kind.DETACHED,
                Fault.Kind.MEDIA,
                Fault.Kind.OTHER);
        return faults.stream()
                .filter(fault -> order.contains(fault.kind()))
                .min(Comparator.comparingInt(fault -> order.indexOf(fault.kind())));
    }

    /**
     * Whether the fault is local to one appliance, so that the standby's probes can rule it out there. Any other fault
     * may recur wherever the group runs, so it must not trigger a move back to the previous appliance.
     */
    public static boolean staysBehind(Fault fault) {
        return Set.of(Fault.Kind.DISK, Fault.Kind.OUTDATED, Fault.Kind.DETACHED, Fault.Kind.MEDIA, Fault.Kind.LINK)
                .contains(fault.kind());
    }

    /** Whether this fault of the standby makes a handover pointless, given the owner's faults. */
    public static boolean barsHandover(Fault ofStandby, List<Fault> ofOwner) {
        return switch (ofStandby.kind()) {
            case MEDIA, STORAGE -> ofOwner.stream().noneMatch(Fault::isOutage);
            default -> true;
        };
    }
}
