package sfo.agent.rules.member;

import java.time.Duration;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import sfo.agent.rules.group.GroupRules;
import sfo.agent.rules.group.GroupRules.Conclusion;
import sfo.agent.rules.group.GroupRules.Standing;
import sfo.agent.rules.readiness.PeerResponse;
import sfo.agent.rules.readiness.ReadinessRules;
import sfo.protocol.events.GroupEvent;
import sfo.protocol.model.Claim;
import sfo.protocol.model.MirrorState;
import sfo.protocol.model.MirrorState.Sync;
import sfo.protocol.peer.GroupMessage;
import sfo.protocol.peer.GroupMessage.Beat;

/** Handles messages between members, and members that stop responding. */
final class PeerMessageRules {
    /** What a peer says confirms a claim only if it heard from this appliance, as it is now, within this long. */
    private static final Duration FRESH = Duration.ofSeconds(5);
    /** A holder that misses a heartbeat is looked at: whether it was dead before its mirror could go on alone. */
    private static final long WORD_MILLIS = 1_300;

    /** One that lives and hears nothing of this appliance gives itself away only some seconds after its last word. */
    private static final Duration GIVES_ITSELF_AWAY = Duration.ofSeconds(10);

    /** What another member newly tells of one it had heard no longer ago than this. */
    static final Duration TOLD_LATE = Duration.ofSeconds(3);

    private PeerMessageRules() {}

    static void heard(DecisionContext t, GroupMessage message) {
        if (message.from().equals(t.me.self())) {
            return;
        }
        t.lastSigns.put(message.from(), new PeerResponse(t.now.wall(), t.now.nanos()));
        lives(t, message.from());
        if (message instanceof Beat m) {
            beat(t, m);
        } else if (message instanceof GroupMessage.AskDefinition m) {
            DefinitionChange.tell(t, m.from());
        } else if (message instanceof GroupMessage.Definition m) {
            DefinitionChange.told(t, m);
        } else if (message instanceof GroupMessage.DefinitionKept m) {
            DefinitionChange.kept(t, m);
        } else if (message instanceof GroupMessage.Destroyed m) {
            DefinitionChange.destroyed(t, m);
        } else if (message instanceof GroupMessage.Propose m) {
            FailoverFlow.proposed(t, m);
        } else if (message instanceof GroupMessage.Acknowledge m) {
            FailoverFlow.acknowledged(t, m);
            HandOverFlow.acknowledged(t, m);
        } else if (message instanceof GroupMessage.Forward m) {
            Forwarding.received(t, m);
        } else if (message instanceof GroupMessage.ForwardProgress m) {
            Forwarding.progress(t, m);
        } else if (message instanceof GroupMessage.ForwardResult m) {
            Forwarding.result(t, m);
        } else {
            HandOverFlow.heard(t, message);
        }
    }

    private static void lives(DecisionContext t, String appliance) {
        if (t.state().deaths().containsKey(appliance)) {
            // stored: after the next boot nobody would know that it came back
            t.store(n -> new GroupEvent.LookedAt(n, appliance, false, t.now.wall()));
        }
    }

    /** Of whom another member tells a later word than is known here, that one lived some seconds ago. */
    private static void told(DecisionContext t, String of, String mark) {
        String known = t.marks.putIfAbsent(of, mark);
        if (known == null || !isLater(mark, known)) {
            return;
        }
        t.marks.put(of, mark);
        t.told.put(of, new PeerResponse(t.now.wall().minus(TOLD_LATE), t.now.nanos() - TOLD_LATE.toNanos()));
        if (t.isHeardElsewhere(of)) {
            lives(t, of);
        }
    }

    /** Of two marks of one appliance: those of one run of its agent end with a growing number. */
    private static boolean isLater(String mark, String than) {
        int run = than.lastIndexOf(':') + 1;
        return !mark.startsWith(than.substring(0, run))
                || mark.length() > than.length()
                || (mark.length() == than.length() && mark.compareTo(than) > 0);
    }

