package sfo.it.simulate;

import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import sfo.agent.rules.backup.BackupRules;
import sfo.agent.rules.group.LeaseRules;
import sfo.agent.rules.member.core.Assessment;
import sfo.agent.rules.member.core.Input;
import sfo.agent.rules.member.core.MemberEffect;
import sfo.agent.rules.member.core.OperatorRequest;
import sfo.agent.rules.readiness.Finding;
import sfo.agent.rules.readiness.LivenessRules.Heard;
import sfo.agent.rules.readiness.LivenessRules.Probe;
import sfo.agent.rules.readiness.LossTimes;
import sfo.agent.rules.readiness.PeerResponse;
import sfo.agent.rules.readiness.ReadinessRules;
import sfo.agent.rules.readiness.Verdict;
import sfo.protocol.control.Views.DossierView;
import sfo.protocol.control.Views.EvidenceView;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.MirrorState;
import sfo.protocol.model.Nic;
import sfo.protocol.model.Reason;

/** Simulates the agent's assessor, and notes when it judges a running appliance dead. */
final class SimulatedAssessor {
    private static final long PROBE = 450;

    private final Participant participant;
    private final World world;
    private final Map<String, Boolean> answered = new HashMap<>();
    private final Map<String, Boolean> witnessed = new HashMap<>();

    /** Whether the peer is running behind a complete partition, which is indistinguishable from its death. */
    private boolean apart;

    private List<EvidenceView> evidence = List.of();

    SimulatedAssessor(Participant participant) {
        this.participant = participant;
        this.world = participant.world;
    }

    void prove(Participant other, Consumer<DossierView> then) {
        for (long at = 0; at <= PROBE; at += 150) {
            participant.node.later(at, () -> probe(other));
        }
        participant.node.later(PROBE + 1, () -> then.accept(judge(other)));
    }

    private void probe(Participant other) {
        for (int network = 0; network < Network.COUNT; network++) {
            String device = "eth" + network;
            // The kernel answers even if the agent is frozen.
            boolean answers = other.node.power && world.network.bothWays(network, participant.number, other.number);
            answered.merge(device, answers, Boolean::logicalOr);
            boolean witness = world.network.bothWays(network, participant.number, Network.PING_TARGET);
            witnessed.merge(device, witness, Boolean::logicalOr);
        }
        boolean address =
                other.isOpenFor(participant) && world.network.bothWays(Network.LAN, participant.number, other.number);
        answered.merge("address", address, Boolean::logicalOr);
    }

    private DossierView judge(Participant other) {
        List<Probe> probes = new ArrayList<>();
        List<Probe> witnesses = new ArrayList<>();
        answered.forEach((channel, yes) -> {
            Optional<String> device = Optional.of(channel.equals("address") ? "eth0" : channel);
            probes.add(new Probe(
                    channel.equals("address") ? "failover address" : channel,
                    device,
                    true,
                    yes ? Heard.ANSWER : Heard.NOTHING,
                    ""));
        });
        witnessed.forEach((device, yes) ->
                witnesses.add(new Probe("witness", Optional.of(device), true, yes ? Heard.ANSWER : Heard.NOTHING, "")));
        // As in the agent, relayed evidence does not count against a fence device's report.
        List<EvidenceView> told = Finding.OFF.isIn(evidence) ? evidence : participant.told(other.name);
        DossierView dossier = world.rules.judge(other.name, told, probes, witnesses);
        boolean silent = answered.values().stream().noneMatch(yes -> yes);
        boolean proved = witnessed.values().stream().anyMatch(yes -> yes);
        if (Verdict.DEAD.isOf(dossier) && silent && proved && other.node.power) {
            apart = true;
        }
        return dossier;
    }

    boolean isApart() {
        return apart;
    }

    void assess(MemberEffect.Assess a) {
        evidence = a.evidence();
        Participant from = participant.group.on(a.from());
        Instant began = participant.node.wall();
        if (!a.prove()) {
            participant.node.later(PROBE, () -> report(a, Optional.empty(), began));
            return;
        }
        prove(from, dossier -> {
            if (a.request() instanceof OperatorRequest.Failover f
                    && !f.request().dryRun()) {
                // An override excuses violations if a competing claim is possible: the failed appliance still has
                // power, or the group has a third voter.
                if (f.request().override().isPresent() && (participant.group.size() > 2 || from.node.power)) {
                    participant.group.excuse("override on " + participant.name);
                } else if (apart && !LeaseRules.binds(a.known())) {
                    participant.cutApartFrom(from);
                }
            }
            report(a, Optional.of(dossier), began);
        });
    }

    private void report(MemberEffect.Assess a, Optional<DossierView> dossier, Instant began) {
        Backups.Newest newest =
                world.backups && !participant.claim().appliance().equals(participant.name)
                        ? participant.node.backups.newestFor(
                                participant.group.on(a.from()), participant.claim(), a.justHandedOver())
                        : new Backups.Newest(Optional.empty(), Optional.empty());
        GroupDefinition group = BackupRules.newer(a.known(), newest.inventory());
        List<Reason> reasons = new ArrayList<>();
        dossier.ifPresent(proof -> reasons.addAll(ReadinessRules.dossier(a.known(), proof, Map.of())));
        reasons.addAll(readiness(a, group, newest.flaw(), dossier, began));
        participant.take(new Input.Assessed(
                a.requestId(), a.request(), Optional.of(new Assessment(group, a.from(), reasons, dossier)), ""));
    }

    private List<Reason> readiness(
            MemberEffect.Assess a,
            GroupDefinition group,
            Optional<String> flaw,
            Optional<DossierView> dossier,
            Instant began) {
        if (participant.group.hasVolume()) {
            participant.group.mirror.examine(participant);
        }
        Map<String, MirrorState> mirrors =
                participant.group.hasVolume() ? Map.of(Group.VOLUME, participant.mirrorState()) : Map.of();
        Optional<Instant> death = a.death()
                .or(() -> Optional.of(began)
                        .filter(at -> dossier.filter(Verdict.DEAD::isOf).isPresent()
                                && LossTimes.areTrustworthy(mirrors.values(), at, participant.node.wall())));
        return world.rules.readiness(new ReadinessRules.Input(
                group,
                participant.name,
                a.from(),
                mirrors,
                a.reported(),
                participant.lastSign(a.from()).map(PeerResponse::at),
                death,
                flaw,
                world.attended
                        ? group.interfaces().get(0).nics().values().stream()
                                .map(Nic::device)
                                .toList()
                        : List.of("eth0", "eth1"),
                List.of()));
    }
}
