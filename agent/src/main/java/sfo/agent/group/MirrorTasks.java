package sfo.agent.group;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;
import sfo.agent.repair.WaitingResyncs;
import sfo.agent.rules.member.core.Link;
import sfo.agent.rules.member.replication.MirrorInput;
import sfo.agent.rules.member.replication.MirrorTask;
import sfo.agent.rules.member.replication.ReplicationMachine;
import sfo.agent.rules.progress.ProgressRules;
import sfo.agent.runtime.KeepAlive;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.volume.Comparison;
import sfo.ops.volume.Mirror;
import sfo.protocol.model.MirrorState;
import sfo.protocol.model.MirrorState.Sync;
import sfo.protocol.model.Target;
import sfo.protocol.model.Volume;
import sfo.protocol.peer.MirrorMessage;

/** Runs the tasks of {@link ReplicationMachine} on the host's mirrors, off the actor's thread. */
final class MirrorTasks {
    private static final Duration LIMIT = Duration.ofSeconds(30);
    private static final Duration BEGIN_TIMEOUT = Duration.ofSeconds(5);
    private static final Duration KEEP_ALIVE = Duration.ofSeconds(3);

    private final GroupEnvironment around;

    /** The answers that {@link MirrorTask.Connect} tasks await from their replicas, by target. */
    private final Replies<Target, Optional<String>> begun = new Replies<>();

    MirrorTasks(GroupEnvironment around) {
        this.around = around;
    }

    CompletionStage<MirrorInput> read(String group, List<Volume> volumes) {
        return around.runner()
                .<MirrorInput>blocking(() -> {
                    List<MirrorState> states = new ArrayList<>();
                    for (Volume volume : volumes) {
                        states.add(mirror().state(group, volume, call()));
                    }
                    return new MirrorInput.StatesRead(states, System.nanoTime());
                })
                .handle((read, e) -> e == null ? read : new MirrorInput.ReadFailed(Failures.message(e)));
    }

    CompletionStage<MirrorInput> run(String group, MirrorTask task) {
        CompletionStage<MirrorInput> result = task instanceof MirrorTask.Open open
                ? around.runner().blocking(() -> open(group, open))
                : around.runner().waiting(() -> {
                    perform(group, task);
                    return new MirrorInput.TaskEnded(task, "");
                });
        return result.handle((ended, e) -> e == null ? ended : new MirrorInput.TaskEnded(task, Failures.message(e)));
    }

    private MirrorInput open(String group, MirrorTask.Open task) throws HostException {
        ProgressRules.Overwrite decision = task.decide(mirror().state(group, task.volume(), call()));
        if (decision.distrusts()) {
            mirror().distrustReplica(
                            group,
                            task.volume(),
                            decision.order() == ProgressRules.Order.AHEAD,
                            onReplica(group, task.volume()));
        }
        Optional<String> refusal = decision.refusal();
        return refusal.isPresent()
                ? new MirrorInput.TaskEnded(task, refusal.get())
                : new MirrorInput.TargetOpened(
                        task,
                        mirror().openTarget(
                                        group,
                                        task.volume(),
                                        task.request().claim(),
                                        false,
                                        onReplica(group, task.volume())));
    }

    private void perform(String group, MirrorTask task) throws HostException {
        Volume volume = task.volume();
        switch (task) {
            case MirrorTask.Serve serve -> {
                mirror().holdAfterLinkLoss(group, volume, serve.holdsWrites());
                mirror().serves(group, volume, call());
            }
            case MirrorTask.Arm arm -> mirror().holdUntilReleased(group, volume, arm.holds());
            case MirrorTask.Release release ->
                mirror().releaseWrites(group, volume, release.link(), release.discardable(), call());
            case MirrorTask.Connect connect -> {
                MirrorMessage.TargetOpened opened = connect.opened();
                mirror().connect(
                                group, volume, opened.claim(), opened.target(), false, replica(opened, volume), call());
            }
            case MirrorTask.Begin begin ->
                mirror().targetBegins(
                                group,
                                volume,
                                begin.request().claim(),
                                begin.request().target(),
                                onReplica(group, volume));
            case MirrorTask.Confirm confirm ->
                mirror().targetSynced(group, volume, confirm.claim(), confirm.link(), call());
            case MirrorTask.Close close -> {
                if (close.appliesTo(mirror().state(group, volume, call()))) {
                    mirror().closeTarget(group, volume, false, call());
                }
            }
            case MirrorTask.Drop drop -> {
                if (drop.appliesTo(mirror().state(group, volume, call()))) {
                    endLink(group, volume);
                }
            }
            case MirrorTask.EndLinks end -> endLinks(group, end.links());
            case MirrorTask.Destroy _ -> mirror().destroy(group, volume, call());
            case MirrorTask.Open _ -> throw new IllegalStateException("no handler for " + task);
        }
    }

