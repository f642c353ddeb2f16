package sfo.agent.backup;

import akka.actor.typed.ActorRef;
import akka.actor.typed.Behavior;
import akka.actor.typed.javadsl.AbstractBehavior;
import akka.actor.typed.javadsl.ActorContext;
import akka.actor.typed.javadsl.Behaviors;
import akka.actor.typed.javadsl.Receive;
import akka.actor.typed.javadsl.TimerScheduler;
import akka.pattern.StatusReply;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import sfo.protocol.model.BackupRef;

/** Waits until each peer has stored a backup, refused it or timed out. Then replies once and stops. */
final class BackupRound extends AbstractBehavior<BackupRound.Command> {
    private final BackupRef ref;
    private final Set<String> asked;
    private final Backups.Pace pace;
    private final ActorRef<StatusReply<Backups.Sent>> replyTo;
    private final Map<String, BackupSender.State> states;
    private final Map<String, Backups.Outcome> outcomes = new TreeMap<>();
    private boolean probed;

    sealed interface Command {}

    record PeerIs(BackupSender.State state) implements Command {}

    private record Probed() implements Command {}

    private record TimeUp() implements Command {}

    /** {@code asked} names all peers, and {@code states} holds their last known states. */
    static Behavior<Command> create(
            BackupRef ref,
            Map<String, BackupSender.State> states,
            Set<String> asked,
            Backups.Pace pace,
            ActorRef<StatusReply<Backups.Sent>> replyTo) {
        return Behaviors.setup(context -> Behaviors.withTimers(
                timers -> new BackupRound(context, timers, ref, states, Set.copyOf(asked), pace, replyTo)));
    }

    private BackupRound(
            ActorContext<Command> context,
            TimerScheduler<Command> timers,
            BackupRef ref,
            Map<String, BackupSender.State> states,
            Set<String> asked,
            Backups.Pace pace,
            ActorRef<StatusReply<Backups.Sent>> replyTo) {
        super(context);
        this.ref = ref;
        this.asked = asked;
        this.pace = pace;
        this.replyTo = replyTo;
        this.states = new HashMap<>(states);
        // Fire just after the senders' own probes time out, so that their results have arrived.
        timers.startSingleTimer(new Probed(), pace.answer().plus(pace.answer().dividedBy(4)));
        timers.startSingleTimer(new TimeUp(), pace.round());
        if (asked.isEmpty()) {
            context.getSelf().tell(new TimeUp());
        }
    }

    @Override
    public Receive<Command> createReceive() {
        return newReceiveBuilder()
                .onMessage(PeerIs.class, m -> {
                    states.put(m.state().peer(), m.state());
                    return judge();
                })
                .onMessage(Probed.class, m -> {
                    probed = true;
                    return judge();
                })
                .onMessage(TimeUp.class, m -> onTimeUp())
                .build();
    }

    private Behavior<Command> judge() {
        for (BackupSender.State state : states.values()) {
            if (state.has(ref)) {
                put(state.peer(), Backups.Fate.STORED, "verified and written to disk");
            } else if (state.refuses(ref)) {
                String why = state.refused().map(r -> r.reason()).orElse("");
                put(state.peer(), Backups.Fate.REFUSED, why + "; the peer keeps its previous backup");
            } else if (probed && !state.reachable()) {
                put(
                        state.peer(),
                        Backups.Fate.UNREACHABLE,
                        "no response within " + pace.answer().toMillis()
                                + " ms; the newest backup will be sent when the peer responds");
            }
        }
        return outcomes.keySet().containsAll(asked) ? end() : this;
    }

    private Behavior<Command> onTimeUp() {
        for (String peer : asked) {
            if (!outcomes.containsKey(peer)) {
                put(
                        peer,
                        Backups.Fate.UNREACHABLE,
                        "not confirmed within " + pace.round().toSeconds()
                                + " s; the transfer continues; see: sfo backup list");
            }
        }
        return end();
    }

    private void put(String peer, Backups.Fate fate, String detail) {
        outcomes.put(peer, new Backups.Outcome(peer, fate, detail));
    }

    private Behavior<Command> end() {
        replyTo.tell(StatusReply.success(new Backups.Sent(ref, List.copyOf(outcomes.values()))));
        return Behaviors.stopped();
    }
}
