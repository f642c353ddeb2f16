package sfo.agent.group;

import akka.actor.typed.ActorRef;
import akka.actor.typed.Behavior;
import akka.actor.typed.javadsl.AbstractBehavior;
import akka.actor.typed.javadsl.ActorContext;
import akka.actor.typed.javadsl.Behaviors;
import akka.actor.typed.javadsl.Receive;
import akka.actor.typed.javadsl.TimerScheduler;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import sfo.agent.rules.member.replication.Assignment;
import sfo.agent.rules.member.replication.BackingAuthority;
import sfo.agent.rules.member.replication.MirrorEffect;
import sfo.agent.rules.member.replication.MirrorInput;
import sfo.agent.rules.member.replication.ReplicationMachine;
import sfo.agent.rules.member.replication.ReplicationMemory;
import sfo.protocol.model.MirrorState;
import sfo.protocol.model.Volume;
import sfo.protocol.peer.MirrorMessage;

/** Runs the {@link ReplicationMachine} of every group, and carries out its effects. */
public final class Mirrors extends AbstractBehavior<Mirrors.Command> {
    private static final Logger LOG = LoggerFactory.getLogger(Mirrors.class);
    private static final Duration TICK = Duration.ofSeconds(1);

    public sealed interface Command {}

    /**
     * This appliance's role in a group, sent on every change.
     *
     * @param states receives the local mirror states whenever they change
     */
    record Assigned(
            String group,
            Optional<Assignment> assignment,
            BackingAuthority authority,
            ActorRef<List<MirrorState>> states)
            implements Command {}

    public record PeerSays(MirrorMessage message) implements Command {}

    record In(String group, MirrorInput input) implements Command {}

    /**
     * Stops or starts a volume's mirror, after {@link Assigned} has announced the change. The reply is an error, or
     * empty.
     */
    record Wanted(String group, Volume volume, boolean wanted, CompletableFuture<String> reply) implements Command {}

    private final GroupEnvironment around;
    private final MirrorTasks tasks;
    private final ActorRef<Command> self;
    private final ActorRef<GrowthFinisher.Command> growth;
    private final TimerScheduler<Command> timers;
    private final Map<String, ReplicationMemory> groups = new HashMap<>();
    private final Map<String, ActorRef<List<MirrorState>>> members = new HashMap<>();
    private final Map<String, BackingAuthority> authorities = new HashMap<>();

    static Behavior<Command> create(GroupEnvironment around) {
        return Behaviors.setup(context -> Behaviors.withTimers(timers -> new Mirrors(context, timers, around)));
    }

    private Mirrors(ActorContext<Command> context, TimerScheduler<Command> timers, GroupEnvironment around) {
        super(context);
        this.around = around;
        this.tasks = new MirrorTasks(around);
        this.self = context.getSelf();
        this.timers = timers;
        this.growth = context.spawn(GrowthFinisher.create(around), "growth");
        around.host().mirror().watch((group, volume) -> changed(group));
    }

    @Override
    public Receive<Command> createReceive() {
        return newReceiveBuilder()
                .onMessage(In.class, in -> decide(in.group(), in.input()))
                .onMessage(Assigned.class, this::onAssigned)
                .onMessage(PeerSays.class, says -> onMessage(says.message()))
                .onMessage(Wanted.class, this::onWanted)
                .build();
    }

    private Behavior<Command> decide(String group, MirrorInput input) {
        ReplicationMachine.Result result =
                ReplicationMachine.on(around.self(), group, groups.getOrDefault(group, ReplicationMemory.EMPTY), input);
        groups.put(group, result.memory());
        result.effects().forEach(effect -> carryOut(group, effect));
        if (!result.unsettled()) {
            timers.cancel(group);
        } else if (!timers.isTimerActive(group)) {
            timers.startTimerWithFixedDelay(group, new In(group, new MirrorInput.Tick()), TICK);
        }
        return this;
    }

    private void carryOut(String group, MirrorEffect effect) {
        switch (effect) {
            case MirrorEffect.Send send -> around.peers().tell(send.to(), send.message());
            case MirrorEffect.Read read -> pipe(group, tasks.read(group, read.volumes()));
            case MirrorEffect.Run run -> pipe(group, tasks.run(group, run.task()));
            case MirrorEffect.Publish publish ->
                Objects.requireNonNull(members.get(group)).tell(publish.states());
            case MirrorEffect.Warn warning -> LOG.warn("{}", warning.text());
        }
    }

    private Behavior<Command> onAssigned(Assigned assigned) {
        growth.tell(new GrowthFinisher.GroupChanged(assigned.group(), assigned.assignment()));
        members.put(assigned.group(), assigned.states());
        authorities.put(assigned.group(), assigned.authority());
        return decide(assigned.group(), new MirrorInput.Assigned(assigned.assignment()));
    }

    private Behavior<Command> onWanted(Wanted request) {
        CompletionStage<String> done = request.wanted()
                ? CompletableFuture.completedFuture("")
                : tasks.disconnect(request.group(), request.volume());
        done.thenAccept(error -> {
            changed(request.group());
            request.reply().complete(error);
        });
        return this;
    }

    private Behavior<Command> onMessage(MirrorMessage message) {
        if (message instanceof MirrorMessage.BackingRequest request) {
            Optional<String> refusal = authorities
                    .getOrDefault(message.group(), BackingAuthority.UNKNOWN)
                    .refusal(request);
            if (refusal.isPresent()) {
                refuse(request, refusal.get());
                return this;
            }
        }
        switch (message) {
            case MirrorMessage.Begun begun -> tasks.onBegun(begun);
            case MirrorMessage.AskSums request -> answerSums(request);
            case MirrorMessage.CreateReplica request -> provision(request, request.volume());
            case MirrorMessage.PrepareReplica request -> provision(request, request.volume());
            case MirrorMessage.ResizeReplica _, MirrorMessage.ReplicaResized _ ->
                growth.tell(new GrowthFinisher.PeerSays(message));
            default -> decide(message.group(), new MirrorInput.Received(message));
        }
        return this;
    }

    /** Checksums of small ranges reveal the data, so only the group's members get them. */
    private void answerSums(MirrorMessage.AskSums request) {
        if (groups.getOrDefault(request.group(), ReplicationMemory.EMPTY)
                .assignment()
                .filter(known -> known.group().members().contains(request.from()))
                .isPresent()) {
            tasks.answerSums(request);
        } else {
            LOG.warn(
                    "{} gets no checksums, because it is not known as a member of group {}",
                    request.from(),
                    request.group());
        }
    }

    private void refuse(MirrorMessage.BackingRequest request, String why) {
        String volume = request.volume().name();
        LOG.warn("{} keeps its replica of {}/{} unchanged: {}", around.self(), request.group(), volume, why);
        if (!(request instanceof MirrorMessage.DestroyReplica)) {
            around.peers()
                    .tell(
                            request.from(),
                            new MirrorMessage.ReplicaCreated(around.self(), request.group(), volume, Optional.of(why)));
        }
    }

    private void provision(MirrorMessage request, Volume volume) {
        tasks.provision(request, volume).thenAccept(error -> {
            error.ifPresent(
                    why -> LOG.warn("cannot prepare the replica of {}/{}: {}", request.group(), volume.name(), why));
            changed(request.group());
        });
    }

    /** Reports a change in one of the group's mirrors. May be called on any thread. */
    private void changed(String group) {
        self.tell(new In(group, new MirrorInput.Changed()));
    }

    private void pipe(String group, CompletionStage<MirrorInput> result) {
        result.thenAccept(input -> self.tell(new In(group, input)));
    }
}
