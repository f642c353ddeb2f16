package sfo.it.scenario;

import static org.junit.jupiter.api.parallel.ExecutionMode.CONCURRENT;

import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import sfo.it.cluster.ClusterSpec;
import sfo.it.cluster.ExampleRun;
import sfo.it.cluster.ExampleRun.Setup;
import sfo.it.cluster.Node;
import sfo.it.cluster.Scenario;
import sfo.it.cluster.host.HostStorage;
import sfo.testing.LongTest;

/** Runs the examples in the commands' help that need real servers, disks or networks. */
@LongTest
@Execution(CONCURRENT)
class HelpExamplesOnHostsIT extends Scenario {
    private static final String OLD_TARGETS = """
            mkdir -p etc/tgt
            printf '<target iqn.2020-01.com.example:db>\\nbacking-store /srv/luns/db\\n</target>\\n' >etc/tgt/targets.conf
            cat >saveconfig.json <<END
            {"storage_objects": [{"name": "vm", "plugin": "block", "dev": "/dev/vg0/vm", "wwn": "vm-1"}],
             "targets": [{"fabric": "iscsi", "wwn": "iqn.2020-01.com.example:vm", "tpgs": [{
               "tag": 1, "enable": true, "attributes": {"generate_node_acls": 1, "demo_mode_write_protect": 0},
               "luns": [{"index": 1, "storage_object": "/backstores/block/vm"}]}]}]}
            END
            install -d -m 700 /srv/sfo/g1/tank/luns
            fallocate -l 16M /srv/sfo/g1/tank/luns/db
            fallocate -l 16M /srv/sfo/g1/tank/luns/vm
            """;

    @Test
    void usersImportsDrillsAndRestores(@TempDir Path vault) {
        ExampleRun examples = new ExampleRun(Setup.REAL_SERVERS);
        ClusterSpec site = hosts().tools("rsync").beforeStart(HostFiles::separateEtc);
        serve(site.volume("--size 256M --fs btrfs"));
        a.sh("cd " + cluster.folder() + "; umask 077; mkdir root; echo secret-8c1f0 >root/bob\n" + OLD_TARGETS);
        // The file stands in for the prompt.
        String password = " --password " + cluster.folder() + "/root/bob";
        examples.standIn("alice --group staff", "alice --group staff" + password);
        examples.standIn("passwd g1 alice", "passwd g1 alice" + password);
        // The hosts have this machine's accounts, of which one may have the example's ID.
        examples.standIn("--uid 1001", "--uid 4001");
        a.sh("echo 'name\ncarol' >" + cluster.folder()
                + "/staff.csv; install -D /dev/null /srv/sfo/g1/tank/sales/offer.docx");
        examples.run(a, "user add", "user import", "user passwd", "user set", "user list", "user remove");
        examples.run(a, "share close", "target import");
        cluster.awaitReady(a);
        examples.run(b, "drill");

        examples.standIn("backup@vault:/srv", vault.toString());
        a.sh("mkdir " + vault + "/tank");
        a.sfo.must("job create g1 offsite --sync --secrets --at @monthly --to " + vault + "/tank");
        a.sfo.must("job run g1 offsite");
        String state = a.sfo.must("restore g1 --list --from " + vault + "/tank")
                .json()
                .at("/body/0/name")
                .asText();
        examples.standIn("2027-01-31", state);
        examples.run(a, "snapshot restore");

        create(site);
        cluster.start();
        examples.run(a, "restore");
        examples.assertAllSucceeded();
    }

