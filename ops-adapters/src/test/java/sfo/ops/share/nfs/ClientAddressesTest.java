package sfo.ops.share.nfs;

import static org.assertj.core.api.Assertions.assertThat;
import static sfo.ops.Sandbox.call;
import static sfo.ops.Sandbox.require;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import sfo.ops.exec.Exec;
import sfo.ops.share.nfs.NameService.Host;
import sfo.protocol.control.Import;
import sfo.protocol.model.Share;
import sfo.protocol.plan.Resource.NfsServer;
import sfo.testing.HostTest;

class ClientAddressesTest {
    private static final Map<String, List<Host>> OLD = Map.of("build", List.of(new Host("10.0.0.5", "build")));
    private static final Map<String, List<Host>> NEW = Map.of("build", List.of(new Host("10.0.0.6", "build")));

    @TempDir
    @SuppressWarnings("NullAway.Init")
    Path dir;

    private final List<Runnable> background = new ArrayList<>();
    private final List<Duration> limits = new ArrayList<>();
    private Map<String, List<Host>> answer = OLD;
    private long now;

    private ClientAddresses agent() {
        return new ClientAddresses(
                (clients, reverse, previous, limit) -> {
                    limits.add(limit);
                    return answer;
                },
                () -> now,
                background::add);
    }

    private NfsServer server(String rules) {
        return new NfsServer("office", List.of(NfsRulesTest.share(1, "a", rules)), Map.of(), dir.toString());
    }

    @Test
    void theSurvivorUsesStoredAddressesAndHardlyWaitsForASilentNameServer() throws Exception {
        assertThat(agent().lookUp(server("build"), call())).isEqualTo(OLD);
        answer = Map.of();
        assertThat(agent().lookUp(server("build"), call())).isEqualTo(OLD);
        assertThat(limits).containsExactly(Duration.ofSeconds(3), Duration.ofMillis(300));
    }

    @Test
    void aNameThatNoLongerExistsLosesItsAccess() throws Exception {
        assertThat(agent().lookUp(server("build"), call())).isEqualTo(OLD);
        answer = Map.of("build", List.of());
        assertThat(agent().lookUp(server("build"), call())).isEqualTo(answer);
    }

    @Test
    void aChangedAddressIsNoticedInTheBackgroundAndSurvivesASlowLookup() throws Exception {
        ClientAddresses agent = agent();
        assertThat(agent.lookUp(server("build"), call())).isEqualTo(OLD);
        answer = NEW;
        assertThat(agent.current(server("build"))).isEqualTo(OLD);
        assertThat(background).isEmpty();
        now += ClientAddresses.REFRESH.toNanos();
        assertThat(agent.current(server("build"))).isEqualTo(OLD);
        background.forEach(Runnable::run);
        assertThat(agent.current(server("build"))).isEqualTo(NEW);
        answer = Map.of();
        assertThat(agent.lookUp(server("build"), call())).isEqualTo(NEW);
        assertThat(agent().current(server("build"))).isEqualTo(NEW);
    }

    @Test
    void addressesAndWildcardsNeedNoLookup() throws Exception {
        assertThat(agent().lookUp(server("10.0.0.1(ro) *.example.com *"), call()))
                .isEmpty();
        assertThat(limits).isEmpty();
    }

    @Test
    void theImportWarnsOfAClientWithoutAnAddress() {
        UnresolvedClients unresolved = new UnresolvedClients((clients, reverse, previous, limit) -> OLD);
        Import.Found export = new Import.Found(
                "f",
                Share.Protocol.NFS,
                "",
                "/a",
                false,
                false,
                List.of("build", "@gone", "*"),
                Map.of(),
                List.of(),
                List.of());
        assertThat(((Import.Found) unresolved.withWarnings(List.of(export)).get(0)).warnings())
                .singleElement()
                .asString()
                .contains("getent netgroup gone");
    }

    @Test
    @HostTest
    void netgroupsAreReadFromTheFileAlthoughNsswitchListsOnlyNis() throws Exception {
        require("getent");
        Files.writeString(dir.resolve("nsswitch.conf"), "netgroup: nis\n");
        Files.writeString(dir.resolve("netgroup"), "all lab (192.0.2.8,,) (-,bob,)\nlab (192.0.2.7,,)\n");
        List<String> ownEtc = List.of(
                "unshare",
                "--mount",
                "--net",
                "sh",
                "-c",
                "mount -n --bind \"$0\" /etc && exec \"$@\"",
                dir.toString());
        Exec exec =
                new Exec(argv -> Stream.concat(ownEtc.stream(), argv.stream()).toList());
        Map<String, List<Host>> found =
                new SystemNameService(exec).lookUp(Set.of("@all", "@gone"), false, Map.of(), Duration.ofSeconds(30));
        assertThat(found.get("@all")).extracting(Host::address).containsExactly("192.0.2.7", "192.0.2.8");
        assertThat(found).doesNotContainKey("@gone");
    }
}
