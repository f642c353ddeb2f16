package sfo.agent.group;

import akka.actor.typed.ActorRef;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import sfo.agent.rules.member.Input;
import sfo.agent.rules.member.Member;
import sfo.agent.rules.member.MemberEffect;
import sfo.agent.rules.member.Memory;
import sfo.agent.rules.readiness.LivenessRules;
import sfo.agent.rules.readiness.PeerResponse;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.protocol.control.Views.EvidenceView;
import sfo.protocol.model.Claim;
import sfo.protocol.model.MirrorState;
import sfo.protocol.model.Reason;
import sfo.protocol.model.Target;
import sfo.protocol.model.Volume;
import sfo.protocol.peer.GroupMessage;
import sfo.protocol.peer.Hello;

/** Carries out the effects that a member's rules decided on, and feeds their outcomes back as inputs. Never blocks. */
final class EffectRunner {
    private static final Logger log = LoggerFactory.getLogger(GroupMember.class);
    private static final Duration LIMIT = Duration.ofSeconds(20);
    private static final Duration LEASE = Duration.ofSeconds(2);

    private final Member me;
    private final GroupEnvironment around;
    private final ActorRef<Mirrors.Command> mirrors;
    private final SagaChildren sagas;
    private final PendingRequests operators;
    private final Consumer<Input> comesIn;
    private final Supplier<Memory> memory;
    private final Assessor assessor;

    /**
     * @param memory what the member knows at this moment; asked on any thread
     * @param comesIn takes an input for the member, on any thread
     */
    EffectRunner(
            Member me,
            GroupEnvironment around,
            ActorRef<Mirrors.Command> mirrors,
            SagaChildren sagas,
            PendingRequests operators,
            Supplier<Memory> memory,
            Consumer<Input> comesIn) {
        this.me = me;
        this.around = around;
        this.mirrors = mirrors;
        this.sagas = sagas;
        this.operators = operators;
        this.memory = memory;
        this.comesIn = comesIn;
        this.assessor = new Assessor(around);
    }

    void carryOut(MemberEffect act) {
        if (act instanceof MemberEffect.Send a) {
            send(a.to(), a.message());
        } else if (act instanceof MemberEffect.Reply a) {
            operators.answer(a.wish(), a.answer());
        } else if (act instanceof MemberEffect.Show a) {
            operators.show(a.wish(), a.news());
        } else if (act instanceof MemberEffect.Saga a) {
            sagas.tell(a.saga(), a.order());
        } else if (act instanceof MemberEffect.Assess a) {
            assess(a);
        } else if (act instanceof MemberEffect.Fence a) {
            fence(a);
        } else if (act instanceof MemberEffect.Prove a) {
            prove(a);
        } else if (act instanceof MemberEffect.LookAt a) {
            lookAt(a, true);
        } else if (act instanceof MemberEffect.OpenTargets a) {
            openTargets(a);
        } else if (act instanceof MemberEffect.InspectMounts a) {
            inspectMounts(a);
        } else if (act instanceof MemberEffect.AskClaims a) {
            askClaims(a);
        } else if (act instanceof MemberEffect.AskSaga a) {
            sagas.show(a.saga(), saga -> comesIn.accept(new Input.SagaIs(a.wish(), a.what(), a.saga(), saga)));
        } else if (act instanceof MemberEffect.AcceptLoss a) {
            mirrors.tell(new Mirrors.AcceptLoss(me.group(), a.accepted()));
        } else if (act instanceof MemberEffect.PeerMirrors a) {
            mirrors.tell(new Mirrors.PeerStates(me.group(), a.peer(), a.states()));
        } else if (act instanceof MemberEffect.KeepMirror a) {
            mirrors.tell(new Mirrors.Wanted(me.group(), a.volume(), a.wanted(), operators.error(a.wish())));
        } else if (act instanceof MemberEffect.DropMirror a) {
            mirrors.tell(new Mirrors.Drop(me.group(), a.volume(), a.link()));
        } else if (act instanceof MemberEffect.SayHello) {
            around.peers().sayHello();
        } else if (act instanceof MemberEffect.LookWhoIsConnected) {
            lookWhoIsConnected();
        } else if (act instanceof MemberEffect.Down a) {
            around.peers().down(a.appliance());
        } else if (act instanceof MemberEffect.PassUntil a) {
            passUntil(a);
        } else if (act instanceof MemberEffect.Warn a) {
            log.warn("{}", a.text());
        } else {
            throw new IllegalStateException("no handler for " + act);
        }
    }

    private void send(String to, GroupMessage message) {
        around.peers().tell(to, message);
    }

    /** On any channel. */
    private Optional<PeerResponse> lastSign(String appliance) {
        return PeerResponse.last(Stream.concat(
                Optional.ofNullable(memory.get().lastSigns().get(appliance)).stream(),
                around.peers().lastSeen(appliance).stream()));
    }

    private List<EvidenceView> withTold(List<EvidenceView> evidence, String appliance) {
        Optional<PeerResponse> told = Optional.ofNullable(memory.get().told().get(appliance));
        return LivenessRules.withTold(evidence, told, lastSign(appliance), System.nanoTime());
    }

