package sfo.agent.group;

import java.io.IOException;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.stream.Stream;
import sfo.agent.rules.backup.BackupRules;
import sfo.agent.rules.definition.SkipRules;
import sfo.agent.rules.member.core.Assessment;
import sfo.agent.rules.member.core.MemberEffect;
import sfo.agent.rules.member.core.OperatorRequest;
import sfo.agent.rules.readiness.FenceRules;
import sfo.agent.rules.readiness.Finding;
import sfo.agent.rules.readiness.HostRules;
import sfo.agent.rules.readiness.LivenessRules;
import sfo.agent.rules.readiness.LivenessRules.Heard;
import sfo.agent.rules.readiness.LivenessRules.Probe;
import sfo.agent.rules.readiness.LossTimes;
import sfo.agent.rules.readiness.PeerResponse;
import sfo.agent.rules.readiness.Prerequisites;
import sfo.agent.rules.readiness.ReadinessRules;
import sfo.agent.rules.readiness.Verdict;
import sfo.config.load.Settings;
import sfo.ops.api.Call;
import sfo.ops.api.FenceDevices;
import sfo.ops.api.HostException;
import sfo.ops.api.Lack;
import sfo.ops.api.LifeProbe;
import sfo.ops.volume.Mirror;
import sfo.protocol.control.Views.DossierView;
import sfo.protocol.control.Views.EvidenceView;
import sfo.protocol.control.Views.NicView;
import sfo.protocol.model.Cidr;
import sfo.protocol.model.Endpoints;
import sfo.protocol.model.FailoverInterface;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.MirrorState;
import sfo.protocol.model.Missing;
import sfo.protocol.model.Nic;
import sfo.protocol.model.Reason;
import sfo.protocol.model.Timings;
import sfo.protocol.model.Volume;

/** Collects the evidence for a failover decision, in parallel and without changing anything. */
final class Assessor {
    /** The timeout of a network probe. A longer wait would gain little, because TCP retransmits only after a second. */
    private static final Duration PROBE_TIMEOUT = Duration.ofMillis(300);

    /** The timeout for inspecting this host. It is long, so that a busy host does not refuse a failover. */
    private static final Duration INSPECT_TIMEOUT = Duration.ofSeconds(15);

    private final GroupEnvironment around;
    private final TakeoverChecks checks;

    /** When each appliance last answered a probe. */
    private final Map<String, PeerResponse> answers = new ConcurrentHashMap<>();

    private final Map<String, Boolean> listening = new ConcurrentHashMap<>();

    /** The latest background probe of each appliance. The agent starts these without an operator's request. */
    private final Map<String, Watch> watches = new ConcurrentHashMap<>();

    /**
     * The appliance whose liveness is in question.
     *
     * @param lastSign its last response
     * @param evidence the liveness evidence already collected
     */
    record Suspect(String name, Supplier<Optional<PeerResponse>> lastSign, List<EvidenceView> evidence) {
        private DossierView judge(Probes wires, long began) {
            List<EvidenceView> others = new ArrayList<>(evidence);
            others.add(heartbeats(lastSign.get(), began));
            return LivenessRules.judge(name, others, wires.probes(), wires.witnesses());
        }
    }

    private record Watch(long version, long began, Instant at, CompletionStage<Probes> wires) {}

    Assessor(GroupEnvironment around) {
        this.around = around;
        this.checks = new TakeoverChecks(around);
    }

