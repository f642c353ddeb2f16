package sfo.agent.group;

import akka.actor.typed.ActorRef;
import akka.actor.typed.Behavior;
import akka.actor.typed.javadsl.Behaviors;
import java.util.ArrayList;
import java.util.List;
import sfo.agent.rules.member.core.Input;
import sfo.protocol.model.Timings;

/**
 * Sends a tick to the member actors of all groups at the same moment. The agent then wakes only once, the groups'
 * heartbeats travel together, and their leases expire together if the appliance fails. The ticker stores nothing, so a
 * slow disk cannot delay it.
 */
final class Ticker {
    sealed interface Command {}

    record Add(ActorRef<GroupMember.Command> member) implements Command {}

    private record Due() implements Command {}

    private Ticker() {}

    static Behavior<Command> create() {
        return Behaviors.withTimers(timers -> {
            List<ActorRef<GroupMember.Command>> members = new ArrayList<>();
            return Behaviors.receive(Command.class)
                    .onMessage(Add.class, add -> {
                        if (members.isEmpty()) {
                            timers.startTimerWithFixedDelay(new Due(), Timings.HEARTBEAT);
                        }
                        members.add(add.member());
                        return Behaviors.same();
                    })
                    .onMessage(Due.class, due -> {
                        members.forEach(member -> member.tell(new GroupMember.In(new Input.Tick())));
                        return Behaviors.same();
                    })
                    .build();
        });
    }
}
