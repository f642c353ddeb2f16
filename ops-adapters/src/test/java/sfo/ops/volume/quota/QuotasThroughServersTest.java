package sfo.ops.volume.quota;

import static org.assertj.core.api.Assertions.assertThat;
import static sfo.ops.volume.quota.Definitions.QUOTA;

import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import sfo.ops.Sandbox;
import sfo.ops.server.GroupServers;
import sfo.ops.share.ServerHost;
import sfo.ops.share.nfs.NfsServerAdapter;
import sfo.ops.share.smb.SmbPasswords;
import sfo.ops.share.smb.SmbServerAdapter;
import sfo.ops.volume.fs.BtrfsVolume;
import sfo.protocol.model.GroupDefinition;
import sfo.protocol.model.ServerSettings;
import sfo.protocol.model.Share;
import sfo.protocol.plan.Resource.NfsServer;
import sfo.protocol.plan.Resource.SmbServer;
import sfo.testing.HostTest;

/** What the clients of Samba and NFS-Ganesha see of a quota of 16 MiB. */
@HostTest
class QuotasThroughServersTest extends Sandbox {
    private static final String FULL = "NT_STATUS_DISK_FULL";

    private final ServerHost host = new ServerHost(this, "smbd", "smbclient", "ganesha.nfsd", "nfs-cp");
    private final GroupServers servers = host.servers("a");
    private final BtrfsQuotas quotas = new BtrfsQuotas(EXEC, servers, (group, volume) -> host.volume);

    @BeforeEach
    void mountVolume() throws Exception {
        requireBtrfs();
        mountNew("vol", "btrfs", 512);
        sh("mkdir vol/.sfo; mkdir -m 777 vol/docs; mkdir -m 755 vol/homes");
        sh("head -c 10M /dev/urandom >large; echo small >small");
        host.open();
    }

    private void limit(Share... shares) throws Exception {
        GroupDefinition group = Definitions.group(host.group, shares);
        quotas.prepare(Definitions.group(host.group), group, call());
        quotas.enforce(group);
        assertThat(quotas.findings(group)).isEmpty();
    }

    private static Share smb(String name, String path, String... options) {
        return Definitions.share(Share.Protocol.SMB, name, path, false, options);
    }

    private void serveSmb(Share... shares) throws Exception {
        limit(shares);
        SmbServer server = new SmbServer(
                host.group,
                List.of(shares),
                host.mounts(),
                host.state(),
                Optional.empty(),
                Optional.of(ServerSettings.DEFAULT),
                List.of());
        new SmbServerAdapter(EXEC, servers).apply(server, call());
        for (String user : List.of("daemon", "bin")) {
            new SmbPasswords(EXEC, servers).set(host.group, Path.of(server.state()), user, "secret", call());
        }
    }

    private void serveNfs(Share... shares) throws Exception {
        NfsServer server = new NfsServer(
                host.group,
                List.of(shares),
                host.mounts(),
                host.state(),
                false,
                Optional.of(ServerSettings.DEFAULT),
                List.of());
        new NfsServerAdapter(EXEC, servers).apply(server, call());
    }

    private String as(String user, String share, String commands) {
        return host.smb(share, user + "%secret", "lcd " + dir + "; " + commands);
    }

    /** Not even an empty file fits afterwards. */
    private void fill(String folder) {
        sh(
                "cd vol/$0; head -c 16M /dev/zero >fill || :; n=0; while head -c 4K /dev/zero >fill$n; do n=$((n + 1)); done",
                folder);
    }

    @Test
    void eachHomeFolderHasItsOwnLimitFromTheFirstConnection() throws Exception {
        serveSmb(smb("homes", "homes/%u", "homes=yes", "valid users=%S", QUOTA));

        assertThat(as("bin", "bin", "ls; put large one"))
                .contains("16384 blocks of size 1024")
                .doesNotContain("NT_STATUS");
        assertThat(as("bin", "bin", "ls")).containsPattern(" 6\\d\\d\\d blocks available");
        assertThat(as("bin", "bin", "put large two")).contains(FULL);
        assertThat(as("daemon", "daemon", "put large one")).doesNotContain("NT_STATUS");
        assertThat(as("bin", "bin", "del one; del two; put large three")).doesNotContain("NT_STATUS");
        assertThat(sh("stat -c '%U %a' vol/homes/bin")).isEqualTo("bin 700");
    }

