package sfo.agent.group;

import akka.actor.typed.Behavior;
import akka.actor.typed.javadsl.ActorContext;
import akka.actor.typed.javadsl.Behaviors;
import akka.actor.typed.javadsl.TimerScheduler;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import sfo.agent.rules.definition.UserRules.Kept;
import sfo.ops.api.Call;
import sfo.ops.api.UserAccounts;

/** Creates the Unix accounts of the groups' users on this appliance, and retries after a failure. */
final class UserKeeper {
    private static final Duration LIMIT = Duration.ofMinutes(5);
    private static final Duration RETRY = Duration.ofMinutes(1);

    sealed interface Command {}

    /** The users of all groups of which this appliance is a member. */
    record Keep(Kept users) implements Command {}

    private record Finished(Kept users, Optional<String> failure) implements Command {}

    private record Retry() implements Command {}

    private final ActorContext<Command> context;
    private final TimerScheduler<Command> timers;
    private final Function<Kept, CompletionStage<?>> creation;
    private Kept wanted = new Kept(List.of(), List.of());
    private boolean running;
    private Optional<String> lastFailure = Optional.empty();

    /** @param creation creates the missing accounts, on another thread */
    static Behavior<Command> create(Function<Kept, CompletionStage<?>> creation) {
        return Behaviors.setup(
                context -> Behaviors.withTimers(timers -> new UserKeeper(context, timers, creation).behavior()));
    }

    static Behavior<Command> create(GroupEnvironment around, UserAccounts accounts) {
        return create(users -> around.runner().blocking(() -> {
            accounts.update(users.users(), users.removed(), Call.within(LIMIT));
            return users;
        }));
    }

    private UserKeeper(
            ActorContext<Command> context,
            TimerScheduler<Command> timers,
            Function<Kept, CompletionStage<?>> creation) {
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
        if (keep.users().equals(wanted)) {
            return Behaviors.same();
        }
        wanted = keep.users();
        return start();
    }

    private Behavior<Command> start() {
        Kept users = wanted;
        if (!running && !(users.users().isEmpty() && users.removed().isEmpty())) {
            running = true;
            context.pipeToSelf(
                    creation.apply(users),
                    (done, error) ->
                            new Finished(users, Optional.ofNullable(error).map(Failures::why)));
        }
        return Behaviors.same();
    }

    private Behavior<Command> onFinished(Finished finished) {
        running = false;
        if (finished.failure().isPresent()) {
            if (!finished.failure().equals(lastFailure)) {
                context.getLog()
                        .warn(
                                "cannot create the Unix accounts of a group's users: {}",
                                finished.failure().get());
            }
            timers.startSingleTimer(new Retry(), RETRY);
        }
        lastFailure = finished.failure();
        return finished.users().equals(wanted) ? Behaviors.same() : start();
    }
}
