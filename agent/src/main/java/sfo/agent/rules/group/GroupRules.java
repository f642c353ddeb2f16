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

    /** How an appliance stands to a group. */
    public enum Standing {
        /** it serves: its saga ended well in this boot, and it knows of no higher claim */
        HOLDS,
        /** its claim is the highest that it knows, but it booted since: it serves nothing until it is confirmed */
        UNCONFIRMED,
        /** it serves although another one holds the group: to be released at once */
        SUPERSEDED,
        STANDS_BY
    }

    public static Standing standing(GroupState state, String self, String boot) {
        boolean named = state.claim().appliance().equals(self);
        boolean serves = state.servingSaga().isPresent() && state.servingBoot().equals(boot);
        if (serves) {
            return named ? Standing.HOLDS : Standing.SUPERSEDED;
        }
        // a claim lower than the one that the group was defined under is of one that was destroyed
        boolean current = state.definition()
                .filter(d -> d.generation() > state.claim().generation())
                .isEmpty();
        return named && current && state.openOperation().isEmpty() ? Standing.UNCONFIRMED : Standing.STANDS_BY;
    }

    /**
     * What a config backup of this appliance says of the group. Whoever is named by the claim holds it, also while it waits
     * after a boot or fails to serve: then the others take over from it, by its newest backup.
     */
    public static Optional<GroupDefinition> held(GroupState state, String self) {
        return state.definition()
                .filter(d -> !state.destroyed()
                        && state.claim().appliance().equals(self)
                        && d.generation() <= state.claim().generation());
    }

    public sealed interface Conclusion {
        /** A higher claim is known now: store it. */
        record Adopt(Claim claim) implements Conclusion {}

        /** Another claim of the same generation: an operator has to resolve it; nothing is released. */
        record Conflict(Claim other) implements Conclusion {}

        /** Serve nothing of the group any more: {@code claim} is higher. */
        record Release(Claim claim) implements Conclusion {}

        /**
         * A majority, of this very moment, knows of no higher claim than ours, and the peer serves nothing: serve again.
         */
        record Confirmed() implements Conclusion {}

        record AskDefinition() implements Conclusion {}

        record SendDefinition() implements Conclusion {}

        /** The appliance that was permitted to serve does so: commit. */
        record PermitUsed() implements Conclusion {}

        /** The appliance that was permitted to serve has given the claim back: it never opens under that permit. */
        record PermitUnused() implements Conclusion {}
    }

    /**
     * What follows from a peer's heartbeat.
     *
     * @param permit the claim of a permit that this appliance gave and whose outcome it waits for, else NONE
     * @param agreed how many voters, this one among them, are known to share the highest claim at this very moment: an
     *     older heartbeat confirms nothing, for another one may have claimed since; see {@link #agreeing}. None while one
     *     of them has writes of its own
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
                // it may have opened, and be on its way to release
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
                // what it knows of the group, and we do not, is to be served, too
                && beat.definitionVersion() <= state.version()
                // it may know the claim, and still be on its way to release what it served
                && beat.standingBy()
                && !beat.abstains()
                && toldOfEveryVolume(state, beat)
                && agreed >= confirming(state)) {
            all.add(new Conclusion.Confirmed());
        }
        return all;
    }

    /** An agent that has just started has not looked at its volumes yet; a witness has none. */
    private static boolean toldOfEveryVolume(GroupState state, Beat beat) {
        return state.definition().stream()
                .flatMap(d -> d.volumes().stream())
                .filter(volume -> volume.backing().containsKey(beat.from()))
                .allMatch(volume ->
                        beat.mirrors().stream().anyMatch(m -> m.volume().equals(volume.name())));
    }

    /** What it wrote alone nobody serves by himself without: it may have held the group after the claim that it knows now. */
    public static boolean hasNothingAlone(Beat beat) {
        return beat.mirrors().stream().noneMatch(m -> m.sync() == Sync.SOLO);
    }

    /** The id of the claim that an undo offers to {@code to}: the same after a restart, since mirrors may know it. */
    public static String offerId(String saga, String to) {
        return UUID.nameUUIDFromBytes((saga + "/" + to).getBytes(StandardCharsets.UTF_8))
                .toString();
    }

    /**
     * Whether {@code claim} is the one that this appliance's own undo, still open, has offered. It is not known for a claim
     * before the outcome is: said back to the receiver, it would look like a confirmation.
     */
    public static boolean isOwnOffer(GroupState state, Claim claim) {
        return state.openOperation()
                .filter(saga -> claim.id().equals(offerId(saga, claim.appliance())))
                .isPresent();
    }

    /**
     * The claim after a hand-over that came to nothing: higher than the offer, and than the one by which the receiver may
     * have given the offer back. The same each time that it is asked for, since others may have agreed to it before.
     *
     * @param saga that made the offer
     */
    public static Claim takenBack(GroupState state, Claim offer, String self, String saga) {
        long back = offer.generation() + 1;
        return new Claim(Math.max(state.claim().generation(), back) + 1, self, offerId(saga, self));
    }

    /**
     * The claim for a failover from a fenced appliance, or in a group with a spare. The failed appliance may have taken back a
     * handover while it was cut off, and must not outrank its successor when it returns. A successor that mirrors to a spare
     * has no standalone writes that would keep that appliance from resuming.
     *
     * @param next the lowest claim above all known ones, which has the generation of an offer
     */
    public static Claim aboveATakeBack(Claim next) {
        return new Claim(next.generation() + 3, next.appliance(), next.id());
    }

    /**
     * Why a group with a disk that all reach is not served on an operator's bare word while others are silent.
     *
     * @param others the other members
     * @param said those of them that answered
     * @param reason the operator's, in words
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
     * Why {@code self} must not serve under {@code mine} though an operator says so.
     *
     * @param said by member, what it answered of this group a moment ago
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

    /** How many who vote have to share a claim before its holder serves again by itself. */
    private static int confirming(GroupState state) {
        return state.definition().stream()
                .flatMap(d -> d.electorates().stream()
                        // one who says nothing may have the disk mounted, by a claim that nobody here knows
                        .map(voters -> d.sharedVolume().isPresent() ? voters.size() : majority(voters.size())))
                .mapToInt(Integer::intValue)
                .max()
                .orElse(Integer.MAX_VALUE);
    }

    private static int majority(int voters) {
        return voters / 2 + 1;
    }

    /** How many are of one mind; none while the voters change, unless that is a majority of the former and of the new ones. */
    public static long agreeing(GroupDefinition group, Set<String> those) {
        return isMajority(group, those) ? those.size() : 0;
    }

    /** Whether those are a majority of all voters; while they change, of the former and of the new ones. */
    public static boolean isMajority(GroupDefinition group, Set<String> those) {
        return group.electorates().stream().allMatch(voters -> among(voters, those) >= majority(voters.size()));
    }

    /** How many acknowledgements, our own among them, make a claim valid: one of a pair, else a majority of all voters. */
    public static int needed(int voters) {
        return voters <= 2 ? 1 : majority(voters);
    }

    /** Whether the acknowledgements of those make a claim valid; while the voters change, for the former and for the new ones. */
    public static boolean suffice(GroupDefinition group, Set<String> those) {
        return group.electorates().stream().allMatch(voters -> among(voters, those) >= needed(voters.size()));
    }

    private static long among(Set<String> voters, Set<String> those) {
        return those.stream().filter(voters::contains).count();
    }
}
