package sfo.ops.volume.drbd.commands;

import java.util.List;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.exec.Exec;
import sfo.ops.volume.DeviceUsers;
import sfo.ops.volume.Mirror;
import sfo.ops.volume.SplitBrainCopy;
import sfo.ops.volume.drbd.facts.DrbdDisk;
import sfo.ops.volume.drbd.facts.DrbdObserver;
import sfo.ops.volume.drbd.kernel.Drbdadm;
import sfo.ops.volume.drbd.rules.Command;
import sfo.ops.volume.drbd.rules.DrbdFacts;
import sfo.ops.volume.drbd.rules.DrbdStatus;
import sfo.ops.volume.drbd.rules.Rule;
import sfo.ops.volume.engine.Executor;
import sfo.ops.volume.engine.SplitBrainCopies;
import sfo.ops.volume.engine.VolumeLock;
import sfo.ops.volume.state.Marker;
import sfo.ops.volume.state.MirrorRecord;
import sfo.ops.volume.state.RecordFile;
import sfo.protocol.model.Claim;
import sfo.protocol.model.Target;
import sfo.protocol.model.Volume;

/** Runs rules on the real host. */
public record DrbdHost(
        Exec exec,
        Drbdadm drbdadm,
        VolumeLock lock,
        RecordFile file,
        DrbdDisk local,
        DrbdObserver observer,
        DrbdLink link,
        DrbdHold hold,
        DrbdTunnel tunnel,
        DrbdOlderCopy older,
        DrbdProtection protection,
        DrbdLifecycle lifecycle,
        SplitBrainCopies copies) {
    private static final Logger LOG = LoggerFactory.getLogger(DrbdHost.class);

    /**
     * The other appliance in a request.
     *
     * @param requester its claim, if it asks for this replica
     */
    public record Peer(String member, Optional<Claim> requester, Optional<Target> target, Mirror.OtherSide agent) {
        private static final Peer NONE = new Peer("", Optional.empty(), Optional.empty(), Mirror.OtherSide.EQUAL);

        private int nodeId() {
            return target.flatMap(Target::nodeId).orElseThrow();
        }
    }

    /** Locks the volume, and gathers its facts. */
    public DrbdFacts apply(Volume volume, Rule rule, Call call) throws HostException {
        return lock.get(() -> apply(observer.facts(volume, Optional.empty(), call), rule, call));
    }

    /** Runs the rule on {@link DrbdObserver#known}, without taking the lock. */
    public void applyKnown(Volume volume, Rule rule, Call call) throws HostException {
        apply(observer.known(volume), rule, call);
    }

    public DrbdFacts apply(DrbdFacts facts, Rule rule, Call call) throws HostException {
        return apply(facts, rule, Peer.NONE, call);
    }

    public DrbdFacts apply(DrbdFacts first, Rule rule, Peer peer, Call call) throws HostException {
        var host = new Executor.Host<DrbdFacts, Command>() {
            @Override
            public DrbdFacts facts() throws HostException {
                return observer.facts(first.volume(), peer.requester(), call);
            }

            @Override
            public DrbdFacts withMetadata(DrbdFacts facts) throws HostException {
                return facts.withWroteAlone(observer.wroteAlone(facts, call));
            }

            @Override
            public void save(MirrorRecord record) throws HostException {
                file.save(record);
            }

            @Override
            public void mark(Marker marker, boolean set) throws HostException {
                if (set) {
                    file.marker(marker).set();
                } else {
                    file.marker(marker).clear();
                }
            }

            @Override
            public void run(Command command, DrbdFacts facts, MirrorRecord goal) throws HostException {
                perform(command, facts, peer, call);
            }
        };
        return Executor.run(host, rule, first);
    }

    private void perform(Command command, DrbdFacts facts, Peer peer, Call call) throws HostException {
        Volume volume = facts.volume();
        switch (command) {
            case START -> lifecycle.up(volume, call);
            case START_OR_STOP -> lifecycle.startOrStop(volume, call);
            case REATTACH -> DrbdLifecycle.requireDisk(volume, lifecycle.reattach(volume, call));
            case STOP -> drbdadm.run(volume, call, "down");
            case DETACH -> {
                LOG.warn("Detaching the hung disk of volume {} by force", volume.name());
                drbdadm.run(volume, call, "detach", "--force");
            }
            case REQUIRE_OWN_DISK -> local.requireSame(volume, call);
            case REQUIRE_UNUSED -> requireUnused(volume);
            case PAIR -> link.pairWith(volume, peer.member(), call);
            case CONNECT -> lifecycle.connect(volume, call);
            case CONNECT_DISCARDING ->
                link.discardOwnWrites(volume, facts.status().orElseThrow(), call);
            case HANG_UP -> link.hangUp(volume, facts.status().orElseThrow(), call);
            case DISCONNECT -> drbdadm.onReplica(volume, call, "disconnect");
            case FOLLOW_ADDRESSES -> link.followAddresses(volume, call);
            case ASK_REPLICA -> peer.agent().begins();
            case SEND_NODE_ID -> peer.agent().yieldNodeId(peer.nodeId());
            case YIELD_NODE_ID -> lifecycle.yieldNodeId(volume, peer.nodeId(), call);
            case SEND_TUNNEL_KEY -> peer.agent().acceptTunnelKey(exchangeKeys(volume, peer, call));
            case ACCEPT_TUNNEL_KEY -> exchangeKeys(volume, peer, call);
            case INVALIDATE -> lifecycle.giveUp(volume, call);
            case INVALIDATE_REPLICA -> drbdadm.onReplica(volume, call, "invalidate-remote");
            case VERIFY -> protection.verify(volume, call);
            case VERIFY_AFTER_DOWNTIME -> protection.verifyAfterDowntime(volume, call);
            case UNSET_VERIFY_ALGORITHM -> drbdadm.onReplica(volume, call, "--", "--verify-alg=", "net-options");
            case COPY_DIFFERENCES -> drbdadm.onReplica(volume, call, "invalidate-remote", "--reset-bitmap=no");
            case SAVE_SPLIT_BRAIN_COPY -> saveSplitBrainCopy(facts.record(), call);
            case KEEP_OLDER_COPY -> older.keep(volume, facts.status().orElseThrow(), call);
            case DROP_OLDER_COPY -> older.discard(volume, call);
            case RESTORE_OLDER_COPY -> older.restore(volume, call);
            case ENABLE_HOLD -> hold.enable(volume, facts.status().orElseThrow(), call);
            case DISABLE_HOLD -> hold.disable(volume, facts.status().orElseThrow(), call);
            case RESUME_IO -> hold.resume(volume, call);
            case PAUSE_SYNC -> setSyncFlag(volume, call, "pause-sync");
            case RESUME_SYNC -> setSyncFlag(volume, call, "resume-sync");
            case PROMOTE -> promote(volume, call, "primary");
            case PROMOTE_OUTDATED -> promote(volume, call, "primary", "--force");
            // If this fails, drbdadm names what is using the device.
            case DEMOTE -> drbdadm.run(volume, call, "secondary");
        }
    }

    private String exchangeKeys(Volume volume, Peer peer, Call call) throws HostException {
        return tunnel.exchange(
                volume, peer.member(), peer.target().flatMap(Target::tunnelKey).orElseThrow(), call);
    }

    private void setSyncFlag(Volume volume, Call call, String command) throws HostException {
        Exec.Output said = drbdadm.attempt(command, List.of(Drbdadm.resource(volume)), call);
        if (!said.ok() && !said.err().contains("flag is already")) {
            throw new HostException(
                    "drbdadm " + command + " failed: " + said.err().strip());
        }
    }

    private static void requireUnused(Volume volume) throws HostException {
        if (DeviceUsers.of(Drbdadm.managedDevice(volume)).isPresent()) {
            throw new HostException("volume " + volume.name() + " is in use, and its writes wait for the replica vote");
        }
    }

    private void promote(Volume volume, Call call, String... arguments) throws HostException {
        drbdadm.run(volume, call, arguments);
        if (!drbdadm.is(volume, DrbdStatus::isPrimary, call)) {
            throw new HostException(
                    "drbdadm succeeded, but DRBD resource " + Drbdadm.resource(volume) + " is not primary");
        }
    }

    private void saveSplitBrainCopy(MirrorRecord record, Call call) throws HostException {
        copies.need(
                record,
                () -> SplitBrainCopy.begin(exec, local.below(record.volume(), call), file.folder(), record, call),
                call);
    }
}
