package sfo.ops.linux;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import sfo.ops.api.HostException;
import sfo.ops.api.Io;
import sfo.ops.exec.Bundled;
import sfo.ops.exec.Exec;
import sfo.ops.volume.qemu.daemon.FailedRequests;

/**
 * Starts {@code log-limit.c}, which limits the size of the servers' and mirror daemons' logs. Like those daemons, the
 * process keeps running when the agent stops.
 */
public final class LogLimit {
    /**
     * The patterns of the log files. Searching the whole run directory would enter mounts, which can hang or hold
     * users' files.
     */
    private static final List<String> LOGS = List.of("log-limit.log", "servers/*/*/*.log", "mirror/mirror/*/*.log");

    private LogLimit() {}

    /** Replaces the process that an earlier agent started for this run directory. */
    public static void start(Exec exec, Path runDirectory) throws HostException {
        Path run = runDirectory.toAbsolutePath();
        Io.TERSE.run("cannot create " + run, () -> Files.createDirectories(run));
        String literal = run.toString().replaceAll("[*?\\[\\\\]", "\\\\$0");
        List<String> argv = new ArrayList<>(
                List.of(Bundled.LOG_LIMIT.path(), run.resolve("log-limit.pid").toString()));
        LOGS.forEach(logs -> argv.add(literal + "/" + logs));
        argv.add("--");
        argv.addAll(FailedRequests.EVIDENCE);
        exec.daemon(argv, Map.of(), run.resolve("log-limit.log"));
    }
}
