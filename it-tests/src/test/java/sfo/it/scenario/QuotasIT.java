package sfo.it.scenario;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import sfo.it.cluster.Node;
import sfo.it.cluster.Scenario;
import sfo.it.cluster.client.KernelClient;
import sfo.it.cluster.client.Protocol;
import sfo.it.cluster.client.StockClients;
import sfo.protocol.model.Engine;
import sfo.testing.LongTest;

/** Follows the page "Quotas". */
@LongTest
class QuotasIT extends Scenario {
    private static final String ANN = "-Uann%secret";
    private static final String VOLUME = "--size 300M --fs btrfs";
    private static final String LOCAL = " --client 10.77.0.0/24";

    private void addAnn() {
        a.sh("umask 077; echo secret >/run/password");
        a.sfo.must("user add demo ann --group sales --password /run/password");
    }

    /** Writes a file of 9 MiB, and returns the error. */
    private String put(String share, String name) {
        Path file = cluster.folder().resolve("large");
        client().sh("head -c 9M /dev/urandom >" + file);
        return StockClients.of(cluster).smbError(share, "put " + file + " " + name, ANN);
    }

    /** The share has one large file, and a quota of 16 MiB. */
    private void assertLimited(String share) {
        StockClients clients = StockClients.of(cluster);
        assertThat(clients.smb(share, "ls", ANN).out()).contains("16384 blocks of size 1024");
        assertThat(clients.smbError(share, "get first /dev/null", ANN)).isEmpty();
        assertThat(put(share, "second")).contains("NT_STATUS_DISK_FULL");
        assertThat(clients.smbError(share, "del second", ANN)).isEmpty();
    }

    private static void followProcedure(Node node, String command) {
        String remedy = node.sfo
                .refused("QUOTA-NEEDS-PAUSE", command)
                .json()
                .findValue("mend")
                .asText();
        Pattern.compile("sfo ([^;]+)").matcher(remedy).results().forEach(step -> node.sfo.must(step.group(1)));
    }

    @Test
    void quotasOnExistingFilesHoldAfterAFailoverARestoreAndARebuild(@TempDir Path vault) {
        serve(localServers().tools("rsync").volume(VOLUME).beforeStart(HostFiles::separateEtc));
        addAnn();
        a.sfo.must("share create demo homes --smb --homes");
        a.sfo.must("share create demo sales --smb --write @sales");
        a.sfo.must("share create demo team --smb");
        a.sfo.must("share create demo team --nfs --accept-exposure" + LOCAL);
        List<String> shares = List.of("ann", "sales", "team");
        shares.forEach(share -> assertThat(put(share, "first")).isEmpty());
        a.sfo.must("snapshot create demo/tank unlimited");

        b.sfo.refused("QUOTA-NEEDS-PAUSE", "share set demo sales --quota 16M --dry-run");
        List.of("homes", "sales", "team --smb")
                .forEach(share -> followProcedure(b, "share set demo " + share + " --quota 16M"));
        shares.forEach(this::assertLimited);
        assertThat(client().output("nfs-ls", "-s", "nfs://" + ADDRESS + "/team"))
                .contains("first", "16777216 bytes");

        assertThat(put("ann", "second")).contains("NT_STATUS_DISK_FULL");
        assertThat(a.sfo.awaitReason("QUOTA-NEARLY-FULL").state()).isEqualTo("NORMAL");
        assertThat(a.sfo.check().codes()).doesNotContain("VOLUME-UNWRITABLE");
        assertThat(b.sfo.text("share show demo homes")).containsPattern("tank/homes/ann +\\S+ \\(9\\d%\\) +16M");
        assertThat(b.sfo.must("share list demo").json().findValues("usage")).hasSize(4);
        assertThat(StockClients.of(cluster).smbError("ann", "del second", ANN)).isEmpty();
        a.sfo.must("snapshot create demo/tank limited");

        cluster.awaitReady(a);
        cluster.failOverTo(b);
        b.sh("btrfs qgroup limit none " + TANK + "/sales");
        until(
                "the agent sets a lost limit again",
                () -> b.sh("btrfs qgroup show -rf --raw " + TANK + "/sales").contains(" 16777216 "));
        shares.forEach(this::assertLimited);
        for (String restore : List.of("limited --path homes/ann", "unlimited --path homes/ann", "unlimited")) {
            b.sh("rm -r " + TANK + "/homes/ann");
            b.sfo.must("snapshot restore demo/tank " + restore + " -y");
            shares.forEach(this::assertLimited);
        }

        b.sfo.must("job create demo copy --sync --secrets --at @monthly --to " + vault);
        b.sfo.must("job run copy");
        create(localServers().beforeStart(HostFiles::separateEtc));
        cluster.start();
        assertThat(a.sfo.must("restore demo -y --from " + vault).codes()).doesNotContain("QUOTA-NOT-ENFORCED");
        shares.forEach(this::assertLimited);
        a.sfo.must("share set demo sales --quota 0");
        assertThat(put("sales", "second")).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void nfsClientsKeepTheirFilesAndTheLimitThroughAPowerCutOnDrbd(boolean kernelServer) {
        serve(ownKernels().engine(Engine.DRBD).withoutVolume());
        if (kernelServer) {
            a.sfo.must("group set demo --kernel nfs");
        }
        cluster.createVolumeAndShares(VOLUME);
        addAnn();
        a.sfo.must("share create demo build --nfs" + LOCAL);
        a.sfo.must("share set demo build --quota 16M");
        a.sfo.must("share create demo homes --smb --homes --recycle 30 --quota 16M");
        a.sfo.must(
                "share create demo all --nfs --path homes --accept-exposure --client 10.77.0.0/24(ro,no_root_squash)");
        assertThat(put("ann", "first")).isEmpty();
        KernelClient linux = KernelClient.boot(cluster, 1);
        List<String> builds = List.of(
                linux.mount(Protocol.NFS3, "build").path(),
                linux.mount(Protocol.NFS4, "build").path());
        String homes = linux.mount(Protocol.NFS4, "all").path();
        linux.sh("cd %s; mkdir d; head -c 9M /dev/urandom >d/f; sync; ls %s/*/d %s/ann"
                .formatted(builds.get(0), "/mnt", homes));
        a.sfo.must("snapshot create demo/tank old");
        a.sfo.must("snapshot destroy demo/tank old -y");

        cluster.awaitReady(a);
        cluster.failOverTo(b);

        assertThat(linux.sh("wc -c <" + homes + "/ann/first").strip()).isEqualTo("9437184");
        for (String mount : builds) {
            assertThat(linux.sh("cd " + mount + "; dd if=d/f of=d/g bs=1M conv=fsync 2>&1 || rm d/g"))
                    .contains("quota exceeded");
            if (!kernelServer) {
                assertThat(linux.sh("df -k --output=size " + mount)).contains("16384");
            }
        }
        assertThat(put("ann", "second")).contains("NT_STATUS_DISK_FULL");
        assertThat(StockClients.of(cluster)
                        .smbError("ann", "del first; get .recycle/ann/first /dev/null; del .recycle/ann/first", ANN))
                .isEmpty();
        assertThat(put("ann", "third")).isEmpty();
    }
}