    /** Checks readiness and, if requested, probes the failed appliance. */
    CompletionStage<Assessment> assess(MemberEffect.Assess ask, Suspect suspect) {
        Supplier<Optional<PeerResponse>> lastSign = suspect.lastSign();
        GroupDefinition known = ask.known();
        Optional<Watch> recent = Optional.ofNullable(watches.get(ask.from()))
                .filter(watch -> watch.version() == known.version()
                        && !Finding.OFF.isIn(suspect.evidence())
                        && LivenessRules.isRecent(watch.began(), lastSign.get(), System.nanoTime()));
        Instant began = recent.map(Watch::at).orElseGet(Instant::now);
        CompletableFuture<Optional<DossierView>> dossier = !ask.prove()
                ? CompletableFuture.completedFuture(Optional.empty())
                : recent.map(watch -> reuse(watch, known, suspect))
                        .orElseGet(() -> prove(known, suspect))
                        .thenApply(Optional::of)
                        .toCompletableFuture();
        CompletionStage<Void> asked =
                ask.prove() && recent.isEmpty() ? afterProbesSent() : CompletableFuture.completedFuture(null);
        CompletionStage<List<Missing>> lacking =
                asked.thenCompose(now -> around.runner().blocking(() -> lacks(served(ask, known))));
        CompletionStage<Optional<Reason>> fence = fence(ask, lastSign);
        return around.backups()
                .newestGood(ask.from(), known.name())
                .thenCombine(asked, (newest, now) -> newest)
                .thenCompose(newest -> around.runner()
                        .blocking(() -> inspect(ask, newest))
                        .thenCombine(
                                checks.againstActive(
                                        BackupRules.newer(known, newest.inventory()), ask.from(), newest.inventory()),
                                Inspection::warning))
                .thenCombine(lacking, (seen, lacks) -> seen.lacking(lacks))
                .thenCombine(dossier, (seen, proof) -> {
                    List<Reason> reasons = new ArrayList<>();
                    proof.ifPresent(
                            d -> reasons.addAll(ReadinessRules.dossier(seen.group(), d, unguarded(seen.found()))));
                    Optional<Instant> death = ask.death()
                            .or(() -> proof.filter(d -> Verdict.DEAD.isOf(d))
                                    .map(d -> began)
                                    .filter(at -> LossTimes.areTrustworthy(
                                            seen.mirrors().values(), at, Instant.now())));
                    reasons.addAll(HostRules.withReplacements(
                            ReadinessRules.assess(new ReadinessRules.Input(
                                    seen.group(),
                                    around.self(),
                                    ask.from(),
                                    seen.mirrors(),
                                    ask.reported(),
                                    lastSign.get().map(PeerResponse::at),
                                    death,
                                    seen.flaw(),
                                    seen.nics().stream().map(NicView::device).toList(),
                                    seen.lacks())),
                            seen.group(),
                            around.self(),
                            seen.nics()));
                    reasons.addAll(seen.reasons());
                    return new Assessment(seen.group(), ask.from(), reasons, proof);
                })
                .thenCombine(fence, (assessed, flaw) -> {
                    List<Reason> reasons = new ArrayList<>(assessed.reasons());
                    flaw.ifPresent(reasons::add);
                    return new Assessment(assessed.group(), assessed.from(), reasons, assessed.dossier());
                });
    }

    /**
     * Checks that the peer's fence device is usable. A real failover skips the check, because it operates the device
     * anyway.
     */
    private CompletionStage<Optional<Reason>> fence(
            MemberEffect.Assess ask, Supplier<Optional<PeerResponse>> lastSign) {
        Optional<Settings.Fence> fence = around.settings().peer(ask.from()).flatMap(Settings.Peer::fence);
        boolean carriedOut = ask.request() instanceof OperatorRequest.Failover f
                && !f.request().dryRun();
        if (fence.isEmpty() || carriedOut) {
            return CompletableFuture.completedFuture(Optional.empty());
        }
        return around.runner().blocking(() -> {
            String agent = fence.get().agent();
            try {
                FenceDevices.Finding found = around.host().fences().ask(ask.from());
                boolean lives = lastSign.get()
                        .filter(sign -> sign.age(System.nanoTime()).compareTo(Timings.SILENT) < 0)
                        .isPresent();
                return FenceRules.readiness(ask.from(), agent, Optional.of(found.off()), found.detail(), lives);
            } catch (HostException e) {
                return FenceRules.readiness(ask.from(), agent, Optional.empty(), String.valueOf(e.getMessage()), false);
            }
        });
    }