    private void assess(MemberEffect.Assess a) {
        assessor.assess(a, () -> lastSign(a.from()), withTold(a.evidence(), a.from()))
                .whenComplete((assessed, error) -> comesIn.accept(new Input.Assessed(
                        a.wish(), a.what(), Optional.ofNullable(assessed), error == null ? "" : message(error))));
    }

    private void fence(MemberEffect.Fence a) {
        around.runner()
                .blocking(() -> around.host().fences().switchOff(a.appliance()))
                .whenComplete((found, error) -> comesIn.accept(new Input.Fenced(
                        a.wish(),
                        a.appliance(),
                        error == null && found.off(),
                        error == null ? found.detail() : message(error))));
    }

    private void prove(MemberEffect.Prove a) {
        assessor.isDead(a.group(), a.appliance(), () -> lastSign(a.appliance()), withTold(List.of(), a.appliance()))
                .whenComplete((dead, error) -> comesIn.accept(new Input.Proved(a.permit(), error == null && dead)));
    }

    /** A look that tells nothing is taken once more: a moment's trouble of this host does not withdraw a proved death. */
    private void lookAt(MemberEffect.LookAt a, boolean again) {
        Instant began = Instant.now();
        assessor.prove(a.group(), a.appliance(), () -> lastSign(a.appliance()), withTold(List.of(), a.appliance()))
                .whenComplete((dossier, error) -> {
                    String verdict = error == null ? dossier.verdict() : "UNKNOWN";
                    if (again && verdict.equals("UNKNOWN")) {
                        lookAt(a, false);
                    } else {
                        if (error != null) {
                            log.warn("failed to probe appliance {}: {}", a.appliance(), message(error));
                        }
                        comesIn.accept(new Input.LookedAt(a.appliance(), verdict.equals("DEAD"), began));
                    }
                });
    }

    private void openTargets(MemberEffect.OpenTargets a) {
        around.runner()
                .blocking(() -> {
                    List<Target> targets = new ArrayList<>();
                    for (Volume volume : a.volumes()) {
                        needEqual(volume, a.offer());
                        targets.add(around.host()
                                .mirror()
                                .openTarget(me.group(), volume, a.offer(), true, Call.within(LIMIT)));
                    }
                    return targets;
                })
                .whenComplete((targets, error) -> comesIn.accept(new Input.TargetsOpened(
                        a.offer(), error == null ? targets : List.of(), error == null ? "" : message(error))));
    }

    /** Only a mirror that ended in order left both sides equal; one that a power cut ended did not. */
    private void needEqual(Volume volume, Claim offer) throws HostException {
        MirrorState is = around.host().mirror().state(me.group(), volume, Call.within(LIMIT));
        if (is.sync() != MirrorState.Sync.CLEAN && !is.claim().equals(offer)) {
            throw new HostException(
                    "the mirror of volume " + volume.name() + " did not stop cleanly: its state is " + is.sync());
        }
    }

    private void inspectMounts(MemberEffect.InspectMounts a) {
        var unused = around.runner()
                .blocking(() -> around.host().busyMounts(a.group()))
                .toCompletableFuture()
                .orTimeout(LIMIT.toMillis(), TimeUnit.MILLISECONDS)
                .exceptionally(e -> List.of(new Reason(
                        "LOOK-FAILED",
                        Reason.Weight.BLOCKS,
                        "failed to inspect the mounts on " + me.self() + ": " + message(e),
                        "run the command again")))
                .thenAccept(found -> comesIn.accept(new Input.MountsInspected(a.wish(), found)));
    }

    private void askClaims(MemberEffect.AskClaims a) {
        Map<String, CompletableFuture<Optional<Hello.GroupClaim>>> asked = new HashMap<>();
        for (String member : a.members()) {
            asked.put(member, around.peers().ask(member, me.group()).toCompletableFuture());
        }
        var unused = CompletableFuture.allOf(asked.values().toArray(CompletableFuture[]::new))
                .whenComplete((all, error) -> {
                    Map<String, Hello.GroupClaim> said = new HashMap<>();
                    asked.forEach((member, answer) -> {
                        if (!answer.isCompletedExceptionally()) {
                            answer.join().ifPresent(claim -> said.put(member, claim));
                        }
                    });
                    comesIn.accept(new Input.Claims(a.wish(), said));
                });
    }

    /** One that is late only makes the lease end as it would have. */
    private void passUntil(MemberEffect.PassUntil a) {
        around.runner()
                .blocking(() -> {
                    around.host().passUntil(a.group(), a.nanos(), Call.within(LEASE));
                    return a;
                })
                .whenComplete((done, error) -> {
                    if (error != null) {
                        log.warn("failed to renew the lease of group {}: {}", me.group(), message(error));
                    }
                });
    }

    private void lookWhoIsConnected() {
        around.runner().blocking(() -> around.host().connections(me.group())).whenComplete((found, error) -> {
            if (error == null) {
                comesIn.accept(new Input.Connected(found));
            } else {
                log.warn("failed to list the client connections of group {}: {}", me.group(), message(error));
            }
        });
    }

    private static String message(Throwable error) {
        Throwable e = error.getCause() == null ? error : error.getCause();
        return e.getMessage() == null ? e.toString() : e.getMessage();
    }
}
