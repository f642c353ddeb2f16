package sfo.ops.share.nfs;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.server.GroupServers;
import sfo.ops.server.GroupServers.Server;
import sfo.ops.server.RunFiles;
import sfo.protocol.model.Reason;
import sfo.protocol.model.ReasonCode;
import sfo.protocol.model.ShellWord;

/** The grace period of a group's NFS server. The code in {@code src/main/c/nfs} runs it, without the agent (ADR 0014). */
public final class NfsGrace {
    private static final String WAITS = "waits";
    private static final Pattern WAIT =
            Pattern.compile("^(now|next) (OPENS|LOCKS|FILES) (\\d{1,4}) (\\S+) (.*)$", Pattern.MULTILINE);

    /** The operations that are blocked for other clients during the grace period. */
    private enum Scope {
        OPENS("open or lock files"),
        LOCKS("lock files"),
        FILES("lock the same files");

        private final String delayed;

        Scope(String delayed) {
            this.delayed = delayed;
        }
    }

    /** @param address "?" if it is unknown */
    private record Wait(Scope scope, int seconds, String address, String name) {
        String client() {
            return address.equals("?") ? name : address + " (" + name + ")";
        }

        Reason warning(ReasonCode code, String text, String remedy) {
            return code.warns(text + " Until then, other clients cannot " + scope.delayed + ".", remedy)
                    .about("nfs-client:" + (address.equals("?") ? name : address))
                    .lasting(seconds);
        }
    }

    private final GroupServers servers;
    private final Server server;

    public NfsGrace(GroupServers servers, String group) {
        this.servers = servers;
        this.server = servers.server(group, "nfs");
    }

    /** Writes the scripts that either server's start script needs. */
    static void install(GroupServers servers, Server server) throws HostException {
        for (String script : List.of("gate.sh", "status-monitor.sh", "status-callout.sh")) {
            servers.script(script, server);
        }
    }

    /** Prepares the volume for a start of either server, and writes the variables that {@code gate.sh} reads. */
    static void prepare(Server server, Path state, int seconds, boolean v3Locks) throws HostException {
        List<String> variables = new ArrayList<>(
                List.of("SFO_NFS_STATE=" + state, "SFO_NFS_RUN=" + server.folder(), "SFO_NFS_GRACE=" + seconds));
        if (v3Locks) {
            StatusMonitor.prepare(server, state).ifPresent(directory -> variables.add("SFO_NFS_MONITOR=" + directory));
        }
        RunFiles.write(
                server.file("environment"),
                variables.stream().map(ShellWord::of).collect(Collectors.joining(" ", "export ", "\n")));
    }

    /** The clients for which the server is waiting. */
    public List<Reason> current() throws HostException {
        return waits("now").stream()
                .map(wait -> wait.warning(
                        ReasonCode.NFS_GRACE,
                        "The NFS server waits up to " + wait.seconds + " s more for client " + wait.client()
                                + " to reclaim its state.",
                        "wait, or if these clients are switched off, run: sfo share end-grace " + server.group()))
                .toList();
    }

    /** The clients for which the next server would wait. */
    public List<Reason> expected() throws HostException {
        return waits("next").stream()
                .map(wait -> wait.warning(
                        ReasonCode.NFS_GRACE_EXPECTED,
                        "The next NFS server will wait up to " + wait.seconds + " s for client " + wait.client()
                                + " to reclaim its state.",
                        "a busy client reclaims at once; on an idle one, access the mount afterwards"))
                .toList();
    }

    /** Whether the library has taken over the running server's grace period. */
    boolean isReported() {
        return Files.exists(server.file(WAITS));
    }

    /** Stops waiting, and returns a message for the operator. */
    public String end(Call call) throws HostException {
        String subject = "the NFS server of " + server.group();
        if (!isReported() && !servers.processes(server).isEmpty()) {
            throw new HostException(subject
                    + " does not report its grace period, as when it runs unmodified ; the period ends by itself");
        }
        List<Wait> waits = waits("now");
        if (waits.isEmpty()) {
            return subject + " is not waiting for any client";
        }
        RunFiles.write(server.file("end-grace"), "");
        servers.await(server, () -> "end its grace period", () -> waits("now").isEmpty(), call);
        return subject + " no longer waits for "
                + waits.stream().map(Wait::client).collect(Collectors.joining(", "));
    }

    private List<Wait> waits(String when) throws HostException {
        return WAIT.matcher(RunFiles.read(server.file(WAITS)))
                .results()
                .filter(line -> line.group(1).equals(when))
                .map(line -> new Wait(
                        Scope.valueOf(line.group(2)), Integer.parseInt(line.group(3)), line.group(4), line.group(5)))
                .sorted(Comparator.comparing(Wait::scope).thenComparing(Wait::client))
                .toList();
    }
}