    @Test
    void disksAndSubvolumes() {
        ExampleRun examples = new ExampleRun(Setup.DISKS);
        create(hosts().nodes("a", "b", "c").tools("mkfs.xfs", "mkfs.btrfs"));
        cluster.start();
        a.sfo.must("group create g1 --member a --member b --nic a=eth0 --nic b=eth0 --address " + ADDRESS + "/24 -y");
        for (Node member : cluster.members()) {
            member.sh("mkfs.btrfs -q %s; mount --mkdir %<s /srv/pool".formatted(disk(128)));
        }
        a.sh("btrfs subvolume create /srv/pool/home; btrfs subvolume create /srv/pool/web");
        examples.run(a, "volume create g1/home", "volume create g1 --btrfs");
        a.sfo.must("group set g1 --no-pattern btrfs:/srv/pool/* -y");
        destroy("home", "web");

        examples.standIn(
                "/dev/disk/by-id/wwn-0x5000c500a1b2c3d4 --size 4T", HostStorage.sharedDisk(cluster) + " --size 64M");
        examples.run(a, "volume create g1/vm");
        destroy("vm");

        String used = disk(64);
        a.sh("mkfs.ext4 -q " + used);
        examples.standIn("/dev/sde1", used);
        examples.standIn("/dev/sde", disk(64));
        examples.run(a, "volume create g1/files");
        destroy("files");

        examples.standIn("--size 2T", "--size 320M");
        for (String device : new String[] {"/dev/sdb", "/dev/sdc", "/dev/disk/by-id/wwn-0x5003", "/dev/vg0/tank"}) {
            examples.standIn(device, disk(320));
        }
        examples.run(a, "volume create g1/tank");
        cluster.awaitReady(a);
        examples.run(a, "group add");
        a.sfo.must("group remove g1 c -y");
        cluster.awaitReady(a);
        cluster.failOverTo(b);
        examples.run(b, "group replace");
        examples.assertAllSucceeded();
    }

    @Test
    void poolsAndStreams(@TempDir Path vault) {
        ExampleRun examples = new ExampleRun(Setup.ZFS);
        startWithZfs();
        cluster.createGroup();
        for (Node member : cluster.members()) {
            member.sh("zpool create -o cachefile=none -m /srv/tank tank " + disk(96));
        }
        examples.run(a, "volume create g1/home");
        destroy("home");

        examples.standIn("--size 1T", "--size 128M");
        addPoolDisks(examples);
        examples.standIn("root@vault", "");
        a.sh("truncate -s 128M %s/pool; zpool create -o cachefile=none -m none back %<s/pool".formatted(vault));
        examples.run(a, "volume create g1/pool", "job create");
        a.sfo.must("job run g1 stream");
        a.sh("zpool export back");

        startWithZfs();
        a.sh("zpool import -o cachefile=none -d " + vault + " back");
        addPoolDisks(examples);
        examples.standIn("eno1", "eth0");
        examples.run(a, "restore");
        examples.assertAllSucceeded();
    }

    @Test
    void twoInterfacesAndATiebreaker() {
        ExampleRun examples = new ExampleRun(Setup.NETWORKS);
        create(hosts());
        cluster.start();
        cluster.members().forEach(member -> member.sh("ip link add eth2 link eth0 type macvlan mode bridge"));
        // A macvlan stands in for the spare NIC, and passes only its own address.
        examples.standIn("eth2,spare", "eth2,spare,no-mac-test");
        examples.standIn("eth3", "eth1");
        examples.run(a, "group create");
        cluster.awaitReady(a);
        examples.run(a, "group set g1 --slot", "group set g1 -m");
        examples.standIn("nas/sfo", cluster.real().nas().address + "/guest");
        examples.run(a, "group set g1 --tiebreaker");
        examples.assertAllSucceeded();
    }

    private static ClusterSpec hosts() {
        return localServers().groupName("g1");
    }

    private void startWithZfs() {
        create(hosts().tools("zfs-fuse"));
        for (Node member : cluster.members()) {
            member.boot();
            HostStorage.startZfs(member);
        }
        cluster.start();
    }

    private void addPoolDisks(ExampleRun examples) {
        cluster.members().forEach(member -> examples.standIn(member + "=/dev/sdd", member + "=" + disk(128)));
    }

    private String disk(int mebibytes) {
        return HostFiles.loopDevice(cluster, mebibytes);
    }

    private void destroy(String... volumes) {
        for (String volume : volumes) {
            a.sfo.must("volume destroy g1/" + volume + " -y");
        }
    }
}
