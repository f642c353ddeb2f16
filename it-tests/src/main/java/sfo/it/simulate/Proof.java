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

/** Probes and looks, as an appliance's assessor does; and whether silence was worth what it was taken for. */
final class Proof {
    private static final long PROBE = 450;

    private final Part part;
    private final World world;
    private final Map<String, Boolean> answered = new HashMap<>();
    private final Map<String, Boolean> witnessed = new HashMap<>();

    /** It lives, and no channel leads there, though others do: nobody can tell that from its death. */
    private boolean apart;

    private List<EvidenceView> evidence = List.of();

    Proof(Part part) {
        this.part = part;
        this.world = part.world;
    }

    void prove(Part other, Consumer<DossierView> then) {
        for (long at = 0; at <= PROBE; at += 150) {
            part.node.later(at, () -> probe(other));
        }
        part.node.later(PROBE + 1, () -> then.accept(judged(other)));
    }

    private void probe(Part other) {
        for (int network = 0; network < Network.COUNT; network++) {
            String device = "eth" + network;
            // its kernel answers, also for an agent that is frozen
            boolean answers = other.node.power && world.network.bothWays(network, part.number, other.number);
            answered.merge(device, answers, Boolean::logicalOr);
            boolean witness = world.network.bothWays(network, part.number, Network.WITNESS);
            witnessed.merge(device, witness, Boolean::logicalOr);
        }
        boolean address = other.isOpenFor(part) && world.network.bothWays(Network.LAN, part.number, other.number);
        answered.merge("address", address, Boolean::logicalOr);
    }

    private DossierView judged(Part other) {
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
        // As in the agent, what others tell does not count against a fence device's report.
        List<EvidenceView> told = Finding.OFF.isIn(evidence) ? evidence : part.told(other.name);
        DossierView dossier = world.core.judge(other.name, told, probes, witnesses);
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
        Part from = part.group.on(a.from());
        Instant began = part.node.wall();
        if (!a.prove()) {
            part.node.later(PROBE, () -> report(a, Optional.empty(), began));
            return;
        }
        prove(from, dossier -> {
            if (a.request() instanceof OperatorRequest.Failover f
                    && !f.request().dryRun()) {
                // With three or more voters, an override may also compete with the claim of a third appliance.
                if (f.request().override().isPresent() && (part.group.size() > 2 || from.node.power)) {
                    part.group.excuse("override on " + part.name);
                } else if (apart && !LeaseRules.binds(a.known())) {
                    part.cutApartFrom(from);
                }
            }
            report(a, Optional.of(dossier), began);
        });
    }

    private void report(MemberEffect.Assess a, Optional<DossierView> dossier, Instant began) {
        Backups.Newest newest = world.whole && !part.claim().appliance().equals(part.name)
                ? part.node.backups.newestFor(part.group.on(a.from()), part.claim(), a.justHandedOver())
                : new Backups.Newest(Optional.empty(), Optional.empty());
        GroupDefinition group = BackupRules.newer(a.known(), newest.inventory());
        List<Reason> reasons = new ArrayList<>();
        dossier.ifPresent(proof -> reasons.addAll(ReadinessRules.dossier(a.known(), proof, Map.of())));
        reasons.addAll(readiness(a, group, newest.flaw(), dossier, began));
        part.take(new Input.Assessed(
                a.requestId(), a.request(), Optional.of(new Assessment(group, a.from(), reasons, dossier)), ""));
    }

    private List<Reason> readiness(
            MemberEffect.Assess a,
            GroupDefinition group,
            Optional<String> flaw,
            Optional<DossierView> dossier,
            Instant began) {
        if (part.group.hasVolume()) {
            part.group.mirror.examine(part);
        }
        Map<String, MirrorState> mirrors = part.group.hasVolume() ? Map.of(Group.VOLUME, part.mirrorState()) : Map.of();
        Optional<Instant> death = a.death()
                .or(() -> Optional.of(began)
                        .filter(at -> dossier.filter(Verdict.DEAD::isOf).isPresent()
                                && LossTimes.areTrustworthy(mirrors.values(), at, part.node.wall())));
        return world.core.readiness(new ReadinessRules.Input(
                group,
                part.name,
                a.from(),
                mirrors,
                a.reported(),
                part.lastSign(a.from()).map(PeerResponse::at),
                death,
                flaw,
                world.attended
                        ? group.interfaces().get(0).nics().values().stream()
                                .map(Nic::device)
                                .toList()
                        : List.of("eth0", "eth1"),
                List.of(),
                List.of()));
    }
}