    /** Delays the host inspection until the probes have been sent, so that it runs while they wait for answers. */
    private static CompletionStage<Void> afterProbesSent() {
        return CompletableFuture.runAsync(() -> {}, CompletableFuture.delayedExecutor(100, TimeUnit.MILLISECONDS));
    }

    /** The results of inspecting this host and the config backup. */
    private record Inspection(
            GroupDefinition group,
            Optional<String> flaw,
            Map<String, Mirror.Found> found,
            List<NicView> nics,
            List<Missing> lacks,
            List<Reason> reasons) {
        Inspection lacking(List<Missing> what) {
            return new Inspection(group, flaw, found, nics, what, reasons);
        }

        Inspection warning(List<Reason> more) {
            return new Inspection(
                    group,
                    flaw,
                    found,
                    nics,
                    lacks,
                    Stream.concat(reasons.stream(), more.stream()).toList());
        }

        Map<String, MirrorState> mirrors() {
            Map<String, MirrorState> states = new HashMap<>();
            found.forEach((volume, it) -> states.put(volume, it.state()));
            return states;
        }
    }

    private Inspection inspect(MemberEffect.Assess ask, GroupEnvironment.BackupSource.Newest newest)
            throws HostException {
        GroupDefinition known = ask.known();
        GroupDefinition group = BackupRules.newer(known, newest.inventory());
        Map<String, Mirror.Found> found = reach(group, group.volumes());
        List<NicView> nics = around.host().nics(Call.within(INSPECT_TIMEOUT));

        List<Reason> taken = new ArrayList<>(ReadinessRules.addressesTaken(group, nics));
        taken.addAll(HostRules.nics(group, around.self(), nics));
        taken.addAll(checks.onHost(group, served(ask, group), Call.within(INSPECT_TIMEOUT)));
        Optional<String> flaw = newest.inventory().isPresent() || (ask.justHandedOver() && newest.lacksGroup())
                ? Optional.empty()
                : Optional.of(newest.flaw());
        return new Inspection(group, flaw, found, nics, List.of(), taken);
    }

    /** Inspects each volume's storage, and returns the results by volume name. */
    private Map<String, Mirror.Found> reach(GroupDefinition group, List<Volume> volumes) throws HostException {
        Map<String, Mirror.Found> found = new HashMap<>();
        for (Volume volume : volumes) {
            found.put(volume.name(), around.host().mirror().reach(group.name(), volume, Call.within(INSPECT_TIMEOUT)));
        }
        return found;
    }

    private static Map<String, String> unguarded(Map<String, Mirror.Found> found) {
        Map<String, String> why = new HashMap<>();
        found.forEach((volume, it) -> it.unguarded().ifPresent(reason -> why.put(volume, reason)));
        return why;
    }

    private static GroupDefinition served(MemberEffect.Assess ask, GroupDefinition group) {
        return ask.request() instanceof OperatorRequest.Failover f
                ? SkipRules.without(group, f.request().skip())
                : group;
    }

    /** This host's missing prerequisites for the group, without duplicates. */
    private List<Missing> lacks(GroupDefinition group) {
        return around.host().lacks(plugin -> Prerequisites.uses(group, plugin)).stream()
                .map(Lack::missing)
                .distinct()
                .toList();
    }

    /** Whether the liveness evidence alone would permit a failover from the appliance. */
    CompletionStage<Boolean> isDead(GroupDefinition group, Suspect suspect) {
        List<Volume> shared = group.volumes().stream()
                .filter(volume -> !volume.kind().hasReplica())
                .toList();
        return prove(group, suspect)
                .thenCombine(
                        around.runner().blocking(() -> unguarded(reach(group, shared))),
                        (dossier, unguarded) -> ReadinessRules.dossier(group, dossier, unguarded)
                                .isEmpty());
    }

