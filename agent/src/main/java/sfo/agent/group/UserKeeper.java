package sfo.agent.group;

import akka.actor.typed.Behavior;
import akka.actor.typed.javadsl.ActorContext;
import akka.actor.typed.javadsl.Behaviors;
import akka.actor.typed.javadsl.TimerScheduler;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import sfo.agent.rules.definition.UserRules.Kept;
import sfo.ops.api.Call;
import sfo.ops.api.UserAccounts;
import sfo.protocol.model.GroupUser;

/**
 * Creates the Unix accounts of the groups' users on this appliance, and settles the Samba databases of the groups that it
 * serves. That completes a change of users that a crash has interrupted. Retries after a failure.
 */
final class UserKeeper {
    private static final Duration LIMIT = Duration.ofMinutes(5);
    private static final Duration RETRY = Duration.ofMinutes(1);

    sealed interface Command {}

    /** @param users the users of all groups of which this appliance is a member */
    record Keep(Kept users, Set<Served> served) implements Command {}

    /** A group that is served here, and the directory of its Samba databases. */
    record Served(String group, Path state, List<GroupUser> users) {}

    private record Finished(Keep keep, Optional<String> failure) implements Command {}

    private record Retry() implements Command {}

    private final ActorContext<Command> context;
    private final TimerScheduler<Command> timers;
    private final Function<Keep, CompletionStage<?>> creation;
    private Keep wanted = new Keep(new Kept(List.of(), List.of()), Set.of());
    private boolean running;
    private Optional<String> lastFailure = Optional.empty();

    /** @param creation creates the missing accounts, on another thread */
    static Behavior<Command> create(Function<Keep, CompletionStage<?>> creation) {
        return Behaviors.setup(
                context -> Behaviors.withTimers(timers -> new UserKeeper(context, timers, creation).behavior()));
    }

    static Behavior<Command> create(GroupEnvironment around, UserAccounts accounts) {
        return create(keep -> around.runner().blocking(() -> {
            try {
                accounts.update(keep.users().users(), keep.users().removed(), Call.within(LIMIT));
            } finally {
                // A conflict in one account must not leave another user enabled.
                for (Served served : keep.served()) {
                    accounts.settle(served.group(), served.state(), served.users(), Call.within(LIMIT));
                }
            }
            return keep;
        }));
    }

    private UserKeeper(
            ActorContext<Command> context,
            TimerScheduler<Command> timers,
            Function<Keep, CompletionStage<?>> creation) {
        this.context = context;
        this.timers = timers;
        this.creation = creation;
    }

    private Behavior<Command> behavior() {
        return Behaviors.receive(Command.class)
                .onMessage(Keep.class, this::onKeep)
                .onMessage(Finished.class, this::onFinished)
                .onMessage(Retry.class, retry -> start())
                .build();
    }

    private Behavior<Command> onKeep(Keep keep) {
        if (keep.equals(wanted)) {
            return Behaviors.same();
        }
        wanted = keep;
        return start();
    }

    private Behavior<Command> start() {
        Keep keep = wanted;
        Kept users = keep.users();
        if (!running
                && !(users.users().isEmpty()
                        && users.removed().isEmpty()
                        && keep.served().isEmpty())) {
            running = true;
            context.pipeToSelf(
                    creation.apply(keep),
                    (done, error) ->
                            new Finished(keep, Optional.ofNullable(error).map(Failures::why)));
        }
        return Behaviors.same();
    }

    private Behavior<Command> onFinished(Finished finished) {
        running = false;
        if (finished.failure().isPresent()) {
            if (!finished.failure().equals(lastFailure)) {
                context.getLog()
                        .warn(
                                "cannot set up the accounts of a group's users: {}",
                                finished.failure().get());
            }
            timers.startSingleTimer(new Retry(), RETRY);
        }
        lastFailure = finished.failure();
        return finished.keep().equals(wanted) ? Behaviors.same() : start();
    }
}
