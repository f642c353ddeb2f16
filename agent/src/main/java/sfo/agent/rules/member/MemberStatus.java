package sfo.agent.rules.member;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import sfo.agent.rules.group.GroupRules;
import sfo.agent.rules.group.GroupRules.Standing;
import sfo.agent.rules.group.GroupState;
import sfo.agent.rules.group.GroupViews;
import sfo.agent.rules.group.VoterRules;
import sfo.agent.rules.member.change.ChangeReplication;
import sfo.agent.rules.member.core.Member;
import sfo.agent.rules.member.core.Moment;
import sfo.agent.rules.member.failover.AutomaticFailover;
import sfo.agent.rules.readiness.VoteRules;
import sfo.agent.rules.saga.SagaState;
import sfo.protocol.model.AutoFailover;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.Health;
import sfo.protocol.model.Reason;
import sfo.protocol.model.ReasonCode;
import sfo.protocol.model.Timings;
import sfo.protocol.peer.GroupMessage.Beat;

/** Describes a member's state for {@code sfo status}. */
public final class MemberStatus {
    private MemberStatus() {}

    /**
     * @param saga the saga in progress or, if there is none, the saga that started serving the group
     */
    public static GroupViews.Known known(
            Member me, GroupState journal, Memory memory, Moment now, Optional<SagaState> saga) {
        Map<String, Beat> heartbeats = memory.liveness().heartbeats();
        Machines machines = new Machines(me, journal, memory, now, (m, signal) -> {});
        return new GroupViews.Known(
                journal,
                GroupRules.standing(journal, me.self(), me.boot()),
                memory.replicas().states(),
                List.copyOf(heartbeats.keySet()),
                machines.health.brokenResources(),
                saga,
                machines.isolation
                        .describe()
                        .filter(any -> journal.conflict().isEmpty())
                        .orElseGet(() -> waitsFor(me, journal, memory, now.nanos())),
                heartbeats.values().stream().collect(Collectors.toMap(Beat::from, Beat::mirrors)),
                Stream.of(
                                automaticFailover(me, journal, memory).stream(),
                                machines.extensions.warning().stream(),
                                machines.tiebreaker.warning(memory.replicas().states()).stream(),
                                Stream.of(journal.overruled())
                                        .filter(settings -> !settings.isEmpty())
                                        .map(settings -> ChangeReplication.overruled(me.group(), me.self(), settings)))
                        .flatMap(notes -> notes)
                        .toList(),
                health(me, journal, memory, now),
                heartbeats.values().stream()
                        .filter(Beat::abstains)
                        .map(Beat::from)
                        .toList());
    }

    /** What the member waits for, apart from contact; empty if nothing. */
    public static String waitsFor(Member me, GroupState journal, Memory memory, long nanos) {
        if (journal.conflict().isPresent()) {
            boolean member = journal.definition().orElseThrow().members().contains(me.self());
            return "for an operator: there are two conflicting claims of generation "
                    + journal.claim().generation() + " ("
                    + journal.claim().tag() + " and " + journal.conflict().get().tag()
                    + (member
                            ? "); on the appliance that should be active, run: sfo resolve "
                            : "); on a member, run: sfo status ")
                    + me.group();
        }
        if (journal.abstains()) {
            return "to hear from all other members: " + me.self()
                    + " may have lost claim records and does not vote until then; if a member is permanently lost, run: sfo resolve "
                    + me.group();
        }
        Standing standing = GroupRules.standing(journal, me.self(), me.boot());
        if (standing == Standing.UNCONFIRMED) {
            return waitsToResume(me, journal, memory);
        }
        if (standing == Standing.HOLDS
                && journal.openOperation().isEmpty()
                && journal.definition().filter(GroupDefinition::gated).isPresent()
                && memory.lease().isExpired(nanos)) {
            if (journal.extensions().stream()
                    .anyMatch(stored -> stored.extension().appliance().equals(me.self()))) {
                return "for a majority of voters to renew the lease; clients are served for at most "
                        + Timings.EXTENDED_LEASE.toSeconds() + " s after the previous agent stopped; "
                        + VoteRules.withoutMajority(me.group());
            }
            return "paused: the lease has expired, and the failover interfaces pass no traffic until a majority of voters renews it; "
                    + VoteRules.withoutMajority(me.group());
        }
        return memory.giver()
                .undecided()
                .map(expired -> "to learn whether " + expired.offer().claim().appliance()
                        + " took over the group after the handover; if you have verified that it did not, run: sfo resolve "
                        + me.group()
                        + (expired.mayLackWrites() ? "; if it did, the writes that it accepted are missing here" : ""))
                .orElse("");
    }

