package sfo.agent.runtime;

import akka.dispatch.DispatcherPrerequisites;
import akka.dispatch.ExecutorServiceConfigurator;
import akka.dispatch.ExecutorServiceFactory;
import com.typesafe.config.Config;
import java.util.concurrent.Executors;
import java.util.concurrent.ThreadFactory;

/**
 * The one thread of all actors. A persistent actor stashes commands while it waits for the journal, and Akka handles them by
 * recursion afterwards, so the stack must have room for a full stash. Memory is used only for the part that is reached.
 */
public final class ActorThread extends ExecutorServiceConfigurator {
    private static final long STACK_BYTES = 64L << 20;

    public ActorThread(Config config, DispatcherPrerequisites prerequisites) {
        super(config, prerequisites);
    }

    @Override
    public ExecutorServiceFactory createExecutorServiceFactory(String id, ThreadFactory akka) {
        return () -> Executors.newSingleThreadExecutor(work -> {
            Thread model = akka.newThread(work);
            Thread thread = new Thread(null, work, model.getName(), STACK_BYTES);
            thread.setDaemon(model.isDaemon());
            thread.setContextClassLoader(model.getContextClassLoader());
            thread.setUncaughtExceptionHandler(model.getUncaughtExceptionHandler());
            return thread;
        });
    }
}
