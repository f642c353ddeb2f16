package sfo.agent.rules.group;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import sfo.protocol.model.Claim;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.MirrorState.Sync;
import sfo.protocol.model.Reason;
import sfo.protocol.model.ReasonCode;
import sfo.protocol.peer.GroupMessage.Beat;
import sfo.protocol.peer.Hello;

/** The conclusions that a group member draws from its stored state and a peer's message. */
public final class GroupRules {
    private GroupRules() {}

    /** An appliance's role in a group. */
    public enum Standing {
        /** The appliance has started the group in this boot, and knows no higher claim. */
        HOLDS,
        /** The appliance owns the highest known claim, but serves nothing until the voters confirm it (I7). */
        UNCONFIRMED,
        /**
         * Another appliance owns the claim, but this appliance still serves. It must release the group at once (I1).
         */
        SUPERSEDED,
        STANDS_BY
    }

    public static Standing standing(GroupState state, String self, String boot) {
        boolean named = state.claim().appliance().equals(self);
        boolean serves = state.servingSaga().isPresent() && state.servingBoot().equals(boot);
        if (serves) {
            return named ? Standing.HOLDS : Standing.SUPERSEDED;
        }
        // A claim below the definition's generation belongs to a destroyed group with the same name.
        boolean current = state.definition()
                .filter(d -> d.generation() > state.claim().generation())
                .isEmpty();
        return named && current && state.openOperation().isEmpty() ? Standing.UNCONFIRMED : Standing.STANDS_BY;
    }

    /**
     * The definition for this appliance's config backup. The owner of the claim backs the group up even while it does
     * not serve, because a failover from it uses its newest backup.
     */
    public static Optional<GroupDefinition> held(GroupState state, String self) {
        return state.definition()
                .filter(d -> !state.destroyed()
                        && state.claim().appliance().equals(self)
                        && d.generation() <= state.claim().generation());
    }

    public sealed interface Conclusion {
        /** Store this higher claim. */
        record Adopt(Claim claim) implements Conclusion {}

        /** Two claims have the same generation. An operator must resolve that; nothing is released. */
        record Conflict(Claim other) implements Conclusion {}

        /** Release the group, because {@code claim} is higher. */
        record Release(Claim claim) implements Conclusion {}

        /** Resume serving: a majority has confirmed the claim, and the peer is not serving the group (I7). */
        record Confirmed() implements Conclusion {}

        record AskDefinition() implements Conclusion {}

        record SendDefinition() implements Conclusion {}

        /** The receiver of the permit serves the group: commit the handover. */
        record PermitUsed() implements Conclusion {}

        /** The receiver has returned the claim, and will never bring up the failover interfaces under that permit. */
        record PermitUnused() implements Conclusion {}
    }

    /**
     * Draws the conclusions from a peer's heartbeat.
     *
     * @param permit the claim that this appliance offered in a handover whose outcome is still unknown, or NONE
     * @param agreed how many voters, including this one, confirm the highest claim in a fresh heartbeat
     */
    public static List<Conclusion> onBeat(
            GroupState state, String self, String boot, Claim permit, Beat beat, long agreed) {
        List<Conclusion> all = new ArrayList<>();
        if (beat.definitionVersion() > state.version()) {
            all.add(new Conclusion.AskDefinition());
        } else if (beat.definitionVersion() < state.version()) {
            all.add(new Conclusion.SendDefinition());
        }
        boolean permitted = !permit.isNone() && beat.from().equals(permit.appliance());
        if (permitted && beat.claim().equals(permit) && beat.serving()) {
            all.add(new Conclusion.PermitUsed());
        }
        if (isOwnOffer(state, beat.claim())) {
            return all;
        }
        if (beat.claim().conflictsWith(state.claim())) {
            all.add(new Conclusion.Conflict(beat.claim()));
            return all;
        }
        if (permitted
                && beat.claim().compareTo(permit) > 0
                && beat.claim().appliance().equals(self)
                // Wait until the receiver stands by. Until then, it may have opened its interfaces and still be
                // releasing the group.
                && beat.standingBy()) {
            all.add(new Conclusion.PermitUnused());
        }
        Claim highest = state.claim();
        if (beat.claim().compareTo(highest) > 0) {
            highest = beat.claim();
            all.add(new Conclusion.Adopt(highest));
        }
        boolean named = highest.appliance().equals(self);
        if (state.servingSaga().isPresent() && !named) {
            all.add(new Conclusion.Release(highest));
        } else if (named
                && state.conflict().isEmpty()
                && state.openOperation().isEmpty()
                && !(state.servingSaga().isPresent() && state.servingBoot().equals(boot))
                && beat.claim().equals(highest)
                // A newer definition must be fetched first.
                && beat.definitionVersion() <= state.version()
                // The peer may know the claim and still be releasing the group.
                && hasStoppedServing(state, beat)
                && !beat.abstains()
                && toldOfEveryVolume(state, beat)
                && agreed >= confirming(state)) {
            all.add(new Conclusion.Confirmed());
        }
        return all;
    }