    private static String waitsToResume(Member me, GroupState journal, Memory memory) {
        if (!memory.progress().outdated(memory.replicas().states()).isEmpty()) {
            return "for an operator: " + me.self() + " is the active appliance, but does not have the newest data";
        }
        Set<String> voting = VoterRules.voting(
                journal, me.self(), memory.liveness().heartbeats().values());
        String resume = "sfo resume " + me.group()
                + (journal.mayWriteAlone()
                                || GroupRules.isMajority(journal.definition().orElseThrow(), voting)
                        ? ""
                        : " --override \"REASON\"");
        Optional<Beat> diverged = memory.liveness().heartbeats().values().stream()
                .filter(beat -> !GroupRules.hasNothingAlone(journal.definition().orElseThrow(), beat))
                .findFirst();
        if (diverged.isPresent()) {
            return "for an operator: split brain, " + diverged.get().from() + " has writes that " + me.self()
                    + " never received; to serve without those writes (they are saved as a split-brain copy), run: "
                    + resume;
        }
        if (!memory.resume().lastFailure().isEmpty()) {
            return "to retry a failed resume: " + memory.resume().lastFailure()
                    + "; the agent retries at increasing intervals; to retry now, run: " + resume;
        }
        return "for another member to confirm that " + me.self()
                + " is still the active appliance; if all other members are down, run: " + resume;
    }

    /** The health of this appliance and of those that respond, by appliance. */
    public static Map<String, Health> health(Member me, GroupState journal, Memory memory, Moment now) {
        Map<String, Health> all = new TreeMap<>();
        memory.liveness().heartbeats().forEach((member, beat) -> beat.health().ifPresent(it -> all.put(member, it)));
        new Machines(me, journal, memory, now, (m, signal) -> {})
                .escalation
                .report()
                .ifPresent(it -> all.put(me.self(), it));
        return all;
    }

    /** Why automatic failover, although enabled, would not run on this appliance or on its responding peers. */
    public static List<Reason> automaticFailover(Member me, GroupState journal, Memory memory) {
        Optional<AutoFailover> setting = journal.definition().flatMap(GroupDefinition::autoFailover);
        if (setting.isEmpty()) {
            return List.of();
        }
        Map<String, String> stops = new TreeMap<>(Map.of(me.self(), AutomaticFailover.stopReason(journal)));
        memory.liveness().heartbeats().forEach((member, beat) -> stops.put(member, beat.autoStopped()));
        Stream<Reason> stopped = Stream.concat(
                        Stream.of("automatic failover has stopped after two failovers within an hour")
                                .filter(text -> setting.get().suspended()),
                        stops.entrySet().stream()
                                .filter(stop -> !stop.getValue().isEmpty())
                                .map(stop ->
                                        "automatic failover has stopped on " + stop.getKey() + ": " + stop.getValue()))
                .map(text -> ReasonCode.AUTO_FAILOVER_STOPPED.warns(
                        text,
                        "after fixing the cause, on the active appliance run: sfo group set " + me.group()
                                + " --auto-failover on"));
        Stream<Reason> unavailable = journal.definition().stream()
                .filter(group -> VoteRules.barsAutomaticFailover(group, journal.replicas()))
                .map(VoteRules::automaticFailoverUnavailable);
        return Stream.concat(stopped, unavailable).toList();
    }
}
