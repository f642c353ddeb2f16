package sfo.agent.group;

import akka.actor.typed.Behavior;
import akka.actor.typed.javadsl.AbstractBehavior;
import akka.actor.typed.javadsl.ActorContext;
import akka.actor.typed.javadsl.Behaviors;
import akka.actor.typed.javadsl.Receive;
import akka.actor.typed.javadsl.TimerScheduler;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import sfo.agent.rules.member.replication.Assignment;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.volume.Growth;
import sfo.protocol.model.Target;
import sfo.protocol.model.Volume;
import sfo.protocol.peer.MirrorMessage;

/**
 * Finishes the growth of volumes whose new size is committed, and retries until that succeeds. It acts whenever this
 * appliance is active, so growth resumes after a restart or a failover. On a standby, it answers the primary's requests.
 */
final class GrowthFinisher extends AbstractBehavior<GrowthFinisher.Command> {
    private static final Duration RETRY = Duration.ofSeconds(2);
    /** The retry interval after the same error has occurred twice. */
    private static final Duration SLOW_RETRY = Duration.ofSeconds(10);
    /** The time limit for growing a file system, which takes minutes at many terabytes. */
    private static final Duration LIMIT = Duration.ofHours(1);
    /**
     * The timeout for the replica's answer. It is longer than the period during which the replica accepts a request and
     * then waits for the primary, so the replica cannot act on a request that has timed out here.
     */
    private static final Duration ANSWER = Duration.ofSeconds(16);

    sealed interface Command {}

    record GroupChanged(String group, Optional<Assignment> assignment) implements Command {}

    record PeerSays(MirrorMessage message) implements Command {}

    private record Retry(String group) implements Command {}

    private record Ended(Assignment assignment, String error) implements Command {}

    private final GroupEnvironment around;
    private final TimerScheduler<Command> timers;
    private final Map<String, Assignment> groups = new HashMap<>();
    private final Set<String> running = new HashSet<>();
    private final Map<String, String> errors = new HashMap<>();
    private final Replies<String, MirrorMessage.ReplicaResized> asked = new Replies<>();

    static Behavior<Command> create(GroupEnvironment around) {
        return Behaviors.setup(context -> Behaviors.withTimers(timers -> new GrowthFinisher(context, timers, around)));
    }

    private GrowthFinisher(ActorContext<Command> context, TimerScheduler<Command> timers, GroupEnvironment around) {
        super(context);
        context.setLoggerName(GrowthFinisher.class);
        this.around = around;
        this.timers = timers;
    }

    @Override
    public Receive<Command> createReceive() {
        return newReceiveBuilder()
                .onMessage(GroupChanged.class, this::changed)
                .onMessage(Retry.class, c -> start(c.group()))
                .onMessage(Ended.class, this::ended)
                .onMessage(PeerSays.class, c -> peerSays(c.message()))
                .build();
    }

    private Behavior<Command> changed(GroupChanged change) {
        groups.compute(change.group(), (group, before) -> change.assignment().orElse(null));
        return start(change.group());
    }

    private Behavior<Command> start(String group) {
        Assignment assignment = groups.get(group);
        if (assignment != null && assignment.active() && running.add(group)) {
            getContext()
                    .pipeToSelf(
                            around.runner().waiting(() -> finishAll(assignment)),
                            (error, e) -> new Ended(assignment, e == null ? error : Failures.why(e)));
        }
        return this;
    }

    /**
     * Finishes the pending growth of each volume, and returns the errors. One volume's failure does not stop the
     * others.
     */
    private String finishAll(Assignment assignment) {
        String group = assignment.group().name();
        List<String> failed = new ArrayList<>();
        for (Volume volume : assignment.group().volumes()) {
            try {
                if (growth().isPending(group, volume)) {
                    growth().finish(group, volume, replica(assignment, volume), Call.within(LIMIT));
                }
            } catch (HostException e) {
                failed.add("volume " + volume.name() + ": " + e.getMessage());
            }
        }
        return String.join("; ", failed);
    }

    private Behavior<Command> ended(Ended c) {
        String group = c.assignment().group().name();
        running.remove(group);
        boolean repeated = c.error().equals(errors.put(group, c.error()));
        if (!repeated && !c.error().isEmpty()) {
            getContext().getLog().warn("Growth in group {} is unfinished and will be retried: {}", group, c.error());
        }
        if (!c.error().isEmpty()) {
            timers.startSingleTimer(new Retry(group), repeated ? SLOW_RETRY : RETRY);
        }
        return c.assignment().equals(groups.get(group)) ? this : start(group);
    }

    private Behavior<Command> peerSays(MirrorMessage message) {
        if (message instanceof MirrorMessage.ReplicaResized m) {
            asked.complete(m.id(), m);
        } else if (message instanceof MirrorMessage.ResizeReplica m) {
            Assignment assignment = groups.get(m.group());
            boolean stored = assignment != null
                    && !assignment.active()
                    && assignment.claim().equals(m.claim())
                    && m.claim().appliance().equals(m.from())
                    && assignment.group().volumes().contains(m.volume());
            var _ = around.runner()
                    .blocking(() -> resize(m, stored))
                    .whenComplete((target, e) -> around.peers()
                            .tell(
                                    m.from(),
                                    new MirrorMessage.ReplicaResized(
                                            around.self(),
                                            m.group(),
                                            m.id(),
                                            e == null ? target : Optional.empty(),
                                            Optional.ofNullable(e).map(Failures::why))));
        }
        return this;
    }

    private Optional<Target> resize(MirrorMessage.ResizeReplica m, boolean stored) throws HostException {
        if (!stored) {
            throw new HostException("it has not stored the new size yet");
        }
        return m.link().isEmpty()
                ? Optional.empty()
                : Optional.of(growth().reopen(
                                m.group(), m.volume(), m.claim(), m.link().get(), Call.within(ANSWER)));
    }

    private Growth growth() {
        return around.host().mirror().growth();
    }

    /** Sends requests to the peer's replica. Its methods block. */
    private Growth.Replica replica(Assignment assignment, Volume volume) {
        return new Growth.Replica() {
            @Override
            public void confirm() throws HostException {
                ask(assignment, volume, Optional.empty());
            }

            @Override
            public Target reopen(String link) throws HostException {
                return ask(assignment, volume, Optional.of(link))
                        .orElseThrow(() -> new HostException("the replica named no export"));
            }
        };
    }

    private Optional<Target> ask(Assignment assignment, Volume volume, Optional<String> link) throws HostException {
        String peer = assignment.group().peersOf(around.self(), volume).stream()
                .findFirst()
                .orElseThrow(() -> new HostException("no other member has a replica"));
        String id = UUID.randomUUID().toString();
        var request = new MirrorMessage.ResizeReplica(
                around.self(), assignment.group().name(), id, volume, assignment.claim(), link);
        MirrorMessage.ReplicaResized resized =
                asked.ask(id, () -> around.peers().tell(peer, request), ANSWER, peer + " is not responding");
        if (resized.refused().isPresent()) {
            throw new HostException(peer + " refused: " + resized.refused().get());
        }
        return resized.target();
    }
}
