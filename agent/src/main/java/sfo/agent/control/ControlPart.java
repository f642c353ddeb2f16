package sfo.agent.control;

import akka.actor.typed.javadsl.ActorContext;
import java.io.IOException;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;
import sfo.agent.operations.Operations;
import sfo.agent.runtime.AgentContext;
import sfo.agent.runtime.Part;
import sfo.agent.startup.StartRefused;

/** Runs the control socket outside the actor system, so that clients get a response while it restarts. */
public final class ControlPart implements Part {
    private final Function<AgentContext, Supplier<Operations>> operations;
    private @Nullable ControlServer server;

    /** @param operations as {@link ControlServer#start} wants them */
    public ControlPart(Function<AgentContext, Supplier<Operations>> operations) {
        this.operations = operations;
    }

    @Override
    public void open(AgentContext agent) {
        try {
            server = ControlServer.start(agent.settings().socket(), operations.apply(agent));
        } catch (IOException e) {
            throw new StartRefused("control socket " + agent.settings().socket() + ": " + e.getMessage(), e);
        }
    }

    @Override
    public void start(ActorContext<?> context, AgentContext agent) {
        // nothing of it lives in the actor system
    }

    @Override
    public void close() {
        if (server == null) {
            return;
        }
        try {
            server.close();
        } catch (IOException e) {
            LoggerFactory.getLogger(ControlPart.class).warn("failed to close the control socket", e);
        }
    }
}