    private static void beat(DecisionContext t, Beat beat) {
        Beat previous = t.beats.put(beat.from(), beat);
        t.marks.put(beat.from(), beat.mark());
        beat.heard().forEach((other, mark) -> {
            if (!other.equals(t.me.self())) {
                told(t, other, mark);
            }
        });
        if (beat.serving()) {
            t.clients.put(beat.from(), beat.connections());
            t.said.put(beat.from(), beat.mirrors());
        }
        if (!t.exists()) {
            if (!t.state().destroyed()) {
                outside(t, beat);
            }
            return;
        }
        if (beat.claim().appliance().equals(beat.from())) {
            t.holdersHeard.put(beat.from(), t.now.nanos());
        }
        t.act(new MemberEffect.PeerMirrors(beat.from(), beat.mirrors()));
        expectWord(t, beat.from());
        if (previous == null) {
            t.send(beat.from(), own(t));
        }
        if (beat.leavesFor().equals(t.me.self())
                && (previous == null || previous.leavesFor().isEmpty())) {
            HandOverFlow.announced(t, beat.from());
        }
        Claim highest = beat.claim().compareTo(t.state().claim()) > 0
                ? beat.claim()
                : t.state().claim();
        long agreed = highest.appliance().equals(t.me.self()) ? agreeing(t, highest) : 0;
        for (Conclusion c : GroupRules.onBeat(t.state(), t.me.self(), t.me.boot(), t.handOver.permit(), beat, agreed)) {
            conclude(t, beat.from(), c);
        }
        if (beat.leased() && beat.claim().equals(t.state().claim())) {
            LeaseRenewal.bound(t);
        }
        if (beat.standingBy()
                && beat.claim().equals(t.state().claim())
                && !beat.claim().appliance().equals(beat.from())) {
            t.holdersHeard.remove(beat.from()); // it has put down what it held
        }
        LeaseRenewal.renew(t);
        QuorumChange.end(t);
        MirrorSwitch.end(t);
        StandbyChange.proceed(t);
        AutoFailoverFlow.consider(t);
        if (t.state().abstains()
                && t.others().stream().allMatch(other -> fresh(t, other).isPresent())) {
            allHeard(t);
        }
    }

    /** This appliance has no part in the group, as far as it knows, and its sender thinks that it has. */
    private static void outside(DecisionContext t, Beat beat) {
        Claim claim = beat.claim();
        if (beat.definitionVersion() > t.state().version() && claim.isNone()) {
            if (t.operation.isEmpty()) {
                // its sender keeps what was to be made here, and is not
                t.send(beat.from(), new GroupMessage.Destroyed(t.me.self(), t.me.group(), beat.definitionVersion()));
            }
            return;
        }
        if (beat.definitionVersion() > t.state().version()) {
            // known to others, and not here: this appliance's journal was lost, or it is to vote from now on
            t.send(beat.from(), new GroupMessage.AskDefinition(t.me.self(), t.me.group()));
            return;
        }
        if (claim.appliance().equals(t.me.self())
                && !t.state().claim().outranks(claim)
                && !FailoverFlow.asksFor(t, claim)) {
            // it was voted for when it was to be a member, or replaced as it held it: nobody else would give that back
            String before = t.state().claim().appliance();
            String to = t.definition().members().contains(before)
                    ? before
                    : t.definition().home();
            t.claimGivenBack(to, claim, "returned by an appliance that is not a member");
        }
        if (beat.definitionVersion() < t.state().version() || t.state().claim().outranks(claim)) {
            DefinitionChange.tell(t, beat.from());
        }
    }

    /**
     * Who may confirm that this appliance holds the group. Nobody, as long as anyone that is heard has writes of its own:
     * it is not outvoted by those who have no replica.
     */
    private static long agreeing(DecisionContext t, Claim highest) {
        if (!t.beats.values().stream().allMatch(GroupRules::hasNothingAlone)) {
            return 0;
        }
        Set<String> agree = t.beats.values().stream()
                .filter(b -> b.claim().equals(highest) && b.standingBy() && !b.abstains() && isFresh(t, b))
                .map(Beat::from)
                .collect(Collectors.toCollection(HashSet::new));
        if (!t.state().abstains()) {
            agree.add(t.me.self());
        }
        return GroupRules.agreeing(t.definition(), Set.copyOf(agree));
    }

    /** What it made of the group, and has forgotten, is known to one of them, if to anybody. */
    private static void allHeard(DecisionContext t) {
        long newest = t.beats.values().stream()
                .mapToLong(Beat::definitionVersion)
                .max()
                .orElse(0);
        if (newest > t.state().version() && t.named() && !t.standsBy()) {
            t.define(t.definition().above(newest)); // it serves without that already
        }
        if (newest <= t.state().version()) {
            caughtUp(t, "heard from " + String.join(", ", t.others()));
        }
    }

    /** What it may have forgotten it knows again. */
    static void caughtUp(DecisionContext t, String why) {
        t.store(n -> new GroupEvent.CaughtUp(n, why, t.now.wall()));
    }

    private static Optional<Beat> fresh(DecisionContext t, String other) {
        return Optional.ofNullable(t.beats.get(other)).filter(beat -> isFresh(t, beat));
    }

    /** Whether its vote could be had now. */
    static boolean mayVote(DecisionContext t, String other) {
        return fresh(t, other).filter(beat -> !beat.abstains()).isPresent();
    }

