package sfo.ops.health;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import sfo.ops.Sandbox;
import sfo.ops.exec.Poll;
import sfo.ops.server.GroupServers;
import sfo.ops.share.ServerHost;
import sfo.ops.volume.quota.Definitions;
import sfo.protocol.model.Fault;
import sfo.protocol.model.Share;
import sfo.testing.HostTest;

@HostTest
class ServerProbesTest extends Sandbox {
    private static final String LISTEN =
            "$s = IO::Socket::INET->new(LocalPort => 445, Listen => 50, ReuseAddr => 1) or die; ";

    private final ServerHost host = new ServerHost(this, "perl");
    private final GroupServers servers = host.servers("a");

    @ParameterizedTest
    @CsvSource({"sleep, false", "1 while 1, true"})
    void aSilentServerGetsMoreTimeOnlyWhileItWorks(String activity, boolean getsTime) throws Exception {
        GroupServers.Server server = servers.server(host.group, "smb");
        servers.start(server, List.of("perl", "-MIO::Socket::INET", "-e", LISTEN + activity), List.of(), call());
        servers.awaitListening(server, 445, call());
        Share share = new Share("s", Share.Protocol.SMB, "tank", "s", false, false, List.of(), 1, Map.of());
        ServerProbes probes = new ServerProbes(Definitions.group(host.group, share), servers);

        probes.killIfHung("smb");
        probes.start();
        List<Fault> faults = probes.faults(Duration.ofMinutes(1), group -> Set.of());

        assertThat(faults).hasSize(1).allMatch(Fault::hangs);
        assertThat(probes.failedIfIdle(faults.getFirst()).hangs()).isEqualTo(getsTime);
        assertThat(servers.processes(server)).hasSize(1);
        probes.killIfHung("smb");
        Poll.QUICKLY.until(
                call(), "the server ends", () -> servers.processes(server).isEmpty());
    }
}