    /** Like {@link #prove}, but keeps the result for a failover that starts shortly afterwards. */
    CompletionStage<DossierView> watch(GroupDefinition group, Suspect suspect) {
        long began = System.nanoTime();
        Watch watch = new Watch(group.version(), began, Instant.now(), ask(group, suspect, began));
        watches.put(suspect.name(), watch);
        return watch.wires().thenApply(wires -> suspect.judge(wires, began));
    }

    /** Reuses a recent probe if the appliance did not respond to it. Otherwise probes again. */
    private CompletionStage<DossierView> reuse(Watch watch, GroupDefinition group, Suspect suspect) {
        return watch.wires()
                .thenApply(wires -> suspect.judge(wires, watch.began()))
                .thenCompose(dossier -> Verdict.DEAD.isOf(dossier)
                        ? CompletableFuture.completedFuture(dossier)
                        : prove(group, suspect));
    }

    /** Probes the appliance and builds its liveness report. */
    private CompletionStage<DossierView> prove(GroupDefinition group, Suspect suspect) {
        long began = System.nanoTime();
        return ask(group, suspect, began).thenApply(wires -> suspect.judge(wires, began));
    }

    private CompletionStage<Probes> ask(GroupDefinition group, Suspect suspect, long began) {
        Optional<Settings.Peer> known = around.settings().peer(suspect.name());
        if (known.isEmpty()) {
            return CompletableFuture.failedFuture(
                    new HostException("peer " + suspect.name() + " is not in the settings file"));
        }
        Settings.Peer peer = known.get();
        CompletableFuture<Probe> hello =
                around.runner().blocking(() -> hello(peer)).toCompletableFuture();
        List<CompletableFuture<Probes>> wires = new ArrayList<>();
        List<InetAddress> own =
                List.of(Cidr.literal("peer", peer.host()), Cidr.literal("mirror-address", peer.mirrorAddress()));
        LastContact word = new LastContact(suspect, began, answers);
        wires.add(wire("appliance", own, witnesses(), Optional.empty(), word));
        for (FailoverInterface slot : group.interfaces()) {
            Nic nic = slot.nics().get(around.self());
            if (nic != null) {
                List<InetAddress> addresses =
                        slot.addresses().stream().map(Cidr::address).toList();
                wires.add(wire("failover address", addresses, slot.gateways(), Optional.of(nic.device()), word));
            }
        }
        return CompletableFuture.allOf(wires.toArray(CompletableFuture[]::new))
                .thenCombine(hello, (nothing, answer) -> {
                    List<Probe> probes = new ArrayList<>();
                    List<Probe> witnesses = new ArrayList<>();
                    for (CompletableFuture<Probes> wire : wires) {
                        probes.addAll(wire.join().probes());
                        witnesses.addAll(wire.join().witnesses());
                    }
                    probes.add(onSameNic(answer, probes));
                    return new Probes(probes, witnesses);
                });
    }

    /**
     * Tracks the probed appliance's last message or probe answer. An answer shows that our traffic reaches that
     * appliance.
     */
    private record LastContact(Suspect suspect, long proofBegan, Map<String, PeerResponse> answers) {
        private Optional<PeerResponse> last() {
            return PeerResponse.last(
                    Stream.concat(suspect.lastSign().get().stream(), Stream.ofNullable(answers.get(suspect.name()))));
        }

        Optional<Duration> age() {
            return last().map(sign -> sign.age(System.nanoTime()));
        }

        boolean cameAgain() {
            return last().filter(sign -> sign.isAfter(proofBegan)).isPresent();
        }

        void answered() {
            answers.put(suspect.name(), new PeerResponse(Instant.now(), System.nanoTime()));
        }
    }

    private record Probes(List<Probe> probes, List<Probe> witnesses) {}

    private List<InetAddress> witnesses() {
        return around.settings().witnesses().stream()
                .map(w -> Cidr.literal("witness", w))
                .toList();
    }