    private static void conclude(DecisionContext t, String from, Conclusion c) {
        if (c instanceof Conclusion.Adopt a) {
            t.claimKnown(a.claim(), "reported by " + from);
        } else if (c instanceof Conclusion.Conflict x) {
            // one of them is enough: of three, each heartbeat would be news
            if (t.state().conflict().isEmpty()) {
                t.store(n -> new GroupEvent.ConflictFound(n, x.other(), t.now.wall()));
            }
        } else if (c instanceof Conclusion.Release) {
            release(t);
        } else if (c instanceof Conclusion.Confirmed) {
            ResumeFlow.confirmed(t, from + " confirmed the claim");
        } else if (c instanceof Conclusion.AskDefinition) {
            t.send(from, new GroupMessage.AskDefinition(t.me.self(), t.me.group()));
        } else if (c instanceof Conclusion.SendDefinition) {
            DefinitionChange.tell(t, from);
        } else if (c instanceof Conclusion.PermitUsed) {
            HandOverFlow.over(t, true, from + " is serving the group");
        } else if (c instanceof Conclusion.PermitUnused) {
            HandOverFlow.unused(
                    t,
                    from,
                    from + " did not take over; for the cause, on " + from + ", run: sfo history " + t.me.group());
        }
    }

    /** Whether its sender had heard from this appliance, as it is now, a moment before. */
    private static boolean isFresh(DecisionContext t, Beat beat) {
        return isFresh(t, Optional.ofNullable(beat.heard().get(t.me.self())));
    }

    /** Whether this mark went out from this appliance, as it is now, a moment before. */
    static boolean isFresh(DecisionContext t, Optional<String> heard) {
        return sent(t, heard).filter(at -> t.now.nanos() - at < FRESH.toNanos()).isPresent();
    }

    /** Whether its sender had heard by then what this appliance said at that moment, or later. */
    static boolean heardSince(DecisionContext t, Beat beat, long nanos) {
        return sent(t, Optional.ofNullable(beat.heard().get(t.me.self())))
                .filter(at -> at - nanos >= 0)
                .isPresent();
    }

    private static Optional<Long> sent(DecisionContext t, Optional<String> heard) {
        return heard.filter(mark -> mark.startsWith(t.me.incarnation()))
                .map(mark -> Long.parseLong(mark.substring(t.me.incarnation().length())));
    }

    /**
     * Who hung and goes on hears by this that it was failed over: its peers' connections to it may find it again only half a minute
     * later, and until then no heartbeat comes.
     */
    static void hello(DecisionContext t, String from, Claim claim) {
        if (t.standing() == Standing.HOLDS
                && t.others().contains(from) // other appliances may have a group of the same name
                && claim.outranks(t.state().claim())
                && claim.appliance().equals(from)
                // who is given the group says more of it, and what follows from that
                && t.handOver.permit().isNone()
                && !GroupRules.isOwnOffer(t.state(), claim)) {
            t.claimKnown(claim, "reported by " + from);
            release(t);
        }
    }

    /** Serves nothing of the group any more: another appliance holds it, and what is open turns back. */
    static void release(DecisionContext t) {
        if (t.state().openOperation().isEmpty()) {
            String serving = t.state().servingSaga().orElseThrow();
            t.store(n -> new GroupEvent.OperationReopened(n, serving, t.heldBy(), t.now.wall()));
        }
    }

    static void tick(DecisionContext t) {
        if (!t.exists()) {
            return;
        }
        fromVolumes(t);
        LeaseRenewal.renew(t);
        boolean news = false;
        for (Map.Entry<String, PeerResponse> last : t.lastSigns.entrySet()) {
            PeerResponse sign = last.getValue();
            boolean stored = sign.at().equals(t.state().lastSigns().get(last.getKey()));
            if (sign.age(t.now.nanos()).compareTo(MemberRules.SILENT) > 0 && !stored) {
                t.beats.remove(last.getKey());
                if (t.now.storable()) {
                    t.store(n -> new GroupEvent.FellSilent(n, last.getKey(), sign.at()));
                    news = true;
                }
            }
        }
        if (!news) {
            beats(t).forEach(t::act);
        } else if (t.holds()) {
            t.act(new MemberEffect.SayHello()); // it may be this appliance that hung
        }
        if (t.holds() && t.state().openOperation().isEmpty()) {
            t.act(new MemberEffect.LookWhoIsConnected());
        }
        if (t.standing() == Standing.SUPERSEDED) {
            release(t);
        }
    }

