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
        Runnable validate =
                () -> part.take(new Input.Assessed(a.requestId(), a.request(), Optional.empty(), "no such wish"));
        if (a.request() instanceof OperatorRequest.Failover f) {
            prove(from, dossier -> {
                boolean override = f.request().override().isPresent();
                // of three and more an override is a minority's claim, too: another one may be served by another
                boolean withoutVotes = override && part.group.size() > 2;
                if (withoutVotes || (from.node.power && override)) {
                    part.group.excuse("override on " + part.name);
                } else if (apart && !LeaseRules.binds(a.known())) {
                    part.cutApartFrom(from);
                }
                Backups.Newest newest = world.whole
                        ? part.node.backups.newestFor(from, part.claim(), a.justHandedOver())
                        : new Backups.Newest(Optional.empty(), Optional.empty());
                GroupDefinition group = BackupRules.newer(a.known(), newest.inventory());
                List<Reason> reasons = new ArrayList<>(ReadinessRules.dossier(a.known(), dossier, Map.of()));
                reasons.addAll(readiness(a, group, newest.flaw(), dossier, began));
                part.take(new Input.Assessed(
                        a.requestId(),
                        a.request(),
                        Optional.of(new Assessment(group, a.from(), reasons, Optional.of(dossier))),
                        ""));
            });
        } else {
            part.node.later(PROBE, validate);
        }
    }

    private List<Reason> readiness(
            MemberEffect.Assess a, GroupDefinition group, Optional<String> flaw, DossierView dossier, Instant began) {
        if (part.group.hasVolume()) {
            part.group.mirror.examine(part);
        }
        Map<String, MirrorState> mirrors = part.group.hasVolume() ? Map.of(Group.VOLUME, part.mirrorState()) : Map.of();
        Optional<Instant> death = a.death()
                .or(() -> Optional.of(began)
                        .filter(at -> Verdict.DEAD.isOf(dossier)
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
                List.of("eth0", "eth1"),
                List.of(),
                List.of()));
    }
}
