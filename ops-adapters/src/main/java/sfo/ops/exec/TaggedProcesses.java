package sfo.ops.exec;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeoutException;
import sfo.ops.api.Call;
import sfo.ops.api.HostException;
import sfo.ops.api.ProgressWatch;

/** Finds commands by a variable in their environment, including those that an earlier agent started. */
final class TaggedProcesses {
    /** Marks a command that is never killed. The value is the device that it works on. */
    static final String MUST_FINISH = "SFO_MUST_FINISH";

    /**
     * During an exec call, a process briefly has no environment. This is the longest that the gap is expected to last
     * on a busy machine.
     */
    private static final Duration EXEC_TAKES = Duration.ofSeconds(1);

    private static final long POLL_MILLIS = 100;

    private TaggedProcesses() {}

    /** Waits for the repairs and resizes of this device. */
    static void awaitWorkOn(String device, Call call) throws HostException {
        for (ProcessHandle process : carriers(MUST_FINISH, device)) {
            awaitIfMustFinish(process, call);
        }
    }

    private static void awaitIfMustFinish(ProcessHandle process, Call call) throws HostException {
        ProgressWatch watch = call.watch();
        Path directory = Path.of("/proc/" + process.pid());
        while (carries(directory, MUST_FINISH + "=")) {
            String name = ProcFs.name(directory);
            if (watch.hasExpired()) {
                throw new HostException(name
                        + " is still working on the volume and must not be interrupted; wait until it has finished");
            }
            Poll.every(Duration.ofMillis(POLL_MILLIS)).pause();
        }
    }

    /**
     * Kills the tagged processes, and repeats the scan until it finds none, because a process may fork during a scan.
     */
    static int endAll(String variable, String value, Call call) throws HostException {
        int ended = 0;
        for (List<ProcessHandle> found = carriers(variable, value);
                !found.isEmpty();
                found = carriers(variable, value)) {
            call.check("stopping leftover processes with " + variable + "=" + value);
            for (ProcessHandle process : found) {
                awaitIfMustFinish(process, call);
            }
            found.forEach(ProcessHandle::destroyForcibly);
            for (ProcessHandle process : found) {
                awaitEnd(process, variable + "=" + value, call);
            }
            ended += found.size();
        }
        return ended;
    }

    private static void awaitEnd(ProcessHandle process, String what, Call call) throws HostException {
        try {
            call.watch().get(process.onExit());
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new HostException("interrupted while stopping process " + process.pid(), e);
        } catch (ExecutionException | TimeoutException e) {
            throw new HostException("cannot stop process " + process.pid() + " of " + what + kernelWait(process), e);
        }
    }

    /** Names the kernel functions in which the process is blocked, if its kernel stack is readable. */
    private static String kernelWait(ProcessHandle process) {
        try {
            return ", which waits in the kernel at "
                    + Files.readAllLines(Path.of("/proc/" + process.pid() + "/stack")).stream()
                            .limit(12)
                            .map(frame -> frame.replaceAll("^\\S+ |\\+.*", ""))
                            .toList();
        } catch (IOException unavailable) {
            return "";
        }
    }

    static List<ProcessHandle> carriers(String variable, String value) throws HostException {
        return ProcFs.processes(
                process -> ProcFs.runsProgram(process) && carries(process, variable + "=" + value + "\0"));
    }

    private static boolean carries(Path process, String prefix) {
        long until = System.nanoTime() + EXEC_TAKES.toNanos();
        try {
            String environment = environment(process);
            boolean becomes = true;
            while (environment.isEmpty() && becomes && System.nanoTime() < until) {
                becomes = isInExec(process);
                // Read again even if no exec is in progress, because one may have just finished.
                environment = environment(process);
            }
            return ("\0" + environment).contains("\0" + prefix);
        } catch (IOException gone) {
            return false;
        }
    }

    private static String environment(Path process) throws IOException {
        return Files.readString(process.resolve("environ"), StandardCharsets.ISO_8859_1);
    }

    /**
     * Whether the process is in the middle of exec: it has memory (vsize) and no environment yet (env_end). This
     * excludes kernel threads and zombies, whose vsize is 0, and processes with an empty environment, whose env_end is
     * set. Source: proc(5), stat.
     */
    private static boolean isInExec(Path process) throws IOException {
        String stat = Files.readString(process.resolve("stat"), StandardCharsets.ISO_8859_1);
        String[] fields = stat.substring(stat.lastIndexOf(')') + 2).split(" ");
        return fields.length > 48 && !fields[20].equals("0") && fields[48].equals("0");
    }
}