    /** A replica that lost its primary just now is in sync only if that is dead now. */
    static void mirrors(DecisionContext t, List<MirrorState> states) {
        boolean lost = states.stream().anyMatch(s -> s.sync() == Sync.LOST && !t.mirrors.contains(s));
        t.mirrors = List.copyOf(states);
        t.replicationEnds = t.replicationEnds.updated(replicas(t), t.now);
        fromVolumes(t);
        if (lost) {
            lookAt(t, t.state().claim().appliance());
        }
        beats(t).forEach(t::act);
    }

    /** Without the shared disks: those are never behind, however old their record is. */
    private static List<MirrorState> replicas(DecisionContext t) {
        return t.mirrors.stream()
                .filter(state -> t.state().definition().stream()
                        .flatMap(group -> group.volumes().stream())
                        .noneMatch(volume -> volume.name().equals(state.volume())
                                && !volume.kind().hasReplica()))
                .toList();
    }

    /** The volumes that it served remember claims of its own that a lost journal does not. */
    private static void fromVolumes(DecisionContext t) {
        t.mirrors.stream()
                .map(MirrorState::claim)
                .filter(claim -> claim.appliance().equals(t.me.self())
                        && claim.outranks(t.state().claim()))
                .max(Comparator.naturalOrder())
                .filter(claim ->
                        t.exists() && t.standsBy() && t.state().abstained().isPresent())
                .ifPresent(claim -> t.claimKnown(claim, "found on this appliance's volumes"));
    }

    private static boolean isHolder(DecisionContext t, String other) {
        // a witness has no replica whose fitness that could prove
        return t.exists()
                && t.mayServe()
                && other.equals(t.state().claim().appliance())
                && t.others().contains(other);
    }

    static void expectWord(DecisionContext t, String from) {
        if (isHolder(t, from)) {
            t.act(new MemberEffect.ExpectWord(from, WORD_MILLIS));
        }
    }

    static void lookAt(DecisionContext t, String holder) {
        if (isHolder(t, holder)) {
            t.act(new MemberEffect.LookAt(t.definition(), holder));
        }
    }

    static void lookedAt(DecisionContext t, Input.LookedAt in) {
        boolean known = t.state().deaths().containsKey(in.appliance());
        boolean heard = t.lastSign(in.appliance())
                .map(PeerResponse::at)
                .filter(in.at()::isBefore)
                .isPresent();
        // the first proof of a death is the one that counts
        boolean proves = in.dead()
                && !heard
                && !t.isHeardElsewhere(in.appliance())
                && t.now.storable()
                && ReadinessRules.isDatable(in.at(), replicas(t))
                && !t.replicationEnds.isClockSetBack(t.now)
                && FailoverFlow.death(t, in.appliance()).isEmpty();
        if (t.exists() && (proves || (known && !in.dead()))) {
            t.store(n -> new GroupEvent.LookedAt(n, in.appliance(), in.dead(), in.at()));
        }
        // one that was heard after the look began may be dead all the same: a last word can come late
        boolean early = t.lastSign(in.appliance())
                .map(PeerResponse::at)
                .filter(in.at().minus(GIVES_ITSELF_AWAY)::isBefore)
                .isPresent();
        if (!in.dead() || early) {
            expectWord(t, in.appliance());
        }
    }

    /** To everyone who votes, and to whoever is held for the holder. */
    static List<MemberEffect> beats(DecisionContext t) {
        if (t.state().definition().filter(d -> d.hasVoter(t.me.self())).isEmpty()) {
            return List.of();
        }
        GroupMessage mine = own(t);
        String holder = t.state().claim().appliance();
        boolean outside = !holder.isEmpty() && !t.definition().hasVoter(holder);
        return Stream.concat(t.others().stream(), Stream.of(holder).filter(to -> outside))
                .<MemberEffect>map(to -> new MemberEffect.Send(to, mine))
                .toList();
    }

    private static GroupMessage own(DecisionContext t) {
        if (t.state().destroyed()) {
            return new GroupMessage.Destroyed(t.me.self(), t.me.group());
        }
        Map<String, String> marks = new HashMap<>();
        t.beats.forEach((member, heard) -> marks.put(member, heard.mark()));
        boolean serving = t.holds();
        return new Beat(
                t.me.self(),
                t.me.group(),
                t.me.boot(),
                t.state().version(),
                t.state().claim(),
                serving,
                t.standsBy(),
                MirrorSwitch.told(t),
                serving ? t.clients.getOrDefault(t.me.self(), List.of()) : List.of(),
                t.me.incarnation() + t.now.nanos(),
                Map.copyOf(marks),
                t.state().abstains() || !LeaseRenewal.confirms(t),
                serving && LeaseRenewal.tellsBound(t),
                UndoFlow.destination(t),
                AutoFailoverFlow.stopped(t.state()));
    }
}
