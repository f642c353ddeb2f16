package sfo.agent.runtime;

import akka.actor.typed.javadsl.ActorContext;
import java.util.List;
import sfo.agent.membership.PeerEndpoint;
import sfo.protocol.peer.Hello;

/**
 * A component of an agent. A JVM may run several actor systems in succession, and a part outlives them. State that must
 * survive a restart of the actor system (a running step, a lock) belongs in a field of the part. State that must
 * survive the JVM belongs in the journal.
 */
public interface Part extends AutoCloseable {
    /**
     * Called once, in the order of the parts, after the startup checks and before the first actor system starts. May
     * block.
     */
    default void open(AgentContext agent) {}

    /**
     * Spawns this part's actors at {@code /user/agent/NAME}. Called for each actor system, once
     * {@link AgentContext#membership} is available. Watch an actor here if its termination should end the actor system.
     */
    default void start(ActorContext<?> context, AgentContext agent) {}

    /** The endpoints at which this part answers other agents' requests. Called once, after every part is open. */
    default List<PeerEndpoint<?>> endpoints() {
        return List.of();
    }

    /** Called when an appliance is added to the peers in the settings. May run on any thread and must not block. */
    default void peerAdded() {}

    /**
     * Whether a saga is in progress, which prevents a restart of the actor system. May run on any thread and must not
     * block.
     */
    default boolean openSaga() {
        return false;
    }

    /** The claims to report in a hello. May run on any thread and must not block. */
    default List<Hello.GroupClaim> groups() {
        return List.of();
    }

    /**
     * Called once when the agent is told to stop, while the actors are still running. Parts are called in reverse order
     * and may wait for peers.
     */
    default void beforeStop() {}

    /**
     * Called once after the agent's actors have stopped. Parts are closed in reverse order. Unless the operating system
     * is shutting down, this method must return within a second and leave the groups' resources running.
     */
    @Override
    default void close() {}
}
