package sfo.it.simulate;

import java.util.Collection;
import java.util.Optional;
import sfo.agent.rules.group.GroupState;
import sfo.agent.rules.member.Decision;
import sfo.agent.rules.member.Memory;
import sfo.agent.rules.member.core.Input;
import sfo.agent.rules.member.core.Isolation;
import sfo.agent.rules.member.core.Member;
import sfo.agent.rules.member.core.MemberEffect;
import sfo.agent.rules.member.core.Moment;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.MirrorState.Sync;
import sfo.protocol.model.Terms;

/**
 * Simulates the probes and the pause of an appliance that is cut off, and checks when it pauses and continues. It draws no
 * random number, so that the recorded seeds keep their schedules. Times are in milliseconds.
 */
final class Contact {
    private static final long PROBE = 300;
    private static final long COMMAND = 50;

    /** The shortest time after which a mirror continues alone. That is DRBD's. */
    private static final long WITH_MIRROR = 2_000;

    private static final long WITHOUT_MIRROR = 4_000;

    /** Long enough to notice a ping target, and to end a pause. */
    private static final long SETTLED = 8_000;

    /** Long enough for a hello or a probe to have found another appliance. */
    private static final long FOUND = 2_500;

    private final Participant participant;
    private final World world;

    /** The state that the agent keeps until the next boot. */
    Optional<Isolation> file = Optional.empty();

    boolean paused;

    private long timer;
    private boolean probing;

    // What the checks have observed, independently of the rules. Each "since" is the last time that it was not so.
    private boolean targetKnown;
    private boolean mirrored;
    private long targetSince;
    private long cutOffSince;
    private long needlessSince;
    private long rivalSince;

    /** Whether a probe has found nothing in this boot. */
    private boolean wasCutOff;

    Contact(Participant participant) {
        this.participant = participant;
        this.world = participant.world;
    }

    /** Defective rules that take every probe in this state for {@code found}. */
    static Rules misreading(Isolation in, Input.ContactProbed found) {
        return new Rules() {
            @Override
            Decision member(Member me, GroupState state, Memory memory, Moment now, Input input) {
                boolean misread = input instanceof Input.ContactProbed
                        && memory.isolation().state() == in;
                return super.member(me, state, memory, now, misread ? found : input);
            }
        };
    }

    static boolean isAnswer(Input input) {
        return input instanceof Input.ContactOverdue
                || input instanceof Input.ContactProbed
                || input instanceof Input.IsolationSet;
    }

    void agentStarts() {
        probing = false;
    }

    void powerCut() {
        file = Optional.empty();
        paused = false;
        wasCutOff = false;
        targetKnown = false;
    }

    void onOverride() {
        targetKnown = false;
        targetSince = world.now();
    }

    void expect(MemberEffect.ExpectContact effect) {
        long mine = ++timer;
        participant.node.later(effect.millis(), () -> {
            if (mine == timer) {
                participant.take(new Input.ContactOverdue());
            }
        });
    }

    void probe(MemberEffect.ProbeContact effect) {
        if (!probing && world.rules.pauses()) {
            probing = true;
            var found = new Input.ContactProbed(
                    reaches(Network.PING_TARGET),
                    reachesVoter(effect.group()),
                    effect.failoverAddresses() && seesRival());
            wasCutOff |= !found.pingTarget() && !found.voter();
            participant.node.later(PROBE, () -> {
                probing = false;
                participant.take(found);
            });
        }
    }

    void set(MemberEffect.SetIsolation effect) {
        file = Optional.of(effect.state());
        participant.node.later(COMMAND, () -> {
            boolean pauses = effect.state() == Isolation.PAUSED;
            if (pauses != paused && participant.host.isOpen()) {
                world.log(participant.name + (pauses ? " PAUSES" : " CONTINUES") + participant.group.label());
                checkChange(effect.state());
            }
            paused = pauses;
            participant.take(new Input.IsolationSet(effect.state(), ""));
        });
    }

    private void checkChange(Isolation to) {
        if (to == Isolation.PAUSED && !wasCutOff) {
            throw new World.Violation("pause", participant.name + " pauses, although it was never cut off");
        }
        if (to == Isolation.WATCHED && world.now() - rivalSince > FOUND) {
            throw new World.Violation("pause", participant.name + " continues, although it reaches its successor");
        }
    }

    /** Called about ten times a second. An agent that is stopped, frozen or waiting for its journal decides nothing. */
    void check(boolean storing) {
        long now = world.now();
        Optional<GroupDefinition> known = participant.definition();
        boolean decides = participant.isServing() && !storing;
        boolean watches = decides
                && world.rules.pauses()
                && known.filter(group -> !votersDecide(group)).isPresent();
        boolean target = reaches(Network.PING_TARGET);
        boolean cutOff = !target && known.filter(this::reachesVoter).isEmpty();

        targetSince = watches && target ? targetSince : now;
        targetKnown |= now - targetSince > SETTLED;
        rivalSince = paused && participant.node.answers() && seesRival() ? rivalSince : now;
        needlessSince =
                decides && paused && !cutOff && !seesRival() && !participant.needsOperator() ? needlessSince : now;
        if (!(watches && targetKnown && cutOff && participant.isOpen())) {
            cutOffSince = now;
            // A mirror whose standby was lost earlier continues alone for that reason, whenever the cut comes.
            mirrored = known.filter(this::reachesStandby).isPresent()
                    && participant.isKnownToMirror()
                    && participant.copy.sync == Sync.REPLICATING;
        }
        if (now - cutOffSince > (mirrored ? WITH_MIRROR : WITHOUT_MIRROR)) {
            throw new World.Violation("pause", participant.name + " is cut off, and still answers its clients");
        }
        if (now - needlessSince > SETTLED) {
            throw new World.Violation("pause", participant.name + " stays paused, although it has contact");
        }
    }

    private static boolean votersDecide(GroupDefinition group) {
        return group.gated() && group.agreed().stream().allMatch(Terms::hasThirdVote);
    }

    private boolean reaches(int node) {
        return world.network.bothWays(Network.LAN, participant.number, node)
                || world.network.bothWays(Network.STORAGE, participant.number, node);
    }

    private boolean reachesVoter(GroupDefinition group) {
        return reachesAny(group.voters());
    }

    private boolean reachesStandby(GroupDefinition group) {
        return reachesAny(group.replicaHolders());
    }

    /** The kernel answers even without an agent. */
    private boolean reachesAny(Collection<String> appliances) {
        return appliances.stream()
                .map(world::node)
                .anyMatch(voter -> voter != participant.node && voter.power && reaches(voter.number));
    }

    private boolean seesRival() {
        return participant
                .group
                .participants()
                .anyMatch(other -> other != participant
                        && other.isOpenFor(participant)
                        && world.network.bothWays(Network.LAN, participant.number, other.number));
    }
}
