package sfo.agent.rules.readiness;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import sfo.protocol.control.Views;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.MirrorState;
import sfo.protocol.model.MirrorState.Role;
import sfo.protocol.model.MirrorState.Sync;
import sfo.protocol.model.Reason;
import sfo.protocol.model.Reason.Weight;
import sfo.protocol.model.ReasonCode;
import sfo.protocol.model.ResourceNames;
import sfo.protocol.model.Volume;
import sfo.protocol.peer.GroupMessage.Beat;
import sfo.protocol.plan.Plan;
import sfo.protocol.plan.Step;

/** Decides whether a group can return to its home now, and which reasons an operator can override. */
public final class UndoRules {
    /** How long an undo waits while no resync runs and the home's replicas do not change state. */
    public static final Duration MIRROR_BEGINS = Duration.ofSeconds(20);

    private UndoRules() {}

    /** Why the group cannot be handed to {@code to}; {@code beat} is its last heartbeat, if it is heard. */
    public static List<Reason> mayReturn(String to, Optional<Beat> beat, String group) {
        if (beat.isEmpty()) {
            return List.of(ReasonCode.HOME_SILENT.blocks(
                    to + " is not responding; an undo requires it to be online as a standby",
                    "start " + to + " and its agent, then run: sfo undo " + group));
        }
        if (!beat.get().standingBy()) {
            return List.of(ReasonCode.HOME_BUSY.blocks(
                    to + " is not a standby: "
                            + (beat.get().serving() ? "it is serving the group" : "an operation is in progress there"),
                    "on " + to + ", run: sfo status " + group));
        }
        List<Reason> reasons = new ArrayList<>();
        for (MirrorState state : beat.get().mirrors()) {
            if (state.sync() == Sync.SOLO) {
                reasons.add(ReplicaRules.diverged(group, to, state));
            }
            ReplicaRules.unusable(to, state).ifPresent(reasons::add);
        }
        return List.copyOf(reasons);
    }

    /**
     * Reports the mirrors that are not running, for which an undo might wait in vain.
     *
     * @param home the mirror states on the appliance that is to take over. A diverged replica there is not reported,
     *     because its resync starts only with the undo
     */
    public static List<Reason> idleMirrors(List<MirrorState> mine, List<MirrorState> home, Set<String> disabled) {
        return mine.stream()
                .filter(state -> state.sync() != Sync.REPLICATING && state.sync() != Sync.SYNCING)
                .filter(state -> disabled.contains(state.volume())
                        || home.stream()
                                .noneMatch(other -> other.volume().equals(state.volume()) && other.sync() == Sync.SOLO))
                .map(state -> ReasonCode.MIRROR_IDLE.blocks(
                        "volume " + state.volume() + " is not being mirrored: " + state.detail(),
                        "for details, run: sfo volume show " + state.group() + "/" + state.volume()))
                .toList();
    }

    /**
     * Why the handover must wait for an agent to join the cluster: joining may restart its actors, which would abort
     * the handover. This does not apply while a third member is unreachable, because no agent can finish joining then.
     */
    public static Optional<Reason> stillJoining(String home, List<Views.MemberView> members) {
        boolean settled = members.stream()
                .anyMatch(member -> member.state().equals("unreachable")
                        || (member.appliance().equals(home) && member.state().equals("up")));
        return settled
                ? Optional.empty()
                : Optional.of(ReasonCode.HOME_BUSY.blocks(
                        home + " is still joining the cluster", "try again in a few seconds"));
    }

    /** Describes a volume that is not yet in sync; empty if all are. */
    public static Optional<String> notYetMirrored(List<MirrorState> mine, Optional<Beat> other) {
        for (MirrorState state : mine) {
            boolean there = other.stream()
                    .flatMap(b -> b.mirrors().stream())
                    .anyMatch(o -> o.volume().equals(state.volume())
                            && o.role() == Role.SECONDARY
                            && o.sync() == Sync.REPLICATING);
            if (state.sync() != Sync.REPLICATING || !there) {
                return Optional.of("volume " + state.volume() + " is " + state.sync()
                        + (state.bytesBehind() > 0 ? ", " + (state.bytesBehind() >> 20) + " MiB behind" : ""));
            }
        }
        return Optional.empty();
    }

