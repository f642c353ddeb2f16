package sfo.agent.boot;

import akka.actor.typed.ActorRef;
import akka.actor.typed.Behavior;
import akka.actor.typed.javadsl.Behaviors;
import java.util.List;
import java.util.function.Consumer;
import sfo.agent.membership.GroupJoiner;
import sfo.agent.membership.Membership;
import sfo.agent.runtime.Part;

/**
 * {@code /user/agent}: the parent of {@code membership}, {@code joiner} and the parts' actors. If {@code membership} or
 * {@code joiner} fails, the actor system terminates and the agent starts a new one.
 */
final class Guardian {
    private Guardian() {}

    static Behavior<Void> create(
            Agent agent,
            List<Part> parts,
            Behavior<Membership.Command> members,
            Consumer<ActorRef<Membership.Command>> known) {
        return Behaviors.setup(root -> {
            Behavior<Void> children = Behaviors.setup(context -> {
                ActorRef<Membership.Command> membership = context.spawn(members, "membership");
                context.watch(membership);
                known.accept(membership);
                parts.forEach(part -> part.start(context, agent));
                // Send the peer list again: a peer may have joined after an actor read the settings, but before it
                // could receive notifications.
                agent.tellActorsOfPeers();
                // Join last, so that the parts' actors exist before peers can send to them.
                context.watch(context.spawn(GroupJoiner.create(agent), "joiner"));
                return Behaviors.ignore();
            });
            root.watch(root.spawn(children, "agent"));
            return Behaviors.ignore();
        });
    }
}
