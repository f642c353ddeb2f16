package sfo.ops.share;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static sfo.ops.Samples.nfs;
import static sfo.ops.Samples.smb;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import sfo.ops.Sandbox;
import sfo.ops.api.Adapter;
import sfo.ops.api.HostException;
import sfo.ops.iscsi.IscsiServerAdapter;
import sfo.ops.network.Namespace;
import sfo.ops.network.Network;
import sfo.ops.server.GroupServers;
import sfo.ops.server.GroupServers.Server;
import sfo.ops.server.ParkedServers;
import sfo.ops.server.Preload;
import sfo.ops.server.RunFiles;
import sfo.ops.server.TestServers;
import sfo.ops.share.nfs.NfsServerAdapter;
import sfo.ops.share.smb.SmbServerAdapter;
import sfo.protocol.model.ServerSettings;
import sfo.protocol.plan.Facts;
import sfo.protocol.plan.Resource;
import sfo.protocol.plan.Resource.GroupHost;
import sfo.protocol.plan.Resource.IscsiServer;
import sfo.protocol.plan.Resource.NfsServer;
import sfo.protocol.plan.Resource.SmbServer;
import sfo.testing.HostTest;

/** Starts each server ahead of its volume, as a standby does. */
@HostTest
class ParkedServersOnHostTest extends Sandbox {
    private final GroupServers servers = TestServers.in(EXEC, dir.resolve("run"));
    private final GroupHost host = new GroupHost(id);
    private final Network network = new Network(EXEC, Namespace.OWN);
    private final Adapter<GroupHost> hosts = adapterFor(host, network.adapters());
    private final Path volume = dir.resolve("mounts/tank");
    private final Map<String, String> mounts = Map.of("tank", volume.toString());
    private final String state = volume + "/.sfo";

    @BeforeEach
    void prepareTheNamespace() throws HostException {
        require("smbd", "ganesha.nfsd", "rpcbind", "dbus-daemon", "dbus-send", "tgtd");
        sh("chmod 755 .; mount --mkdir -t tmpfs --make-shared none mounts");
        atEnd(network::close);
        atEnd(() -> hosts.discard(host, call()));
        atEnd(() -> hosts.revert(host, Facts.NOTHING, call()));
        hosts.prepare(host, call());
    }

    /** Runs the steps that precede the servers. */
    private void takeOver() throws HostException {
        hosts.apply(host, call());
        assertThat(holds(hosts, host)).isTrue();
        ip(Namespace.of(id), "addr add " + ServerHost.ADDRESS + "/32 dev lo");
        sh("mount --mkdir -t tmpfs -o mode=755 none $0; mkdir $0/data", volume);
    }

    private static long mainProcess(Server server) throws HostException {
        return Long.parseLong(RunFiles.read(server.file("begun")).strip());
    }

    private static boolean runs(long process) {
        return Files.exists(Path.of("/proc/" + process + "/ns/mnt"));
    }

    abstract class Contract<R extends Resource> {
        private final Adapter<R> adapter;
        private final Server server;

        Contract(String kind, Adapter<R> adapter) {
            this.adapter = adapter;
            server = servers.server(id, kind);
        }

        abstract R resource(boolean unmodified);

        /** Returns the main process when it has reached the gate. */
        long park() throws HostException {
            atEnd(() -> adapter.discard(resource(false), call()));
            adapter.prepare(resource(false), call());
            long main = mainProcess(server);
            until(() -> attempt("pgrep", "-x", "flock", "--ns", main, "--nslist", "net")
                    .ok());
            return main;
        }

        long serve(boolean unmodified) throws HostException {
            takeOver();
            adapter.apply(resource(unmodified), call());
            assertThat(holds(adapter, resource(unmodified))).isTrue();
            return mainProcess(server);
        }

        @Test
        void theParkedProcessBecomesTheServer() throws HostException {
            long parked = park();
            assertThat(adapter.inspect(resource(false), call())).isEqualTo(Facts.NOTHING);
            assertThat(hosts.inspect(host, call())).isEqualTo(Facts.NOTHING);
            assertThat(volume).doesNotExist();
            assertThat(park()).as("after a second call").isEqualTo(parked);

            assertThat(serve(false)).isEqualTo(parked);
            adapter.discard(resource(false), call());
            assertThat(holds(adapter, resource(false))).isTrue();
        }