    /**
     * Closes the mirror links of several volumes together. No volume continues standalone while another volume is still
     * replicating, so the replicas stay crash-consistent with each other.
     */
    private void endLinks(String group, List<Link> links) throws HostException {
        List<Link> rest = links.subList(1, links.size());
        mirror().endLink(
                        group,
                        links.get(0).volume(),
                        links.get(0).name(),
                        rest.isEmpty() ? Optional.empty() : Optional.of(() -> endLinks(group, rest)),
                        call());
    }

    /** Disconnects the mirror, and releases any writes that are waiting for the replica under the policy BLOCK. */
    private void endLink(String group, Volume volume) throws HostException {
        if (volume.onLinkLoss() == Volume.LinkLoss.BLOCK
                && mirror().state(group, volume, call()).sync() == Sync.BLOCKED) {
            mirror().distrust(group, volume, call());
        }
        mirror().disconnect(group, volume, call());
    }

    private Mirror.OtherSide replica(MirrorMessage.TargetOpened opened, Volume volume) {
        return new Mirror.OtherSide() {
            @Override
            public void begins() throws HostException {
                askToBegin(opened, volume, opened.target().withoutTunnelKey());
            }

            @Override
            public void acceptTunnelKey(String publicKey) throws HostException {
                askToBegin(opened, volume, opened.target().withTunnelKey(publicKey));
            }

            @Override
            public void yieldNodeId(int id) throws HostException {
                askToBegin(opened, volume, opened.target().withNodeId(id));
            }

            @Override
            public List<Long> sums(long first, int count) throws HostException {
                return around.checksums().need(opened.from(), opened.group(), volume, first, count);
            }

            @Override
            public Comparison.Screen screen(Instant behindSince) throws HostException {
                return around.repairs()
                        .of(opened.group(), volume, opened.from())
                        .map(repair -> repair.screen(Optional.of(behindSince), WaitingResyncs.REPORTS))
                        .orElse(Comparison.Screen.NONE);
            }
        };
    }

    private void askToBegin(MirrorMessage.TargetOpened opened, Volume volume, Target target) throws HostException {
        String peer = opened.from();
        var request = new MirrorMessage.Begins(around.self(), opened.group(), volume, opened.claim(), target);
        Optional<String> refused = begun.ask(
                target,
                () -> around.peers().tell(peer, request),
                BEGIN_TIMEOUT,
                peer + " did not confirm that its replica may be overwritten");
        if (refused.isPresent()) {
            throw new HostException(peer + " refused: " + refused.get());
        }
    }

    void onBegun(MirrorMessage.Begun answer) {
        begun.complete(answer.target(), answer.refused());
    }

    /** Disconnects the volume's mirror. The stage's value is the error, or empty. */
    CompletionStage<String> disconnect(String group, Volume volume) {
        return around.runner()
                .waiting(() -> {
                    endLink(group, volume);
                    return "";
                })
                .handle((done, e) -> e == null ? done : Failures.message(e));
    }

    void answerSums(MirrorMessage.AskSums request) {
        around.runner()
                .blocking(() -> mirror().sums(
                                request.group(),
                                request.volume(),
                                request.first(),
                                request.count(),
                                Call.within(PeerSums.LIMIT)))
                .whenComplete((found, e) -> around.peers()
                        .tell(
                                request.from(),
                                new MirrorMessage.Sums(
                                        around.self(),
                                        request.group(),
                                        request.id(),
                                        e == null ? found : List.of(),
                                        error(e))));
    }

    /** Creates or prepares a replica and answers the peer. The stage's value is the error, if any. */
    CompletionStage<Optional<String>> provision(MirrorMessage request, Volume volume) {
        Call call = ReplicaRequests.call(mirror(), request.group(), volume);
        var work = around.runner().blocking(() -> ReplicaRequests.carryOut(mirror(), around.self(), request, call));
        MirrorMessage working = new MirrorMessage.ReplicaWorking(around.self(), request.group(), volume.name());
        KeepAlive.send(
                work.toCompletableFuture(),
                call,
                KEEP_ALIVE,
                () -> around.peers().tell(request.from(), working));
        return work.handle((survey, e) -> {
            around.peers()
                    .tell(
                            request.from(),
                            new MirrorMessage.ReplicaCreated(
                                    around.self(),
                                    request.group(),
                                    volume.name(),
                                    error(e),
                                    e == null ? survey : Optional.empty()));
            return error(e);
        });
    }

    private Mirror mirror() {
        return around.host().mirror();
    }

    private Call onReplica(String group, Volume volume) {
        return ReplicaRequests.call(mirror(), group, volume);
    }

    private static Call call() {
        return Call.within(LIMIT);
    }

    private static Optional<String> error(@Nullable Throwable e) {
        return Optional.ofNullable(e).map(Failures::message);
    }
}
