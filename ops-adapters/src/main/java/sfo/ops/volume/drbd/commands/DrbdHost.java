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
import sfo.ops.volume.drbd.facts.DrbdResource;
import sfo.ops.volume.drbd.kernel.Drbdadm;
import sfo.ops.volume.drbd.rules.Command;
import sfo.ops.volume.drbd.rules.DrbdFacts;
import sfo.ops.volume.drbd.rules.DrbdStatus;
import sfo.ops.volume.drbd.rules.Rule;
import sfo.ops.volume.engine.Executor;
import sfo.ops.volume.engine.SplitBrainCopies;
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
        RecordFile file,
        DrbdResource kernel,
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
    }

    public DrbdFacts apply(Volume volume, Rule rule, Call call) throws HostException {
        return apply(observer.facts(volume, Optional.empty(), call), rule, call);
    }

    public DrbdFacts apply(DrbdFacts facts, Rule rule, Call call) throws HostException {
        return apply(facts, rule, Peer.NONE, call);
    }

    public DrbdFacts apply(DrbdFacts facts, Rule rule, Peer peer, Call call) throws HostException {
        return Executor.run(new Request(facts.volume(), peer, call), rule, facts);
    }

    private final class Request implements Executor.Host<DrbdFacts, Command> {
        private final Volume volume;
        private final Peer peer;
        private final Call call;

        Request(Volume volume, Peer peer, Call call) {
            this.volume = volume;
            this.peer = peer;
            this.call = call;
        }

        @Override
        public DrbdFacts facts() throws HostException {
            return observer.facts(volume, peer.requester(), call);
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
                case REQUIRE_UNUSED -> requireUnused();
                case PAIR -> link.pairWith(volume, peer.member(), call);
                case CONNECT -> lifecycle.connect(volume, call);
                case CONNECT_DISCARDING ->
                    link.discardOwnWrites(volume, facts.status().orElseThrow(), call);
                case HANG_UP -> link.hangUp(volume, facts.status().orElseThrow(), call);
                case DISCONNECT -> drbdadm.onReplica(volume, call, "disconnect");
                case FOLLOW_ADDRESSES -> link.followAddresses(volume, call);
                case ASK_REPLICA -> peer.agent().begins();
                case SEND_NODE_ID -> peer.agent().yieldNodeId(nodeId());
                case YIELD_NODE_ID -> lifecycle.yieldNodeId(volume, nodeId(), call);
                case SEND_TUNNEL_KEY -> peer.agent().acceptTunnelKey(exchangeKeys());
                case ACCEPT_TUNNEL_KEY -> exchangeKeys();
                case INVALIDATE -> lifecycle.giveUp(volume, call);
                case INVALIDATE_REPLICA -> drbdadm.onReplica(volume, call, "invalidate-remote");
                case VERIFY -> protection.verify(volume, call);
                case VERIFY_AFTER_DOWNTIME -> protection.verifyAfterDowntime(volume, call);
                case UNSET_VERIFY_ALGORITHM -> drbdadm.onReplica(volume, call, "--", "--verify-alg=", "net-options");
                case COPY_DIFFERENCES -> drbdadm.onReplica(volume, call, "invalidate-remote", "--reset-bitmap=no");
                case SAVE_SPLIT_BRAIN_COPY -> saveSplitBrainCopy(facts.record());
                case KEEP_OLDER_COPY -> older.keep(volume, facts.status().orElseThrow(), call);
                case DROP_OLDER_COPY -> older.discard(volume, call);
                case RESTORE_OLDER_COPY -> older.restore(volume, call);
                case ENABLE_HOLD -> hold.enable(volume, facts.status().orElseThrow(), call);
                case DISABLE_HOLD -> hold.disable(volume, facts.status().orElseThrow(), call);
                case RESUME_IO -> hold.resume(volume, call);
                case PAUSE_SYNC -> setSyncFlag("pause-sync");
                case RESUME_SYNC -> setSyncFlag("resume-sync");
                case PROMOTE -> promote("primary");
                case PROMOTE_OUTDATED -> promote("primary", "--force");
                // If this fails, drbdadm names what is using the device.
                case DEMOTE -> drbdadm.run(volume, call, "secondary");
            }
        }

        private int nodeId() {
            return peer.target().flatMap(Target::nodeId).orElseThrow();
        }

        private String exchangeKeys() throws HostException {
            return tunnel.exchange(
                    volume,
                    peer.member(),
                    peer.target().flatMap(Target::tunnelKey).orElseThrow(),
                    call);
        }

        private void setSyncFlag(String command) throws HostException {

            Exec.Output said = drbdadm.attempt(command, List.of(Drbdadm.resource(volume)), call);
            if (!said.ok() && !said.err().contains("flag is already")) {
                throw new HostException(
                        "drbdadm " + command + " failed: " + said.err().strip());
            }
        }

        private void requireUnused() throws HostException {
            if (DeviceUsers.of(Drbdadm.managedDevice(volume)).isPresent()) {
                throw new HostException(
                        "volume " + volume.name() + " is in use, and its writes wait for the replica vote");
            }
        }

        private void promote(String... arguments) throws HostException {
            drbdadm.run(volume, call, arguments);
            if (kernel.status(volume, call).filter(DrbdStatus::isPrimary).isEmpty()) {
                throw new HostException(
                        "drbdadm succeeded, but DRBD resource " + Drbdadm.resource(volume) + " is not primary");
            }
        }

        private void saveSplitBrainCopy(MirrorRecord record) throws HostException {
            copies.need(
                    record,
                    () -> SplitBrainCopy.begin(exec, local.below(record.volume(), call), file.folder(), record, call),
                    call);
        }
    }
}
