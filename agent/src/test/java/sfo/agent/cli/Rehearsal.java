package sfo.agent.cli;

import java.nio.file.Path;
import java.util.concurrent.CountDownLatch;
import sfo.agent.control.ControlServer;

/**
 * Serves {@link FakeOperations} on the control socket that its argument names, for manual checks and launcher tests.
 */
public final class Rehearsal {
    private Rehearsal() {}

    public static void main(String[] args) throws Exception {
        FakeOperations operations = new FakeOperations();
        try (ControlServer server = ControlServer.start(Path.of(args[0]), operations::operations)) {
            System.out.println("ready at " + server.socket());
            new CountDownLatch(1).await();
        }
    }
}
