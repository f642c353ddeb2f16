package sfo.ops.server;

import java.nio.file.Path;
import java.util.List;
import sfo.ops.exec.Bundled;
import sfo.ops.exec.Exec;

/** Servers that load the bundled libraries, as if every build had passed the self-test. */
public final class TestServers {
    private TestServers() {}

    public static GroupServers in(Exec exec, Path runDir) {
        return new GroupServers(exec, runDir, new Preload.Policy(Bundled::read, kind -> true, List.of()));
    }
}
