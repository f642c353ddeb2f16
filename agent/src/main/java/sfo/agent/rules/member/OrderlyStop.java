package sfo.agent.rules.member;

import java.util.List;
import java.util.Optional;
import sfo.agent.rules.group.TiebreakerRules;
import sfo.agent.rules.member.core.DecisionContext;
import sfo.agent.rules.member.core.Link;
import sfo.agent.rules.member.core.MemberEffect;
import sfo.agent.rules.member.core.Signal;
import sfo.agent.rules.member.core.Stopping;
import sfo.agent.rules.member.health.HealthMachine;
import sfo.agent.rules.member.lease.LeaseMachine;
import sfo.agent.rules.member.liveness.LivenessMachine;
import sfo.agent.rules.member.replication.LocalReplicas;
import sfo.agent.rules.member.replication.ReplicaVote;
import sfo.protocol.model.MirrorState;
import sfo.protocol.model.Volume;
import sfo.protocol.peer.GroupMessage.Beat;

/**
 * Keeps an orderly stop from pausing clients (I5). Before the active appliance's agent stops, it extends its lease.
 * Before a standby's system shuts down, the standby asks the active appliance to end the mirror links, so that no write
 * waits for a link to time out.
 */
record OrderlyStop(
        DecisionContext context,
        LivenessMachine liveness,
        LocalReplicas replicas,
        ReplicaVote vote,
        LeaseMachine lease,
        HealthMachine health) {
    // --- Runs on the appliance that stops

    void onRequested() {
        // Extend the lease only if this appliance can keep serving, because an extension delays a failover.
        if (context.now().stopping() == Stopping.AGENT && health.failedVolumes().isEmpty()) {
            lease.requestExtension();
        } else if (announcesShutdown()) {
            context.emit(new MemberEffect.PublishStanding());
            context.raise(new Signal.HeartbeatDue());
        }
    }

    boolean announcesShutdown() {
        return context.now().isShuttingDown()
                && context.exists()
                && context.servesNothing()
                && context.operation().isEmpty();
    }

    /** Called at the end of every decision. */
    void poll() {
        if (context.now().stopping() != Stopping.NOTHING && !lease.awaitsExtension() && !awaitsEndOfLinks()) {
            context.emit(new MemberEffect.ReadyToStop());
        }
    }

    private boolean awaitsEndOfLinks() {
        return context.now().isShuttingDown()
                && context.exists()
                && liveness.heartbeat(context.claim().appliance())
                        .filter(owner -> isStandbyOf(owner.from(), context.self())
                                && (owner.mirrors().stream().anyMatch(this::wouldStall) || needsGoodbye(owner)))
                        .isPresent();
    }

    /** The active appliance of a pair with a tie-breaker may have no token, and then relies on hearing of this shutdown. */
    private boolean needsGoodbye(Beat owner) {
        return owner.leased() && TiebreakerRules.isInForce(context.definition());
    }

    private boolean isStandbyOf(String active, String member) {
        return context.definition().standbyOf(active).equals(Optional.of(member));
    }

    /**
     * Whether losing the standby would stall this mirror's writes until a timeout. Excludes the BLOCK policy, under
     * which writes are meant to wait.
     */
    private boolean wouldStall(MirrorState mirror) {
        return mirror.role() == MirrorState.Role.PRIMARY
                && (mirror.sync() == MirrorState.Sync.REPLICATING || mirror.sync() == MirrorState.Sync.SYNCING)
                && context.definition()
                        .volume(mirror.volume())
                        .filter(volume -> volume.kind().hasReplica()
                                && !volume.bySnapshots()
                                && !volume.mirrorsAsynchronously()
                                && volume.onLinkLoss() == Volume.LinkLoss.SOLO)
                        .isPresent();
    }

    // --- Runs on the active appliance

    /**
     * Ends the mirror links to a standby that is shutting down. The replica vote runs first, while the links still
     * carry writes. Does nothing if a local volume has failed, because its replica is still needed.
     */
    void onHeartbeat(Beat beat) {
        if (!beat.shuttingDown()
                || !liveness.isFresh(beat)
                || !context.isActive()
                || !context.operation().isIdle()
                || !isStandbyOf(context.self(), beat.from())
                || !health.failedVolumes().isEmpty()) {
            return;
        }
        List<MirrorState> mirrors =
                replicas.states().stream().filter(this::wouldStall).toList();
        if (mirrors.isEmpty() || !mirrors.stream().allMatch(mirror -> isKnownTo(beat, mirror))) {
            return;
        }
        vote.giveUp(mirrors);
        if (vote.mayWriteAlone()) {
            context.emit(new MemberEffect.EndLinks(mirrors.stream()
                    .map(mirror -> new Link(
                            context.definition().volume(mirror.volume()).orElseThrow(), mirror.link()))
                    .toList()));
        }
    }

    /**
     * Whether the standby's heartbeat refers to the current link, or that link is still resyncing. A delayed heartbeat
     * from before the standby's reboot must not end a newer link that the standby relies on (I4).
     */
    private static boolean isKnownTo(Beat standby, MirrorState primary) {
        return primary.sync() == MirrorState.Sync.SYNCING
                || standby.mirrors().stream()
                        .anyMatch(replica -> replica.volume().equals(primary.volume())
                                && replica.link().equals(primary.link()));
    }
}
