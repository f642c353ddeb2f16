package sfo.ops.volume.drbd;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.exec.Exec;
import sfo.ops.volume.SplitBrainCopy;
import sfo.ops.volume.state.MirrorRecord;
import sfo.ops.volume.state.RecordFile;
import sfo.protocol.model.MirrorState;
import sfo.protocol.model.MirrorState.Role;
import sfo.protocol.model.Reason;
import sfo.protocol.model.ReasonCode;
import sfo.protocol.model.Volume;

/**
 * One DRBD volume on this appliance: its record and the commands for its resource. Call all methods with this object's
 * monitor held.
 */
final class DrbdVolume {
    private final Exec exec;
    private final Optional<DrbdFiles> files;
    final RecordFile file;
    final DrbdDisk disk;
    /** The copy that is being made of what it has alone. */
    @Nullable
    SplitBrainCopy kept;

    /** The record when the kernel was last asked. */
    Optional<MirrorRecord> looked = Optional.empty();

    /** Whether this agent's last connection attempt carries {@code --discard-my-data}. */
    private boolean discarding;

    DrbdVolume(Exec exec, RecordFile file, DrbdDisk disk, Optional<DrbdFiles> files) {
        this.files = files;
        this.exec = exec;
        this.file = file;
        this.disk = disk;
    }

    /** Brings the files of a managed resource up to date. */
    void publish(Volume volume) throws HostException {
        if (files.isPresent()) {
            files.get().publish(file.group, volume);
        }
    }

    static String resource(Volume volume) {
        return volume.drbd().orElseThrow(() -> new IllegalArgumentException(volume.name() + " is not on DRBD"));
    }

    /** {@code drbdadm words… RESOURCE}. */
    String admin(Volume volume, Call call, String... words) throws HostException {
        return admin(exec, volume, call, words);
    }

    static String admin(Exec exec, Volume volume, Call call, String... words) throws HostException {
        String[] argv = new String[words.length + 2];
        argv[0] = "drbdadm";
        System.arraycopy(words, 0, argv, 1, words.length);
        argv[argv.length - 1] = resource(volume);
        return exec.need(call, argv).strip();
    }

    /** Runs drbdadm on the connection to the other appliance only. A tiebreaker must stay connected to keep quorum. */
    String adminReplica(Volume volume, Call call, String... arguments) throws HostException {
        List<String> argv = new ArrayList<>(List.of("drbdadm"));
        argv.addAll(List.of(arguments));
        argv.addAll(configured(volume, call).replicaConnections(volume));
        return exec.need(call, argv, "").strip();
    }

    private DrbdSettings configured(Volume volume, Call call) throws HostException {
        return DrbdSettings.configured(admin(volume, call, "--dry-run", "up"));
    }

    /** Checks both the configuration and the kernel, which differ until {@code drbdadm adjust} is run. */
    List<Reason> findings(Volume volume, Call call) {
        List<Reason> reasons = new ArrayList<>();
        try {
            reasons.addAll(DrbdFindings.of(file.group, volume, configured(volume, call)));
            Optional<DrbdStatus> now = status(volume, call);
            if (now.isPresent()) {
                String shown = exec.need(call, "drbdsetup", "show", resource(volume));
                reasons.addAll(DrbdFindings.of(file.group, volume, DrbdSettings.running(shown)));
                if (!now.get().quorum()) {
                    reasons.add(DrbdFindings.noQuorum(resource(volume)));
                }
            }
            if (now.filter(status -> status.isPrimary() || status.isInconsistent())
                    .isEmpty()) {
                disk.requireSame(volume, call);
            }
        } catch (HostException e) {
            reasons.add(ReasonCode.MIRROR_UNFIT.blocks(
                    String.valueOf(e.getMessage()), "Check the configuration: drbdadm dump " + resource(volume)));
        }
        return reasons.stream().distinct().toList();
    }

    Optional<DrbdStatus> status(Volume volume, Call call) throws HostException {
        Exec.Output said = exec.run(call, "drbdsetup", "events2", "--now", "--statistics", resource(volume));
        // without the kernel's module nothing is up
        return said.ok() ? DrbdStatus.parse(said.out(), volume.backing().keySet()) : Optional.empty();
    }

    /** Whether DRBD remembers writes that the other side never got: the second of its identifiers is not zero. */
    boolean wroteAlone(Volume volume, Call call) throws HostException {
        return adminReplica(volume, call, "get-gi")
                .lines()
                .map(line -> line.split(":", -1))
                .anyMatch(identifiers -> identifiers.length > 1 && !identifiers[1].matches("0*"));
    }

    MirrorState state(MirrorRecord of, Call call) throws HostException {
        Optional<DrbdStatus> now = status(of.volume(), call);
        boolean ended =
                of.role() == Role.PRIMARY && now.filter(DrbdStatus::isPrimary).isEmpty();
        return DrbdStates.of(of, now, ended && wroteAlone(of.volume(), call));
    }

    /** Up, and connected to nobody that was not there before. */
    DrbdStatus up(Volume volume, Call call) throws HostException {
        Optional<DrbdStatus> now = status(volume, call);
        if (now.isEmpty()) {
            publish(volume);
            disk.requireSame(volume, call);
            exec.run(call, "modprobe", "drbd"); // what fails is said by the next one
            // The steps of drbdadm up, without connect.
            List<String> parts = configured(volume, call).version9()
                    ? List.of("new-resource", "new-minor", "new-peer", "new-path", "peer-device-options", "attach")
                    : List.of("new-resource", "new-minor", "attach");
            for (String part : parts) {
                admin(volume, call, part);
            }
            now = status(volume, call);
        }
        return now.orElseThrow(() -> new HostException(
                "DRBD resource " + resource(volume) + " failed to come up; run: drbdadm up " + resource(volume)));
    }

    /** What is here is to be overwritten as a whole. A resource that is up, and has no peer, refuses to hear that. */
    void giveUp(Volume volume, Call call) throws HostException {
        admin(volume, call, "down");
        admin(volume, call, "invalidate");
        up(volume, call);
        DrbdSettings settings = configured(volume, call);
        if (settings.version9()) {
            // DRBD 9 detects a split brain from the generation identifiers even if one disk is Inconsistent.
            adminReplica(volume, call, "connect", "--discard-my-data");
            discarding = true;
            if (settings.peers().size() > 1) {
                admin(volume, call, "adjust"); // reconnects the other peers
            }
        }
    }

    /** Whether {@link #giveUp} is waiting for the primary. Repeating it would abort the handshake. */
    boolean isDiscarding(DrbdStatus now) {
        return discarding && now.isInconsistent() && !now.isStandAlone();
    }

    void connect(Volume volume, Call call) throws HostException {
        if (up(volume, call).connection().equals("StandAlone")) {
            discarding = false;
            publish(volume);
            admin(volume, call, "adjust");
        }
    }
}
