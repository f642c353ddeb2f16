package sfo.it.scenario;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;
import sfo.it.cluster.Node;
import sfo.it.cluster.RunningClient;
import sfo.it.cluster.Scenario;
import sfo.testing.LongTest;

/** The preloaded libraries: their self-test, and a group that runs without them. */
@LongTest
class LibrariesIT extends Scenario {
    @Test
    void everyMemberTestsItsServersOnceAndAgainAfterAnUpdate() {
        serve(realServers().withSelfTests());
        a.sfo.must("target create demo vm --client 10.77.0.0/24 --volume tank --size 16M");
        a.sfo.awaitCheck(check -> check.codes().stream().noneMatch(code -> code.startsWith("SELF-TEST")));
        for (Node member : cluster.members()) {
            assertThat(member.sh("ls " + member.data() + "/self-tests").lines())
                    .containsExactly("iscsi.json", "nfs.json", "smb.json");
            assertThat(member.sh("ip netns list; cat /proc/mounts")).doesNotContain("self-test");
        }
        assertThat(a.sh("cat /run/sfo-*/servers/demo/*/unproved")).isEmpty();

        // The standby gets a build of NFS-Ganesha that calls its own functions directly, as Ubuntu's does.
        b.sh("""
                cd /run; library=$(ldd $(which ganesha.nfsd) | awk '/libganesha/ { print $3 }'); cp $library altered
                entry=$(readelf -d altered | awk '/^Dynamic/ { start = $5 } /^ 0x/ { if (/FLAGS\\)/) print start "+" n "*16+8"; n++ }')
                printf '\\12' | dd of=altered bs=1 seek=$(($entry)) conv=notrunc
                mount --bind altered $library
                """);
        a.sfo.awaitCheck(check -> check.codes().contains("SELF-TEST-FAILED"));
        assertThat(b.sfo.status().codes()).contains("SELF-TEST-FAILED");
        RunningClient writer = cluster.startWriter("records");
        assertThat(a.sfo.must("move demo").codes()).contains("SELF-TEST-FAILED");
        assertThat(b.sh("head -n 1 " + TANK + "/.sfo/*/nfs-holders || cat $(find " + TANK + " -name nfs-holders)"))
                .startsWith("incomplete");
        writer.awaitWrite();
        writer.assertNothingLost();
    }

    @Test
    void oneSettingRunsTheServersUnmodified() {
        serve(realServers().withoutVolume());
        // An unmodified NFS server starts with a grace period of one lease.
        a.sfo.must("group set demo --nfs-lease 10");
        cluster.createVolumeAndShares("--size 96M");
        a.sfo.must("target create demo vm --client 10.77.0.0/24 --volume tank --size 16M");
        assertThat(modified(a)).containsExactly("ganesha.nfsd", "smbd", "tgtd");

        a.sfo.must("group set demo --unmodified-servers on");
        assertThat(modified(a)).isEmpty();
        assertThat(a.sfo.check().codes()).contains("SERVERS-UNMODIFIED").doesNotContain("CHANGES-NOT-DURABLE");
        until("the grace period ends", () -> client().succeeds("qemu-img create nfs://" + ADDRESS + "/n/first 1M"));
        List<RunningClient> writers = List.of(
                cluster.startWriter("records"),
                cluster.startWriter(cluster.real().smbWriter()),
                cluster.startWriter(cluster.real().iscsiWriter("vm", 1, false)));
        writers.forEach(RunningClient::awaitWrite);
        cluster.awaitReady(a);
        cluster.failOverTo(b);
        assertThat(modified(b)).isEmpty();
        writers.forEach(RunningClient::awaitWrite);
        writers.forEach(RunningClient::assertNothingLost);

        cluster.failBack(b);
        a.sfo.must("group set demo --unmodified-servers off");
        assertThat(modified(a)).containsExactly("ganesha.nfsd", "smbd", "tgtd");
    }

    /** The servers that have loaded a library from their /run, other than the one that controls NFS access. */
    private static List<String> modified(Node node) {
        return node.sh("""
                        for server in ganesha.nfsd smbd tgtd; do
                            pid=$(pgrep -ox $server)
                            if grep -E ' /run/[a-z-]+[.]so$' /proc/$pid/maps | grep -vq ganesha-access; then echo $server; fi
                        done
                        """).lines().toList();
    }
}