        @Test
        void otherSettingsGetANewStart() throws HostException {
            long parked = park();
            assertThat(serve(true)).isNotEqualTo(parked);
            assertThat(runs(parked)).isFalse();
            assertThat(server.file(Preload.SYNC_CHANGES.file)).doesNotExist();
        }

        @Test
        void aVolumeThatDoesNotPropagateGetsANewStart() throws HostException {
            sh("mount --make-private mounts");
            long parked = park();
            assertThat(serve(false)).isNotEqualTo(parked);
        }

        @Test
        void anotherNamespaceGetsANewStart() throws HostException {
            long parked = park();
            hosts.discard(host, call());
            assertThat(serve(false)).isNotEqualTo(parked);
        }

        @Test
        void aScriptThatWasKilledGetsANewStart() throws HostException {
            long parked = park();
            run("kill", "-KILL", parked);
            until(() -> !runs(parked));
            assertThat(serve(false)).isNotEqualTo(parked);
        }
    }

    private static Optional<ServerSettings> settings(boolean unmodified) {
        return Optional.of(new ServerSettings(false, 10, true, false, unmodified, List.of()));
    }

    @Nested
    class OfSmb extends Contract<SmbServer> {
        OfSmb() {
            super("smb", new SmbServerAdapter(EXEC, servers));
        }

        @Override
        SmbServer resource(boolean unmodified) {
            return new SmbServer(
                    id, List.of(smb("s", 1, "data")), mounts, state, Optional.empty(), settings(unmodified), List.of());
        }
    }

    @Nested
    class OfNfs extends Contract<NfsServer> {
        OfNfs() {
            super("nfs", new NfsServerAdapter(EXEC, servers));
        }

        @ParameterizedTest
        @ValueSource(strings = {"^rpcbind", "^dbus-daemon", "status-monitor.sh"})
        void aHelperThatWasKilledGetsANewStart(String helper) throws HostException {
            long parked = park();
            run("pkill", "-KILL", "--ns", parked, "--nslist", "net", "-f", helper);
            until(() -> !attempt("pgrep", "--ns", parked, "--nslist", "net", "-f", helper)
                    .ok());
            until(() -> helper.startsWith("^") || !runs(parked));
            assertThat(serve(false)).isNotEqualTo(parked);
        }

        @Override
        NfsServer resource(boolean unmodified) {
            return new NfsServer(
                    id, List.of(nfs("n", 1, "data")), mounts, state, false, settings(unmodified), List.of());
        }
    }

    @Nested
    class OfIscsi extends Contract<IscsiServer> {
        OfIscsi() {
            super("iscsi", new IscsiServerAdapter(servers));
        }

        @Override
        IscsiServer resource(boolean unmodified) {
            return new IscsiServer(id, List.of(), mounts, List.of(), unmodified);
        }
    }

    @Nested
    class OfAnyCommand {
        private final Server server = servers.server(id, "any");
        private final ParkedServers parked = new ParkedServers(servers);
        private final Path program = dir.resolve("program");

        private long park() throws HostException {
            atEnd(() -> servers.stop(server, Duration.ZERO, call()));
            var recipe = new ParkedServers.Recipe(List.of(), List.of(), List.of(program));
            parked.park(server, recipe, () -> Preload.prepare(servers, server, List.of()), call());
            return mainProcess(server);
        }

        @Test
        void followsAPackageUpdate() throws HostException {
            sh("touch program");
            long before = park();
            sh("touch program.new; mv program.new program");
            assertThat(park()).isNotEqualTo(before);
            assertThat(runs(before)).isFalse();
        }

        @Test
        void reportsAScriptThatExits() throws HostException {
            long process = park();
            run("kill", "-KILL", process);
            until(() -> !runs(process));
            assertThatThrownBy(this::park).hasMessageContaining("has exited");
            assertThat(server.folder()).doesNotExist();
        }
    }
}
