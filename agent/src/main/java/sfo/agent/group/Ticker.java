package sfo.agent.group;

import akka.actor.typed.ActorRef;
import akka.actor.typed.Behavior;
import akka.actor.typed.javadsl.Behaviors;
import java.util.ArrayList;
import java.util.List;
import sfo.agent.rules.member.core.Input;
import sfo.protocol.model.Timings;

/**
 * Gives all members their tick at the same moment. An agent then wakes once for all groups, their heartbeats travel
 * together, and their leases expire together when the appliance fails. It stores nothing, so no disk can delay it.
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