    /** Whether a resync is running. An undo waits for it without a time limit. */
    public static boolean isCopied(List<MirrorState> mine) {
        return mine.stream().anyMatch(s -> s.sync() == Sync.SYNCING);
    }

    /** The reasons that still refuse the operation after the operator's override and acceptance of loss. */
    public static List<Reason> refusing(List<Reason> reasons, Optional<String> override, boolean acceptLoss) {
        return reasons.stream()
                .filter(r -> !(r.weight() == Weight.WARNS
                        || (r.weight() == Weight.LOSSY && acceptLoss)
                        || (override.isPresent()
                                && (FenceRules.isOfDeath(r) || FailoverAdvice.isOverridden(r, acceptLoss)))))
                .toList();
    }

    /** The standbys' readiness, as far as the active appliance can tell. */
    public static List<Reason> holderReadiness(
            GroupDefinition group, String self, List<MirrorState> mirrors, List<String> heard, List<String> broken) {
        List<Reason> reasons = new ArrayList<>();
        for (String what : broken) {
            reasons.add(ReasonCode.NOT_SERVED.warns(
                    what,
                    "servers restart automatically; to restart all of the group's resources, run: sfo resume "
                            + group.name()));
        }
        for (String member : group.members()) {
            if (!member.equals(self) && !heard.contains(member)) {
                boolean replaceable =
                        group.members().size() > 2 && group.standbyOf(self).equals(Optional.of(member));
                Reason silent = ReasonCode.MEMBER_SILENT.blocks(
                        "appliance " + member + " is not responding",
                        "if its agent is stopped, on " + member + ", run: systemctl start sfo-agent"
                                + (replaceable
                                        ? "; to mirror to a spare instead, run: sfo group set " + group.name()
                                                + " --replica APPLIANCE"
                                        : ""));
                reasons.add(SpareRules.weighed(group, member, silent.about(ResourceNames.appliance(member))));
            }
        }
        for (String witness : group.witnesses()) {
            if (!heard.contains(witness)) {
                reasons.add(ReasonCode.WITNESS_SILENT.warns(
                        "witness " + witness + " is not responding",
                        "if its agent is stopped, on " + witness + ", run: systemctl start sfo-agent"));
            }
        }
        if (group.former().isPresent()) {
            reasons.add(ReasonCode.TERMS_CHANGE.warns(
                    "the group's quorum settings (members, witnesses or lease) are being changed; both the old and the new settings apply until a majority of voters confirms the change",
                    "to check the other voters, run: sfo members; to cancel the change, specify the old settings again with: sfo group set "
                            + group.name()));
        }
        if (mirrors.stream().anyMatch(state -> state.has(MirrorState.Hold.WAITING))) {
            reasons.add(VoteRules.held(group.name()));
        }
        for (MirrorState state : mirrors) {
            if (state.sync() == Sync.BLOCKED
                    && !state.has(MirrorState.Hold.WAITING)
                    && group.volume(state.volume())
                            .filter(volume -> volume.onLinkLoss() == Volume.LinkLoss.BLOCK)
                            .isPresent()) {
                reasons.add(ReasonCode.NOT_SERVED.warns(
                        "writes to volume " + state.volume() + " wait for its replica (--on-link-loss block)",
                        "restore the standby or its link; or, to continue without a replica, run: sfo volume disable "
                                + group.name() + "/" + state.volume()));
            }
            if (state.sync() != Sync.REPLICATING) {
                reasons.add(ReasonCode.MIRROR_BEHIND.lossy(
                        "volume " + state.volume() + " is not up to date on the standby: it has been " + state.sync()
                                + " since "
                                + state.since().map(Object::toString).orElse("an unknown time"),
                        "for details, run: sfo volume show " + group.name() + "/" + state.volume()));
            }
        }
        return reasons;
    }

    /** The plan with its steps reversed, which is the order in which an undo reverts them. */
    public static Plan reversed(Plan plan) {
        List<Step> steps = new ArrayList<>(plan.steps());
        Collections.reverse(steps);
        return new Plan(plan.group(), plan.appliance(), plan.from(), steps);
    }
}
