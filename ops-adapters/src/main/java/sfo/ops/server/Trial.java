package sfo.ops.server;

import java.io.IOException;
import sfo.ops.api.HostException;

/** The self-test of one kind of server. It starts a scratch server, and uses every hook of its libraries as a client. */
public interface Trial {
    /** See {@link GroupServers#server}. */
    String kind();

    /** The name of the server's program. */
    String program();

    /** What is not guaranteed until the self-test has passed, and what the server does instead. */
    String consequence();

    /**
     * Reports each hook that does not work to the scratch area, and leaves the server running.
     *
     * @throws IOException if a request fails, so that nothing is known about its hook
     */
    void run(Scratch scratch) throws HostException, IOException;
}