    private CompletableFuture<Probes> wire(
            String what,
            List<InetAddress> targets,
            List<InetAddress> witnesses,
            Optional<String> device,
            LastContact word) {
        List<InetAddress> all = new ArrayList<>(targets);
        witnesses.stream().filter(w -> !targets.contains(w)).forEach(all::add);
        return around.runner()
                .blocking(() -> {
                    List<Probe> probes = new ArrayList<>();
                    List<Probe> seen = new ArrayList<>();
                    for (LifeProbe.Finding f : around.host().probe().probe(all, device, Call.within(INSPECT_TIMEOUT))) {
                        boolean target = targets.contains(f.address());
                        // Unsolicited traffic counts as a response only from the appliance being probed. Any other
                        // pinged host must answer, because only an answer proves that probes leave this NIC.
                        boolean speaksOn = target && !f.answered() && LivenessRules.speaksOn(f.sent(), word.age());
                        Probe probe = new Probe(
                                what + " " + f.address().getHostAddress(),
                                f.device(),
                                f.carrier(),
                                f.answered() || speaksOn ? Heard.ANSWER : Heard.NOTHING,
                                speaksOn ? f.detail() + ", " + describeTraffic(f) : f.detail());
                        (target ? probes : seen).add(probe);
                        // In a one-way partition, an ARP request that the peer sends by itself can be mistaken for an
                        // answer. Accept the answer only if the peer sent no unsolicited traffic; otherwise keep
                        // listening.
                        if (target && f.answered() && f.sent().isEmpty()) {
                            word.answered();
                        } else if (target) {
                            around.host().probe().listen(f, word::cameAgain);
                        }
                    }
                    return new Probes(probes, seen);
                })
                .toCompletableFuture();
    }

    private static String describeTraffic(LifeProbe.Finding f) {
        return "but the appliance sent traffic " + f.sent().orElseThrow().toMillis()
                + " ms ago: it is running but cannot receive from this appliance";
    }

    /**
     * Probes the hello port. A refused connection also shows that the host is alive, except on loopback, where our own
     * kernel refuses it.
     */
    private Probe hello(Settings.Peer peer) {
        listening.remove(peer.appliance());
        String channel = "hello " + Endpoints.of(peer.host(), peer.helloPort());
        InetAddress host = Cidr.literal("peer", peer.host());
        try (Socket socket = new Socket()) {
            socket.connect(new InetSocketAddress(host, peer.helloPort()), (int) PROBE_TIMEOUT.toMillis());
            listening.put(peer.appliance(), true);
            return new Probe(channel, Optional.empty(), true, Heard.ANSWER, "the agent accepts connections");
        } catch (ConnectException refused) {
            listening.put(peer.appliance(), false);
            boolean kernel = !host.isLoopbackAddress()
                    && String.valueOf(refused.getMessage()).contains("refused");
            return kernel
                    ? new Probe(
                            channel, Optional.empty(), true, Heard.ANSWER, "connection refused, so the host is running")
                    : new Probe(
                            channel, Optional.empty(), true, Heard.NOTHING, "cannot connect: " + refused.getMessage());
        } catch (IOException e) {
            return new Probe(channel, Optional.empty(), true, Heard.NOTHING, "cannot connect: " + e.getMessage());
        }
    }

    /** Whether the last probe of an appliance found its agent's port open; empty if that connection timed out. */
    Optional<Boolean> agentListens(String appliance) {
        return Optional.ofNullable(listening.get(appliance));
    }

    /** Attributes the hello probe to the NIC that leads to the appliance. */
    private static Probe onSameNic(Probe hello, List<Probe> probes) {
        return probes.isEmpty()
                ? hello
                : new Probe(
                        hello.channel(),
                        probes.get(0).device(),
                        probes.get(0).carrier(),
                        hello.heard(),
                        hello.detail());
    }

    private static EvidenceView heartbeats(Optional<PeerResponse> lastSign, long began) {
        boolean fresh = lastSign.filter(sign -> sign.isAfter(began)).isPresent();
        return (fresh ? Finding.ALIVE : Finding.PROVES_NOTHING)
                .on(
                        "heartbeats",
                        lastSign.map(sign -> "last received at " + sign.at()).orElse("never received"));
    }
}