    /**
     * Whether the heartbeat reports a mirror state for every volume that its sender stores. An agent that has just
     * started has not read those states yet. A witness stores no volumes, so it always passes.
     */
    private static boolean toldOfEveryVolume(GroupState state, Beat beat) {
        return state.definition().stream()
                .flatMap(d -> d.volumes().stream())
                .filter(volume -> volume.backing().containsKey(beat.from()))
                .allMatch(volume ->
                        beat.mirrors().stream().anyMatch(m -> m.volume().equals(volume.name())));
    }

    /**
     * Whether the peer is free of writes that were never mirrored. If it has such writes, resuming the group needs an
     * operator (I4). On a spare, they are ignored if they were made under a claim older than the definition's
     * generation.
     */
    public static boolean hasNothingAlone(GroupDefinition group, Beat beat) {
        return beat.mirrors().stream()
                .filter(m -> m.sync() == Sync.SOLO)
                .allMatch(m -> group.isSpare(beat.from()) && m.claim().generation() < group.generation());
    }

    /** Whether no client can reach the sender. */
    public static boolean hasStoppedServing(GroupState state, Beat beat) {
        return beat.standingBy() || TiebreakerRules.hasCeded(state, beat.from(), beat.claim());
    }

    /** Whether the sender knows the stored claim and definition, has no resources up, and has no writes of its own. */
    public static boolean leavesNothingBehind(GroupState state, Beat beat) {
        return beat.standingBy()
                && beat.claim().equals(state.claim())
                && beat.definitionVersion() <= state.version()
                && toldOfEveryVolume(state, beat)
                && hasNothingAlone(state.definition().orElseThrow(), beat);
    }

    /** The id of the claim offered to {@code to}. It is the same after a restart, because mirrors may have recorded it. */
    public static String offerId(String saga, String to) {
        return UUID.nameUUIDFromBytes((saga + "/" + to).getBytes(StandardCharsets.UTF_8))
                .toString();
    }

    /**
     * Whether this appliance offered the claim in a handover that is still open. The claim must not be stored before
     * the outcome is known, because heartbeats would then carry it and the receiver would take that as a confirmation.
     */
    public static boolean isOwnOffer(GroupState state, Claim claim) {
        return state.openOperation()
                .filter(saga -> claim.id().equals(offerId(saga, claim.appliance())))
                .isPresent();
    }

    /**
     * The claim with which this appliance takes the group back after a failed handover. It outranks both the offered
     * claim and any claim with which the receiver returned the group. It is deterministic, because voters may already
     * have granted it.
     *
     * @param saga the saga that made the offer
     */
    public static Claim takenBack(GroupState state, Claim offer, String self, String saga) {
        long back = offer.generation() + 1;
        return new Claim(Math.max(state.claim().generation(), back) + 1, self, offerId(saga, self));
    }

