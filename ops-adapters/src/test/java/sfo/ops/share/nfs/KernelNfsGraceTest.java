package sfo.ops.share.nfs;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import sfo.ops.OnOwnKernel;
import sfo.ops.api.Adapter;
import sfo.protocol.plan.Resource.NfsServer;

/** The grace period of the kernel's server. The kernel must have the inet family of nftables. */
@Timeout(value = 300, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
@OnOwnKernel
class KernelNfsGraceTest extends NfsGraceContract {
    private final Path list = Path.of(host.state(), "nfs-holders");

    @Override
    Adapter<NfsServer> adapter() {
        return new KernelNfsAdapter(EXEC, host.servers("run"));
    }

    @Override
    void crash() throws Exception {
        String stored = Files.readString(list);
        stop();
        Files.writeString(list, stored);
    }

    /**
     * Simulates a server from an earlier release, which starts a new epoch without updating the list of state holders.
     */
    @Override
    void serveWithEarlierRelease() throws Exception {
        String stored = Files.readString(list);
        restart();
        client(IDLE);
        stop();
        Files.writeString(list, stored);
    }

    @Test
    void aLockIsRecordedWhileItsConnectionBypassesTheQueue() throws Exception {
        Nfs41Client busy = client(HOLDER);
        until(() -> {
            for (int i = 0; i < 300; i++) {
                busy.lease();
            }
            return run("ip", "netns", "exec", "sfo-" + host.group, "nft", "list set inet sfo_nfsd busy4")
                    .contains("10.98.7.1");
        });
        assertThat(busy.lock("n", "file")).isZero();
        crash();
        start();

        assertThat(client(RIVAL).lock("n", "file")).isEqualTo(Nfs41Client.GRACE);
    }

    @Test
    void servesOnAndWaitsForEveryoneIfTheRecorderIsKilled() throws Exception {
        Map<String, Long> programs =
                host.servers("run").programs(host.servers("run").server(host.group, "nfs"));
        Optional.ofNullable(programs.get("nfsd-recovery"))
                .flatMap(ProcessHandle::of)
                .orElseThrow()
                .destroyForcibly();
        holder();
        restart();

        assertThat(client(RIVAL).lock("n", "file")).isEqualTo(Nfs41Client.GRACE);
    }

    @Test
    void noticesAnEarlierReleaseThatEndedAnInterruptedGracePeriod() throws Exception {
        client("VMware ESXi");
        restart();
        String stored = Files.readString(list);
        grace.end(call());
        Nfs41Client holder = client(HOLDER);
        until(() -> holder.lock("n", "file") == 0);
        stop();
        Files.writeString(list, stored);
        start();

        assertThat(client(RIVAL).lock("n", "file")).isEqualTo(Nfs41Client.GRACE);
    }
}
