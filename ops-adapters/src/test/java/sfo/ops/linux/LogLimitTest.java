package sfo.ops.linux;

import static org.assertj.core.api.Assertions.assertThat;
import static sfo.ops.Sandbox.until;

import java.io.IOException;
import java.io.Writer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import sfo.ops.api.HostException;
import sfo.ops.exec.Exec;
import sfo.ops.server.RunFiles;
import sfo.ops.server.ServerLogs;
import sfo.ops.volume.qemu.daemon.FailedRequests;
import sfo.testing.HostTest;

@HostTest
class LogLimitTest {
    private static final int LIMIT = 1 << 20;
    private static final String FLOOD = "a line of the flood\n".repeat(100_000);

    @TempDir
    Path directory = Path.of("set by JUnit");

    private Path run() {
        return directory.resolve("run [1]*");
    }

    private Path write(String name, String text) throws HostException {
        Path file = run().resolve(name);
        RunFiles.write(file, text);
        return file;
    }

    private static void awaitCut(Path log, String end) {
        until(() -> Files.size(log) < LIMIT && Files.readString(log).endsWith(end));
    }

    @Test
    void keepsTheEndOfAnOpenLogAndTouchesNothingElse() throws HostException, IOException {
        Path database = write("servers/g1/smb/locking.tdb", FLOOD);
        Files.createSymbolicLink(database.resolveSibling("link.log"), database);
        Path mounted = write("mirror/mirror/g1.tank/format/user.log", FLOOD);
        Path log = write("servers/g1/nfs/ganesha.log", "");
        try (Writer server = Files.newBufferedWriter(log, StandardOpenOption.APPEND)) {
            server.append(FLOOD).flush();
            String mark = ServerLogs.mark(log);
            LogLimit.start(new Exec(), run());
            awaitCut(log, mark);
            server.append("reloaded\n").flush();
            assertThat(ServerLogs.since(mark, log)).isEqualTo("reloaded\n");
            assertThat(log).content().startsWith("a line of the flood\n");

            write("servers/g1/nfs/ganesha.log", mark + "x".repeat(2 * LIMIT) + "reloaded");
            awaitCut(log, "reloaded");
            assertThat(ServerLogs.since(mark, log)).endsWith("reloaded");
        }
        assertThat(database).hasSize(FLOOD.length());
        assertThat(mounted).hasSize(FLOOD.length());
    }

    @Test
    void keepsDiskErrorsForTheNextAgent() throws HostException {
        String error = "qemu-storage-daemon: reading from file failed: Input/output error\n";
        Path log = write(
                "mirror/mirror/g1.tank/core.log", error + "reading from file failed: Permission denied\n" + FLOOD);
        LogLimit.start(new Exec(), run());
        awaitCut(log, error);
        assertThat(new FailedRequests(log).takeDroppedRead()).isTrue();
    }

    @Test
    void nextAgentReplacesTheProcess() throws HostException {
        Path pidFile = run().resolve("log-limit.pid");
        LogLimit.start(new Exec(), run());
        until(() -> RunFiles.read(pidFile).endsWith("\n"));
        Path program = Path.of("/proc", RunFiles.read(pidFile).strip(), "exe");
        assertThat(program).exists();
        LogLimit.start(new Exec(), run());
        until(() -> !Files.exists(program));
        awaitCut(write("servers/g1/smb/output.log", FLOOD + "end\n"), "end\n");
    }
}