    /**
     * Raises the claim for a failover from a fenced appliance, or in a group with a spare. While it was cut off, the
     * failed appliance may have raised its own claim after a failed handover ({@link #takenBack}), and the new claim
     * must be higher still. Normally, the successor's unmirrored writes also stop the failed appliance from resuming,
     * but a successor that mirrors to a spare has no such writes.
     *
     * @param next the lowest claim above all known claims; a handover offer would have the same generation
     */
    public static Claim aboveATakeBack(Claim next) {
        return new Claim(next.generation() + 3, next.appliance(), next.id());
    }

    /**
     * Refuses to resume a group whose members share a disk if any member does not respond. The operator can override
     * this by giving a reason.
     *
     * @param others the other members
     * @param said the members that answered
     */
    public static Optional<Reason> unguarded(
            GroupDefinition group, List<String> others, Set<String> said, String reason) {
        List<String> silent =
                others.stream().filter(other -> !said.contains(other)).toList();
        if (group.sharedVolume().isEmpty() || silent.isEmpty() || !reason.isEmpty()) {
            return Optional.empty();
        }
        return Optional.of(ReasonCode.DISK_UNGUARDED.blocks(
                String.join(", ", silent) + " is not responding and may still have a shared disk of the group mounted",
                "if you have verified that " + String.join(", ", silent) + " is powered off, run: sfo resume "
                        + group.name() + " --reason \"REASON\""));
    }

    /**
     * The reasons to refuse an operator's request to resume under the claim {@code mine}.
     *
     * @param said each member's answer about this group, by member name
     */
    public static List<Reason> againstResume(Claim mine, Map<String, Hello.GroupClaim> said) {
        List<Reason> reasons = new ArrayList<>();
        new TreeMap<>(said).forEach((member, its) -> {
            boolean other = its.claim().outranks(mine) || its.claim().conflictsWith(mine);
            if (other || its.servedHere()) {
                reasons.add(ReasonCode.HELD_ELSEWHERE.blocks(
                        its.servedHere()
                                ? member + " reports that it is serving the group"
                                : member + " reports claim " + its.claim().tag() + ", but this appliance has claim "
                                        + mine.tag(),
                        "on " + member + ", run: sfo status " + its.group()));
            }
        });
        return reasons;
    }

    /** How many voters must confirm a claim before its owner resumes automatically. */
    private static int confirming(GroupState state) {
        return state.definition().stream()
                .flatMap(d -> d.electorates().stream()
                        // With a shared disk, require every voter. A silent member may have the disk mounted under a
                        // claim that is not known here.
                        .map(voters -> d.sharedVolume().isPresent() ? voters.size() : majority(voters.size())))
                .mapToInt(Integer::intValue)
                .max()
                .orElse(Integer.MAX_VALUE);
    }

    private static int majority(int voters) {
        return voters / 2 + 1;
    }

    /** The size of {@code those} if they are a majority of the voters, otherwise 0. */
    public static long agreeing(GroupDefinition group, Set<String> those) {
        return isMajority(group, those) ? those.size() : 0;
    }

    /**
     * Whether the given appliances are a majority of the voters. During a change of the voters, they must be a majority
     * of both the old and the new set.
     */
    public static boolean isMajority(GroupDefinition group, Set<String> those) {
        return group.electorates().stream().allMatch(voters -> among(voters, those) >= majority(voters.size()));
    }

    /** How many votes, including the candidate's, make a claim valid: one in a pair, otherwise a majority. */
    public static int needed(int voters) {
        return voters <= 2 ? 1 : majority(voters);
    }

    /**
     * Whether these votes make a claim valid. During a change of the voters, the votes must suffice under both the old
     * and the new settings.
     */
    public static boolean suffice(GroupDefinition group, Set<String> those) {
        return group.electorates().stream().allMatch(voters -> among(voters, those) >= needed(voters.size()));
    }

    private static long among(Set<String> voters, Set<String> those) {
        return those.stream().filter(voters::contains).count();
    }
}