    @Test
    void aTimeMachineShareObeysItsQuota() throws Exception {
        serveSmb(smb("docs", "docs", "vfs objects=catia fruit streams_xattr", "fruit:time machine=yes", QUOTA));

        assertThat(as("bin", "docs", "ls; put large one; put large two")).contains("16384 blocks of size 1024", FULL);
    }

    @Test
    void atTheLimitANewUserDeletesIntoTheBinAndGetsRoomByEmptyingIt() throws Exception {
        serveSmb(smb("docs", "docs", "recycle=30", QUOTA));
        sh("mkdir -pm 777 vol/docs/a/b; install -m 666 large vol/docs/a/b");
        fill("docs");

        assertThat(as("bin", "docs", "del a/b/large")).doesNotContain("NT_STATUS");
        sh("cmp large vol/docs/.recycle/bin/a/b/large");
        assertThat(sh("btrfs qgroup show -rf --raw vol/docs")).contains(" 16777216 ");
        assertThat(as("bin", "docs", "put small")).contains(FULL);
        assertThat(as("bin", "docs", "del .recycle/bin/a/b/large; put small")).doesNotContain("NT_STATUS");
    }

    @Test
    void aFileThatCannotReachTheBinIsNotDeleted() throws Exception {
        sh("mkdir -m 777 vol/docs/inner");
        serveSmb(smb("docs", "docs", "recycle=30", "recycle:exclude=*.tmp"), smb("inner", "docs/inner", QUOTA));

        as("bin", "docs", "put small inner/kept; del inner/kept; put small inner/x.tmp; del inner/x.tmp");
        as("bin", "docs", "put small a; del a; mkdir a; put small a/kept; del a/kept");

        assertThat(sh("cd vol/docs; find . -type f").lines())
                .containsExactlyInAnyOrder("./inner/kept", "./.recycle/bin/a", "./a/kept");
    }

    @Test
    void previousVersionsShowAHomeFolder() throws Exception {
        serveSmb(smb("homes", "homes/%u", "homes=yes", "previous versions=btrfs", QUOTA));
        as("bin", "bin", "mkdir d; put small d/f");
        new BtrfsVolume(EXEC, host.volume).take("daily-2026-11-22T030000.000Z", call());
        as("bin", "bin", "put large d/f");

        assertThat(as("bin", "bin", "allinfo d/f; get @GMT-2026.11.22-03.00.00/d/f -"))
                .contains("@GMT-2026.11.22-03.00.00", "small\n");
    }

    private String url(String path, int version) {
        return "nfs://" + ServerHost.ADDRESS + "/" + path + "?version=" + version;
    }

    @ParameterizedTest
    @ValueSource(ints = {3, 4})
    void aRunningNfsServerExportsANewQuota(int version) throws Exception {
        Share above = Definitions.share(Share.Protocol.NFS, "homes", "homes", false);
        Share docs = Definitions.share(Share.Protocol.NFS, "docs", "docs", false, QUOTA, "Squash=none");
        serveNfs(above);
        limit(docs);
        serveNfs(above, docs);
        sh("btrfs subvolume create vol/homes/ann; echo hers >vol/homes/ann/f");

        assertThat(host.client("nfs-cat", url("homes/ann/f", version)).out()).isEqualTo("hers\n");
        assertThat(host.client("nfs-ls", "-s", url("docs", version)).out()).containsPattern("of +16777216 bytes free");
        assertThat(host.client("nfs-cp", dir + "/small", url("docs/one", version))
                        .ok())
                .isTrue();
        fill("docs");
        assertThat(host.client("nfs-cp", dir + "/small", url("docs/two", version))
                        .err())
                .contains("DQUOT");
    }
}
