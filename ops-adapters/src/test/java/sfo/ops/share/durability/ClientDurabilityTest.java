package sfo.ops.share.durability;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;
import sfo.ops.Samples;
import sfo.ops.server.FlushRules;
import sfo.ops.server.GroupServers;
import sfo.ops.share.ServerHost;
import sfo.ops.share.smb.SmbFile;
import sfo.ops.share.smb.SmbFile.Request;
import sfo.ops.share.smb.SmbServerAdapter;
import sfo.protocol.model.ContinuousShares;
import sfo.protocol.model.Durability;
import sfo.protocol.model.ServerSettings;
import sfo.protocol.model.Share;
import sfo.protocol.plan.Facts;
import sfo.testing.HostTest;
import sfo.testing.LongTest;

@Tag("I4")
@Timeout(value = 600, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
@HostTest
class ClientDurabilityTest extends ServedDisk {
    private static final ServerSettings CLIENT = ServerSettings.DEFAULT.withDurability(Durability.CLIENT);

    private Map<String, String> recovered(String fileSystem, String path) throws Exception {
        return afterPowerCut(fileSystem).tree().getOrDefault(path, Map.of());
    }

    @LongTest
    @ParameterizedTest
    @ValueSource(strings = {"ext4", "xfs", "btrfs", "zfs"})
    void whatTheClientFlushedSurvives(String fileSystem) throws Exception {
        require(fileSystem.equals("zfs") ? "zfs-fuse" : "mkfs." + fileSystem);
        serve(fileSystem, CLIENT);
        for (Request request : List.of(Request.FLUSH, Request.WRITE_THROUGH, Request.OPEN_WRITE_THROUGH)) {
            host.smb("s", "%", "mkdir " + request);
            SmbFile.write(host, "s", request + "\\file", "saved", request);
            assertThat(recovered(fileSystem, request + "/file"))
                    .as(request.name())
                    .containsValue("saved");
        }
        for (int version : List.of(3, 4)) {
            try (LibNfs nfs = new LibNfs(host, "/n", version)) {
                SmbFile.write(host, "s", "v" + version, "draft", Request.NONE);
                nfs.overwrite("/v" + version, "saved");
                assertThat(recovered(fileSystem, "v" + version)).containsValue("saved");
            }
        }
    }

    @Test
    void aFlushedStreamSurvives() throws Exception {
        serve("ext4", CLIENT);
        SmbFile.write(host, "s", "file:stream", "A", Request.FLUSH);

        assertThat(recovered("ext4", "file")).containsEntry("user.DosStream.stream:$DATA", "4100");
    }

    @ParameterizedTest
    @EnumSource(Durability.class)
    void aShareOverridesItsGroupAndStrictWinsAnOverlap(Durability group) throws Exception {
        ServerSettings settings = ServerSettings.DEFAULT.withDurability(group);
        serve("ext4", settings);
        sh("cd vol/data; mkdir -m 777 'f a' 'f a/safe' 'f a2'; sync -f .");
        host.serveSmb(
                settings,
                List.of(
                        Samples.guestShare("fast", 1, "data/f a", Map.of(Durability.OPTION, "client")),
                        Samples.guestShare("inner", 2, "data/f a/safe", Map.of(Durability.OPTION, "strict")),
                        Samples.guestShare("beside", 3, "data/f a2", Map.of(Durability.OPTION, "strict"))));

        SmbFile.write(host, "fast", "file", "text", Request.NONE);
        assertThat(recovered("ext4", "f a/file")).isEmpty();
        host.smb("inner", "%", "mkdir new");
        assertThat(recovered("ext4", "f a/safe/new")).isNotEmpty();
        host.smb("beside", "%", "mkdir new");
        assertThat(recovered("ext4", "f a2/new")).isNotEmpty();
    }

    @Test
    void aConnectedNfsClientFollowsEachChangeOfTheSetting() throws Exception {
        serve("ext4", ServerSettings.DEFAULT);
        Share export = Samples.nfs("n", 3, "");
        try (LibNfs nfs = new LibNfs(host, "/n", 4)) {
            host.serveMixedNfs(ServerSettings.DEFAULT, export.withOptions(Map.of(Durability.OPTION, "client")));
            nfs.call("nfs_mkdir", "/before");
            assertThat(recovered("ext4", "before")).isEmpty();

            host.serveMixedNfs(ServerSettings.DEFAULT, export);
            assertThat(recovered("ext4", "before")).isNotEmpty();
            nfs.call("nfs_mkdir", "/after");
            assertThat(recovered("ext4", "after")).isNotEmpty();
        }
    }

    @Test
    void returningToStrictStoresEarlierChangesAndKeepsSmbSessions() throws Exception {
        serve("ext4", CLIENT);
        try (ServerHost.Session client = host.openShare("guest")) {
            host.smb("guest", "%", "mkdir before");
            client.ask("ls");
            assertThat(recovered("ext4", "before")).isEmpty();

            host.serveSmb(ServerSettings.DEFAULT, List.of(Samples.smb("guest", 2, "")), "guest");
            assertThat(recovered("ext4", "before")).isNotEmpty();
            assertThat(client.ask("ls")).doesNotContain("NT_STATUS");
            host.smb("guest", "%", "mkdir after");
            assertThat(recovered("ext4", "after")).isNotEmpty();
        }
    }

    @Test
    void aServerThatRelease040StartedKeepsRunningAndStoresItsChangesOnReturningToStrict() throws Exception {
        serve("ext4", CLIENT);
        GroupServers servers = host.servers("a");
        GroupServers.Server server = servers.server(host.group, "smb");
        sh("""
                cd $0; rm options
                sed -i -e "/^.global/i # Flush rule: -$1/\\n# Flush rule: +$2/" \\
                    -e '/^.global/a # Every change is flushed by sync-changes.so.' smb.conf smb.conf.loaded
                """, server.folder(), host.volume, host.state());
        Long smbd = servers.programs(server).get("smbd");
        SmbServerAdapter adapter = new SmbServerAdapter(EXEC, servers);
        Facts before = adapter.inspect(host.smbServer(), call());
        host.smb("guest", "%", "mkdir before");
        assertThat(recovered("ext4", "before")).isEmpty();

        host.serveSmb(ServerSettings.DEFAULT, List.of(Samples.smb("guest", 2, "")), "guest");
        assertThat(recovered("ext4", "before")).isNotEmpty();

        adapter.revert(host.smbServer(), before, call());
        host.smb("guest", "%", "mkdir reverted");
        assertThat(recovered("ext4", "reverted")).isEmpty();
        assertThat(servers.programs(server)).containsEntry("smbd", smbd);
    }

    @Test
    void recoveryRecordsAndContinuousSharesAreNeverExempt() throws Exception {
        Share continuous = Samples.guestShare("vm", 1, "vm", Map.of(ContinuousShares.OPTION, "yes"));

        assertThat(FlushRules.of(Optional.of(CLIENT), List.of(continuous), Map.of("tank", "/tank"), "/tank/.sfo"))
                .isEqualTo(new FlushRules(List.of("/tank"), List.of("/tank/.sfo", "/tank/vm")));
    }
}
