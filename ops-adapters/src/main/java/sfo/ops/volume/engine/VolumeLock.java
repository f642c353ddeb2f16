package sfo.ops.volume.engine;

import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.ReentrantLock;
import sfo.ops.api.HostException;

/** Serializes the work on one volume. */
public final class VolumeLock extends ReentrantLock {
    private static final long serialVersionUID = 1L;

    public interface Action {
        void run() throws HostException;
    }

    public interface Query<T, E extends Exception> {
        T run() throws E;
    }

    public <T, E extends Exception> T get(Query<T, E> work) throws E {
        lock();
        try {
            return work.run();
        } finally {
            unlock();
        }
    }

    public void run(Action action) throws HostException {
        lock();
        try {
            action.run();
        } finally {
            unlock();
        }
    }

    /** Returns false, without running the action, if the lock stays taken for that long. */
    public boolean tryRun(long millis, Action action) throws HostException, InterruptedException {
        if (!tryLock(millis, TimeUnit.MILLISECONDS)) {
            return false;
        }
        try {
            action.run();
            return true;
        } finally {
            unlock();
        }
    }
}
